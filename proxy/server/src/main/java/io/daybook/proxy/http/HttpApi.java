package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.transport.RequestCallers;
import io.daybook.proxy.transport.RequestMemory;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamException;
import io.netty.util.AttributeKey;
import java.util.concurrent.CompletableFuture;

/**
 * The HTTP adapter of {@link StreamService}. It routes a request, authenticates it and validates its headers. Only then
 * does it read the body and call a handler. Thread-safe.
 */
public final class HttpApi implements HttpService {
    private static final AttributeKey<Boolean> RECEIVING_BODY = AttributeKey.valueOf(HttpApi.class, "RECEIVING_BODY");

    private final Authenticator authenticator;
    private final StreamHandlers streams;
    private final RecordHandlers records;
    private final CursorHandlers cursors;
    private final LeaderHandlers leaders;

    /**
     * Creates the adapter for one port.
     *
     * @param authenticator authenticates the requests of that port
     */
    public HttpApi(StreamService service, Authenticator authenticator) {
        this.authenticator = authenticator;
        this.streams = new StreamHandlers(service);
        this.records = new RecordHandlers(service);
        this.leaders = new LeaderHandlers(service);
        this.cursors = new CursorHandlers(service.cursors());
    }

    /** Returns the metric label of a request, such as {@code POST records}, or {@code other} if it has no route. */
    public static String kind(HttpMethod method, String rawPath) {
        try {
            Target target = Target.parse(rawPath);
            Route route = target == null ? null : Routing.find(method, target);
            return route == null ? "other" : route.label();
        } catch (StreamException.Invalid malformed) {
            return "other";
        }
    }

    /** Returns whether the request is still waiting for its body, in which case it has had no effect yet. */
    static boolean isReceivingBody(ServiceRequestContext context) {
        return Boolean.TRUE.equals(context.attr(RECEIVING_BODY));
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        if (context.path().equals(OpenApiDescription.PATH)) {
            return OpenApiDescription.serve(request.method());
        }
        try {
            Target target = Target.parse(context.rawPath());
            Route route = target == null ? null : Routing.find(request.method(), target);
            return target == null || route == null
                    ? Routing.unrouted(request.method(), context.path(), target)
                    : serveAuthenticated(context, request, route, target);
        } catch (RuntimeException failure) {
            return Problems.of(failure);
        }
    }

    /**
     * Authenticates and serves a request. If the caller loses access in the meantime, an event stream ends with a
     * failure event, and any other response that has already started is aborted.
     */
    private HttpResponse serveAuthenticated(
            ServiceRequestContext context, HttpRequest request, Route route, Target target) {
        CompletableFuture<HttpResponse> result = new CompletableFuture<>();
        HttpResponse response = HttpResponse.of(result);
        Caller caller = RequestCallers.authenticate(authenticator, context, revoked -> {
            if (!result.complete(Problems.of(revoked)) && !EventStream.revoke(context, revoked)) {
                // Pass no cause, because the server would log it as a bug.
                response.abort();
            }
        });
        context.log().whenComplete().thenRun(() -> {
            caller.close();
            // Cancel the result, so that a handler that finishes later releases its response.
            if (!result.isDone()) {
                result.cancel(false);
            }
        });
        CompletableFuture<HttpResponse> handled;
        try {
            handled = checkAndHandle(context, request, route, target, caller);
        } catch (RuntimeException failure) {
            handled = CompletableFuture.failedFuture(failure);
        }
        handled.exceptionally(failure -> isReceivingBody(context)
                        ? Problems.HANDLER.onServiceException(context, failure)
                        : Problems.of(failure))
                .thenAccept(ready -> {
                    if (!result.complete(ready.mapHeaders(headers -> withCommonHeaders(headers, route)))) {
                        ready.abort();
                    }
                });
        return response;
    }

