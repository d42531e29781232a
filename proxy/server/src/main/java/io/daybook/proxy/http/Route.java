package io.daybook.proxy.http;

import static io.daybook.proxy.http.MediaTypes.BINARY;
import static io.daybook.proxy.http.MediaTypes.EVENTS;
import static io.daybook.proxy.http.MediaTypes.JSON;
import static io.daybook.proxy.http.MediaTypes.MERGE_PATCH;
import static io.daybook.proxy.http.MediaTypes.NDJSON;
import static io.daybook.proxy.http.MediaTypes.TEXT;
import static io.daybook.proxy.http.Parameter.AFTER;
import static io.daybook.proxy.http.Parameter.CURSOR;
import static io.daybook.proxy.http.Parameter.EPOCH;
import static io.daybook.proxy.http.Parameter.EXPECTED_OFFSET;
import static io.daybook.proxy.http.Parameter.FENCE;
import static io.daybook.proxy.http.Parameter.FROM;
import static io.daybook.proxy.http.Parameter.FROM_EVENT_TIME;
import static io.daybook.proxy.http.Parameter.FROM_TXID;
import static io.daybook.proxy.http.Parameter.ID;
import static io.daybook.proxy.http.Parameter.KEY;
import static io.daybook.proxy.http.Parameter.LAST;
import static io.daybook.proxy.http.Parameter.LAST_EVENT_ID;
import static io.daybook.proxy.http.Parameter.LEADER;
import static io.daybook.proxy.http.Parameter.LEASE;
import static io.daybook.proxy.http.Parameter.LIMIT;
import static io.daybook.proxy.http.Parameter.MIN_OFFSET;
import static io.daybook.proxy.http.Parameter.PREFIX;
import static io.daybook.proxy.http.Parameter.PRODUCER;
import static io.daybook.proxy.http.Parameter.SEQUENCE;
import static io.daybook.proxy.http.Parameter.SINCE;
import static io.daybook.proxy.http.Parameter.SKIP;
import static io.daybook.proxy.http.Parameter.TERM;
import static io.daybook.proxy.http.Parameter.TICKET;
import static io.daybook.proxy.http.Parameter.TXID;
import static io.daybook.proxy.http.Parameter.WAIT;

import io.daybook.proxy.service.Action;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The route table of the HTTP API. Every GET route also serves HEAD, and every path serves OPTIONS.
 *
 * <p>A route has a method, a path template, a name for metrics, an operation of the service, its query parameters,
 * the media types of its request body, and those of its response. The first response type is the default.
 */
@SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
public enum Route {
    LIST_STREAMS("GET", "/v1/streams", "streams", Action.LIST, List.of(PREFIX, AFTER, LIMIT), List.of(), List.of(JSON)),
    CREATE_STREAM("PUT", "/v1/streams/{stream}", "stream", Action.CREATE, List.of(), List.of(JSON), List.of(JSON)),
    DESCRIBE_STREAM("GET", "/v1/streams/{stream}", "stream", Action.DESCRIBE, List.of(ID), List.of(), List.of(JSON)),
    UPDATE_STREAM(
            "PATCH",
            "/v1/streams/{stream}",
            "stream",
            Action.CONFIGURE,
            List.of(ID),
            List.of(JSON, MERGE_PATCH),
            List.of(JSON)),
    DELETE_STREAM("DELETE", "/v1/streams/{stream}", "stream", Action.DELETE, List.of(ID), List.of(), List.of()),
    TRUNCATE_STREAM(
            "POST",
            "/v1/streams/{stream}:truncate",
            "truncate",
            Action.TRUNCATE,
            List.of(ID, FENCE, LEADER),
            List.of(JSON),
            List.of(JSON)),
    COMPACT_STREAM(
            "POST", "/v1/streams/{stream}:compact", "compact", Action.COMPACT, List.of(ID), List.of(), List.of(JSON)),
    SEAL_STREAM(
            "POST",
            "/v1/streams/{stream}:seal",
            "seal",
            Action.SEAL,
            List.of(ID, FENCE, LEADER),
            List.of(),
            List.of(JSON)),
    RENAME_STREAM(
            "POST", "/v1/streams/{stream}:rename", "rename", Action.RENAME, List.of(ID), List.of(JSON), List.of(JSON)),
    READ_TXIDS("GET", "/v1/streams/{stream}:txids", "txids", Action.DESCRIBE, List.of(ID), List.of(), List.of(JSON)),
    READ_TAIL("GET", "/v1/streams/{stream}:tail", "tail", Action.TAIL, List.of(ID), List.of(), List.of(JSON)),
    LEAD_STREAM(
            "POST",
            "/v1/streams/{stream}:lead",
            "lead",
            Action.TAKE_OVER,
            List.of(ID, TERM, LEASE, WAIT),
            List.of(),
            List.of(JSON)),
    RENEW_LEASE("POST", "/v1/streams/{stream}:renew", "renew", Action.FENCE, List.of(ID, LEADER), List.of(), List.of()),
    RESIGN("POST", "/v1/streams/{stream}:resign", "resign", Action.FENCE, List.of(ID, LEADER), List.of(), List.of()),
    SET_PROPERTY(
            "POST",
            "/v1/streams/{stream}:property",
            "property",
            Action.CONFIGURE,
            List.of(ID, LEADER, SEQUENCE),
            List.of(JSON),
            List.of()),
    /** A separate path, because earlier proxies would ignore the parameter {@code leader} of {@link #APPEND_RECORDS}. */
    APPEND_AS_LEADER(
            "POST",
            "/v1/streams/{stream}:append",
            "append",
            Action.APPEND,
            List.of(ID, LEADER, EXPECTED_OFFSET, PRODUCER, EPOCH, SEQUENCE, KEY, TXID),
            List.of(JSON, NDJSON, TEXT, BINARY),
            List.of(JSON)),
    APPEND_RECORDS(
            "POST",
            "/v1/streams/{stream}/records",
            "records",
            Action.APPEND,
            List.of(ID, EXPECTED_OFFSET, FENCE, PRODUCER, EPOCH, SEQUENCE, KEY, TXID),
            List.of(JSON, NDJSON, TEXT, BINARY),
            List.of(JSON)),
    READ_RECORDS(
            "GET",
            "/v1/streams/{stream}/records",
            "records",
            Action.READ,
            List.of(
                    ID,
                    FROM,
                    SINCE,
                    LAST,
                    CURSOR,
                    FROM_TXID,
                    FROM_EVENT_TIME,
                    LIMIT,
                    WAIT,
                    MIN_OFFSET,
                    SKIP,
                    LAST_EVENT_ID,
                    TICKET),
            List.of(),
            List.of(JSON, NDJSON, TEXT, EVENTS)),
    READ_RECORD(
            "GET",
            "/v1/streams/{stream}/records/{offset}",
            "record",
            Action.READ,
            List.of(ID, SKIP),
            List.of(),
            List.of(JSON, BINARY)),
    CREATE_TICKET("POST", "/v1/streams/{stream}:ticket", "ticket", Action.READ, List.of(), List.of(), List.of(JSON)),
    LIST_CURSORS(
            "GET", "/v1/streams/{stream}/cursors", "cursors", Action.CURSOR, List.of(ID), List.of(), List.of(JSON)),
    DESCRIBE_CURSOR(
            "GET",
            "/v1/streams/{stream}/cursors/{cursor}",
            "cursor",
            Action.CURSOR,
            List.of(ID),
            List.of(),
            List.of(JSON)),
    COMMIT_CURSOR(
            "PUT",
            "/v1/streams/{stream}/cursors/{cursor}",
            "cursor",
            Action.CURSOR,
            List.of(ID),
            List.of(JSON),
            List.of(JSON)),
    DELETE_CURSOR(
            "DELETE",
            "/v1/streams/{stream}/cursors/{cursor}",
            "cursor",
            Action.CURSOR,
            List.of(ID),
            List.of(),
            List.of());

    private static final Map<String, List<Route>> BY_TEMPLATE =
            Arrays.stream(values()).collect(Collectors.groupingBy(Route::template, Collectors.toUnmodifiableList()));

    private final String method;
    private final String template;
    private final String label;
    private final Action action;
    private final List<Parameter> parameters;
    private final List<String> requestTypes;
    private final List<String> responseTypes;

    Route(
            String method,
            String template,
            String metricName,
            Action action,
            List<Parameter> parameters,
            List<String> requestTypes,
            List<String> responseTypes) {
        this.method = method;
        this.template = template;
        this.label = method + " " + metricName;
        this.action = action;
        this.parameters = parameters;
        this.requestTypes = requestTypes;
        this.responseTypes = responseTypes;
    }

    /** Returns the routes with this path template; none if the template is unknown. */
    static List<Route> at(String template) {
        return BY_TEMPLATE.getOrDefault(template, List.of());
    }

    public String method() {
        return method;
    }

    /** Returns the path as OpenAPI writes it, such as {@code /v1/streams/{stream}/records}. */
    public String template() {
        return template;
    }

    /** Returns the value of the label {@code kind} in request metrics, such as {@code POST records}. */
    public String label() {
        return label;
    }

    /** Returns the operation whose permissions the caller needs. */
    public Action action() {
        return action;
    }

    public List<Parameter> parameters() {
        return parameters;
    }

    /** Returns the media types of the request body; none if the request takes no body. */
    public List<String> requestTypes() {
        return requestTypes;
    }

    /** Returns the media types of a successful response; none if it has no body. */
    public List<String> responseTypes() {
        return responseTypes;
    }

    /** Returns whether the request changes nothing. */
    boolean isSafe() {
        return method.equals("GET");
    }

    /**
     * Returns whether every unknown query parameter is rejected. This applies to requests that cannot be undone. If a
     * misspelt {@code id} were ignored, such a request would run without checking the stream id.
     */
    boolean rejectsUnknownParameters() {
        return method.equals("DELETE") || method.equals("PATCH") || (template.contains(":") && !isSafe());
    }
}
