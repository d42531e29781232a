package io.daybook.namespace.client;

import io.daybook.base.time.Clock;
import io.daybook.namespace.metadata.CursorNodes;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the holder of one cursor counts as dead: once the node has not changed for a whole lease, measured on the
 * local clock. Time in which the node was not read does not count, because the holder may have been unable to write it.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class LeaseExpiry {
    static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** A longer time between two reads is an outage or a pause, and counts as one poll interval. */
    private static final Duration READ_GAP_MAX = Duration.ofSeconds(2);

    /** How much later than this process the holder may reconnect after an outage. */
    private static final Duration RECONNECT_GRACE = Duration.ofSeconds(5);

    private final CursorNodes nodes;
    private final Clock clock;
    private CursorNodes.@Nullable Stored seen;
    private long seenNanos;
    private long seenConnection;
    private long leaseLeftNanos;

    LeaseExpiry(CursorNodes nodes, Clock clock) {
        this.nodes = nodes;
        this.clock = clock;
        this.seenConnection = nodes.connectionId();
    }

    /** Records a read of the node, and returns whether the lease has expired. */
    boolean observe(CursorNodes.Stored found) {
        long now = clock.nanos();
        if (!found.equals(seen)) {
            seen = found;
            leaseLeftNanos = Duration.ofMillis(found.value().getLeaseMs()).toNanos();
        } else {
            long gap = now - seenNanos;
            leaseLeftNanos -= gap > READ_GAP_MAX.toNanos() ? POLL_INTERVAL.toNanos() : gap;
        }
        long connection = nodes.connectionId();
        if (connection != seenConnection) {
            leaseLeftNanos = Math.max(leaseLeftNanos, RECONNECT_GRACE.toNanos());
        }
        seenConnection = connection;
        seenNanos = now;
        return leaseLeftNanos <= 0;
    }
}
