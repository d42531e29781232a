package io.daybook.stream.reader;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.source.SegmentSource;

/**
 * Reads entries of a segment in order, until a record at or after the head has at least a given event time. The first
 * entry usually has such a record, so the scan starts with one entry and then reads more at a time.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class EventTimeScan {
    private static final int READ_ENTRIES_MAX = 64;
    private static final long READ_BYTES_TARGET = 1 << 20;

    /**
     * Where the scan stopped.
     *
     * @param offset the offset of the first matching record, or else the offset after the last entry
     */
    record Stop(boolean matches, long offset) {}

    private final SegmentSource reader;
    private final long lastEntry;
    private final long head;
    private final long eventTime;
    private final Loop loop;
    private final Promise<Stop> result;
    private int entryBytesMax = 1;
    private long nextEntry;

    private EventTimeScan(SegmentSource reader, long lastEntry, long head, long eventTime, Loop loop) {
        this.reader = reader;
        this.lastEntry = lastEntry;
        this.head = head;
        this.eventTime = eventTime;
        this.loop = loop;
        this.result = loop.promise();
    }

    /** Scans the entries from {@code first} to {@code last}, inclusive. Borrows {@code reader}. */
    static Promise<Stop> run(SegmentSource reader, long first, long last, long head, long eventTime, Loop loop) {
        EventTimeScan scan = new EventTimeScan(reader, last, head, eventTime, loop);
        scan.read(first, 1);
        return scan.result;
    }

    private void read(long first, long count) {
        long last = Math.min(lastEntry, first + count - 1);
        loop.adopt(reader.readUnconfirmed(first, last))
                .thenApply(this::scan)
                .onComplete(
                        stop -> {
                            if (stop.matches() || nextEntry > lastEntry) {
                                result.complete(stop);
                            } else {
                                long fitting = Math.max(1, READ_BYTES_TARGET / entryBytesMax);
                                read(nextEntry, Math.min(Math.min(2 * count, READ_ENTRIES_MAX), fitting));
                            }
                        },
                        result::completeExceptionally);
    }

    private Stop scan(LedgerEntries entries) {
        long end = head;
        try (entries) {
            for (LedgerEntry entry : entries.entries()) {
                try (RecordBatch batch = RecordBatch.parse(entry.payload().retainedSlice())) {
                    entryBytesMax = Math.max(entryBytesMax, batch.size());
                    end = batch.header().endOffset();
                    nextEntry = entry.entryId() + 1;
                    RecordCursor records = RecordCursor.of(batch.stored());
                    while (records.next()) {
                        if (records.offset() >= head && records.eventTimeOrTimestamp() >= eventTime) {
                            return new Stop(true, records.offset());
                        }
                    }
                }
            }
        }
        return new Stop(false, end);
    }
}
