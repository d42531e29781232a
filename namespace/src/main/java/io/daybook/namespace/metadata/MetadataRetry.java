package io.daybook.namespace.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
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
     * Runs {@code attempt} until it succeeds, fails with a {@link StreamException}, or times out.
     *
     * @param action describes the operation in the error message, after the word "cannot"
     * @param outcome the outcome to report with Unavailable, after a timeout or if the store rejects this client
     */
    public static <T extends @Nullable Object> Promise<T> run(
            Loop loop, String action, Outcome outcome, Supplier<? extends CompletionStage<T>> attempt) {
        return Retry.<T>until(
                        loop,
                        Deadline.after(loop.clock(), TIMEOUT),
                        (failures, failure) -> is(failure, Kind.BAD_VERSION) ? Duration.ZERO : BACKOFF,
                        failure -> failure instanceof MetaException && !is(failure, Kind.REFUSED),
                        attempt)
                .recoverWith(
                        MetaException.class,
                        failure -> loop.failed(new StreamException.Unavailable(
                                outcome, "cannot %s: %s".formatted(action, failure.getMessage()), failure)));
    }

    static boolean is(Throwable failure, Kind kind) {
        return failure instanceof MetaException meta && meta.kind() == kind;
    }
}
