package io.daybook.proxy.http;

import com.linecorp.armeria.client.UnprocessedRequestException;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.exec.Futures;
import io.daybook.proxy.access.Callers;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Another proxy, which owns the stream that a request is about. The request goes there, and its answer comes back to the client, who notices nothing.
 *
 * @param address such as {@code http://10.0.0.7:3180}
 */
record Neighbour(String address) {
    private static final String HOPS = "daybook-hops";
    private static final String CALLER = "daybook-caller";
    private static final int HOPS_MAX = 2;

    /** Who has the stream for which {@code failure} says that it is not ours; null if that is no proxy, or not known. */
    static @Nullable Neighbour of(Throwable failure) {
        String owner = Redirects.proxyBehind(failure);
        return owner.isEmpty() ? null : new Neighbour(owner);
    }

    /** Who sends {@code request}, for quotas. */
    static String caller(ServiceRequestContext context, AggregatedHttpRequest request) {
        return Callers.of(context, request.headers().get(CALLER, ""));
    }

    /** Forwards {@code request} with the id of its stream. Fails with Unavailable if nobody answers, or it was handed on too often. */
    CompletableFuture<HttpResponse> ask(
            ServiceRequestContext context, AggregatedHttpRequest request, StreamId stream, ProxyLinks links) {
        int hops = request.headers().getInt(HOPS, 0);
        if (hops >= HOPS_MAX || !links.reaches(address)) {
            return CompletableFuture.failedFuture(new StreamException.Unavailable(
                    Outcome.NOT_APPLIED, "the stream is changing hands; ask again in a moment", null));
        }
        String path = context.rawPath();
        if (context.queryParam("id") == null) {
            path += (path.contains("?") ? "&" : "?") + "id=" + stream;
        }
        RequestHeadersBuilder headers = RequestHeaders.builder(request.method(), path)
                .add(HOPS, Integer.toString(hops + 1))
                .add(CALLER, caller(context, request));
        String type = request.headers().get(HttpHeaderNames.CONTENT_TYPE);
        if (type != null) {
            headers.add(HttpHeaderNames.CONTENT_TYPE, type);
        }
        return links.web(address)
                .execute(HttpRequest.of(headers.build(), request.content()))
                .aggregate()
                .handle((answer, failure) -> {
                    if (answer == null) {
                        throw new StreamException.Unavailable(
                                Futures.cause(failure) instanceof UnprocessedRequestException
                                        ? Outcome.NOT_APPLIED
                                        : Outcome.UNKNOWN,
                                "the proxy at %s owns the stream and does not answer; ask again in some seconds"
                                        .formatted(address),
                                failure);
                    }
                    return answer;
                })
                .thenApply(AggregatedHttpResponse::toHttpResponse);
    }
}
