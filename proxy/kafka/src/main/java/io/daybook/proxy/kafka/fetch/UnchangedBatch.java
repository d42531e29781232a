package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.kafka.api.ResponseRecords;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.record.BufferLease;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;

/**
 * A Kafka batch that is sent as its producer compressed it. Only the base offset is replaced, which the checksum does
 * not cover.
 *
 * @param index where the Kafka batch starts; it extends to the end of {@code stored}
 */
record UnchangedBatch(StoredBatch stored, int index) implements ResponseRecords.Batch {

    @Override
    public int size() {
        return stored.size() - index;
    }

    @Override
    public long endOffset() {
        return stored.endOffset();
    }

    @Override
    public int shareableBytes() {
        return stored.lease() == null ? 0 : size() - Long.BYTES;
    }

    @Override
    public void writeTo(ByteBuffer to) {
        ByteBuf rest = share(to);
        try {
            to.put(rest.nioBuffer());
        } finally {
            rest.release();
        }
    }

    @Override
    public ByteBuf share(ByteBuffer to) {
        to.putLong(stored.firstOffset());
        return BufferLease.retainBuffer(stored).skipBytes(index + Long.BYTES);
    }
}
