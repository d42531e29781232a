package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.kafka.api.BatchHeaders;
import io.daybook.proxy.kafka.api.ResponseRecords;
import io.daybook.proxy.kafka.fetch.KafkaBatchEncoder.Extent;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.BufferLease;
import io.daybook.stream.record.KafkaBody;
import io.daybook.stream.record.RecordFormat;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.record.internal.CompressionType;
import org.jspecify.annotations.Nullable;

/**
 * The stored batches of one partition that have been read but not yet sent. They are converted only when they are
 * sent, because they are smaller in their stored form. The compressed batch of a Kafka producer is sent unchanged.
 *
 * <p>Every buffered batch has a record to send. A hole only advances the {@link #end}, unless it is at the
 * end of the partition; see {@link #markEnd}.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class BatchBuffer {
    /** {@link #take} converts no further batch once it has this much. It is the default limit of Kafka's consumers. */
    static final int TAKE_BYTES = 1 << 20;

    private static final int BATCH_OVERHEAD_BYTES = 96;
    private static final long NO_TIMESTAMP = -1;
    // An encoder takes more memory than a small result.
    private static final int DEFERRED_BYTES_MIN = 2 << 10;

    private final ConvertedBatches converted;
    private final Reservation memory;
    private final ArrayDeque<Entry> entries = new ArrayDeque<>();
    private long position;
    private long end;
    // The offset to which an empty batch must move the consumer after the entries, or -1.
    private long markedEnd = -1;
    private long storedBytes;
    private long estimatedBytes;
    private boolean createTimeOnly;
    private Set<CompressionType> codecs = Set.of();

    /**
     * A buffered batch.
     *
     * @param from the first offset that no earlier batch has covered
     * @param shared whether other consumers receive the same batch
     * @param unchanged what can be sent without a conversion, if anything
     */
    private record Entry(
            StoredBatch batch,
            long from,
            Extent extent,
            boolean shared,
            @Nullable UnchangedBatch unchanged) {
        int estimate() {
            return extent.estimate();
        }
    }

    /** Creates an empty buffer at {@code position}, and takes ownership of {@code memory}. */
    BatchBuffer(long position, ConvertedBatches converted, Reservation memory) {
        this.position = position;
        this.end = position;
        this.converted = converted;
        this.memory = memory;
    }

    /** Sets whether batches have the type CreateTime even if none of their records has an event time. */
    void setCreateTimeOnly(boolean next) {
        createTimeOnly = next;
    }

    /** Sets the codecs with which the consumer receives stored batches. Other batches are decompressed. */
    void setCodecs(Set<CompressionType> next) {
        if (!codecs.equals(next)) {
            codecs = next;
            for (int left = entries.size(); left > 0; left--) {
                Entry old = entries.removeFirst();
                entries.add(entryOf(old.batch(), old.from(), old.shared()));
                estimatedBytes += entries.getLast().estimate() - old.estimate();
            }
        }
    }

    /**
     * Adds batches that continue at {@link #end}. The first may begin before that offset. If a sparse batch cannot be
     * decoded, this adds those before it, and throws Corrupt or Unsupported.
     */
    void add(List<StoredBatch> batches, boolean shared) {
        try {
            for (StoredBatch batch : batches) {
                Entry entry = entryOf(batch, Math.max(end, batch.firstOffset()), shared);
                if (entry.extent().end() > entry.from()) {
                    // A record moves the consumer past the hole before it.
                    markedEnd = -1;
                    entries.add(entry);
                    storedBytes += batch.size();
                    estimatedBytes += entry.estimate();
                }
                skipTo(batch.endOffset());
            }
        } finally {
            charge();
        }
    }

    /** Reports that there are no further records before {@code offset}. */
    void skipTo(long offset) {
        end = Math.max(end, offset);
    }

    /**
     * Moves the consumer to {@link #end} with an empty batch, as Kafka does after compaction. Without a record after a
     * hole, the consumer's position would never reach the end offset. Some clients cannot read an empty batch, so it is
     * not sent if a record is added first.
     */
    void markEnd() {
        markedEnd = end;
    }

    private Entry entryOf(StoredBatch batch, long from, boolean shared) {
        BatchHeader header;
        boolean hasCodec;
        ByteBuf bytes = BufferLease.retainBuffer(batch);
        try {
            header = RecordFormat.readHeader(bytes);
            hasCodec = header.hasKafkaBody()
                    && codecs.contains(CompressionType.forId(KafkaBody.codec(bytes, header.headerLength())));
        } finally {
            bytes.release();
        }
        // Records before the position are not sent, because they may have been deleted.
        if (hasCodec && batch.firstOffset() >= Math.max(position, from)) {
            UnchangedBatch unchanged = new UnchangedBatch(batch, header.headerLength() + KafkaBody.BATCH_INDEX);
            return new Entry(
                    batch,
                    from,
                    new Extent(batch.firstOffset(), batch.endOffset(), unchanged.size()),
                    shared,
                    unchanged);
        }
        return new Entry(batch, from, KafkaBatchEncoder.measure(batch, header), shared, null);
    }

    /** Returns the offset that the consumer fetches next, which can be in a hole. */
    long position() {
        return position;
    }

    /** Returns the offset after the last buffered record or hole. */
    long end() {
        return end;
    }

    boolean isEmpty() {
        return entries.isEmpty() && markedEnd < 0;
    }

    /** Returns the number of converted bytes for which memory is already reserved. */
    long reservedBytes() {
        return storedBytes;
    }

    /** Estimates the size of the unsent records after conversion. */
    long availableBytes() {
        Entry first = entries.peek();
        int markBytes = markedEnd < 0 ? 0 : BatchHeaders.BYTES;
        if (first == null) {
            return markBytes;
        }
        Extent extent = first.extent();
        long sent = Math.max(0, position - extent.start());
        return markBytes + estimatedBytes - first.estimate() * sent / (extent.end() - extent.start());
    }

    /**
     * Removes and converts the next records. If a batch cannot be decoded, the records before it are returned, and the
     * next call throws Corrupt or Unsupported.
     *
     * @param atLeastOne whether to return a record, or an unchanged batch, even if it exceeds {@code bytesMax}
     * @param maySplit whether to return a part of a batch if the result would otherwise be at most half full. The
     *     batch is then decompressed again for each part.
     */
    ResponseRecords take(int bytesMax, boolean atLeastOne, boolean maySplit) {
        List<ResponseRecords.Batch> taken = new ArrayList<>();
        List<StoredBatch> sent = new ArrayList<>();
        int size = 0;
        while (!entries.isEmpty() && size < TAKE_BYTES) {
            Entry next = entries.getFirst();
            boolean fits = next.estimate() <= bytesMax - size;
            boolean splits = maySplit ? size <= bytesMax / 2 : atLeastOne && size == 0;
            if (!fits && !splits) {
                break;
            }
            ResponseRecords.Batch batch;
            try {
                batch = convert(next, bytesMax - size);
            } catch (StreamException undecodable) {
                if (size == 0) {
                    throw undecodable;
                }
                break;
            }
            if (batch.size() > bytesMax - size && !(atLeastOne && size == 0)) {
                break;
            }
            taken.add(batch);
            size += batch.size();
            position = batch.endOffset();
            if (position < next.extent().end()) {
                break;
            }
            entries.removeFirst();
            sent.add(next.batch());
            storedBytes -= next.batch().size();
            estimatedBytes -= next.estimate();
        }
        if (markedEnd >= 0
                && entries.isEmpty()
                && (BatchHeaders.BYTES <= bytesMax - size || (atLeastOne && size == 0))) {
            taken.add(emptyBatchBefore(markedEnd));
            position = markedEnd;
            markedEnd = -1;
        }
        if (taken.isEmpty()) {
            return ResponseRecords.EMPTY;
        }
        charge();
        return new ResponseRecords(taken, sent);
    }

    /** Returns a batch that covers only the last offset of a hole, because an offset delta has only 32 bits. */
    private static EncodedBatch emptyBatchBefore(long offset) {
        byte[] bytes = new byte[BatchHeaders.BYTES];
        BatchHeaders.write(ByteBuffer.wrap(bytes), offset - 1, 0, 0, 0, NO_TIMESTAMP, NO_TIMESTAMP);
        return new EncodedBatch(bytes, offset);
    }

    /**
     * Returns at least one record, and otherwise as many as fit into {@code free}. An unchanged batch is not divided.
     */
    private ResponseRecords.Batch convert(Entry entry, int free) {
        if (entry.unchanged() != null) {
            return entry.unchanged();
        }
        StoredBatch batch = entry.batch();
        long from = Math.max(position, entry.from());
        if (entry.shared() && from <= entry.extent().start() && entry.estimate() <= free) {
            EncodedBatch whole = converted.convert(batch, entry.estimate(), createTimeOnly);
            if (whole.size() <= free) {
                return whole;
            }
        }
        KafkaBatchEncoder encoder = new KafkaBatchEncoder(batch, from, free, createTimeOnly);
        return encoder.holdsOtherRecords() || encoder.size() < DEFERRED_BYTES_MIN ? encoder.encode() : encoder;
    }

    /** Discards the batches, and keeps the position. An empty buffer also keeps its end. */
    void clear() {
        if (!entries.isEmpty()) {
            end = Math.max(position, entries.getFirst().from());
        } else if (markedEnd >= 0) {
            end = position;
        }
        markedEnd = -1;
        entries.clear();
        storedBytes = 0;
        estimatedBytes = 0;
        memory.release();
    }

    private void charge() {
        memory.resize(2 * storedBytes + (long) BATCH_OVERHEAD_BYTES * entries.size());
    }
}
