package io.daybook.ledger.metadata;

import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.time.Deadline;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Handles failed metadata operations according to their {@link Kind}. */
public final class MetaFailures {
    /** The delay between the attempts of an operation that is retried without a deadline. */
    public static final Backoff BACKOFF = Backoff.exponential(Duration.ofMillis(10), Duration.ofSeconds(1));

    private MetaFailures() {}

    /** Returns the kind of {@code failure}, or null if it is not a {@link MetaException}. */
    public static @Nullable Kind kind(Throwable failure) {
        return Futures.cause(failure) instanceof MetaException meta ? meta.kind() : null;
    }

    /** Returns whether the store was unreachable or its response was lost. */
    public static boolean isUnanswered(Throwable failure) {
        return kind(failure) == Kind.UNAVAILABLE || kind(failure) == Kind.AMBIGUOUS;
    }

    /** Continues with {@code fallback} if {@code step} fails with {@code kind}. Other outcomes pass through. */
    public static <T extends @Nullable Object> Promise<T> recover(
            Promise<T> step, Kind kind, Supplier<? extends CompletionStage<T>> fallback) {
        return step.recoverWith(MetaException.class, failure -> failure.kind() == kind ? fallback.get() : step);
    }

    /** Repeats an idempotent operation, without a deadline, until the store responds or is closed. */
    public static <T extends @Nullable Object> Promise<T> untilAnswered(Loop loop, Supplier<Promise<T>> operation) {
        return retry(loop, MetaFailures::isUnanswered, operation);
    }

    static <T extends @Nullable Object> Promise<T> retry(
            Loop loop, Predicate<Throwable> isRetryable, Supplier<Promise<T>> operation) {
        return Retry.until(
                loop, Deadline.after(loop.clock(), ChronoUnit.FOREVER.getDuration()), BACKOFF, isRetryable, operation);
    }
}
