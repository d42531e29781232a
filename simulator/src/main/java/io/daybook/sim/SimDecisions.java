package io.daybook.sim;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records the decisions of a run. A decision is a random draw that injects a fault or an unusual delay. Each kind of
 * decision has its own named sequence, called a stream, in which the decisions are numbered. A replay can suppress all
 * decisions except a chosen subset.
 *
 * <p>Suppressed decisions are still drawn and numbered. A number therefore refers to the same decision in a shrunk run,
 * for as long as that run follows the same path as the original run.
 */
final class SimDecisions {
    private final Map<String, int[]> counts = new LinkedHashMap<>();
    private final List<Decision> happened = new ArrayList<>();
    // The decisions that may take effect, or null for all.
    private @Nullable Set<Decision> kept;

    /** The decision with the zero-based {@code index} in {@code stream}. */
    record Decision(String stream, int index) {}

    /** Suppresses all decisions except {@code allowed}. Null suppresses none. */
    void keepOnly(@Nullable Set<Decision> allowed) {
        kept = allowed == null ? null : new LinkedHashSet<>(allowed);
    }

    /** Counts the next decision of {@code stream}, and returns false if it is suppressed. */
    boolean happens(String stream) {
        Decision next = new Decision(stream, counts.computeIfAbsent(stream, first -> new int[1])[0]++);
        if (kept != null && !kept.contains(next)) {
            return false;
        }
        happened.add(next);
        return true;
    }

    /** Returns the decisions that were not suppressed, in the order in which they took effect. */
    List<Decision> happened() {
        return List.copyOf(happened);
    }
}
