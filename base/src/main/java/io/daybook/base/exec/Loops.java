package io.daybook.base.exec;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import java.util.List;

/**
 * A fixed set of loops. Ledgers and streams are assigned to the loops by the hash of their id.
 *
 * @hidden
 */
@Internal
public record Loops(List<Loop> all) {

    /** The highest value of the setting {@code client.loops}. */
    public static final int CLIENT_COUNT_MAX = 64;

    private static final int DEFAULT_CLIENT_COUNT_MAX = 16;

    public Loops {
        all = List.copyOf(all);
        if (all.isEmpty()) {
            throw new IllegalArgumentException("a set of loops needs at least one loop");
        }
    }

    /**
     * Returns the default of {@code client.loops}: one loop per processor, up to 16. The JVM's processor count reflects
     * the CPU limit of a container.
     */
    public static int defaultClientCount() {
        return Math.min(DEFAULT_CLIENT_COUNT_MAX, Runtime.getRuntime().availableProcessors());
    }

    /** Throws IllegalArgumentException unless {@code count} is a valid value of {@code client.loops}. */
    public static void checkClientCount(int count) {
        Check.argument(
                count >= 1 && count <= CLIENT_COUNT_MAX,
                "loops is %s but must be between 1 and %s",
                count,
                CLIENT_COUNT_MAX);
    }

    /** Returns the loop that owns {@code id}, which is always the same one. */
    public Loop of(long id) {
        return all.get(indexOf(id));
    }

    /** Returns the position in {@link #all} of the loop that owns {@code id}. The id 0 belongs to the first loop. */
    public int indexOf(long id) {
        if (all.size() == 1) {
            return 0;
        }
        // Fibonacci hashing, which spreads consecutive ids evenly.
        long mixed = id * 0x9E3779B97F4A7C15L;
        return (int) Long.remainderUnsigned(mixed >>> 32, all.size());
    }
}
