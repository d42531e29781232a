package io.daybook.proxy.server;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.http.Problems;
import io.daybook.proxy.transport.RequestCallers;
import io.daybook.stream.StreamException;
import java.util.concurrent.CompletableFuture;

/** Delays an HTTP request or a gRPC call while the key of its token is being downloaded. */
final class CredentialFilter implements DecoratingHttpServiceFunction {
    private final Authenticator authenticator;

    CredentialFilter(Authenticator authenticator) {
        this.authenticator = authenticator;
    }

    @Override
    public HttpResponse serve(HttpService next, ServiceRequestContext context, HttpRequest request) throws Exception {
        if (!authenticator.isEnabled()) {
            return next.serve(context, request);
        }
        CompletableFuture<Void> keys;
        try {
            keys = authenticator.awaitKeys(RequestCallers.authorization(context));
        } catch (StreamException.Invalid ambiguous) {
            return Problems.of(ambiguous);
        }
        if (keys.isDone()) {
            return next.serve(context, request);
        }
        return HttpResponse.of(keys.thenApplyAsync(loaded -> serveLater(next, context, request), context.eventLoop()));
    }

    private static HttpResponse serveLater(HttpService next, ServiceRequestContext context, HttpRequest request) {
        try {
            return next.serve(context, request);
        } catch (Exception failure) {
            return HttpResponse.ofFailure(failure);
        }
    }
}
