package io.daybook.proxy.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.daybook.ledger.DigestType;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.Codec;
import io.daybook.stream.TxidMode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Compares the served OpenAPI description with the route table and with real requests and responses. */
class OpenApiDescriptionTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static RunningProxies proxies;
    private static String url;
    private static JsonNode description;

    private final Set<Route> called = EnumSet.noneOf(Route.class);

    private record Signature(
            Set<String> path, Set<String> query, Set<String> requestTypes, Set<String> responseTypes) {}

    @BeforeAll
    static void start() throws Exception {
        proxies = new RunningProxies();
        url = proxies.start(ProxyConfig.DEFAULT);
        description = JSON.readTree(URI.create(url + "/v1/openapi.json").toURL());
    }

    @AfterAll
    static void stop() throws Exception {
        proxies.close();
    }

    private static JsonNode resolve(JsonNode node) {
        return node.has("$ref") ? description.at(node.get("$ref").asText().substring(1)) : node;
    }

    private static Set<String> names(JsonNode object) {
        Set<String> names = new TreeSet<>();
        object.fieldNames().forEachRemaining(names::add);
        return names;
    }

    private static List<String> texts(JsonNode array) {
        List<String> texts = new ArrayList<>();
        array.forEach(item -> texts.add(item.asText()));
        return texts;
    }

    private static Set<String> parameters(JsonNode owner, String location) {
        Set<String> names = new TreeSet<>();
        for (JsonNode parameter : owner.path("parameters")) {
            if (resolve(parameter).get("in").asText().equals(location)) {
                names.add(resolve(parameter).get("name").asText());
            }
        }
        return names;
    }

    private static Signature signature(JsonNode path, JsonNode operation) {
        Set<String> responseTypes = new TreeSet<>();
        for (String status : List.of("200", "201")) {
            responseTypes.addAll(names(operation.path("responses").path(status).path("content")));
        }
        return new Signature(
                parameters(path, "path"),
                parameters(operation, "query"),
                names(operation.at("/requestBody/content")),
                responseTypes);
    }

    private static Signature signature(Route route) {
        return new Signature(
                new TreeSet<>(Pattern.compile("\\{(\\w+)}")
                        .matcher(route.template())
                        .results()
                        .map(match -> match.group(1))
                        .toList()),
                new TreeSet<>(
                        route.parameters().stream().map(Parameter::queryName).toList()),
                new TreeSet<>(route.requestTypes()),
                new TreeSet<>(route.responseTypes()));
    }

    @Test
    void describesExactlyTheRoutesWithTheirParametersAndMediaTypes() {
        Map<String, Signature> described = new TreeMap<>();
        for (String template : names(description.get("paths"))) {
            JsonNode path = description.get("paths").get(template);
            for (String method : names(path)) {
                if (!method.equals("parameters")) {
                    described.put(method.toUpperCase(Locale.ROOT) + " " + template, signature(path, path.get(method)));
                }
            }
        }
        Map<String, Signature> routed = new TreeMap<>();
        routed.put(
                "GET " + OpenApiDescription.PATH, new Signature(Set.of(), Set.of(), Set.of(), Set.of(MediaTypes.JSON)));
        for (Route route : Route.values()) {
            routed.put(route.method() + " " + route.template(), signature(route));
        }

        assertThat(described).containsExactlyInAnyOrderEntriesOf(routed);
    }

    @Test
    void hasValidReferencesAndUniqueOperationIds() {
        assertThat(description.findParents("$ref"))
                .noneMatch(node -> resolve(node).isMissingNode());
        assertThat(description.findValuesAsText("operationId"))
                .hasSize(Route.values().length + 1)
                .doesNotHaveDuplicates();
    }

    @Test
    void listsEverySettingAndItsChoices() {
        JsonNode settings = description.at("/components/schemas/StreamSettings/properties");

        assertThat(names(settings))
                .filteredOn(name -> !name.endsWith("String"))
                .containsExactlyInAnyOrderElementsOf(SettingsJson.FIELDS);
        Map.<String, Enum<?>[]>of("digest", DigestType.values(), "codec", Codec.values(), "txidMode", TxidMode.values())
                .forEach((name, values) -> assertThat(texts(settings.get(name).get("enum")))
                        .isEqualTo(Arrays.stream(values).map(Enum::name).toList()));
    }

    @Test
    void matchesRealRequestsAndResponsesOfEveryRoute() throws Exception {
        // Above 2^53, so that responses have the additional string fields.
        long first = 1L << 60;
        String append = """
                {"records": [{"text": "a", "key": "k", "txid": %d, "headers": [{"name": "n", "value": "v"}]},
                             {"value": "AP8=", "keyBase64": "/w==", "txid": %<d, "headers": [{"nameBase64": "/w==", "valueBase64": "/w=="}]},
                             {"value": null, "txid": %<d}],
                 "expectedOffset": %<d, "producer": {"id": "p", "epoch": 0, "sequence": 0}}""".formatted(first);
        String settings = "{\"initialOffset\":%d,\"txidMode\":\"APPLICATION\"}".formatted(first);

        call(Route.CREATE_STREAM, "/s", settings, 201);
        call(Route.CREATE_STREAM, "/s", "", 409);
        call(Route.LIST_STREAMS, "?limit=1", "", 200);
        call(Route.UPDATE_STREAM, "/s", "{\"retentionAge\":\"7d\"}", 200);
        call(Route.APPEND_RECORDS, "/s/records", append, 200);
        call(Route.APPEND_RECORDS, "/s/records", append, 200);
        call(Route.DESCRIBE_STREAM, "/s", "", 200);
        call(Route.SEAL_STREAM, "/s:seal", "", 200);
        call(Route.READ_TXIDS, "/s:txids", "", 200);
        call(Route.READ_RECORDS, "/s/records", "", 200);
        call(Route.READ_RECORDS, "/s/records?from=0", "", 400);
        call(Route.CREATE_TICKET, "/s:ticket", "", 200);
        call(Route.READ_RECORD, "/s/records/" + first, "", 200);
        String commit = "{\"offset\":%d,\"rewind\":true,\"takeOver\":true}".formatted(first + 1);
        call(Route.COMMIT_CURSOR, "/s/cursors/c", commit, 200);
        call(Route.DESCRIBE_CURSOR, "/s/cursors/c", "", 200);
        call(Route.LIST_CURSORS, "/s/cursors", "", 200);
        call(Route.DELETE_CURSOR, "/s/cursors/c", "", 204);
        call(Route.TRUNCATE_STREAM, "/s:truncate", "{\"before\":%d}".formatted(first + 1), 200);
        call(Route.COMPACT_STREAM, "/s:compact", "", 400);
        call(Route.UPDATE_STREAM, "/s", "{\"compact\":true,\"compactionDirtyRatio\":0.25}", 200);
        call(Route.RENAME_STREAM, "/s:rename", "{\"name\":\"t\"}", 200);
        call(Route.DELETE_STREAM, "/t", "", 204);
        call(Route.DESCRIBE_STREAM, "/t", "", 404);
        call(Route.CREATE_STREAM, "/wal", "{\"initialOffset\":%d}".formatted(first), 201);
        call(Route.LEAD_STREAM, "/wal:lead?lease=1h", "", 200);
        String leader = "?leader=1-"
                + JSON.readTree(URI.create(url + "/v1/streams/wal").toURL())
                        .get("id")
                        .asText();
        call(Route.LEAD_STREAM, "/wal:lead?wait=0", "", 409);
        call(Route.RENEW_LEASE, "/wal:renew" + leader, "", 204);
        call(Route.APPEND_AS_LEADER, "/wal:append" + leader, "{\"records\":[{\"text\":\"a\"}]}", 200);
        call(Route.SET_PROPERTY, "/wal:property" + leader, "{\"key\":\"k\",\"value\":null}", 204);
        call(Route.READ_TAIL, "/wal:tail", "", 200);
        call(Route.RESIGN, "/wal:resign" + leader, "", 204);

        assertThat(called).containsExactlyInAnyOrder(Route.values());
    }

    private void call(Route route, String path, String body, int status) throws Exception {
        called.add(route);
        JsonNode operation = description
                .get("paths")
                .get(route.template())
                .get(route.method().toLowerCase(Locale.ROOT));
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + "/v1/streams" + path))
                .method(route.method(), BodyPublishers.ofString(body));
        if (!body.isEmpty()) {
            request.header("Content-Type", MediaTypes.JSON);
            check(
                    route + " request",
                    JSON.readTree(body),
                    operation.at("/requestBody/content/application~1json/schema"));
        }

        HttpResponse<String> response = CLIENT.send(request.build(), BodyHandlers.ofString());

        assertThat(response.statusCode()).as("%s: %s", route, response.body()).isEqualTo(status);
        JsonNode described = resolve(operation.get("responses").path(Integer.toString(status)));
        assertThat(described.isMissingNode())
                .as("%s lacks status %d", route, status)
                .isFalse();
        assertThat(response.headers().map().keySet())
                .filteredOn(name -> name.matches("(?i)daybook-.*|link|location"))
                .allMatch(name -> names(described.path("headers")).stream().anyMatch(name::equalsIgnoreCase));
        if (status != 204) {
            String type =
                    response.headers().firstValue("Content-Type").orElseThrow().split(";", -1)[0];
            check(
                    route + " response",
                    JSON.readTree(response.body()),
                    described.get("content").get(type).get("schema"));
        }
    }

    /** Stricter than a validator: a field that the schema does not list is an error. */
    private static void check(String where, JsonNode value, JsonNode reference) {
        JsonNode schema = resolve(reference);
        if (value.isNull()) {
            assertThat(schema.path("nullable").asBoolean())
                    .as(where + " is null")
                    .isTrue();
            return;
        }
        String type = value.isIntegralNumber() ? "integer" : value.getNodeType().name();
        assertThat(type).as(where).isEqualToIgnoringCase(schema.path("type").asText());
        if (value.isObject()) {
            assertThat(names(value)).as(where).isSubsetOf(names(schema.get("properties")));
            assertThat(texts(schema.path("required"))).as(where).isSubsetOf(names(value));
            for (String name : names(value)) {
                check(
                        where + "." + name,
                        value.get(name),
                        schema.get("properties").get(name));
            }
        } else if (value.isArray()) {
            value.forEach(item -> check(where + "[]", item, schema.get("items")));
        } else if (schema.has("enum")) {
            assertThat(value.asText()).as(where).isIn(texts(schema.get("enum")));
        } else if (schema.has("pattern")) {
            assertThat(value.asText()).as(where).matches(schema.get("pattern").asText());
        }
    }
}
