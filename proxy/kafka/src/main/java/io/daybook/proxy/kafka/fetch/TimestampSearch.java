package io.daybook.proxy.kafka.fetch;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.ReaderOpening;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamReader;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.RecordFormat;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/** Finds a record of a partition by its timestamp. Thread-safe. */
final class TimestampSearch {
    private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration READ_STEP = Duration.ofMillis(500);
    private static final int SCAN_BYTES = 256 << 10;
    private static final int SCAN_RECORDS = 4096;
    // A truncation during a search must give a retriable error.
    private static final ReaderOptions STORED =
            ReaderOptions.skipping(Gap.Reason.TRUNCATED, Gap.Reason.REMOVED).withStored(true);

    private final LogStream stream;
    private final long end;
    private final ProxyComponents components;

    /** An offset, and the timestamp of its record. */
    record Found(long offset, long timestamp) {
        static final Found NOTHING = withoutTime(ListOffsetsResponse.UNKNOWN_OFFSET);

        static Found withoutTime(long offset) {
            return new Found(offset, ListOffsetsResponse.UNKNOWN_TIMESTAMP);
        }
    }

    /** An open reader, and its turn for the archive, which it takes when it needs one. */
    private record Source(StreamReader reader, Reservation archiveTurn) {}

    /** Creates a search among the records before offset {@code end}. */
    TimestampSearch(LogStream stream, long end, ProxyComponents components) {
        this.stream = stream;
        this.end = end;
        this.components = components;
    }

    /** Finds the first record at or after a time. */
    CompletableFuture<Found> firstFrom(long timestamp) {
        return withReader(
                StartPosition.eventTime(timestamp),
                ReaderOptions.skipping(Gap.Reason.REMOVED),
                source -> readFirst(source, timestamp, 1));
    }

    /**
     * Finds the first record with the largest timestamp. The last batch has that timestamp in its header. If it belongs
     * to a deleted or compacted record, the remaining ones are read, which fails at {@code deadline}.
     */
    CompletableFuture<Found> largest(Deadline deadline) {
        return stream.describe().thenCompose(info -> {
            if (info.head() >= end) {
                return CompletableFuture.completedFuture(Found.NOTHING);
            }
            return withReader(StartPosition.offset(end - 1), STORED, this::readLargestTime)
                    .thenCompose(this::firstFrom)
                    .thenCompose(found -> found.equals(Found.NOTHING)
                            ? withReader(StartPosition.head(), STORED, source -> scan(source, found, deadline))
                            : CompletableFuture.completedFuture(found));
        });
    }

    private CompletableFuture<Long> readLargestTime(Source source) {
        return read(source, 1, 1).thenApply(records -> {
            if (records.isEmpty()) {
                // No record has this time, so the partition is scanned.
                return Long.MAX_VALUE;
            }
            BatchHeader header = RecordFormat.readHeader(
                    Unpooled.wrappedBuffer(records.batches().get(0).bytes()));
            return header.eventTimes() ? header.maxEventTime() : header.timestamp();
        });
    }

    private CompletableFuture<Found> scan(Source source, Found before, Deadline deadline) {
        long from = source.reader().offset();
        if (from >= end) {
            return CompletableFuture.completedFuture(before);
        }
        if (deadline.expired(components.loop().clock())) {
            throw new KafkaStorageException("the search for the largest timestamp took too long");
        }
        return read(source, Integer.MAX_VALUE, SCAN_BYTES).thenCompose(records -> {
            Found best = before;
            for (StoredBatch batch : records.batches()) {
                RecordCursor cursor = RecordCursor.of(batch);
                while (cursor.next()) {
                    if (cursor.offset() >= from && cursor.eventTimeOrTimestamp() > best.timestamp()) {
                        best = new Found(cursor.offset(), cursor.eventTimeOrTimestamp());
                    }
                }
            }
            return scan(source, best, deadline);
        });
    }

    private CompletableFuture<Records> read(Source source, int recordsMax, int bytesMax) {
        Deadline deadline = Deadline.after(components.loop().clock(), READ_TIMEOUT);
        return read(source, recordsMax, bytesMax, deadline);
    }

    private CompletableFuture<Records> read(Source source, int recordsMax, int bytesMax, Deadline deadline) {
        return source.reader().next(recordsMax, bytesMax, READ_STEP).thenCompose(records -> {
            if (records.equals(Records.NONE)
                    && !deadline.expired(components.loop().clock())) {
                return requireTurnIfEvicted(source)
                        .thenCompose(allowed -> read(source, recordsMax, bytesMax, deadline));
            }
            checkComplete(source.reader(), records);
            return CompletableFuture.completedFuture(records);
        });
    }

    /**
     * While others need memory, a search that waits for the archive fails unless a turn is free. Its download
     * continues, and serves the client's retry.
     */
    private CompletableFuture<Void> requireTurnIfEvicted(Source source) {
        if (source.archiveTurn().bytes() > 0
                || components.tails().memory().readers().waiting() == 0) {
            return CompletableFuture.completedFuture(null);
        }
        return stream.describe().thenAccept(info -> {
            ArchiveStatus archive = info.archive();
            if (archive != null
                    && source.reader().offset() < archive.localOffset()
                    && !source.archiveTurn().tryResize(1)) {
                throw new KafkaStorageException("too many reads are waiting for the archive");
            }
        });
    }

    private static void checkComplete(StreamReader reader, Records records) {
        if ((records.isEmpty() && records.gaps().isEmpty())
                || records.gaps().stream().anyMatch(gap -> gap.reason() != Gap.Reason.REMOVED)) {
            throw new KafkaStorageException("offset %d was not read in time".formatted(reader.offset()));
        }
    }

    private <T> CompletableFuture<T> withReader(
            StartPosition start, ReaderOptions options, Function<Source, CompletableFuture<T>> read) {
        Reservation memory = components.tails().memory().readers().newReservation();
        Reservation archiveTurn = components.tails().newArchiveTurn();
        Loop loop = components.loop(stream.id());
        return new ReaderOpening(
                        stream,
                        options,
                        memory,
                        () -> memory.reserve(ProxyMemory.READER_BYTES, MEMORY_TIMEOUT, loop),
                        loop)
                .open(start, () -> stream.openReader(start, options))
                .thenCompose(reader -> Async.on(loop, () -> read.apply(new Source(reader, archiveTurn)))
                        .whenComplete((found, failure) -> reader.close()))
                .whenComplete((found, failure) -> {
                    memory.close();
                    archiveTurn.close();
                });
    }

    /**
     * Returns the first record before offset {@code end} whose time is at least {@code timestamp}. If the search found
     * none, the reader starts at the tail, where records with earlier times may have been appended since. They are
     * skipped, as are those after a match that compaction has removed.
     */
    private CompletableFuture<Found> readFirst(Source source, long timestamp, int recordsMax) {
        if (source.reader().offset() >= end) {
            return CompletableFuture.completedFuture(Found.NOTHING);
        }
        return read(source, recordsMax, SCAN_BYTES).thenCompose(records -> {
            for (ReadRecord record : records) {
                if (record.offset() < end && record.eventTimeOrTimestamp() >= timestamp) {
                    return CompletableFuture.completedFuture(new Found(record.offset(), record.eventTimeOrTimestamp()));
                }
            }
            return readFirst(source, timestamp, SCAN_RECORDS);
        });
    }
}
