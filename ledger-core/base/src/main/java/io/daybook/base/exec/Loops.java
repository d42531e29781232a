package io.daybook.base.exec;

import io.daybook.base.Internal;
import java.util.List;

/**
 * A fixed set of loops. Ledgers and streams are assigned to the loops by the hash of their id.
 *
 * @hidden
 */
@Internal
public record Loops(List<Loop> all) {

    public Loops {
        all = List.copyOf(all);
        if (all.isEmpty()) {
            throw new IllegalArgumentException("a set of loops needs at least one loop");
        }
    }

    /** Returns the loop that owns {@code id}, which is always the same one. */
    public Loop of(long id) {
        if (all.size() == 1) {
            return all.get(0);
        }
        // Fibonacci hashing, which spreads consecutive ids evenly.
        long mixed = id * 0x9E3779B97F4A7C15L;
        return all.get((int) Long.remainderUnsigned(mixed >>> 32, all.size()));
    }
}