    private CompletableFuture<HttpResponse> checkAndHandle(
            ServiceRequestContext context, HttpRequest request, Route route, Target target, Caller caller) {
        RequestHeaders headers = request.headers();
        Query query = Query.parse(context.rawPath(), route);
        String stream = target.stream();
        caller.authorize(route.action(), stream == null ? query.get(Parameter.PREFIX, "") : stream);
        RequestBody body = RequestBody.of(route, headers);
        String responseType = route.responseTypes().isEmpty()
                ? ""
                : Negotiation.choose(headers.getAll(HttpHeaderNames.ACCEPT), route.responseTypes());
        Preconditions.check(route, headers);
        Exchange exchange = new Exchange(
                context,
                caller.forwarded(headers.getInt(ApiHeaders.HOPS, 0), headers.get(ApiHeaders.CALLER, "")),
                target,
                query,
                body.type(),
                responseType);
        context.setAttr(RECEIVING_BODY, true);
        CompletableFuture<byte[]> received = request.aggregate().thenApply(whole -> {
            context.setAttr(RECEIVING_BODY, false);
            return whole.content().array();
        });
        CompletableFuture<byte[]> decoded = body.isCompressed()
                ? received.thenApplyAsync(
                        content -> body.decode(content, bytes -> RequestMemory.add(context, bytes)),
                        context.blockingTaskExecutor())
                : received.thenApply(body::decode);
        return decoded.thenCompose(content -> {
            RequestMemory.set(context, content.length);
            return handle(route, exchange, content);
        });
    }

    private CompletableFuture<HttpResponse> handle(Route route, Exchange exchange, byte[] body) {
        return switch (route) {
            case LIST_STREAMS -> streams.list(exchange);
            case CREATE_STREAM -> streams.create(exchange, body);
            case DESCRIBE_STREAM -> streams.describe(exchange);
            case UPDATE_STREAM -> streams.update(exchange, body);
            case DELETE_STREAM -> streams.delete(exchange);
            case TRUNCATE_STREAM -> streams.truncate(exchange, body);
            case COMPACT_STREAM -> streams.compact(exchange);
            case SEAL_STREAM -> streams.seal(exchange);
            case READ_TXIDS -> streams.txids(exchange);
            case RENAME_STREAM -> streams.rename(exchange, body);
            case READ_TAIL -> records.tail(exchange);
            case LEAD_STREAM -> leaders.lead(exchange);
            case RENEW_LEASE -> leaders.renew(exchange);
            case RESIGN -> leaders.resign(exchange);
            case SET_PROPERTY -> leaders.setProperty(exchange, body);
            case APPEND_AS_LEADER ->
                records.append(exchange, body, LeaderHandlers.guard(exchange).proxied());
            case APPEND_RECORDS -> records.append(exchange, body, ProxiedRequest.NONE);
            case READ_RECORDS -> records.read(exchange);
            case READ_RECORD -> records.readOne(exchange);
            case CREATE_TICKET -> records.ticket(exchange);
            case LIST_CURSORS -> cursors.list(exchange);
            case DESCRIBE_CURSOR -> cursors.describe(exchange);
            case COMMIT_CURSOR -> cursors.commit(exchange, body);
            case DELETE_CURSOR -> cursors.delete(exchange);
        };
    }

    /**
     * Adds headers that disable caching, because streams change at any time, and content sniffing, so that a browser
     * never renders a record as a web page.
     */
    private static ResponseHeaders withCommonHeaders(ResponseHeaders headers, Route route) {
        ResponseHeadersBuilder builder = headers.toBuilder().set(HttpHeaderNames.X_CONTENT_TYPE_OPTIONS, "nosniff");
        if (!headers.contains(HttpHeaderNames.CACHE_CONTROL)) {
            builder.set(HttpHeaderNames.CACHE_CONTROL, "no-store");
        }
        if (route.responseTypes().size() > 1) {
            builder.add(HttpHeaderNames.VARY, "Accept");
        }
        return builder.build();
    }
}
