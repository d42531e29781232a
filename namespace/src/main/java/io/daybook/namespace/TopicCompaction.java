package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.stream.CompactionPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Converts Kafka's compaction configs to a {@link CompactionPolicy}. A topic can store any number while it is not
 * compacted, so every number has a meaning here.
 *
 * @hidden
 */
@Internal
public final class TopicCompaction {
    public static final String LAG_MIN = "min.compaction.lag.ms";
    public static final String LAG_MAX = "max.compaction.lag.ms";
    public static final String DIRTY_RATIO = "min.cleanable.dirty.ratio";
    public static final String TOMBSTONE_RETENTION = "delete.retention.ms";

    /** The configs, in the order in which to apply them: the maximum lag is never set below the minimum. */
    public static final List<String> CONFIGS = List.of(LAG_MIN, LAG_MAX, DIRTY_RATIO, TOMBSTONE_RETENTION);

    private static final long MILLIS_MAX = CompactionPolicy.DURATION_MAX.toMillis();

    private TopicCompaction() {}

    /** Returns {@code policy} with the values of those {@link #CONFIGS} that {@code configs} has. */
    public static CompactionPolicy apply(CompactionPolicy policy, Map<String, String> configs) {
        CompactionPolicy next = policy;
        for (String name : CONFIGS) {
            String value = configs.get(name);
            if (value != null) {
                next = apply(next, name, value);
            }
        }
        return next;
    }

    private static CompactionPolicy apply(CompactionPolicy policy, String name, String value) {
        if (name.equals(DIRTY_RATIO)) {
            double ratio = Double.parseDouble(value);
            return policy.withDirtyRatio(ratio < 1 ? Math.max(0, ratio) : 1);
        }
        long millis = Long.parseLong(value);
        // A negative number counts as "no limit", which removes the fewest records.
        boolean unlimited = millis < 0 || millis > MILLIS_MAX;
        Duration duration = Duration.ofMillis(unlimited ? MILLIS_MAX : millis);
        return switch (name) {
            case LAG_MIN -> withLags(policy, duration, policy.lagMax());
            case LAG_MAX -> withLags(policy, policy.lagMin(), unlimited ? Duration.ZERO : duration);
            default -> policy.withTombstoneRetention(duration);
        };
    }

    private static CompactionPolicy withLags(CompactionPolicy policy, Duration min, Duration max) {
        return policy.withLagMax(Duration.ZERO)
                .withLagMin(min)
                .withLagMax(max.isZero() || max.compareTo(min) >= 0 ? max : min);
    }
}
