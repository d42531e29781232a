package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.kafka.api.ResponseRecords;
import java.nio.ByteBuffer;

/** Kafka batches that are complete except for the first base offset, which the checksum does not cover. Immutable. */
final class EncodedBatch implements ResponseRecords.Batch {
    private final byte[] bytes;
    private final int index;
    private final long baseOffset;
    private final long endOffset;

    /** The batch extends from {@code index} to the end of {@code bytes}, which must not change. */
    EncodedBatch(byte[] bytes, int index, long baseOffset, long endOffset) {
        this.bytes = bytes;
        this.index = index;
        this.baseOffset = baseOffset;
        this.endOffset = endOffset;
    }

    @Override
    public int size() {
        return bytes.length - index;
    }

    @Override
    public long endOffset() {
        return endOffset;
    }

    @Override
    public void writeTo(ByteBuffer to) {
        to.putLong(baseOffset).put(bytes, index + Long.BYTES, size() - Long.BYTES);
    }
}
