package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** For who reads what he was told of a moment ago by another proxy: bookies hear some milliseconds later than he that a record is confirmed. */
final class NewestRecords {
    static final Duration MOMENT = Duration.ofMillis(200);
    private static final ReaderOptions BATCHES = ReaderOptions.DEFAULT.withStored(true);

    private NewestRecords() {}

    /** Opens a reader. An offset beyond the tail is refused only if it still is after a moment. */
    static CompletableFuture<StreamReader> openReader(
            LogStream stream, StartPosition start, ReaderOptions options, Loop loop) {
        return stream.openReader(start, options)
                .exceptionallyCompose(failure -> isEarly(failure, start)
                        ? await(stream, start.value(), MOMENT, loop)
                                .thenCompose(there -> stream.openReader(start, options))
                        : CompletableFuture.failedFuture(failure));
    }

    /** Whether {@code failure} says that the offset {@code start} lies beyond the tail. */
    private static boolean isEarly(Throwable failure, StartPosition start) {
        return (start.kind() == StartPosition.Kind.OFFSET || start.kind() == StartPosition.Kind.TOKEN)
                && Futures.cause(failure) instanceof StreamException.OffsetBeyondTail;
    }

    /** Completes when all records before {@code offset} can be read, or the time is up; says which. */
    static CompletableFuture<Boolean> await(LogStream stream, long offset, Duration wait, Loop loop) {
        Deadline until = Deadline.after(loop.clock(), wait);
        return stream.openReader(StartPosition.tail(), BATCHES)
                .thenCompose(
                        reader -> more(reader, offset, until, loop).whenComplete((there, failure) -> reader.close()));
    }

    private static CompletableFuture<Boolean> more(StreamReader reader, long offset, Deadline until, Loop loop) {
        long left = until.remainingNanos(loop.clock());
        if (reader.offset() >= offset || left <= 0) {
            return CompletableFuture.completedFuture(reader.offset() >= offset);
        }
        return reader.next(1, 1, Duration.ofNanos(left))
                .thenCompose(some -> some.endOfStream()
                        ? CompletableFuture.completedFuture(reader.offset() >= offset)
                        : more(reader, offset, until, loop));
    }
}
