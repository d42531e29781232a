package io.daybook.manual;

import static io.daybook.manual.ManualProblems.require;
import static io.daybook.manual.ShellWords.matching;
import static io.daybook.manual.ShellWords.values;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.util.JsonFormat;
import io.daybook.proxy.proto.AppendRequest;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Checks requests against the gRPC descriptors and the OpenAPI files, which other tests compare with the servers. */
final class RequestCheck {
    private static final JsonSchema PROXY = JsonSchema.read("proxy/http/openapi.json");
    private static final JsonSchema ADMIN = JsonSchema.read("admin/openapi.json");
    private static final String BOOKKEEPER_API = "/api/v1/";

    private RequestCheck() {}

    static void checkCurl(List<String> arguments) throws IOException {
        List<String> urls = matching(arguments, "https?://.*");
        require(urls.size() == 1, "curl needs one URL: " + arguments);
        URI url = URI.create(urls.get(0));
        List<String> bodies = values(arguments, "-d|--data.*|--json");
        String method = values(arguments, "-X|--request").stream()
                .findFirst()
                .orElse(bodies.isEmpty() ? "GET" : "POST")
                .toLowerCase(Locale.ROOT);
        if (url.getPath().startsWith(BOOKKEEPER_API)) {
            // These routes have no OpenAPI file, and only a running bookie can list them.
            String handler =
                    "%sHandlers.put(\"%s\"".formatted(method, url.getPath().substring(BOOKKEEPER_API.length()));
            require(
                    Manual.read(Manual.find("BookKeeperApi.java")).contains(handler),
                    "there is no route " + method + " " + url);
            return;
        }
        JsonSchema api = url.getPath().startsWith("/api/") ? ADMIN : PROXY;
        JsonNode operation = api.document()
                .get("paths")
                .propertyStream()
                .filter(route -> url.getRawPath().matches(route.getKey().replaceAll("\\{\\w+}", "[^/:]+")))
                .flatMap(route -> Stream.ofNullable(route.getValue().get(method)))
                .findFirst()
                .orElseThrow(() -> new AssertionError("there is no route " + method + " " + url));
        if (url.getQuery() != null) {
            List<String> known = operation
                    .path("parameters")
                    .valueStream()
                    .map(parameter -> api.resolve(parameter).get("name").asText())
                    .toList();
            for (String parameter : url.getRawQuery().split("&", -1)) {
                require(known.contains(parameter.replaceFirst("=.*", "")), "unknown parameter " + parameter);
            }
        }
        for (String body : matching(bodies, "(?s)\\{.*")) {
            api.check(
                    "body",
                    JsonSchema.JSON.readTree(body),
                    api.resolve(operation.path("requestBody")).at("/content/application~1json/schema"));
        }
    }

    /** Checks JSON against the named schema of the proxy's HTTP API. */
    static void checkJson(String schema, String json) throws IOException {
        PROXY.check(schema, JsonSchema.JSON.readTree(json), PROXY.document().at("/components/schemas/" + schema));
    }

    static void checkGrpcurl(List<String> arguments) throws IOException {
        String name = arguments.getLast();
        MethodDescriptor method = AppendRequest.getDescriptor().getFile().getServices().stream()
                .flatMap(service -> service.getMethods().stream())
                .filter(each -> each.getFullName().equals(name.replace('/', '.')))
                .findFirst()
                .orElseThrow(() -> new AssertionError("there is no method " + name));
        for (String body : values(arguments, "-d")) {
            JsonFormat.parser().merge(body, DynamicMessage.newBuilder(method.getInputType()));
        }
    }
}
