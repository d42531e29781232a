package io.daybook.proxy.wire;

import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/** Adapts an asynchronous gRPC call with a single response to a future. */
public final class UnaryCall {
    private UnaryCall() {}

    /** Starts {@code call} on {@code stub}, and returns its response. */
    public static <S, T> CompletableFuture<T> start(BiConsumer<S, StreamObserver<T>> call, S stub) {
        CompletableFuture<T> response = new CompletableFuture<>();
        call.accept(stub, new StreamObserver<>() {
            @Override
            public void onNext(T value) {
                response.complete(value);
            }

            @Override
            public void onError(Throwable failure) {
                response.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {}
        });
        return response;
    }
}
