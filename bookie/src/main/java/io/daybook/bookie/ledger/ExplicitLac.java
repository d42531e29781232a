package io.daybook.bookie.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.protocol.Status;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A ledger's explicit LAC: the highest last add confirmed that the writer has sent in a separate packet instead of with
 * an entry. Also holds the requests that wait for that packet to become durable (R63b).
 */
final class ExplicitLac {
    private static final int LAC_OFFSET = 8;

    // Null until the first packet arrives.
    private byte @Nullable [] packet;
    private long lac = -1;
    // The requests that the next journal record will acknowledge.
    private List<StatusCallback> waiting = new ArrayList<>(1);
    // The number of journal records in flight.
    private int appending;

    /** Creates the state from a stored packet, or an empty state if {@code stored} is null. */
    ExplicitLac(byte @Nullable [] stored) {
        if (stored != null) {
            packet = stored;
            lac = ByteBuffer.wrap(stored).getLong(LAC_OFFSET);
        }
    }

    long lac() {
        return lac;
    }

    byte @Nullable [] packet() {
        return packet;
    }

    /** Returns whether no request is waiting for the journal. */
    boolean durable() {
        return appending == 0 && waiting.isEmpty();
    }

    /**
     * Records a packet, unless its LAC is not higher than the current one. Either way, {@code callback} is called once
     * the highest packet is durable.
     *
     * @return whether the packet raised the LAC
     */
    boolean offer(long offered, byte[] offeredPacket, StatusCallback callback) {
        boolean raised = packet == null || offered > lac;
        if (raised) {
            packet = offeredPacket;
            lac = offered;
        } else if (durable()) {
            callback.done(Status.OK);
            return false;
        }
        waiting.add(callback);
        return raised;
    }

    /**
     * Starts a journal append of the highest packet. The returned callback completes the requests that are waiting now.
     */
    StatusCallback begin() {
        List<StatusCallback> callbacks = waiting;
        waiting = new ArrayList<>(1);
        appending++;
        return status -> {
            appending--;
            callbacks.forEach(callback -> callback.done(status));
        };
    }

    /**
     * The ledgers of one loop whose explicit LAC is not in the journal yet. Their LACs are journaled with the next add,
     * or after a delay. Readers see a LAC at once. If a crash loses it, they wait for a later one or for recovery.
     */
    static final class Queue {
        private static final long AWAITED_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
        // Shorter than the delay of the journal's idle marker, which would otherwise be written twice.
        private static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(40);

        private final Loop loop;
        private final Set<HostedLedger> ledgers = new LinkedHashSet<>();
        private Loop.@Nullable Timer timer;
        private long dueNanos;

        Queue(Loop loop) {
            this.loop = loop;
        }

        /** @param awaited whether the writer may be waiting for the response */
        void add(HostedLedger ledger, boolean awaited) {
            ledgers.add(ledger);
            long delay = awaited ? AWAITED_DELAY_NANOS : DELAY_NANOS;
            long due = loop.clock().nanos() + delay;
            if (timer == null || due - dueNanos < 0) {
                cancelTimer();
                dueNanos = due;
                timer = loop.schedule(delay, this::appendAll);
            }
        }

        private void cancelTimer() {
            if (timer != null) {
                timer.cancel();
                timer = null;
            }
        }

        /**
         * Journals the LAC of all queued ledgers. This is also called after each add, so that the LACs share the add's
         * journal sync.
         */
        void appendAll() {
            if (!ledgers.isEmpty()) {
                List<HostedLedger> snapshot = List.copyOf(ledgers);
                ledgers.clear();
                cancelTimer();
                snapshot.forEach(HostedLedger::appendLac);
            }
        }
    }
}
