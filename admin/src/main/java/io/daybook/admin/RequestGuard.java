package io.daybook.admin;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes every request to the admin server. Reading needs no credentials. Changing state, or reading user data,
 * requires the admin token.
 *
 * <p>The guard also protects against malicious web pages. A browser lets any page send requests to any address,
 * including loopback. With DNS rebinding, the page could even read the responses. Therefore the {@code Host} header
 * must be one of this server's names or the address at which the request arrived, and an {@code Origin} header must
 * refer to this server.
 */
final class RequestGuard implements DecoratingHttpServiceFunction {
    private static final Set<HttpMethod> READ_METHODS = Set.of(HttpMethod.GET, HttpMethod.HEAD);
    private static final Set<HttpMethod> WRITE_METHODS =
            Set.of(HttpMethod.PUT, HttpMethod.POST, HttpMethod.DELETE, HttpMethod.PATCH);

    private final OriginFilter origins;
    private final List<String> protectedPrefixes;
    // Null until the server has loaded its token.
    private volatile @Nullable AdminToken token;
    // Why the server will never have a token; null if it has one or may still get one.
    private volatile @Nullable String noTokenReason;

    /**
     * @param additionalNames the accepted host names besides the loopback names
     * @param protectedPrefixes the prefixes of paths that require the token even for reading
     */
    RequestGuard(List<String> additionalNames, List<String> protectedPrefixes) {
        this.protectedPrefixes = List.copyOf(protectedPrefixes);
        this.origins = new OriginFilter(
                new HostNames(additionalNames),
                List.of(),
                host -> Problem.of(
                        HttpStatus.MISDIRECTED_REQUEST,
                        "this server does not accept the host name '%s'; use its address, or add the name to its admin.names setting"
                                .formatted(host)),
                origin -> Problem.of(
                        HttpStatus.FORBIDDEN, "cross-origin requests from %s are not allowed".formatted(origin)));
    }

    void accept(AdminToken adminToken) {
        token = adminToken;
    }

    void refuse(String reason) {
        noTokenReason = reason;
    }

    @Override
    public HttpResponse serve(HttpService next, ServiceRequestContext context, HttpRequest request) throws Exception {
        context.mutateAdditionalResponseHeaders(headers -> headers.set("x-content-type-options", "nosniff")
                .set("cross-origin-resource-policy", "same-origin")
                .set(
                        "content-security-policy",
                        "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'")
                .set("referrer-policy", "no-referrer"));
        if (request.headers().getAll(HttpHeaderNames.HOST).size() > 1) {
            return Problem.of(HttpStatus.BAD_REQUEST, "the request has several Host headers; send only one");
        }
        HttpService authorizing = (sameContext, accepted) -> {
            HttpResponse rejection = check(sameContext, accepted);
            return rejection == null ? next.serve(sameContext, accepted) : rejection;
        };
        return origins.serve(authorizing, context, request);
    }

    private @Nullable HttpResponse check(ServiceRequestContext context, HttpRequest request) {
        if (READ_METHODS.contains(request.method())
                && protectedPrefixes.stream().noneMatch(context.path()::startsWith)) {
            return null;
        }
        return WRITE_METHODS.contains(request.method()) || READ_METHODS.contains(request.method())
                ? checkToken(request.headers().get(HttpHeaderNames.AUTHORIZATION, ""))
                : Problem.of(
                        HttpStatus.METHOD_NOT_ALLOWED, "the method %s is not supported".formatted(request.method()));
    }

    private @Nullable HttpResponse checkToken(String authorization) {
        AdminToken expected = token;
        String reason = noTokenReason;
        if (expected == null && reason != null) {
            return Problem.of(HttpStatus.FORBIDDEN, reason);
        }
        if (expected == null) {
            return Problem.of(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "this server does not accept changes now: it is still starting, or has no admin token; see its log");
        }
        if (expected.isIn(authorization)) {
            return null;
        }
        return Problem.of(
                HttpStatus.UNAUTHORIZED,
                authorization.isEmpty()
                        ? "this request requires the admin token: send it as 'Authorization: Bearer TOKEN'"
                        : "the token is not this server's admin token");
    }
}
