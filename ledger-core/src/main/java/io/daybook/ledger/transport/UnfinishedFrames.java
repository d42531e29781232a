package io.daybook.ledger.transport;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits the memory that the connections of one loop hold for partially received frames. Above the limit, the
 * connection with the oldest partial frame is closed, so that slow or stalled senders cannot block the others.
 *
 * <p>One partial frame is always allowed, however small the limit. Confined to one loop.
 */
final class UnfinishedFrames {
    private final long bytesMax;
    // The bytes of each holder, ordered by the age of its partial frame, oldest first.
    private final Map<Holder, Integer> held = new LinkedHashMap<>();
    private long bytes;

    /** A connection that holds a partial frame. */
    interface Holder {

        /** Releases the partial frame, calls {@link #remove}, and closes the connection. */
        void evict(long heldBytes);
    }

    UnfinishedFrames(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Returns whether half of the limit would remain free after allocating {@code more} bytes. */
    boolean hasAmpleSpace(int more) {
        return bytes + more <= bytesMax / 2;
    }

    /** Records that {@code holder} now holds {@code heldBytes}, and evicts other holders if the limit is exceeded. */
    void update(Holder holder, int heldBytes) {
        // An existing holder keeps its position in the order.
        Integer before = held.put(holder, heldBytes);
        bytes += heldBytes - (before == null ? 0 : before);
        while (bytes > bytesMax && held.size() > 1) {
            Iterator<Map.Entry<Holder, Integer>> oldest = held.entrySet().iterator();
            Map.Entry<Holder, Integer> first = oldest.next();
            Map.Entry<Holder, Integer> victim = first.getKey() == holder ? oldest.next() : first;
            int size = victim.getValue();
            Holder evicted = victim.getKey();
            remove(evicted);
            evicted.evict(size);
        }
    }

    /** Records that {@code holder} no longer has a partial frame. */
    void remove(Holder holder) {
        Integer before = held.remove(holder);
        if (before != null) {
            bytes -= before;
        }
    }

    long bytes() {
        return bytes;
    }
}
