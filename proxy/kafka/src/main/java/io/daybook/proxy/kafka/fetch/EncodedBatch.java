package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.kafka.api.ResponseRecords;
import java.nio.ByteBuffer;

/** Kafka batches that have been converted from a stored batch. Immutable. */
final class EncodedBatch implements ResponseRecords.Batch {
    private final byte[] bytes;
    private final long endOffset;

    /** Takes ownership of {@code bytes}. */
    EncodedBatch(byte[] bytes, long endOffset) {
        this.bytes = bytes;
        this.endOffset = endOffset;
    }

    @Override
    public int size() {
        return bytes.length;
    }

    @Override
    public long endOffset() {
        return endOffset;
    }

    @Override
    public void writeTo(ByteBuffer to) {
        to.put(bytes);
    }
}
