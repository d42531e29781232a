package io.daybook.stream.writer;

import io.daybook.base.time.Deadline;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import java.time.Duration;

/**
 * The size and age at which a segment rolls. Retention deletes whole segments, so a segment also rolls at a quarter of
 * each retention limit, and of the maximum compaction lag. Only closed segments are archived, so it also rolls at half
 * of the maximum exposure.
 *
 * @param bytes the limit for all stored bytes
 * @param recordBytes the limit for the bytes of batches with records, which are the bytes that retention counts
 * @param recordBytesDelayNanos the age from which {@code recordBytes} applies. A stream's metadata can list only a
 *     limited number of ledgers that await deletion, so a fast writer must not create segments faster than the janitor
 *     can delete them.
 * @param ageNanos the age limit
 */
record RollLimits(long bytes, long recordBytes, long recordBytesDelayNanos, long ageNanos) {
    private static final int SEGMENTS_PER_LIMIT = 4;
    private static final int SEGMENTS_PER_READ_GRACE_MAX = 300;
    private static final long BYTES_MIN = 64 << 10;
    private static final Duration AGE_MIN = Duration.ofSeconds(1);

    static RollLimits of(StreamConfig config, Duration readGrace) {
        Retention retention = config.retention();
        long ageMinNanos = Math.max(AGE_MIN.toNanos(), Deadline.nanos(readGrace) / SEGMENTS_PER_READ_GRACE_MAX);
        long ageNanos = config.segmentAgeMax().toNanos();
        if (!retention.ageMax().isZero()) {
            ageNanos =
                    Math.min(ageNanos, Math.max(ageMinNanos, retention.ageMax().toNanos() / SEGMENTS_PER_LIMIT));
        }
        Duration lagMax = config.compaction().lagMax();
        if (config.compaction().enabled() && !lagMax.isZero()) {
            ageNanos = Math.min(ageNanos, Math.max(ageMinNanos, lagMax.toNanos() / SEGMENTS_PER_LIMIT));
        }
        Duration exposureMax = config.archive().exposureMax();
        if (config.archive().enabled() && exposureMax != null) {
            ageNanos = Math.min(ageNanos, Math.max(ageMinNanos, exposureMax.toNanos() / 2));
        }
        long size = retention.sizeMax().bytes();
        if (size == 0 && retention.unread() && retention.limited()) {
            size = retention.unreadSizeMax().bytes();
        }
        long bytes = config.segmentSizeMax().bytes();
        return size == 0
                ? new RollLimits(bytes, Long.MAX_VALUE, 0, ageNanos)
                : new RollLimits(bytes, Math.max(BYTES_MIN, size / SEGMENTS_PER_LIMIT), ageMinNanos, ageNanos);
    }
}
