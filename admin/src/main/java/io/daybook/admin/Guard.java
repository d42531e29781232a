package io.daybook.admin;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may ask for what. Whoever reaches the port may look at the server; to change something, or to see what users have stored, takes the token.
 *
 * <p>A browser lets any web page send requests to any address, this machine's own included, and a page whose name is pointed here after it was loaded may read the answers, too. So
 * a request must name this server as one of its own names or the address where it arrived, and a page must come from here.
 */
final class Guard implements DecoratingHttpServiceFunction {
    private static final Set<HttpMethod> LOOKING = Set.of(HttpMethod.GET, HttpMethod.HEAD);
    private static final Set<HttpMethod> CHANGING =
            Set.of(HttpMethod.PUT, HttpMethod.POST, HttpMethod.DELETE, HttpMethod.PATCH);

    private final HostNames names;
    private final List<String> secrets;
    private volatile @Nullable AdminToken token; // once it is known
    private volatile @Nullable String never; // why it never will be

    /**
     * @param more names of this server besides those of loopback addresses
     * @param secrets beginnings of paths at which nobody may look without the token
     */
    Guard(List<String> more, List<String> secrets) {
        this.secrets = List.copyOf(secrets);
        this.names = new HostNames(more);
    }

    void accept(AdminToken known) {
        token = known;
    }

    void refuse(String why) {
        never = why;
    }

    @Override
    public HttpResponse serve(HttpService next, ServiceRequestContext context, HttpRequest request) throws Exception {
        context.mutateAdditionalResponseHeaders(headers -> headers.set("x-content-type-options", "nosniff")
                .set("cross-origin-resource-policy", "same-origin")
                .set(
                        "content-security-policy",
                        "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'")
                .set("referrer-policy", "no-referrer"));
        HttpResponse refused = refusal(context, request);
        return refused == null ? next.serve(context, request) : refused;
    }

    private @Nullable HttpResponse refusal(ServiceRequestContext context, HttpRequest request) {
        String authority = Objects.requireNonNullElse(request.authority(), "");
        if (request.headers().getAll(HttpHeaderNames.HOST).size() > 1) {
            return Problem.of(HttpStatus.BAD_REQUEST, "the request names several hosts; name one");
        }
        if (!names.accepts(authority, context.localAddress().getAddress())) {
            return Problem.of(
                    HttpStatus.MISDIRECTED_REQUEST,
                    "this server is not called '%s'; use its address, or add the name to its settings"
                            .formatted(HostNames.hostOf(authority)));
        }
        String origin = request.headers().get(HttpHeaderNames.ORIGIN);
        if (origin != null && !HostNames.isSameOrigin(origin, authority)) {
            return Problem.of(HttpStatus.FORBIDDEN, "a web page from %s may not use this server".formatted(origin));
        }
        if (LOOKING.contains(request.method()) && secrets.stream().noneMatch(context.path()::startsWith)) {
            return null;
        }
        return CHANGING.contains(request.method()) || LOOKING.contains(request.method())
                ? unlessKnown(request.headers().get(HttpHeaderNames.AUTHORIZATION, ""))
                : Problem.of(HttpStatus.METHOD_NOT_ALLOWED, "there is no method %s here".formatted(request.method()));
    }

    private @Nullable HttpResponse unlessKnown(String authorization) {
        AdminToken known = token;
        String why = never;
        if (known == null && why != null) {
            return Problem.of(HttpStatus.FORBIDDEN, why);
        }
        if (known == null) {
            return Problem.of(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "this server takes no orders now: it is starting, or has no token, as its log says");
        }
        if (known.isIn(authorization)) {
            return null;
        }
        return Problem.of(
                        HttpStatus.UNAUTHORIZED,
                        authorization.isEmpty()
                                ? "this call needs the admin token: send it as 'Authorization: Bearer TOKEN'"
                                : "this is not the admin token of this server")
                .mapHeaders(headers -> challenge(headers));
    }

    private static ResponseHeaders challenge(ResponseHeaders headers) {
        return headers.toBuilder()
                .set(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer")
                .build();
    }
}
