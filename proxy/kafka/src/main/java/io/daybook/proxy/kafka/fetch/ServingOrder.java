package io.daybook.proxy.kafka.fetch;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Orders the partitions of one connection so that those which have waited longest for records come first. The order
 * outlasts the readers, so it is fair at any pace.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class ServingOrder {
    /** How many partitions are remembered beyond those of the current fetch. */
    private static final int ABSENT_MAX = 256;

    // In the order of the ranks.
    private final Map<FetchTarget, Long> ranks = new LinkedHashMap<>();
    private long lastRank;

    /** Returns the sort key of a partition. The lowest is served first. */
    long rank(FetchTarget target) {
        return ranks.getOrDefault(target, 0L);
    }

    /** Moves a partition to the end, because a fetch of {@code partitions} partitions has returned records of it. */
    void onServed(FetchTarget target, int partitions) {
        ranks.remove(target);
        ranks.put(target, ++lastRank);
        if (ranks.size() > partitions + ABSENT_MAX) {
            ranks.remove(ranks.keySet().iterator().next());
        }
    }
}
