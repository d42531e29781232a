package io.daybook.base.exec;

import io.daybook.base.error.Check;
import io.daybook.base.time.Deadline;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats an asynchronous operation, with backoff, until it succeeds or a deadline passes.
 *
 * <p>Thread safety: {@link #until} may be called from any thread. All state belongs to the loop.
 */
public final class Retry<T extends @Nullable Object> {
    private static final Logger LOG = LoggerFactory.getLogger(Retry.class);

    private final Loop loop;
    private final Deadline deadline;
    private final Backoff backoff;
    private final Predicate<? super Throwable> isRetryable;
    private final Supplier<? extends CompletionStage<T>> operation;
    private final Promise<T> result;

    private int failures;
    private @Nullable Promise<Void> pendingDelay;

    private Retry(
            Loop loop,
            Deadline deadline,
            Backoff backoff,
            Predicate<? super Throwable> isRetryable,
            Supplier<? extends CompletionStage<T>> operation) {
        this.loop = loop;
        this.deadline = Objects.requireNonNull(deadline, "deadline");
        this.backoff = Objects.requireNonNull(backoff, "backoff");
        this.isRetryable = Objects.requireNonNull(isRetryable, "isRetryable");
        this.operation = Objects.requireNonNull(operation, "operation");
        this.result = loop.promise();
    }

    /**
     * Runs {@code operation} on {@code loop} until it succeeds, its failure is not retryable, or it fails after the
     * deadline. Attempts never overlap.
     *
     * <p>The first attempt is made even if the deadline has passed. A backoff that would end after the deadline is
     * shortened, so that the last attempt starts at the deadline. The deadline does not interrupt an attempt, because
     * the outcome of a write would then be unknown. Use {@link Async#withTimeout} inside {@code operation} if it has no
     * timeout of its own.
     *
     * <p>Cancelling the returned promise prevents further attempts; it does not cancel the attempt in flight.
     *
     * @param deadline a time on the clock of {@code loop}
     * @param isRetryable tests the unwrapped failure; must return false if a retry would be unsafe
     * @param operation starts one attempt; an exception that it throws is the failure of that attempt
     * @return a promise that completes on the loop with the outcome of the last attempt, or fails if the loop ends
     */
    public static <T extends @Nullable Object> Promise<T> until(
            Loop loop,
            Deadline deadline,
            Backoff backoff,
            Predicate<? super Throwable> isRetryable,
            Supplier<? extends CompletionStage<T>> operation) {
        Retry<T> retry = new Retry<>(loop, deadline, backoff, isRetryable, operation);
        Promise<T> result = retry.result;
        result.whenComplete((value, failure) -> Async.runFor(result, retry::cancelDelay));
        Async.runFor(result, retry::attempt);
        return result;
    }

    private void attempt() {
        if (result.isDone()) {
            return;
        }
        Async.<T>startStep(operation).whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else {
                Async.runFor(result, () -> onFailure(Futures.cause(failure)));
            }
        });
    }

    private void onFailure(Throwable failure) {
        Bugs.check(loop, failure);
        long remainingNanos = deadline.remainingNanos(loop.clock());
        if (result.isDone() || remainingNanos <= 0 || !isRetryable.test(failure)) {
            result.completeExceptionally(failure);
            return;
        }
        if (failures < Integer.MAX_VALUE) {
            failures++;
        }
        Duration wanted = Check.notNegative("backoff delay", backoff.delay(failures, failure));
        Duration delay = Duration.ofNanos(Math.min(Deadline.nanos(wanted), remainingNanos));
        LOG.debug("attempt {} failed, retrying in {} ms", failures, delay.toMillis(), failure);
        pendingDelay = Async.delay(loop, delay);
        pendingDelay.onComplete(elapsed -> attempt(), result::completeExceptionally);
    }

    private void cancelDelay() {
        if (pendingDelay != null) {
            pendingDelay.cancel(false);
        }
    }
}
