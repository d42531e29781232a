package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.Namespace;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Some records that follow each other, for a client that asks again for more.
 *
 * @param records as many as there were, and as were asked for
 * @param next where to go on
 * @param tail where the stream ends, as far as is known
 */
public record RecordsPage(Records records, long next, long tail) {

    /** A page behind which nothing more is known. */
    public RecordsPage(Records records, long next) {
        this(records, next, next);
    }

    private static final int BYTES_MAX = 4 << 20;
    private static final Duration PATIENCE = Duration.ofSeconds(30); // for records that are there

    private static final Duration MIN_OFFSET_PATIENCE = Duration.ofSeconds(5);

    /**
     * Reads a page. Waits briefly if {@code start} is after the tail, because the client may know of records that the
     * bookies have not seen confirmed yet.
     *
     * @param minOffset answers when the records before it can be read, or with OffsetBeyondTail if that takes longer than 5 s and {@code wait}; 0 for whatever there is
     */
    public static CompletableFuture<RecordsPage> read(
            Serving serving,
            LogStream stream,
            StartPosition start,
            ReaderOptions options,
            int limit,
            Duration wait,
            long minOffset) {
        Supplier<CompletableFuture<RecordsPage>> read = () -> read(stream, start, options, limit, wait);
        Duration patience = wait.compareTo(MIN_OFFSET_PATIENCE) > 0 ? wait : MIN_OFFSET_PATIENCE;
        return read.get()
                .exceptionallyCompose(failure -> start.kind() == StartPosition.Kind.OFFSET
                                && Futures.cause(failure) instanceof StreamException.OffsetBeyondTail
                        ? NewestRecords.await(
                                        stream,
                                        start.value(),
                                        start.value() <= minOffset ? patience : NewestRecords.MOMENT,
                                        serving.loop())
                                .thenCompose(there -> read.get())
                        : CompletableFuture.failedFuture(failure))
                .thenCompose(page -> page.tail() >= minOffset
                        ? CompletableFuture.completedFuture(page)
                        : NewestRecords.await(stream, minOffset, patience, serving.loop())
                                .thenCompose(there -> {
                                    if (!there) {
                                        throw new StreamException.OffsetBeyondTail(
                                                page.tail(),
                                                "stream %s has not come to offset %d yet: the tail is at %d"
                                                        .formatted(stream.name(), minOffset, page.tail()));
                                    }
                                    return read.get();
                                }))
                .thenApply(page -> {
                    serving.tails().delivered(page.records());
                    return page;
                });
    }

    /** Reads what there is from {@code start} on; if there is nothing, waits so long for the next record. */
    public static CompletableFuture<RecordsPage> read(
            Namespace namespace, String stream, StartPosition start, ReaderOptions options, int limit, Duration wait) {
        return namespace.open(stream).thenCompose(found -> read(found, start, options, limit, wait));
    }

    private static CompletableFuture<RecordsPage> read(
            LogStream stream, StartPosition start, ReaderOptions options, int limit, Duration wait) {
        return stream.openReader(start, options)
                .thenCompose(reader -> stream.tail()
                        .thenCompose(tail -> new Reading(reader, tail, wait).read(limit))
                        .whenComplete((page, failure) -> reader.close()));
    }

    /** Goes on to the tail as it was at the beginning. */
    private static final class Reading {
        private final StreamReader reader;
        private final long tail;
        private final Duration wait;
        private final List<ReadRecord> found = new ArrayList<>();
        private final List<StoredBatch> batches = new ArrayList<>();
        private final List<Gap> gaps = new ArrayList<>();

        Reading(StreamReader reader, long tail, Duration wait) {
            this.reader = reader;
            this.tail = tail;
            this.wait = wait;
        }

        /** A page ends before damage, which the request for the next page then reports. */
        CompletableFuture<RecordsPage> read(int limit) {
            return more(limit, BYTES_MAX)
                    .exceptionallyCompose(
                            failure -> isDamageAhead(Futures.cause(failure)) && !(found.isEmpty() && batches.isEmpty())
                                    ? CompletableFuture.completedFuture(page(false))
                                    : CompletableFuture.failedFuture(failure));
        }

        private static boolean isDamageAhead(Throwable failure) {
            return failure instanceof StreamException.Corrupt
                    || (failure instanceof StreamException.DataLost lost && !lost.rolledBack());
        }

        private CompletableFuture<RecordsPage> more(int limit, long bytes) {
            boolean waits = found.isEmpty() && batches.isEmpty() && !wait.isZero();
            if (limit == 0 || bytes <= 0 || reader.offset() >= tail && !waits) {
                return CompletableFuture.completedFuture(page(false));
            }
            return reader.next(limit, bytes, reader.offset() < tail ? PATIENCE : wait)
                    .thenCompose(some -> {
                        long size = 0;
                        for (ReadRecord record : some) {
                            found.add(record);
                            size += record.content().contentBytes();
                        }
                        for (StoredBatch batch : some.batches()) {
                            batches.add(batch);
                            size += batch.bytes().length;
                        }
                        gaps.addAll(some.gaps());
                        return some.isEmpty() || some.endOfStream()
                                ? CompletableFuture.completedFuture(page(some.endOfStream()))
                                : more(limit - some.size(), bytes - size);
                    });
        }

        private RecordsPage page(boolean end) {
            return new RecordsPage(
                    new Records(found, end, gaps, batches), reader.offset(), Math.max(tail, reader.offset()));
        }
    }
}
