package io.daybook.admin;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks the Host and Origin headers, and implements CORS for the allowed origins. It runs before authentication,
 * because a preflight request has no credentials.
 *
 * <p>Requests from other origins are rejected. Omitting the CORS headers would not be enough: a browser sends a
 * plain-text POST without a preflight request, and such a POST would append records.
 */
public final class OriginFilter implements DecoratingHttpServiceFunction {
    /** The entry of the allowed origins that matches every origin. */
    public static final String ANY = "*";

    private static final String METHODS = "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS";
    private static final String PREFLIGHT_MAX_AGE_SECONDS = "600";

    /** Null if any host is accepted. */
    private final @Nullable HostNames hosts;

    private final List<String> origins;
    private final Function<String, HttpResponse> rejectHost;
    private final Function<String, HttpResponse> rejectOrigin;

    /**
     * Creates a filter.
     *
     * @param hosts the accepted hosts, or null to accept any
     * @param origins the allowed origins besides the server's own
     * @param rejectHost creates the response to a request for the given host
     * @param rejectOrigin creates the response to a request from the given origin
     */
    public OriginFilter(
            @Nullable HostNames hosts,
            List<String> origins,
            Function<String, HttpResponse> rejectHost,
            Function<String, HttpResponse> rejectOrigin) {
        this.hosts = hosts;
        this.origins = List.copyOf(origins);
        this.rejectHost = rejectHost;
        this.rejectOrigin = rejectOrigin;
    }

    @Override
    public HttpResponse serve(HttpService next, ServiceRequestContext context, HttpRequest request) throws Exception {
        String authority = Objects.requireNonNullElse(request.authority(), "");
        String origin = request.headers().get(HttpHeaderNames.ORIGIN);
        boolean cors = origin != null && addCorsHeaders(context, origin);
        HttpResponse response;
        if (hosts != null && !hosts.accepts(authority, context.localAddress().getAddress())) {
            response = rejectHost.apply(HostNames.hostOf(authority));
        } else if (origin != null && !cors && !HostNames.isSameOrigin(origin, authority)) {
            response = rejectOrigin.apply(origin);
        } else if (cors && isPreflight(request.headers())) {
            return preflight(request.headers());
        } else {
            response = next.serve(context, request);
        }
        return origins.isEmpty() ? response : response.mapHeaders(headers -> exposeHeaders(context, headers, cors));
    }

    /**
     * Adds CORS headers if {@code origin} is allowed, and returns whether it is. The headers are set on the context, so
     * that they also apply to responses from the server's error handler.
     */
    private boolean addCorsHeaders(ServiceRequestContext context, String origin) {
        if (origins.contains(origin)) {
            context.setAdditionalResponseHeader(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, origin);
            context.setAdditionalResponseHeader(HttpHeaderNames.ACCESS_CONTROL_ALLOW_CREDENTIALS, "true");
        } else if (origins.contains(ANY)) {
            context.setAdditionalResponseHeader(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, ANY);
        } else {
            return false;
        }
        context.setAdditionalResponseHeader(HttpHeaderNames.ACCESS_CONTROL_EXPOSE_HEADERS, "retry-after");
        return true;
    }

    /** Exposes all headers of a response by name, because browsers ignore {@code *} for requests with credentials. */
    private static ResponseHeaders exposeHeaders(ServiceRequestContext context, ResponseHeaders headers, boolean cors) {
        if (cors) {
            context.setAdditionalResponseHeader(
                    HttpHeaderNames.ACCESS_CONTROL_EXPOSE_HEADERS,
                    headers.names().stream()
                            .filter(name -> !name.startsWith(":"))
                            .collect(Collectors.joining(", ")));
        }
        String vary = String.join(", ", headers.getAll(HttpHeaderNames.VARY));
        return headers.toBuilder()
                .set(HttpHeaderNames.VARY, vary.isEmpty() ? "Origin" : vary + ", Origin")
                .build();
    }

    private static boolean isPreflight(RequestHeaders request) {
        return request.method() == HttpMethod.OPTIONS
                && request.contains(HttpHeaderNames.ACCESS_CONTROL_REQUEST_METHOD);
    }

    /**
     * Responds to a preflight request. All methods and headers are allowed, so that an invalid request gets the API's
     * error message instead of a CORS error.
     */
    private static HttpResponse preflight(RequestHeaders request) {
        ResponseHeadersBuilder response = ResponseHeaders.builder(HttpStatus.NO_CONTENT)
                .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, METHODS)
                .set(HttpHeaderNames.ACCESS_CONTROL_MAX_AGE, PREFLIGHT_MAX_AGE_SECONDS)
                .set(HttpHeaderNames.VARY, "Origin, Access-Control-Request-Headers");
        List<String> requested = request.getAll(HttpHeaderNames.ACCESS_CONTROL_REQUEST_HEADERS);
        if (!requested.isEmpty()) {
            response.set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, String.join(", ", requested));
        }
        if (request.contains("access-control-request-private-network", "true")) {
            response.set("access-control-allow-private-network", "true");
        }
        return HttpResponse.of(response.build());
    }
}
