package io.daybook.ledger.metadata;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Helpers for chains of metadata operations. */
public final class Steps {
    private Steps() {}

    /** Goes on after {@code step} whatever became of it; {@code next} sees the unwrapped failure, or null. */
    public static <T extends @Nullable Object, R extends @Nullable Object> Promise<R> after(
            Promise<T> step, BiFunction<@Nullable T, @Nullable Throwable, Promise<R>> next) {
        return step.handle((value, failure) -> next.apply(value, failure == null ? null : Futures.cause(failure)))
                .thenCompose(following -> following);
    }

    public static <T extends @Nullable Object> Promise<T> done(Loop loop, T value) {
        Promise<T> promise = loop.promise();
        promise.complete(value);
        return promise;
    }

    /** A promise that is done and has nothing to tell. */
    public static Promise<Void> nothing(Loop loop) {
        return done(loop, Boolean.TRUE).thenAccept(nothing -> {});
    }

    /** A promise that is done and has found nothing. */
    public static <T> Promise<@Nullable T> absent(Loop loop) {
        Promise<@Nullable T> promise = loop.promise();
        promise.complete(null);
        return promise;
    }

    /** Why the store refused, or null if {@code failure} is not its answer. */
    public static MetaException.@Nullable Kind kind(@Nullable Throwable failure) {
        return failure != null && Futures.cause(failure) instanceof MetaException refused ? refused.kind() : null;
    }
}
