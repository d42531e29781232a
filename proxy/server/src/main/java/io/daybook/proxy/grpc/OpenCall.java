package io.daybook.proxy.grpc;

import com.google.protobuf.MessageLite;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.transport.RequestCallers;
import io.daybook.proxy.transport.RequestMemory;
import io.daybook.stream.StreamException;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.channel.EventLoop;
import io.netty.util.AttributeKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * An authenticated gRPC call in progress. The call ends when its handler closes it, the client cancels it, its deadline
 * passes, its caller loses a permission, or the proxy shuts down. Anything that the handler sends afterwards is
 * dropped.
 *
 * <p>Thread safety: sending, closing and {@link #endAfter} are allowed on any thread. Everything else must run on the
 * event loop of the call's connection.
 */
final class OpenCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private static final AttributeKey<OpenCall<?, ?>> KEY = AttributeKey.valueOf(OpenCall.class, "call");

    private final ServiceRequestContext context = ServiceRequestContext.current();
    private final EventLoop loop = context.eventLoop().withoutContext();
    private final List<Runnable> endActions = new ArrayList<>(2);
    private final StreamService service;
    private final Caller caller;
    private boolean ended;

    /** @throws StreamException if {@code authenticator} refuses the call */
    OpenCall(ServerCall<Q, A> call, StreamService service, Authenticator authenticator) {
        super(call);
        this.service = service;
        this.caller = RequestCallers.authenticate(authenticator, context, failure -> endAfter(Duration.ZERO, failure));
        context.setAttr(KEY, this);
    }

    /** Returns the call whose handler is running on this thread. */
    static OpenCall<?, ?> current() {
        return Objects.requireNonNull(ServiceRequestContext.current().attr(KEY), "the call was not authenticated");
    }

    /** Starts the handler of this call. */
    Listener<Q> start(ServerCallHandler<Q, A> handler, Metadata headers) {
        return new SimpleForwardingServerCallListener<>(handler.startCall(this, headers)) {
            @Override
            public void onMessage(Q message) {
                charge((MessageLite) message);
                if (!ended) {
                    super.onMessage(message);
                }
            }

            @Override
            public void onHalfClose() {
                if (!ended) {
                    super.onHalfClose();
                }
            }

            @Override
            public void onCancel() {
                finish();
            }

            @Override
            public void onComplete() {
                finish();
            }
        };
    }

    /**
     * Updates the request's memory reservation to the size of the decoded message. For a session the reservation is
     * cleared, because its {@link ResponseQueue} accounts for the requests.
     */
    private void charge(MessageLite message) {
        boolean session = !getMethodDescriptor().getType().clientSendsOneMessage();
        try {
            RequestMemory.set(context, session ? 0 : message.getSerializedSize());
        } catch (StreamException.Throttled overloaded) {
            fail(overloaded);
        }
    }

    StreamService service() {
        return service;
    }

    Caller caller() {
        return caller;
    }

    ServiceRequestContext context() {
        return context;
    }

    EventLoop loop() {
        return loop;
    }

    boolean hasEnded() {
        return ended;
    }

    /** Runs {@code action} when this call ends in any way, or immediately if it has ended. */
    void onEnd(Runnable action) {
        if (ended) {
            action.run();
        } else {
            endActions.add(action);
        }
    }

    /** Cancels {@code operation} when this call ends, and returns the same future. */
    <T> CompletableFuture<T> cancelOnEnd(CompletableFuture<T> operation) {
        onEnd(() -> operation.cancel(false));
        return operation;
    }

    /** Ends this call with a failure. */
    void fail(Throwable failure) {
        unlessEnded(() -> {
            finish();
            close(delegate(), failure);
        });
    }

    /** Ends this call with a failure after a delay, unless it has ended by then. */
    void endAfter(Duration delay, StreamException failure) {
        loop.schedule(() -> fail(failure), delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Closes a call with the status and the trailers of a failure. */
    static void close(ServerCall<?, ?> call, Throwable failure) {
        StatusRuntimeException status = CallResults.status(failure);
        call.close(status.getStatus(), Objects.requireNonNullElseGet(status.getTrailers(), Metadata::new));
    }

    @Override
    public void sendHeaders(Metadata headers) {
        unlessEnded(() -> super.sendHeaders(headers));
    }

    @Override
    public void sendMessage(A message) {
        unlessEnded(() -> super.sendMessage(message));
    }

    @Override
    public void close(Status status, Metadata trailers) {
        unlessEnded(() -> {
            finish();
            super.close(status, trailers);
        });
    }

    private void unlessEnded(Runnable step) {
        if (!loop.inEventLoop()) {
            loop.execute(() -> unlessEnded(step));
        } else if (!ended) {
            step.run();
        }
    }

    private void finish() {
        if (!ended) {
            ended = true;
            caller.close();
            endActions.forEach(Runnable::run);
            endActions.clear();
        }
    }
}
