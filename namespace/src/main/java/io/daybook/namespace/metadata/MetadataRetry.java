package io.daybook.namespace.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.Outages;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Retries metadata operations of a namespace while the store is unavailable or another process wins a race. */
public final class MetadataRetry {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration BACKOFF = Duration.ofMillis(100);

    private MetadataRetry() {}

    /**
     * Runs {@code attempt} until it succeeds or fails with a {@link StreamException}. Fails with Unavailable after a
     * timeout, or if the store rejects this client.
     *
     * @param action describes the operation in the error message, after the word "cannot"
     */
    public static <T extends @Nullable Object> Promise<T> read(
            Loop loop, String action, Supplier<? extends CompletionStage<T>> attempt) {
        return run(loop, action, Outcome.NOT_APPLIED, attempt);
    }

    /** Retries a write as {@link #read} does. Its Unavailable has the outcome UNKNOWN instead of NOT_APPLIED. */
    public static <T extends @Nullable Object> Promise<T> change(
            Loop loop, String action, Supplier<? extends CompletionStage<T>> attempt) {
        return run(loop, action, Outcome.UNKNOWN, attempt);
    }

    private static <T extends @Nullable Object> Promise<T> run(
            Loop loop, String action, Outcome outcome, Supplier<? extends CompletionStage<T>> attempt) {
        return Retry.<T>until(
                        loop,
                        Deadline.after(loop.clock(), TIMEOUT),
                        (failures, failure) -> Kind.BAD_VERSION.matches(failure) ? Duration.ZERO : BACKOFF,
                        failure -> failure instanceof MetaException && !Kind.REFUSED.matches(failure),
                        attempt)
                .recover(MetaException.class, Outages.unavailable(outcome, "cannot " + action));
    }
}
