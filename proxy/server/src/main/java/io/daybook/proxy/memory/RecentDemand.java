package io.daybook.proxy.memory;

import io.daybook.base.time.Clock;
import java.time.Duration;
import java.util.Arrays;

/**
 * Estimates how many bytes each client has recently asked for, to tell light clients from heavy ones.
 *
 * <p>The counts are a count-min sketch of fixed size, so the number of clients does not matter. An estimate is never
 * too low. Among thousands of heavy clients, a light one may be taken for heavy, and then waits like the others.
 *
 * <p>Thread safety: thread-safe.
 */
public final class RecentDemand {

    /** A client is light while it has asked for at most this much in the current and the previous window. */
    static final long LIGHT_BYTES_MAX = 2 << 20;

    static final Duration WINDOW = Duration.ofSeconds(2);

    private static final int SLOT_BITS = 11;

    private final Clock clock;
    private long[] current = new long[1 << SLOT_BITS];
    private long[] previous = new long[1 << SLOT_BITS];
    private long window;

    RecentDemand(Clock clock) {
        this.clock = clock;
    }

    /**
     * Counts {@code bytes} for a client, whether or not it gets them, and returns whether the client is light.
     *
     * @param client identifies the client by its hash code
     */
    public synchronized boolean add(Object client, long bytes) {
        advance();
        long hash = client.hashCode() * 0x9E3779B97F4A7C15L;
        int first = (int) (hash >>> (Long.SIZE - SLOT_BITS));
        int second = (int) (hash >>> (Long.SIZE - 2 * SLOT_BITS)) & (current.length - 1);
        current[first] += bytes;
        current[second] += second == first ? 0 : bytes;
        return Math.min(current[first] + previous[first], current[second] + previous[second]) <= LIGHT_BYTES_MAX;
    }

    private void advance() {
        long now = Math.floorDiv(clock.nanos(), WINDOW.toNanos());
        if (now == window) {
            return;
        }
        long[] expired = previous;
        previous = current;
        current = expired;
        Arrays.fill(current, 0);
        if (now != window + 1) {
            Arrays.fill(previous, 0);
        }
        window = now;
    }
}
