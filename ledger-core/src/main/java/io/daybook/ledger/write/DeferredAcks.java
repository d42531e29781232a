package io.daybook.ledger.write;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.write.AppendProtocol.Mode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the acknowledgements of a deferred-sync writer until a force makes them durable (R106–R110). Bookies may
 * acknowledge such adds from memory, but the {@link AppendProtocol} must only see acknowledgements of entries that are
 * on disk. This class sits between them.
 *
 * <p>An entry that a bookie has acknowledged is <i>accepted</i>, and is recorded together with the connection that
 * carried the response. When a later force on the same connection succeeds, the entry is reported to the protocol,
 * which may then advance the LAC (R108). If the bookie fails or the connection changes first, its unsynced adds are
 * reported as failed (R107). At most one force is in flight per slot; the next force covers the entries accepted in the
 * meantime.
 *
 * <p>Like the protocol, this class receives events and requests {@link Effects}. The driver must call {@link #update}
 * after each event, including the protocol's events. Confined to one loop.
 *
 * @param <T> the driver's context for an append or a force
 */
final class DeferredAcks<T> {
    private static final int FORCES_MAX = 10_000;

    private final AppendProtocol<?> protocol;
    private final Effects<T> effects;
    private final Slot[] slots;

    // The waiters of the entries after lastAddAccepted.
    private final ArrayDeque<T> appends = new ArrayDeque<>();
    // For each entry after lastAddAccepted, a bit mask of the slots that have it in memory or on disk.
    private final TreeMap<Long, Long> acceptedBy = new TreeMap<>();
    // Pending force() calls, in entry order.
    private final ArrayDeque<Force<T>> forces = new ArrayDeque<>();
    private long lastAddAccepted = -1;
    // The highest entry id for which a force was requested.
    private long forceTarget = -1;
    private boolean closeImmediately;

    /** The adds that one bookie has accepted but not synced during one generation of a slot. */
    private static final class Slot {
        private final BookieId bookie;
        private final int generation;
        // The connection that carried the acknowledgements below.
        private int connection;
        // Entries accepted since the last force was sent.
        private List<Long> accepted = new ArrayList<>();
        private long lowestAccepted = Long.MAX_VALUE;
        // Entries covered by the force in flight.
        private List<Long> forcing = List.of();
        private boolean forceInFlight;
        private boolean failed;

        Slot(BookieId bookie, int generation) {
            this.bookie = bookie;
            this.generation = generation;
        }

        List<Long> takeAccepted() {
            List<Long> taken = accepted;
            accepted = new ArrayList<>();
            lowestAccepted = Long.MAX_VALUE;
            return taken;
        }
    }

    /** A force() call that waits until all entries up to {@code entry} are confirmed. */
    private record Force<T>(long entry, T waiter) {}

    /** The actions that the driver performs. */
    interface Effects<T> {

        /**
         * Sends a force to {@code bookie}, only over the given connection. The result arrives through
         * {@link #onForceReply}.
         */
        void force(BookieId bookie, int slot, int generation, int connection);

        /** Reports that an ack quorum has the entry in memory. Called in entry id order. */
        void accepted(T waiter, long entry);

        /** Reports that the entries that were accepted when {@code waiter} requested a force are confirmed. */
        void forced(T waiter, long lastAddConfirmed);

        /** Reports that a force failed. */
        void failed(T waiter, LedgerException why);
    }

    DeferredAcks(AppendProtocol<?> protocol, Effects<T> effects) {
        this.protocol = protocol;
        this.effects = effects;
        this.slots = new Slot[protocol.ensemble().size()];
        for (int slot = 0; slot < slots.length; slot++) {
            slots[slot] = newSlot(slot);
        }
    }

    private Slot newSlot(int slot) {
        return new Slot(protocol.ensemble().member(slot), protocol.ensemble().generation(slot));
    }

    /** Returns the highest id up to which every entry was accepted by an ack quorum. It never decreases (R106). */
    long lastAddAccepted() {
        return Math.max(lastAddAccepted, protocol.lastAddConfirmed());
    }

    // ---- events

    /** Registers the waiter of the entry that the protocol is about to receive. */
    void pushed(T append) {
        appends.add(append);
    }

    /** Handles a successful add response, which means that {@code bookie} has the entry at least in memory. */
    void onAccepted(BookieId bookie, int slot, int generation, long entry, int connection) {
        Slot state = slots[slot];
        if (protocol.mode() == Mode.DEAD || state.failed || state.generation != generation) {
            reportFailed(bookie, slot, generation, List.of(entry), "was not asked to sync the entries it had accepted");
            return;
        }
        protocol.busy.accepted(slot);
        boolean unsynced = !state.accepted.isEmpty() || !state.forcing.isEmpty();
        state.accepted.add(entry);
        state.lowestAccepted = Math.min(state.lowestAccepted, entry);
        if (unsynced && state.connection != connection) {
            discardUnsynced(slot, "lost its connection before the entries it had accepted were synced");
            return;
        }
        state.connection = connection;
        if (entry > lastAddAccepted) {
            acceptedBy.merge(entry, 1L << slot, (before, more) -> before | more);
        }
        maybeSendForce(slot);
    }

    /** Forces all entries accepted so far, and notifies {@code waiter} when they are confirmed (R108). */
    void force(T waiter) {
        WriterFailure failure = protocol.failure();
        if (lastAddAccepted() == protocol.lastAddConfirmed()) {
            effects.forced(waiter, protocol.lastAddConfirmed());
        } else if (failure != null) {
            effects.failed(waiter, failure.with(Outcome.UNKNOWN));
        } else if (forces.size() == FORCES_MAX) {
            effects.failed(
                    waiter,
                    new LedgerException.WindowFull(
                            "%d forces of this ledger are in flight, which is the maximum; wait for one to complete"
                                    .formatted(FORCES_MAX)));
        } else {
            forces.add(new Force<>(lastAddAccepted(), waiter));
            force();
        }
    }

    /** Forces all entries accepted so far, without a waiter. */
    void force() {
        forceUpTo(lastAddAccepted());
    }

    /**
     * Handles the result of a force.
     *
     * @param requestError why no response arrived, or null if one did
     */
    void onForceReply(int slot, int generation, Status status, @Nullable String requestError) {
        Slot state = slots[slot];
        if (state.generation != generation) {
            // The bookie was replaced, and its accepted entries were already discarded.
            return;
        }
        state.forceInFlight = false;
        if (requestError == null && status == Status.OK) {
            List<Long> synced = state.forcing;
            state.forcing = List.of();
            protocol.onAddReplies(state.bookie, slot, generation, ids(synced), 0, synced.size(), Status.OK, null);
            maybeSendForce(slot);
        } else {
            discardUnsynced(
                    slot,
                    "did not sync the entries it had accepted: "
                            + (requestError != null ? requestError : "responded with " + status));
        }
    }

    /**
     * Forces the ledger and then closes it (R110).
     *
     * @param immediately whether to wait only for the accepted entries instead of all submitted ones
     */
    void close(boolean immediately) {
        closeImmediately |= immediately;
        forceUpTo(Long.MAX_VALUE);
        protocol.close();
    }

    /**
     * Returns whether {@code next} would close the ledger at an entry below the last accepted one. Such metadata must
     * not be written (R110).
     */
    boolean truncatesAccepted(LedgerMetadata next) {
        return next.closed() && next.lastEntry() < lastAddAccepted();
    }

    /** Discards the acknowledgements of failed or replaced bookies, and completes waiters. Called after each event. */
    void update() {
        for (int slot = 0; slot < slots.length; slot++) {
            boolean replaced = slots[slot].generation != protocol.ensemble().generation(slot);
            if (replaced || protocol.failed(slot) && !slots[slot].failed) {
                slots[slot].failed = true;
                discardUnsynced(slot, "failed before syncing the entries it had accepted");
            }
            if (replaced) {
                slots[slot] = newSlot(slot);
            }
            if (protocol.mode() == Mode.DEAD && !slots[slot].accepted.isEmpty()) {
                // No further force will be sent.
                Slot state = slots[slot];
                reportFailed(
                        state.bookie,
                        slot,
                        state.generation,
                        state.takeAccepted(),
                        "was not asked to sync the entries it had accepted");
            }
        }
        while (lastAddAccepted < protocol.lastAddConfirmed()) {
            // The protocol has already completed these appends.
            nextAccepted();
        }
        while (protocol.suffices(acceptedBy.getOrDefault(lastAddAccepted + 1, 0L))) {
            T append = nextAccepted();
            effects.accepted(append, lastAddAccepted);
        }
        completeForces();
        if (closeImmediately && lastAddAccepted() == protocol.lastAddConfirmed()) {
            closeImmediately = false;
            protocol.closeNow();
        }
    }

    private void completeForces() {
        WriterFailure failure = protocol.failure();
        long confirmed = protocol.lastAddConfirmed();
        for (Force<T> next = forces.peek();
                next != null && (next.entry <= confirmed || failure != null);
                next = forces.peek()) {
            forces.remove();
            if (next.entry <= confirmed) {
                effects.forced(next.waiter, confirmed);
            } else if (failure != null) {
                effects.failed(next.waiter, failure.with(Outcome.UNKNOWN));
            }
        }
    }

    /** Advances {@link #lastAddAccepted} by one, and returns the waiter of that entry. */
    private T nextAccepted() {
        acceptedBy.remove(++lastAddAccepted);
        return appends.remove();
    }

    private void forceUpTo(long entry) {
        if (entry > forceTarget) {
            // Lower entries that are accepted later are forced when their acknowledgements arrive.
            forceTarget = entry;
            for (int slot = 0; slot < slots.length; slot++) {
                maybeSendForce(slot);
            }
        }
    }

    /**
     * Sends a force to {@code slot} if no force is in flight and the slot has unsynced entries at or below
     * {@link #forceTarget}.
     */
    private void maybeSendForce(int slot) {
        Slot state = slots[slot];
        if (!state.forceInFlight && state.lowestAccepted <= forceTarget && !state.accepted.isEmpty()) {
            state.forceInFlight = true;
            state.forcing = state.takeAccepted();
            effects.force(state.bookie, slot, state.generation, state.connection);
        }
    }

    /** Discards the entries that the bookie in {@code slot} has accepted but not synced (R107). */
    private void discardUnsynced(int slot, String why) {
        Slot state = slots[slot];
        List<Long> unsynced = new ArrayList<>(state.forcing);
        unsynced.addAll(state.takeAccepted());
        state.forcing = List.of();
        acceptedBy.replaceAll((entry, bits) -> bits & ~(1L << slot));
        reportFailed(state.bookie, slot, state.generation, unsynced, why);
    }

    /** Reports adds to the protocol as failed. That also fails the slot if {@code bookie} still holds it. */
    private void reportFailed(BookieId bookie, int slot, int generation, List<Long> entries, String why) {
        protocol.onAddReplies(bookie, slot, generation, ids(entries), 0, entries.size(), Status.UNKNOWN_STATE, why);
    }

    private static long[] ids(List<Long> entries) {
        return entries.stream().mapToLong(Long::longValue).toArray();
    }
}
