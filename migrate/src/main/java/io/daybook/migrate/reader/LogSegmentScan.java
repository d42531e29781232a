package io.daybook.migrate.reader;

import io.daybook.migrate.source.Dlsn;
import io.daybook.migrate.source.SourceException;
import io.daybook.migrate.source.SourcePage;
import io.daybook.migrate.source.SourceRecord;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.bookkeeper.client.BKException;
import org.apache.distributedlog.DLSN;
import org.apache.distributedlog.Entry;
import org.apache.distributedlog.LogRecordWithDLSN;
import org.apache.distributedlog.LogSegmentMetadata;
import org.apache.distributedlog.exceptions.BKTransmitException;
import org.apache.distributedlog.logsegment.LogSegmentEntryStore;
import org.apache.distributedlog.logsegment.LogSegmentRandomAccessEntryReader;

/**
 * Reads one segment up to the entry that was confirmed when it was opened. It requests entries by number, because the
 * log readers of some releases can skip a segment or stop without an error. For use by one thread at a time.
 */
final class LogSegmentScan {
    private static final int PAGE_BYTES = 256 * 1024;
    private static final int RECORD_OVERHEAD_BYTES = 128;

    /** An entry can have 1 MiB, whatever the size of those before it, so this also limits the memory of a scan. */
    private static final int READ_ENTRIES_MAX = 16;

    private static final int READS_IN_FLIGHT = 2;

    private final LogSegmentMetadata segment;
    private final LogSegmentRandomAccessEntryReader reader;
    private final Dlsn from;
    private final long lastEntry;
    private final Deque<CompletableFuture<List<Entry.Reader>>> reads = new ArrayDeque<>();
    private final Deque<Entry.Reader> entries = new ArrayDeque<>();
    private long nextToRequest;
    private long nextToDecode;
    private long decodedBytes;

    private LogSegmentScan(LogSegmentMetadata segment, LogSegmentRandomAccessEntryReader reader, Dlsn from) {
        this.segment = segment;
        this.reader = reader;
        this.from = from;
        // If the ledger is shorter than its completed segment, the read fails instead of omitting records.
        this.lastEntry = Math.max(reader.getLastAddConfirmed(), segment.isInProgress() ? -1 : segment.getLastEntryId());
        this.nextToRequest = from.entry();
        this.nextToDecode = from.entry();
    }

    static LogSegmentScan open(LogSegmentEntryStore store, LogSegmentMetadata segment, Dlsn from)
            throws InterruptedException {
        try {
            return new LogSegmentScan(
                    segment, LibraryCalls.await(store.openRandomAccessReader(segment, /* fence= */ false)), from);
        } catch (ExecutionException | TimeoutException failure) {
            throw unreadable(segment, from.entry(), failure);
        }
    }

    SourcePage next() throws InterruptedException {
        List<SourceRecord> records = new ArrayList<>();
        long pageEnd = decodedBytes + PAGE_BYTES;
        try {
            while (nextToDecode <= lastEntry && decodedBytes < pageEnd) {
                LogRecordWithDLSN record = currentEntry().nextRecord();
                if (record == null) {
                    entries.remove().release();
                    nextToDecode++;
                    continue;
                }
                Dlsn dlsn = convert(record.getDlsn());
                byte[] payload = record.getPayload();
                decodedBytes += RECORD_OVERHEAD_BYTES + payload.length;
                if (!record.isControl() && !dlsn.isBefore(from)) {
                    records.add(new SourceRecord(dlsn, record.getTransactionId(), payload));
                }
            }
        } catch (IOException | ExecutionException | TimeoutException failure) {
            throw unreadable(segment, nextToDecode, failure);
        }
        return new SourcePage(records, nextToDecode > lastEntry ? new Dlsn(from.segment(), lastEntry + 1, 0) : null);
    }

    private Entry.Reader currentEntry() throws IOException, InterruptedException, ExecutionException, TimeoutException {
        if (entries.isEmpty()) {
            while (reads.size() < READS_IN_FLIGHT && nextToRequest <= lastEntry) {
                long last = Math.min(lastEntry, nextToRequest + entriesPerRead() - 1);
                reads.add(reader.readEntries(nextToRequest, last));
                nextToRequest = last + 1;
            }
            entries.addAll(LibraryCalls.await(reads.element()));
            reads.removeFirst();
        }
        Entry.Reader entry = entries.peek();
        if (entry == null || entry.getEntryId() != nextToDecode) {
            throw new IOException("the client did not return that entry");
        }
        return entry;
    }

    /** Returns how many entries of the average size so far fill a page. */
    private long entriesPerRead() {
        return Math.min(READ_ENTRIES_MAX, 1 + PAGE_BYTES * (nextToDecode - from.entry()) / (decodedBytes + 1));
    }

    private static SourceException unreadable(LogSegmentMetadata segment, long entry, Exception failure) {
        SourceException cause = LibraryCalls.translate(failure);
        SourceException.Kind kind = cause.kind();
        String reason = cause.getMessage();
        if (failure.getCause() instanceof BKTransmitException refused) {
            // DistributedLog's message has only the number of BookKeeper's error.
            boolean denied = refused.getBKResultCode() == BKException.Code.UnauthorizedAccessException;
            kind = denied ? SourceException.Kind.INVALID : kind;
            reason = BKException.getMessage(refused.getBKResultCode())
                    + (denied ? "; correct digestPw in --source-config" : "; check the source's bookies");
        }
        return new SourceException(
                kind,
                "cannot read segment %d (ledger %d) from entry %d on: %s"
                        .formatted(segment.getLogSegmentSequenceNumber(), segment.getLogSegmentId(), entry, reason));
    }

    static Dlsn convert(DLSN dlsn) {
        return new Dlsn(dlsn.getLogSegmentSequenceNo(), dlsn.getEntryId(), dlsn.getSlotId());
    }

    void close() {
        entries.forEach(Entry.Reader::release);
        reads.forEach(read -> read.thenAccept(unused -> unused.forEach(Entry.Reader::release)));
        reader.asyncClose();
    }
}
