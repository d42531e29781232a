package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds the {@link Route} of a request, and builds the response to requests that have no route. */
final class Routing {
    private Routing() {}

    /** Returns the route of {@code method} at {@code target}, or null. HEAD has the route of GET. */
    static @Nullable Route find(HttpMethod method, Target target) {
        String name = method == HttpMethod.HEAD ? "GET" : method.name();
        for (Route route : Route.at(target.template())) {
            if (route.method().equals(name)) {
                return route;
            }
        }
        return null;
    }

    /**
     * Returns the response to a request without a route: the allowed methods for OPTIONS, and otherwise 404, 405 or
     * 501.
     */
    static HttpResponse unrouted(HttpMethod method, String path, @Nullable Target target) {
        if (method == HttpMethod.TRACE || method == HttpMethod.CONNECT || method == HttpMethod.UNKNOWN) {
            return Problems.of(HttpStatus.NOT_IMPLEMENTED, "UNSUPPORTED", "the proxy does not implement this method");
        }
        List<Route> routes = target == null ? List.of() : Route.at(target.template());
        if (routes.isEmpty()) {
            return Problems.of(
                    HttpStatus.NOT_FOUND,
                    "NOT_FOUND",
                    "there is no resource at %s; streams are at /v1/streams/NAME, with %%2F for / and %%3A for : in the name"
                            .formatted(path));
        }
        String allowed = routes.stream()
                .map(route -> route.isSafe() ? "GET, HEAD" : route.method())
                .collect(Collectors.joining(", ", "", ", OPTIONS"));
        if (method != HttpMethod.OPTIONS) {
            return Problems.of(new HttpProblem(
                    HttpStatus.METHOD_NOT_ALLOWED,
                    "this resource allows %s, but not %s".formatted(allowed, method),
                    HttpHeaders.of(HttpHeaderNames.ALLOW, allowed)));
        }
        ResponseHeadersBuilder headers =
                ResponseHeaders.builder(HttpStatus.NO_CONTENT).set(HttpHeaderNames.ALLOW, allowed);
        if (routes.contains(Route.UPDATE_STREAM)) {
            headers.set(HttpHeaderNames.ACCEPT_PATCH, String.join(", ", Route.UPDATE_STREAM.requestTypes()));
        }
        return HttpResponse.of(headers.build());
    }
}
