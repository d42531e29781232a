package io.daybook.proxy.grpc;

import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.service.StreamService;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCall.Listener;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Authenticates gRPC calls, and tracks the open calls so that a shutdown can end them. Thread-safe. */
final class CallRegistry implements ServerInterceptor {
    /** How long a unary call may continue after a shutdown starts. Reads and streaming calls end immediately. */
    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(1);

    private final Authenticator authenticator;
    private final Set<OpenCall<?, ?>> open = ConcurrentHashMap.newKeySet();
    private volatile @Nullable StreamService service;
    private volatile boolean shutDown;

    CallRegistry(Authenticator authenticator) {
        this.authenticator = authenticator;
    }

    void serve(StreamService next) {
        service = next;
    }

    @Override
    public <Q, A> Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        OpenCall<Q, A> opened;
        try {
            opened = new OpenCall<>(call, requireService(), authenticator);
        } catch (StreamException refused) {
            OpenCall.close(call, refused);
            return new Listener<>() {};
        }
        open.add(opened);
        opened.onEnd(() -> open.remove(opened));
        if (shutDown) {
            // shutDown() may have missed this call.
            endForShutdown(opened);
        }
        return opened.start(next, headers);
    }

    private StreamService requireService() {
        StreamService current = service;
        if (current == null) {
            throw StreamException.Unavailable.notApplied("this proxy is starting; retry in a moment");
        }
        if (shutDown) {
            throw shuttingDown(Outcome.NOT_APPLIED);
        }
        return current;
    }

    void shutDown() {
        shutDown = true;
        open.forEach(CallRegistry::endForShutdown);
    }

    private static void endForShutdown(OpenCall<?, ?> call) {
        MethodDescriptor<?, ?> method = call.getMethodDescriptor();
        boolean waits = method.getType() != MethodDescriptor.MethodType.UNARY
                || method.getFullMethodName().equals(DataGrpc.getReadMethod().getFullMethodName());
        call.endAfter(waits ? Duration.ZERO : SHUTDOWN_GRACE, shuttingDown(Outcome.UNKNOWN));
    }

    private static StreamException shuttingDown(Outcome outcome) {
        return new StreamException.Unavailable(outcome, "this proxy is shutting down; retry at another proxy", null);
    }
}
