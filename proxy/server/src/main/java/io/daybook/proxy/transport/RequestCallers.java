package io.daybook.proxy.transport;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.access.Callers;
import io.daybook.proxy.access.Gate;
import io.daybook.proxy.service.Caller;
import io.daybook.stream.StreamException;
import java.util.function.Consumer;

/** Finds the {@link Caller} of an HTTP request or gRPC call. */
public final class RequestCallers {
    private RequestCallers() {}

    /**
     * Authenticates a request, if {@code gate} requires that. Close the result when the request is over.
     *
     * @param end ends the request when the caller's token expires or its permissions are revoked; called at most once,
     *     on any thread
     * @throws StreamException if the request is refused
     */
    public static Caller admit(Gate gate, ServiceRequestContext request, Consumer<StreamException> end) {
        String address = request.remoteAddress().getAddress().getHostAddress();
        return gate.guards()
                ? Caller.authenticated(Callers.admit(gate, request, end), address)
                : Caller.unrestricted(address);
    }
}
