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
    private static final long STILL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final long bytesMax;
    // Ordered by the time of the last progress, oldest first.
    private final Map<Holder, Held> held = new LinkedHashMap<>();
    private long bytes;

    /** A connection with unsent frames. */
    interface Holder {

        /** Drops the unsent frames and closes the connection. */
        void evictUnsent(long heldBytes);
    }

    private record Held(long bytes, long takenNanos) {}

    UnsentFrames(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /**
     * Records that the backlog of {@code holder} has grown to {@code backlogBytes}, which is above 0, and evicts
     * connections if the limit is exceeded.
     */
    void grew(Holder holder, long now, long nowNanos) {
        Held before = held.get(holder);
        put(holder, before, new Held(now, before == null ? nowNanos : before.takenNanos));
        while (bytes > bytesMax && held.size() > 1) {
            Map.Entry<Holder, Held> first = held.entrySet().iterator().next();
            if (bytes <= 2 * bytesMax && nowNanos - first.getValue().takenNanos < STILL_NANOS) {
                return;
            }
            Holder evicted = first.getKey();
            long size = first.getValue().bytes;
            ended(evicted);
            evicted.evictUnsent(size);
        }
    }

    /**
     * Records that the peer of a registered {@code holder} has read some data, and that {@code backlogBytes}, which is
     * above 0, remain.
     */
    void taken(Holder holder, long now, long nowNanos) {
        put(holder, held.remove(holder), new Held(now, nowNanos));
    }

    private void put(Holder holder, @Nullable Held before, Held after) {
        // An existing holder keeps its position in the order.
        held.put(holder, after);
        bytes += after.bytes - (before == null ? 0 : before.bytes);
    }

    /** Records that {@code holder} has no backlog any more. */
    void ended(Holder holder) {
        Held before = held.remove(holder);
        if (before != null) {
            bytes -= before.bytes;
        }
    }

    long bytes() {
        return bytes;
    }
}
