package io.daybook.ledger.transport;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that the connections of one loop hold for frames that their peers have not read, so that a peer
 * that does not read its responses cannot starve the others.
 *
 * <p>Above the limit, connections that have made no progress for a second are closed, starting with the one that has
 * been stalled longest. Above twice the limit, other connections are closed too. One connection is always allowed,
 * however small the limit. Confined to one loop.
 */
final class UnsentFrames {
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final long bytesMax;
    // Ordered by the time of the last progress, oldest first.
    private final Map<Holder, Backlog> backlogs = new LinkedHashMap<>();
    private long bytes;

    /** A connection with unsent frames. */
    interface Holder {

        /** Drops the unsent frames and closes the connection. */
        void evictUnsent(long heldBytes);
    }

    private record Backlog(long bytes, long progressNanos) {}

    UnsentFrames(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /**
     * Records that the backlog of {@code holder} has grown to {@code backlogBytes}, which is above 0, and evicts
     * connections if the limit is exceeded.
     */
    void grew(Holder holder, long backlogBytes, long nowNanos) {
        Backlog before = backlogs.get(holder);
        put(holder, before, new Backlog(backlogBytes, before == null ? nowNanos : before.progressNanos));
        while (bytes > bytesMax && backlogs.size() > 1) {
            Map.Entry<Holder, Backlog> first = backlogs.entrySet().iterator().next();
            if (bytes <= 2 * bytesMax && nowNanos - first.getValue().progressNanos < STALL_NANOS) {
                return;
            }
            Holder evicted = first.getKey();
            long size = first.getValue().bytes;
            remove(evicted);
            evicted.evictUnsent(size);
        }
    }

    /**
     * Records that the peer of a registered {@code holder} has read some data, and that {@code backlogBytes}, which is
     * above 0, remain.
     */
    void progressed(Holder holder, long backlogBytes, long nowNanos) {
        put(holder, backlogs.remove(holder), new Backlog(backlogBytes, nowNanos));
    }

    private void put(Holder holder, @Nullable Backlog before, Backlog after) {
        // An existing holder keeps its position in the order.
        backlogs.put(holder, after);
        bytes += after.bytes - (before == null ? 0 : before.bytes);
    }

    /** Records that {@code holder} has no backlog any more. */
    void remove(Holder holder) {
        Backlog before = backlogs.remove(holder);
        if (before != null) {
            bytes -= before.bytes;
        }
    }

    long bytes() {
        return bytes;
    }
}
