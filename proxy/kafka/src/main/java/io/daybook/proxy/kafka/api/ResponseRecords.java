package io.daybook.proxy.kafka.api;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/**
 * The batches of one partition in a response. They are written directly into the buffer that the socket sends.
 *
 * <p>Thread safety: confined to the connection's thread, unless it is empty.
 */
public final class ResponseRecords implements BaseRecords {
    public static final ResponseRecords EMPTY = new ResponseRecords(List.of());

    private final List<Batch> batches;
    private final int size;

    /** The Kafka batches for one stored batch. They hold only heap memory, and writing them cannot fail. */
    public interface Batch {
        int size();

        /** Returns the offset after the last record. */
        long endOffset();

        /** Writes {@link #size} bytes, and advances the position of {@code to}. */
        void writeTo(ByteBuffer to);
    }

    /** Takes ownership of the list. */
    public ResponseRecords(List<Batch> batches) {
        this.batches = batches;
        int total = 0;
        for (Batch batch : batches) {
            total += batch.size();
        }
        this.size = total;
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
