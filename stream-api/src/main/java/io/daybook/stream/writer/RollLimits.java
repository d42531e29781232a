package io.daybook.stream.writer;

import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import java.time.Duration;

/**
 * The size and age at which a segment rolls. Retention deletes whole segments, so a segment also rolls at a quarter of
 * each retention limit.
 *
 * @param bytes limits all stored bytes
 * @param recordBytes limits the bytes of batches with records, which are what retention counts
 */
record RollLimits(long bytes, long recordBytes, long ageNanos) {
    private static final int SEGMENTS_PER_LIMIT = 4;
    private static final long BYTES_MIN = 64 << 10;
    private static final Duration AGE_MIN = Duration.ofSeconds(1);

    static RollLimits of(StreamConfig config) {
        Retention retention = config.retention();
        long size = retention.sizeMax().bytes();
        if (size == 0 && retention.unread() && retention.limited()) {
            size = retention.unreadSizeMax().bytes();
        }
        long ageNanos = config.segmentAgeMax().toNanos();
        if (!retention.ageMax().isZero()) {
            long share = retention.ageMax().toNanos() / SEGMENTS_PER_LIMIT;
            ageNanos = Math.min(ageNanos, Math.max(AGE_MIN.toNanos(), share));
        }
        return new RollLimits(
                config.segmentSizeMax().bytes(),
                size == 0 ? Long.MAX_VALUE : Math.max(BYTES_MIN, size / SEGMENTS_PER_LIMIT),
                ageNanos);
    }
}
