package io.daybook.proxy.follow;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Waits until a stream is readable up to an offset. This is needed because a client can receive the acknowledgement of
 * a record a few milliseconds before the bookies learn that the record is confirmed.
 */
public final class TailWait {
    /** How long to wait for an offset beyond the tail before rejecting it. */
    public static final Duration CONFIRMATION_DELAY = Duration.ofMillis(200);

    /** The options of a reader that is used only for waiting, and so does not need to decode records. */
    public static final ReaderOptions WAIT_ONLY_OPTIONS =
            ReaderOptions.skipping(Gap.Reason.REMOVED).withStored(true);

    private TailWait() {}

    /** Returns whether {@code failure} reports that {@code start} is a fixed offset beyond the tail. */
    public static boolean isBeyondTail(Throwable failure, StartPosition start) {
        return (start.kind() == StartPosition.Kind.OFFSET || start.kind() == StartPosition.Kind.TOKEN)
                && Futures.cause(failure) instanceof StreamException.OffsetBeyondTail;
    }

    /** Opens a reader. An offset beyond the tail is rejected only after the {@link #CONFIRMATION_DELAY}. */
    static CompletableFuture<StreamReader> openReader(
            LogStream stream, StartPosition start, ReaderOptions options, Loop loop) {
        return stream.openReader(start, options)
                .exceptionallyCompose(failure -> isBeyondTail(failure, start)
                        ? stream.openReader(StartPosition.tail(), WAIT_ONLY_OPTIONS)
                                .thenCompose(reader -> await(reader, start.value(), CONFIRMATION_DELAY, loop))
                                .thenCompose(reached -> stream.openReader(start, options))
                        : CompletableFuture.failedFuture(failure));
    }

    /**
     * Completes with true when all records before {@code offset} are readable, or with false after {@code timeout}.
     *
     * @param reader the reader to wait with, which this method advances and then closes; closing it earlier ends the
     *     wait
     */
    public static CompletableFuture<Boolean> await(StreamReader reader, long offset, Duration timeout, Loop loop) {
        return advance(reader, offset, Deadline.after(loop.clock(), timeout), loop)
                .whenComplete((reached, failure) -> reader.close());
    }

    private static CompletableFuture<Boolean> advance(StreamReader reader, long offset, Deadline deadline, Loop loop) {
        long remaining = deadline.remainingNanos(loop.clock());
        if (reader.offset() >= offset || remaining <= 0) {
            return CompletableFuture.completedFuture(reader.offset() >= offset);
        }
        return reader.next(1, 1, Duration.ofNanos(remaining))
                .thenCompose(records -> records.endOfStream()
                        ? CompletableFuture.completedFuture(reader.offset() >= offset)
                        : advance(reader, offset, deadline, loop));
    }
}
