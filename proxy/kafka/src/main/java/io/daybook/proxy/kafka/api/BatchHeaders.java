package io.daybook.proxy.kafka.api;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Writes the headers of the Kafka batches that consumers receive: magic 2, without a producer or a leader epoch. */
public final class BatchHeaders {
    public static final int BYTES = 61;

    // The batch length excludes the base offset and itself. The checksum covers the attributes and all later fields.
    private static final int LENGTH_END = 12;
    private static final int CRC_INDEX = 17;
    private static final int ATTRIBUTES_INDEX = 21;
    private static final byte MAGIC = 2;
    private static final int NONE = -1;

    private BatchHeaders() {}

    /** Writes the header of the batch that fills the rest of {@code buffer}, whose position does not change. */
    public static void write(
            ByteBuffer buffer, long baseOffset, int count, int attributes, long baseTimestamp, long maxTimestamp) {
        write(buffer, baseOffset, count, count - 1, attributes, baseTimestamp, maxTimestamp);
    }

    /** Writes the header of a batch whose offsets need not be consecutive. */
    public static void write(
            ByteBuffer buffer,
            long baseOffset,
            int count,
            int lastOffsetDelta,
            int attributes,
            long baseTimestamp,
            long maxTimestamp) {
        ByteBuffer batch = buffer.slice();
        batch.putLong(baseOffset)
                .putInt(batch.limit() - LENGTH_END)
                // The leader epoch.
                .putInt(NONE)
                .put(MAGIC)
                // The checksum, which is computed below.
                .putInt(0)
                .putShort((short) attributes)
                .putInt(lastOffsetDelta)
                .putLong(baseTimestamp)
                .putLong(maxTimestamp)
                // The producer's id, epoch and first sequence number.
                .putLong(NONE)
                .putShort((short) NONE)
                .putInt(NONE)
                .putInt(count);
        CRC32C crc = new CRC32C();
        crc.update(batch.position(ATTRIBUTES_INDEX));
        batch.putInt(CRC_INDEX, (int) crc.getValue());
    }
}
