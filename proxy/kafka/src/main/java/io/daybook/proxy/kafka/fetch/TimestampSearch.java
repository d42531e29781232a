package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.Deadline;
import io.daybook.proxy.follow.SearchReader;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.RecordFormat;
import io.netty.buffer.Unpooled;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/** Finds a record of a partition by its timestamp. Thread-safe. */
final class TimestampSearch {
    private static final int SCAN_BYTES = 256 << 10;
    private static final int SCAN_RECORDS = 4096;
    // Truncated records are reported as gaps, which checkComplete turns into a retriable error. Holes and
    // accepted losses are passed.
    private static final ReaderOptions DECODED = ReaderOptions.skipping(Gap.Reason.TRUNCATED, Gap.Reason.REMOVED);
    private static final ReaderOptions STORED = DECODED.withStored(true);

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

    /** Creates a search among the records before offset {@code end}. */
    TimestampSearch(LogStream stream, long end, ProxyComponents components) {
        this.stream = stream;
        this.end = end;
        this.components = components;
    }

    /** Finds the first record at or after a time. */
    CompletableFuture<Found> firstFrom(long timestamp) {
        return withReader(StartPosition.eventTime(timestamp), DECODED, reader -> readFirst(reader, timestamp, 1));
    }

    /**
     * Finds the first record with the largest timestamp, which the header of the last batch stores. If the record with
     * that timestamp was deleted or compacted away, the partition is scanned. The scan fails at {@code deadline}.
     */
    CompletableFuture<Found> largest(Deadline deadline) {
        return stream.describe().thenCompose(info -> {
            long last = info.acceptedLosses().offsetBefore(end, 1);
            if (last < info.head()) {
                return CompletableFuture.completedFuture(Found.NOTHING);
            }
            return withReader(StartPosition.offset(last), STORED, TimestampSearch::readLargestTime)
                    .thenCompose(this::firstFrom)
                    .thenCompose(found -> found.equals(Found.NOTHING)
                            ? withReader(StartPosition.head(), STORED, reader -> scan(reader, found, deadline))
                            : CompletableFuture.completedFuture(found));
        });
    }

    private static CompletableFuture<Long> readLargestTime(SearchReader reader) {
        return reader.next(1, 1).thenApply(records -> {
            checkComplete(reader, records);
            if (records.isEmpty()) {
                // No record has this time, so the partition is scanned.
                return Long.MAX_VALUE;
            }
            BatchHeader header = RecordFormat.readHeader(
                    Unpooled.wrappedBuffer(records.batches().get(0).bytes()));
            return header.eventTimes() ? header.maxEventTime() : header.timestamp();
        });
    }

    private CompletableFuture<Found> scan(SearchReader reader, Found before, Deadline deadline) {
        long from = reader.offset();
        if (from >= end) {
            return CompletableFuture.completedFuture(before);
        }
        if (deadline.expired(components.loop().clock())) {
            throw new KafkaStorageException("the search for the largest timestamp took too long");
        }
        return reader.next(Integer.MAX_VALUE, SCAN_BYTES).thenCompose(records -> {
            checkComplete(reader, records);
            Found best = before;
            for (StoredBatch batch : records.batches()) {
                RecordCursor cursor = RecordCursor.of(batch);
                while (cursor.next()) {
                    if (cursor.offset() >= from && cursor.eventTimeOrTimestamp() > best.timestamp()) {
                        best = new Found(cursor.offset(), cursor.eventTimeOrTimestamp());
                    }
                }
            }
            return scan(reader, best, deadline);
        });
    }

    private static void checkComplete(SearchReader reader, Records records) {
        if ((records.isEmpty() && records.gaps().isEmpty())
                || records.gaps().stream().anyMatch(gap -> gap.reason() == Gap.Reason.TRUNCATED)) {
            throw new KafkaStorageException("offset %d was not read in time".formatted(reader.offset()));
        }
    }

    private <T> CompletableFuture<T> withReader(
            StartPosition start, ReaderOptions options, Function<SearchReader, CompletableFuture<T>> read) {
        SearchReader reader = new SearchReader(stream, options, components.tails(), components.loop(stream.id()));
        return reader.open(start)
                .thenCompose(opened -> read.apply(reader))
                .whenComplete((found, failure) -> reader.close());
    }

    /**
     * Returns the first record before offset {@code end} whose time is at least {@code timestamp}. The reader can start
     * at records with earlier times, which are skipped. That happens if compaction has removed the match, or if there
     * was no match and such records have since been appended at the tail.
     */
    private CompletableFuture<Found> readFirst(SearchReader reader, long timestamp, int recordsMax) {
        if (reader.offset() >= end) {
            return CompletableFuture.completedFuture(Found.NOTHING);
        }
        return reader.next(recordsMax, SCAN_BYTES).thenCompose(records -> {
            checkComplete(reader, records);
            for (ReadRecord record : records) {
                if (record.offset() < end && record.eventTimeOrTimestamp() >= timestamp) {
                    return CompletableFuture.completedFuture(new Found(record.offset(), record.eventTimeOrTimestamp()));
                }
            }
            return readFirst(reader, timestamp, SCAN_RECORDS);
        });
    }
}
