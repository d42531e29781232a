package io.daybook.stream.writer;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.proto.ProducerEntry;
import io.daybook.stream.source.SegmentSource;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/**
 * Rebuilds the {@link ProducerTable} of the previous owner from its last segment. It loads the latest producer
 * snapshot, and then replays the headers of the batches after it.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class ProducerReplay {
    private static final int READ_ENTRIES_MAX = 1_000;
    private static final long READ_BYTES_MAX = 4 << 20;

    private final SegmentSource reader;
    private final Loop loop;
    private final long last;
    private final ProducerTable table;
    private final Promise<ProducerTable> done;

    /**
     * The table already includes the appends before this offset, so they are not replayed. In a rewritten segment, the
     * start marker already includes all appends of the segment.
     */
    private long coveredOffset;

    private ProducerReplay(SegmentSource reader, Loop loop, CheckedClock clock, long last) {
        this.table = new ProducerTable(clock);
        this.reader = reader;
        this.loop = loop;
        this.last = last;
        this.done = loop.promise();
    }

    /**
     * Reads the table as it was after one entry. The caller keeps ownership of {@code reader}.
     *
     * @param header the header of that entry, which names the entry with the latest snapshot
     * @param last the id of that entry
     */
    static Promise<ProducerTable> read(
            SegmentSource reader, Loop loop, CheckedClock clock, BatchHeader header, long last) {
        long snapshot = header.snapshotEntry();
        ProducerReplay replay =
                new ProducerReplay(reader, loop, clock, header.producersSinceSnapshot() ? last : snapshot);
        replay.replayFrom(snapshot);
        return replay.done;
    }

    private void replayFrom(long entry) {
        if (entry > last) {
            done.complete(table);
            return;
        }
        int count = (int) Math.min(READ_ENTRIES_MAX, last - entry + 1);
        CompletableFuture<LedgerEntries> pendingRead = entry <= reader.lastAddConfirmed()
                ? reader.readBatch(entry, count, READ_BYTES_MAX)
                : reader.readUnconfirmed(entry, entry);
        Futures.whenDone(pendingRead, loop, (entries, failure) -> {
            if (entries == null) {
                done.completeExceptionally(failure == null ? new IllegalStateException("no result") : failure);
                return;
            }
            try (entries) {
                entries.forEach(this::apply);
            } catch (StreamException unreadable) {
                done.completeExceptionally(unreadable);
                return;
            }
            replayFrom(entry + entries.size());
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
                        .flatMapToLong(ProducerReplay::endOffsets)
                        .max()
                        .orElse(0);
            }
        }
    }

    /** Returns the offset after each append or range of records that a snapshot lists for a producer. */
    private static LongStream endOffsets(ProducerEntry producer) {
        return LongStream.concat(
                producer.getRecentList().stream().mapToLong(result -> result.getFirstOffset() + result.getCount()),
                producer.getRangesList().stream().mapToLong(range -> range.getFirstOffset() + range.getCount()));
    }
}
