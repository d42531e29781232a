package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import java.util.ArrayDeque;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The stored batches of one partition that have been read but not yet sent. They are converted only when they are
 * sent, because they are smaller in their stored form.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class BatchBuffer {
    private static final int BATCH_OVERHEAD_BYTES = 96;

    private final ConvertedBatches converted;
    private final Reservation memory;
    private final ArrayDeque<Entry> entries = new ArrayDeque<>();
    private long position;
    private long storedBytes;
    private long estimatedBytes;

    /**
     * A buffered batch.
     *
     * @param estimate its size after conversion
     * @param shared whether other consumers receive the same batch
     */
    private record Entry(StoredBatch batch, int estimate, boolean shared) {}

    /** Creates an empty buffer at {@code position}, and takes ownership of {@code memory}. */
    BatchBuffer(long position, ConvertedBatches converted, Reservation memory) {
        this.position = position;
        this.converted = converted;
        this.memory = memory;
    }

    /** Adds batches that continue at {@link #end}. The first may begin before that offset. */
    void add(List<StoredBatch> batches, boolean shared) {
        for (StoredBatch batch : batches) {
            Entry entry = new Entry(batch, KafkaBatchEncoder.estimate(batch), shared);
            entries.add(entry);
            storedBytes += batch.bytes().length;
            estimatedBytes += entry.estimate();
        }
        charge();
    }

    /** Returns the offset of the next record to send. */
    long position() {
        return position;
    }

    /** Returns the offset after the last buffered record. */
    long end() {
        return entries.isEmpty() ? position : entries.getLast().batch().endOffset();
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Returns the number of converted bytes for which memory is already reserved. */
    long reservedBytes() {
        return storedBytes;
    }

    /** Estimates the size of the unsent records after conversion. */
    long availableBytes() {
        Entry first = entries.peek();
        if (first == null) {
            return 0;
        }
        long sent = position - first.batch().firstOffset();
        return estimatedBytes - first.estimate() * sent / first.batch().count();
    }

    /**
     * Removes and converts the next records. If a batch cannot be decoded, the records before it are returned, and the
     * next call throws Corrupt or Unsupported.
     *
     * @param atLeastOne whether to return a record even if it exceeds {@code bytesMax}
     * @param maySplit whether to return a part of a batch if the result would otherwise be at most half full. The
     *     batch is then decompressed again for each part.
     */
    MemoryRecords take(int bytesMax, boolean atLeastOne, boolean maySplit) {
        KafkaBatchEncoder encoder = null;
        while (!entries.isEmpty()) {
            Entry next = entries.getFirst();
            int size = encoder == null ? 0 : encoder.size();
            boolean fits = next.estimate() <= bytesMax - size;
            boolean splits = maySplit ? size <= bytesMax / 2 : atLeastOne && size == 0;
            if (!fits && !splits) {
                break;
            }
            if (encoder == null) {
                encoder = new KafkaBatchEncoder((int) Math.min(bytesMax, availableBytes()));
            }
            try {
                position = convert(next, encoder, bytesMax, atLeastOne && size == 0);
            } catch (StreamException undecodable) {
                if (size == 0) {
                    throw undecodable;
                }
                break;
            }
            if (position < next.batch().endOffset()) {
                break;
            }
            entries.removeFirst();
            storedBytes -= next.batch().bytes().length;
            estimatedBytes -= next.estimate();
        }
        if (encoder == null) {
            return MemoryRecords.EMPTY;
        }
        charge();
        return encoder.records();
    }

    private long convert(Entry entry, KafkaBatchEncoder encoder, int bytesMax, boolean atLeastOne) {
        StoredBatch batch = entry.batch();
        int free = bytesMax - encoder.size();
        if (entry.shared() && position == batch.firstOffset() && entry.estimate() <= free) {
            KafkaBatchEncoder whole = converted.convert(batch, entry.estimate());
            if (whole.size() <= free) {
                encoder.append(whole);
                return batch.endOffset();
            }
        }
        return encoder.append(batch, position, bytesMax, atLeastOne);
    }

    /** Discards the batches, and keeps the position. */
    void clear() {
        entries.clear();
        storedBytes = 0;
        estimatedBytes = 0;
        memory.release();
    }

    private void charge() {
        memory.resize(2 * storedBytes + (long) BATCH_OVERHEAD_BYTES * entries.size());
    }
}
