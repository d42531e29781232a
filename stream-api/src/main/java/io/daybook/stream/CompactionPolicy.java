package io.daybook.stream;

import io.daybook.base.Internal;
import io.daybook.base.config.Durations;
import io.daybook.base.error.Check;
import java.time.Duration;
import java.util.Objects;

/**
 * The settings of key compaction, which keeps the newest record of each key and removes older ones in the background.
 * Every new record of a compacted stream needs a key, and its readers must skip {@link Gap.Reason#REMOVED}. Start from
 * {@link #ON}. Durations are whole milliseconds, up to {@link #DURATION_MAX}.
 *
 * @param enabled whether the stream is compacted
 * @param lagMin segments whose last append is more recent are not compacted
 * @param lagMax an uncompacted segment of this age starts a pass; zero for no limit
 * @param dirtyRatio the share of uncompacted bytes that starts a pass, from 0 to 1
 * @param tombstoneRetention a reader that goes from the head to the tail within this time misses no deletion
 */
public record CompactionPolicy(
        boolean enabled, Duration lagMin, Duration lagMax, double dirtyRatio, Duration tombstoneRetention) {
    /** The longest duration of any setting: 100 years. */
    public static final Duration DURATION_MAX = Duration.ofDays(36_500);

    /** Compaction without lag limits, with a dirty ratio of 0.5 and a tombstone retention of one day. */
    public static final CompactionPolicy ON =
            new CompactionPolicy(true, Duration.ZERO, Duration.ZERO, 0.5, Duration.ofDays(1));

    /** No compaction, which is the default. */
    public static final CompactionPolicy OFF = ON.withEnabled(false);

    /**
     * The canonical constructor changes when a setting is added.
     *
     * @hidden
     */
    @Internal
    public CompactionPolicy {
        checkDuration("minimum compaction lag", lagMin);
        checkDuration("maximum compaction lag", lagMax);
        checkDuration("tombstone retention", tombstoneRetention);
        Check.argument(
                lagMax.isZero() || lagMin.compareTo(lagMax) <= 0,
                "the minimum compaction lag (%s) must not exceed the maximum (%s)",
                Durations.format(lagMin),
                Durations.format(lagMax));
        Check.argument(dirtyRatio >= 0 && dirtyRatio <= 1, "the dirty ratio is %s, but must be 0 to 1", dirtyRatio);
    }

    private static void checkDuration(String name, Duration value) {
        Objects.requireNonNull(value, () -> "the " + name + " must not be null");
        Check.argument(
                !value.isNegative()
                        && value.compareTo(DURATION_MAX) <= 0
                        && value.equals(Duration.ofMillis(value.toMillis())),
                "the %s is %s, but must be whole milliseconds from 0 to 100 years",
                name,
                Durations.format(value));
    }

    /**
     * Turns compaction on or off. Removed records do not return.
     *
     * @param next true to compact the stream
     * @return a copy of these settings with that value
     */
    public CompactionPolicy withEnabled(boolean next) {
        return new CompactionPolicy(next, lagMin, lagMax, dirtyRatio, tombstoneRetention);
    }

    /**
     * Sets how long records are exempt from compaction.
     *
     * @param next the minimum lag
     * @return a copy of these settings with that value
     * @throws IllegalArgumentException if {@code next} is out of range, or above the maximum lag
     */
    public CompactionPolicy withLagMin(Duration next) {
        return new CompactionPolicy(enabled, next, lagMax, dirtyRatio, tombstoneRetention);
    }

    /**
     * Sets the age at which an uncompacted segment starts a pass. Segments roll at a quarter of this age.
     *
     * @param next the maximum lag; zero for no limit
     * @return a copy of these settings with that value
     * @throws IllegalArgumentException if {@code next} is out of range, or below the minimum lag
     */
    public CompactionPolicy withLagMax(Duration next) {
        return new CompactionPolicy(enabled, lagMin, next, dirtyRatio, tombstoneRetention);
    }

    /**
     * Sets the share of uncompacted bytes that starts a pass. A lower value saves space, and causes more rewriting.
     *
     * @param next the share, from 0 to 1
     * @return a copy of these settings with that value
     * @throws IllegalArgumentException if {@code next} is out of range
     */
    public CompactionPolicy withDirtyRatio(double next) {
        return new CompactionPolicy(enabled, lagMin, lagMax, next, tombstoneRetention);
    }

    /**
     * Sets how long a tombstone outlives the older values of its key, at least.
     *
     * @param next the retention
     * @return a copy of these settings with that value
     * @throws IllegalArgumentException if {@code next} is out of range
     */
    public CompactionPolicy withTombstoneRetention(Duration next) {
        return new CompactionPolicy(enabled, lagMin, lagMax, dirtyRatio, next);
    }
}
