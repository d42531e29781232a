package io.daybook.proxy.server;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.access.Gate;
import io.daybook.proxy.access.Ticket;
import io.daybook.proxy.http.Problems;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/**
 * Prepares HTTP and gRPC requests for authentication. It moves the query parameter {@code ticket} to the Authorization
 * header, and delays a request while the key of its token is being downloaded.
 */
final class CredentialFilter implements DecoratingHttpServiceFunction {
    private static final Pattern TICKET = Pattern.compile("[\\w.-]+");

    private final Gate gate;

    CredentialFilter(Gate gate) {
        this.gate = gate;
    }

    @Override
    public HttpResponse serve(HttpService next, ServiceRequestContext context, HttpRequest request) throws Exception {
        if (!gate.guards()) {
            return next.serve(context, request);
        }
        List<String> tickets = context.query() == null ? List.of() : context.queryParams("ticket");
        if (tickets.size()
                        + request.headers()
                                .getAll(HttpHeaderNames.AUTHORIZATION)
                                .size()
                > 1) {
            return Problems.of(
                    HttpStatus.BAD_REQUEST,
                    "INVALID",
                    "the request has several credentials; send one Authorization header or one ticket");
        }
        HttpRequest prepared = tickets.isEmpty() ? request : withTicket(context, request, tickets.get(0));
        CompletableFuture<Void> keys = gate.awaitKeys(prepared.headers().get(HttpHeaderNames.AUTHORIZATION));
        if (keys.isDone()) {
            return next.serve(context, prepared);
        }
        return HttpResponse.of(keys.thenApplyAsync(loaded -> serveLater(next, context, prepared), context.eventLoop()));
    }

    private static HttpRequest withTicket(ServiceRequestContext context, HttpRequest request, String ticket) {
        // Other characters may be illegal in a header, and the exception would quote the ticket.
        String value = Ticket.SCHEME + " " + (TICKET.matcher(ticket).matches() ? ticket : "malformed");
        HttpRequest changed =
                request.withHeaders(request.headers().toBuilder().set(HttpHeaderNames.AUTHORIZATION, value));
        context.updateRequest(changed);
        return changed;
    }

    private static HttpResponse serveLater(HttpService next, ServiceRequestContext context, HttpRequest request) {
        try {
            return next.serve(context, request);
        } catch (Exception failure) {
            return HttpResponse.ofFailure(failure);
        }
    }
}
