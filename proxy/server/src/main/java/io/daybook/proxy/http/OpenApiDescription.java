package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * Serves the OpenAPI description of the HTTP API. It needs no authentication, because it is the same for every cluster.
 */
final class OpenApiDescription {
    static final String PATH = "/v1/openapi.json";

    private static final String ALLOWED = "GET, HEAD, OPTIONS";
    private static final byte[] DOCUMENT = load();

    private OpenApiDescription() {}

    static HttpResponse serve(HttpMethod method) {
        return switch (method) {
            case GET, HEAD -> HttpResponse.of(HttpStatus.OK, MediaType.JSON_UTF_8, HttpData.wrap(DOCUMENT));
            case OPTIONS -> HttpResponse.of(ResponseHeaders.of(HttpStatus.NO_CONTENT, HttpHeaderNames.ALLOW, ALLOWED));
            default ->
                Problems.of(new HttpProblem(
                        HttpStatus.METHOD_NOT_ALLOWED,
                        "this resource allows %s, but not %s".formatted(ALLOWED, method),
                        HttpHeaders.of(HttpHeaderNames.ALLOW, ALLOWED)));
        };
    }

    private static byte[] load() {
        try (InputStream resource = OpenApiDescription.class.getResourceAsStream("openapi.json")) {
            return Objects.requireNonNull(resource, "openapi.json is missing from the jar")
                    .readAllBytes();
        } catch (IOException failure) {
            throw new UncheckedIOException("cannot read openapi.json from the jar", failure);
        }
    }
}
