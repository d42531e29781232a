package io.daybook.proxy.grpc;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.Renamed;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.StreamException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Runs operations of the {@link StreamService} for gRPC calls, and sends their results to the client. */
final class CallResults {
    private CallResults() {}

    /** Starts an operation of the service. It may throw a {@link StreamException} for a malformed request. */
    interface ServiceCall<T> {
        CompletableFuture<T> start(StreamService service, Caller caller);
    }

    /** Serves the current unary call with an operation, which is cancelled if the call ends first. */
    static <T, A> void unary(StreamObserver<A> client, ServiceCall<T> operation, Function<T, A> toResponse) {
        OpenCall<?, ?> call = OpenCall.current();
        start(call, operation).thenApplyAsync(toResponse, call.loop()).whenComplete((response, failure) -> {
            if (failure == null) {
                client.onNext(response);
                client.onCompleted();
            } else {
                call.fail(failure);
            }
        });
    }

    /** Starts an operation that is cancelled when {@code call} ends. An exception becomes a failed future. */
    static <T> CompletableFuture<T> start(OpenCall<?, ?> call, ServiceCall<T> operation) {
        try {
            return call.cancelOnEnd(operation.start(call.service(), call.caller()));
        } catch (RuntimeException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    /** Converts a failure of the service to a status with trailers. */
    static StatusRuntimeException status(Throwable failure) {
        Optional<String> newName = Renamed.newName(failure);
        return newName.isPresent() && Futures.cause(failure) instanceof StreamException missing
                ? Failures.renamed(missing, newName.get())
                : Failures.of(failure);
    }
}
