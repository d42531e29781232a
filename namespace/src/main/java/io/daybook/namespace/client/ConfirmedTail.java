package io.daybook.namespace.client;

import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.reader.StreamReaders;
import io.daybook.stream.reader.TailQuery.Tail;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Checks that an offset is not beyond the tail of a stream. An offset that this process has read or written needs no
 * query.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class ConfirmedTail {
    // A query can lag behind what a writer or reader in another process has seen, so it is repeated for this long.
    private static final Duration GRACE = Duration.ofSeconds(2);
    private static final Backoff BACKOFF = Backoff.exponential(Duration.ofMillis(5), Duration.ofMillis(200));

    private final StreamReaders readers;
    private final StreamId stream;
    private final Loop loop;
    private long known;

    ConfirmedTail(StreamReaders readers, StreamId stream, Loop loop) {
        this.readers = readers;
        this.stream = stream;
        this.loop = loop;
    }

    /** Remembers the progress of this process's readers until {@code end}, because a last commit follows a reader's close. */
    void trackUntil(CompletableFuture<?> end) {
        Runnable stop = readers.keepSeenTail(stream);
        end.whenComplete((done, failure) -> stop.run());
    }

    /** Returns whether {@code offset} is known to be at or before the tail. */
    boolean covers(long offset) {
        known = Math.max(known, readers.seenTail(stream));
        return offset <= known;
    }

    /** Queries the tail, and fails with OffsetBeyondTail if it stays below {@code offset}. */
    Promise<Void> require(long offset, String cursor) {
        return Retry.until(
                loop,
                Deadline.after(loop.clock(), GRACE),
                BACKOFF,
                StreamException.OffsetBeyondTail.class::isInstance,
                () -> loop.<Tail>adopt(readers.describe(stream)).thenAccept(tail -> {
                    known = Math.max(known, tail.offset());
                    if (offset > known && RestoreMutations.isHeld(tail.metadata())) {
                        throw RestoreMutations.notRestoredYet(tail.metadata(), offset);
                    }
                    if (offset > known) {
                        throw new StreamException.OffsetBeyondTail(
                                known,
                                "cannot move cursor '%s' to offset %d: the tail of stream %s is at %d; commit only offsets that were read from this stream"
                                        .formatted(
                                                cursor, offset, tail.metadata().name(), known));
                    }
                }));
    }
}
