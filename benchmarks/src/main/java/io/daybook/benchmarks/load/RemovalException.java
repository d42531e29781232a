package io.daybook.benchmarks.load;

import io.daybook.base.exec.Futures;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when some of the logs that a run created could not be deleted. The message gives their number, and the cause
 * is the first failure.
 */
public final class RemovalException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /**
     * @param failure the first failure, or null if the only remaining logs are those whose creation never completed
     */
    RemovalException(int remaining, int total, String logNoun, @Nullable Throwable failure) {
        super(
                "%,d of the %,d %ss that this run created could not be removed: %s"
                        .formatted(remaining, total, logNoun, describe(failure)),
                failure == null ? null : Futures.cause(failure));
    }

    private static String describe(@Nullable Throwable failure) {
        if (failure == null) {
            return "the requests to create them got no response";
        }
        Throwable cause = Futures.cause(failure);
        String message = cause.getMessage();
        return message == null ? cause.getClass().getSimpleName() : message;
    }
}
