package io.daybook.proxy.kafka.server;

import io.daybook.proxy.kafka.server.Disconnect.Reason;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * Reads the fields of a request, and limits their number. Kafka's parser creates objects of up to 100 bytes for an
 * element of two bytes, so the size of a frame alone does not bound the memory of its request.
 */
final class FieldCounter extends ByteBufferAccessor {
    /** The limit, which is enough for a Fetch request with 30,000 partitions. */
    static final int FIELDS_MAX = 250_000;

    private static final int OBJECT_BYTES_PER_FIELD = 64;

    private int fields;

    FieldCounter(ByteBuffer bytes) {
        super(bytes);
    }

    /** Returns an estimate of the memory that the objects for the fields read so far occupy. */
    long objectBytes() {
        return (long) fields * OBJECT_BYTES_PER_FIELD;
    }

    private void count() {
        checkCount(++fields);
    }

    /** Refuses a request with too many fields. */
    static void checkCount(int fields) {
        if (fields > FIELDS_MAX) {
            throw new Disconnect(Reason.OVERSIZED, "a request has more than %d fields".formatted(FIELDS_MAX));
        }
    }

    /** Returns the most elements that an array can have. The parser checks this before it allocates the array. */
    @Override
    public int remaining() {
        return Math.min(super.remaining(), FIELDS_MAX - fields);
    }

    @Override
    public byte readByte() {
        count();
        return super.readByte();
    }

    @Override
    public short readShort() {
        count();
        return super.readShort();
    }

    @Override
    public int readInt() {
        count();
        return super.readInt();
    }

    @Override
    public long readLong() {
        count();
        return super.readLong();
    }

    @Override
    public double readDouble() {
        count();
        return super.readDouble();
    }

    @Override
    public int readUnsignedVarint() {
        count();
        return super.readUnsignedVarint();
    }
}
