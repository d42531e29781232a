package io.daybook.proxy.kafka.api;

import io.daybook.stream.StoredBatch;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/**
 * The batches of one partition in a response. They are written directly into the buffer that the socket sends, or
 * the socket sends them from the buffer in which they came from a bookie.
 *
 * <p>Thread safety: confined to the connection's thread, unless it is empty.
 */
public final class ResponseRecords implements BaseRecords {
    public static final ResponseRecords EMPTY = new ResponseRecords(List.of());

    // Fewer bytes are copied, because they could keep much larger buffers allocated.
    private static final int SHARED_BYTES_MIN = 256 << 10;

    private final List<Batch> batches;
    private final List<StoredBatch> finished;
    private final int sharedBytes;
    private final int size;

    /** The Kafka batches for one stored batch. They need no release, and writing them cannot fail. */
    public interface Batch {
        int size();

        /** Returns the offset after the last record. */
        long endOffset();

        /** Writes {@link #size} bytes, and advances the position of {@code to}. */
        void writeTo(ByteBuffer to);

        /** Returns the size of the buffer that {@link #share} returns, or 0 if it must not be called. */
        default int shareableBytes() {
            return 0;
        }

        /** Writes the first bytes like {@link #writeTo}, and returns the rest, which the caller must release. */
        default ByteBuf share(ByteBuffer to) {
            throw new UnsupportedOperationException();
        }
    }

    /** Takes ownership of the list. */
    public ResponseRecords(List<Batch> batches) {
        this(batches, List.of());
    }

    /** @param finished the stored batches of which no later response needs a record */
    public ResponseRecords(List<Batch> batches, List<StoredBatch> finished) {
        this.batches = batches;
        this.finished = finished;
        int total = 0;
        int shareable = 0;
        boolean prepared = false;
        for (Batch batch : batches) {
            total += batch.size();
            shareable += batch.shareableBytes();
            prepared |= batch instanceof PreparedBatches.Prepared;
        }
        this.size = total;
        this.sharedBytes = shareable < SHARED_BYTES_MIN && !prepared ? 0 : shareable;
    }

    /** Returns these batches, followed by those of {@code next}. */
    public ResponseRecords append(ResponseRecords next) {
        return batches.isEmpty()
                ? next
                : new ResponseRecords(
                        Stream.concat(batches.stream(), next.batches.stream()).toList(),
                        Stream.concat(finished.stream(), next.finished.stream()).toList());
    }

    /**
     * Writes the batches that {@link #send} would have to write, and returns records that it only has to share. They
     * replace this object.
     */
    public ResponseRecords prepare(PreparedBatches buffers) {
        List<Batch> result = new ArrayList<>();
        int start = 0;
        for (int end = 0; end <= batches.size(); end++) {
            if (end < batches.size() && !isShared(batches.get(end))) {
                continue;
            }
            if (start < end) {
                result.add(buffers.write(batches.subList(start, end)));
            }
            if (end < batches.size()) {
                result.add(batches.get(end));
            }
            start = end + 1;
        }
        if (!result.stream().allMatch(PreparedBatches.Prepared.class::isInstance)) {
            return new ResponseRecords(result, finished);
        }
        finished.forEach(StoredBatch::release);
        return new ResponseRecords(result);
    }

    private boolean isShared(Batch batch) {
        return sharedBytes > 0 && batch.shareableBytes() > 0;
    }

    /** Returns how many bytes {@link #send} does not copy. */
    public int sharedBytes() {
        return sharedBytes;
    }

    /**
     * Writes all batches for the last time.
     *
     * @param shared takes ownership of each buffer that is to be inserted at the current position of {@code to}
     */
    public void send(ByteBuffer to, Consumer<ByteBuf> shared) {
        for (Batch batch : batches) {
            if (isShared(batch)) {
                shared.accept(batch.share(to));
            } else {
                batch.writeTo(to);
            }
        }
        finished.forEach(StoredBatch::release);
    }

    @Override
    public int sizeInBytes() {
        return size;
    }

    /** Writes all batches, and advances the position of {@code to}. */
    public void writeTo(ByteBuffer to) {
        batches.forEach(batch -> batch.writeTo(to));
    }

    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
        ByteBuffer bytes = ByteBuffer.allocate(size);
        writeTo(bytes);
        return MemoryRecords.readableRecords(bytes.flip()).toSend();
    }
}
