package io.daybook.proxy.grpc;

import io.daybook.proxy.owned.Serving;
import io.daybook.proxy.wire.Failures;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Gives callers what a future gives. */
final class Answers {
    private Answers() {}

    /** As the other, for a caller who may know the stream by {@code id}: see {@link KnownById}. */
    static <T> void unary(
            StreamObserver<T> caller, Supplier<Serving> serving, long id, Supplier<CompletableFuture<T>> step) {
        unary(caller, () -> KnownById.orNewName(serving, id, step.get()));
    }

    /** Answers a call with the result of {@code step}, or with its failure. */
    static <T> void unary(StreamObserver<T> caller, Supplier<CompletableFuture<T>> step) {
        CompletableFuture<T> answer;
        try {
            answer = step.get();
        } catch (RuntimeException refused) {
            caller.onError(Failures.of(refused));
            return;
        }
        answer.whenComplete((result, failure) -> {
            if (failure == null) {
                caller.onNext(result);
                caller.onCompleted();
            } else {
                caller.onError(Failures.of(failure));
            }
        });
    }
}
