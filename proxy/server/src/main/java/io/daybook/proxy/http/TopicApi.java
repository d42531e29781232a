package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.AdminJson;
import io.daybook.admin.BlockingResponder;
import io.daybook.namespace.Topics;
import io.daybook.proxy.service.KafkaAdministration;
import io.daybook.proxy.service.KafkaAdministration.GroupReset;
import io.daybook.proxy.service.KafkaAdministration.OffsetChange;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The paths of the admin port that create and configure a Kafka topic, and reset a consumer group in it. They are
 * described in the admin API's openapi.json. The admin server checks the token and the origin of a request.
 *
 * <p>Thread safety: may be called from any thread.
 */
public final class TopicApi implements HttpService {
    private static final Pattern PATH = Pattern.compile("/api/v2/topics/([^/]+)(|/configs|/reset-offsets)");

    private record ResetResult(String group, String topic, boolean applied, List<OffsetChange> offsets) {}

    private final @Nullable KafkaAdministration kafka;
    private final HttpService details;
    private final BlockingResponder resets = new BlockingResponder("groups");

    /**
     * @param kafka executes the requests, or null if the Kafka port is off
     * @param details serves the other requests about topics
     */
    public TopicApi(@Nullable KafkaAdministration kafka, HttpService details) {
        this.kafka = kafka;
        this.details = details;
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
        Matcher path = PATH.matcher(context.path());
        boolean reads = request.method() == HttpMethod.GET || request.method() == HttpMethod.HEAD;
        if (!path.matches()) {
            return reads
                    ? details.serve(context, request)
                    : Problems.of(
                            HttpStatus.NOT_FOUND,
                            "NOT_FOUND",
                            "unknown path %s; a topic's name has no '/', and /api/v2/openapi.json lists the paths"
                                    .formatted(context.path()));
        }
        String topic = path.group(1);
        String suffix = path.group(2);
        if (reads && suffix.isEmpty()) {
            return details.serve(context, request);
        }
        return HttpResponse.of(request.aggregate()
                .thenCompose(
                        whole -> handle(context, topic, suffix, whole.content().array()))
                .exceptionally(Problems::of));
    }

    private CompletableFuture<HttpResponse> handle(
            ServiceRequestContext context, String topic, String suffix, byte[] body) {
        Topics.checkName(topic);
        return switch (context.method() + " " + suffix) {
            case "PUT " -> create(context, topic, body);
            case "GET /configs", "HEAD /configs" ->
                kafka().configs(topic, id(context)).thenApply(AdminJson::response);
            case "PATCH /configs" -> configure(context, topic, body);
            case "POST /reset-offsets" -> reset(context, topic, body);
            default -> throw wrongMethod(context.method(), suffix);
        };
    }

    private CompletableFuture<HttpResponse> create(ServiceRequestContext context, String topic, byte[] body) {
        checkParameters(context.queryParams(), List.of());
        TopicJson.NewTopic wanted = JsonInput.parse(body, TopicJson::newTopic);
        return kafka().createTopic(topic, wanted.partitions(), wanted.configs())
                .thenApply(created -> AdminJson.response(HttpStatus.CREATED, created));
    }

    private CompletableFuture<HttpResponse> configure(ServiceRequestContext context, String topic, byte[] body) {
        TopicJson.ConfigChanges changes = JsonInput.parse(body, TopicJson::configChanges);
        return kafka().configureTopic(topic, id(context), changes.added(), changes.deleted())
                .thenApply(AdminJson::response);
    }

    private CompletableFuture<HttpResponse> reset(ServiceRequestContext context, String topic, byte[] body) {
        KafkaAdministration groups = kafka();
        StreamId id = id(context);
        GroupReset reset = JsonInput.parse(body, TopicJson::groupReset);
        return resets.submit(() -> {
            // The caller no longer expects a change from a request that has ended while it was queued.
            if (context.isCancelled()) {
                throw StreamException.Unavailable.notApplied("the request ended before the reset began; retry it");
            }
            return AdminJson.response(
                    new ResetResult(reset.group(), topic, !reset.dryRun(), groups.resetGroup(topic, id, reset)));
        });
    }

    private KafkaAdministration kafka() {
        if (kafka == null) {
            throw new StreamException.Unsupported(
                    "this proxy cannot administer topics and groups, because its Kafka port is off; set proxy.kafka.port, or use the console of another proxy",
                    null);
        }
        return kafka;
    }

    private static @Nullable StreamId id(ServiceRequestContext context) {
        checkParameters(context.queryParams(), List.of("id"));
        String text = context.queryParam("id");
        try {
            return text == null ? null : StreamId.parse(text);
        } catch (IllegalArgumentException malformed) {
            throw new StreamException.Invalid(String.valueOf(malformed.getMessage()));
        }
    }

    private static void checkParameters(QueryParams parameters, List<String> known) {
        for (String name : parameters.names()) {
            JsonInput.require(
                    known.contains(name), "unknown parameter '%s'; this request accepts %s".formatted(name, known));
            JsonInput.require(
                    parameters.getAll(name).size() == 1,
                    "the parameter '%s' is repeated; send it once".formatted(name));
        }
    }

    private static HttpProblem wrongMethod(HttpMethod method, String suffix) {
        String allowed = switch (suffix) {
            case "/configs" -> "GET, HEAD, PATCH";
            case "/reset-offsets" -> "POST";
            default -> "GET, HEAD, PUT";
        };
        return new HttpProblem(
                HttpStatus.METHOD_NOT_ALLOWED,
                "this path does not support %s; use %s".formatted(method, allowed),
                HttpHeaders.of(HttpHeaderNames.ALLOW, allowed));
    }
}
