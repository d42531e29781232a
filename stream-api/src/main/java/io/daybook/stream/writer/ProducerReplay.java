package io.daybook.stream.writer;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerReader;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.RecordBatch;
import java.util.concurrent.CompletableFuture;

/** Finds out what the owner before knew of producers: the last snapshot in its last segment, and the batches behind it. Belongs to the stream's loop. */
final class ProducerReplay {
    private static final int ENTRIES_AT_ONCE = 1_000;
    private static final long BYTES_AT_ONCE = 4 << 20;

    private final LedgerReader reader;
    private final Loop loop;
    private final long last;
    private final ProducerTable table;
    private final Promise<ProducerTable> done;

    /** The table already covers the records before this offset. The start of a rewritten segment covers all of them. */
    private long coveredOffset;

    private ProducerReplay(LedgerReader reader, Loop loop, CheckedClock clock, long last) {
        this.table = new ProducerTable(clock);
        this.reader = reader;
        this.loop = loop;
        this.last = last;
        this.done = loop.promise();
    }

    /** The table behind the batch with {@code header}, the segment's last one, which is entry {@code last} of its ledger. The reader stays the caller's. */
    static Promise<ProducerTable> read(
            LedgerReader reader, Loop loop, CheckedClock clock, BatchHeader header, long last) {
        long snapshot = header.snapshotEntry();
        ProducerReplay replay =
                new ProducerReplay(reader, loop, clock, header.producersSinceSnapshot() ? last : snapshot);
        replay.from(snapshot);
        return replay.done;
    }

    private void from(long entry) {
        if (entry > last) {
            done.complete(table);
            return;
        }
        int count = (int) Math.min(ENTRIES_AT_ONCE, last - entry + 1);
        CompletableFuture<LedgerEntries> some = entry <= reader.lastAddConfirmed()
                ? reader.readBatch(entry, count, BYTES_AT_ONCE)
                : reader.readUnconfirmed(entry, entry);
        Futures.whenDone(some, loop, (entries, failure) -> {
            if (entries == null) {
                done.completeExceptionally(failure == null ? new IllegalStateException("no answer") : failure);
                return;
            }
            try (entries) {
                entries.forEach(this::apply);
            } catch (StreamException refused) {
                done.completeExceptionally(refused);
                return;
            }
            from(entry + entries.size());
        });
    }

    private void apply(LedgerEntry entry) {
        try (RecordBatch batch = RecordBatch.parse(entry.payload().retainedSlice())) {
            if (!batch.header().control()) {
                if (batch.header().baseOffset() >= coveredOffset) {
                    table.replay(batch.header());
                }
            } else if (batch.control() instanceof ControlRecord.Snapshot snapshot) {
                table.load(snapshot.producers());
            } else if (batch.control() instanceof ControlRecord.SegmentStart start) {
                table.load(start.producers());
                coveredOffset = start.producers().stream()
                        .flatMap(producer -> producer.getRecentList().stream())
                        .mapToLong(result -> result.getFirstOffset() + result.getCount())
                        .max()
                        .orElse(0);
            }
        }
    }
}
