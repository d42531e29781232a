package io.daybook.bookie.server;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the number of connections to a bookie. Each one uses a file descriptor, and a flush fails if none is left.
 *
 * <p>At the limit, a new connection evicts the longest-idle connection on its loop, and is rejected only if there is no
 * idle one. Clients keep their connections open indefinitely and reconnect on demand, so an eviction costs an idle
 * client almost nothing. Rejecting new connections instead would let idle clients lock out active ones.
 *
 * <p>Thread safety: may be called from any loop.
 */
final class ConnectionLimit {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);

    private final int max;
    private final AtomicInteger open = new AtomicInteger();
    // Set at the limit, and cleared when a quarter of the connections are free again. Used only for logging.
    private final AtomicBoolean full = new AtomicBoolean();

    ConnectionLimit(int max) {
        this.max = max;
    }

    /**
     * Counts a new connection. Must be called on its loop, and be followed by {@link #leave} whatever the result.
     *
     * @return false if the connection must be closed
     */
    boolean enter(ServerLoop serverLoop) {
        if (open.incrementAndGet() <= max) {
            return true;
        }
        if (full.compareAndSet(false, true)) {
            LOG.warn(
                    "the limit of {} connections is reached: a new connection evicts an idle one, or is rejected;"
                            + " the limit follows from the number of files that the process may open (ulimit -n)",
                    max);
        }
        Session idle = serverLoop.takeLongestIdle();
        if (idle != null) {
            idle.close();
        }
        return idle != null;
    }

    void leave() {
        if (open.decrementAndGet() < max - max / 4 && full.compareAndSet(true, false)) {
            LOG.warn("the number of connections is below the limit of {} again", max);
        }
    }
}
