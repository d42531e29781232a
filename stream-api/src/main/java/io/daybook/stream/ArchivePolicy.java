package io.daybook.stream;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.base.error.Check;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Whether the closed segments of a stream are copied to the namespace's archive, and when they leave the bookies. A
 * copied segment is evicted once it is beyond either limit. Readers get the same records from both places. Start from
 * {@link #ON}.
 *
 * @param enabled whether segments are copied and evicted; evicted segments stay readable in any case
 * @param keepLocal how long after its last append a segment stays on the bookies, in whole milliseconds up to 100
 *     years; null for no limit
 * @param keepLocalSize how much of the newest closed segments stays on the bookies; null for no limit
 * @param exposureMax how long a record may stay outside the archive, in whole milliseconds from 10 seconds to 100
 *     years; null for no limit. The writer closes a segment with records after about half of this time, which leaves
 *     the other half for the copy.
 */
public record ArchivePolicy(
        boolean enabled,
        @Nullable Duration keepLocal,
        @Nullable DataSize keepLocalSize,
        @Nullable Duration exposureMax) {
    private static final Duration EXPOSURE_MIN = Duration.ofSeconds(10);

    /** Copies closed segments, and also keeps them on the bookies. */
    public static final ArchivePolicy ON = new ArchivePolicy(true, null, null, null);

    /** The default, which copies nothing. */
    public static final ArchivePolicy OFF = new ArchivePolicy(false, null, null, null);

    /** @hidden */
    @Internal
    public ArchivePolicy {
        if (keepLocal != null) {
            Check.argument(
                    !keepLocal.isNegative()
                            && keepLocal.compareTo(CompactionPolicy.DURATION_MAX) <= 0
                            && keepLocal.getNano() % 1_000_000 == 0,
                    "the time to keep segments on the bookies is %s, but must be whole milliseconds from 0 to 100 years",
                    Durations.format(keepLocal));
        }
        if (exposureMax != null) {
            Check.argument(
                    exposureMax.compareTo(EXPOSURE_MIN) >= 0
                            && exposureMax.compareTo(CompactionPolicy.DURATION_MAX) <= 0
                            && exposureMax.getNano() % 1_000_000 == 0,
                    "the maximum exposure is %s, but must be whole milliseconds from 10 seconds to 100 years",
                    Durations.format(exposureMax));
        }
    }

    /**
     * Creates a policy without a maximum exposure. The parameters are the record's components.
     *
     * @deprecated start from {@link #ON} or {@link #OFF}, and use the {@code with} methods
     */
    @Deprecated
    public ArchivePolicy(boolean enabled, @Nullable Duration keepLocal, @Nullable DataSize keepLocalSize) {
        this(enabled, keepLocal, keepLocalSize, null);
    }

    /** Returns a copy with the given {@link #enabled}. */
    public ArchivePolicy withEnabled(boolean next) {
        return new ArchivePolicy(next, keepLocal, keepLocalSize, exposureMax);
    }

    /** Returns a copy with the given {@link #keepLocal}. */
    public ArchivePolicy withKeepLocal(@Nullable Duration next) {
        return new ArchivePolicy(enabled, next, keepLocalSize, exposureMax);
    }

    /** Returns a copy with the given {@link #keepLocalSize}. */
    public ArchivePolicy withKeepLocalSize(@Nullable DataSize next) {
        return new ArchivePolicy(enabled, keepLocal, next, exposureMax);
    }

    /** Returns a copy with the given {@link #exposureMax}. */
    public ArchivePolicy withExposureMax(@Nullable Duration next) {
        return new ArchivePolicy(enabled, keepLocal, keepLocalSize, next);
    }
}
