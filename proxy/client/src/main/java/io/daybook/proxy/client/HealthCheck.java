package io.daybook.proxy.client;

import com.google.protobuf.Empty;
import com.google.protobuf.Int32Value;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Calls the standard gRPC health service on one connection, with at most one call in flight.
 *
 * <p>Thread safety: confined to the loop of the connection.
 */
final class HealthCheck {
    // These two types have the same encoding as the service's messages, which saves a dependency on grpc-services.
    private static final MethodDescriptor<Empty, Int32Value> METHOD = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(Empty.getDefaultInstance()),
                    ProtoUtils.marshaller(Int32Value.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("grpc.health.v1.Health/Check")
            .build();

    private static final int SERVING_STATUS = 1;

    enum Result {
        SERVING,
        /** Any other reply, including an error. */
        NOT_SERVING,
        NO_REPLY
    }

    private final ProxyConnection connection;
    private @Nullable CompletableFuture<Result> inFlight;

    HealthCheck(ProxyConnection connection) {
        this.connection = connection;
    }

    boolean isInFlight() {
        return inFlight != null;
    }

    /** Sends a check, or joins the one in flight. The future never fails. */
    CompletableFuture<Result> send() {
        if (inFlight != null) {
            return inFlight;
        }
        CompletableFuture<Result> result = new CompletableFuture<>();
        inFlight = result;
        ProxyCall<Empty, Int32Value> call = connection.newCall(METHOD, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    private boolean serving;

                    @Override
                    public void onMessage(Int32Value status) {
                        serving = status.getValue() == SERVING_STATUS;
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        inFlight = null;
                        result.complete(
                                serving ? Result.SERVING : call.hasReply() ? Result.NOT_SERVING : Result.NO_REPLY);
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(Empty.getDefaultInstance());
        call.halfClose();
        return result;
    }
}
