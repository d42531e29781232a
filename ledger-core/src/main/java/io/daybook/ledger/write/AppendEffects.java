package io.daybook.ledger.write;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.placement.Choice;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;

/**
 * The actions that an {@link AppendProtocol} asks its driver to perform. An implementation must report results as later
 * events, not from inside the call. Only queries, such as {@link #pick}, return their results directly.
 *
 * @param <T> the driver's context for an append, which is passed back when the append completes
 */
public interface AppendEffects<T> {

    /** Sends a normal (non-recovery) add. Borrows {@code body}. */
    void send(BookieId bookie, int slot, int generation, long entry, ByteBuf body);

    /**
     * Writes {@code next} if the ledger's metadata is still at {@code version}. The result arrives as a metadata event.
     */
    void compareAndSet(LedgerMetadata next, int version);

    /** Chooses replacement bookies for {@code slots} of {@code members}, in the order of the slots. */
    Choice pick(List<BookieId> members, List<Integer> slots);

    /** Chooses replacements like {@link #pick}, but accepts quarantined bookies that may have recovered (R46j). */
    default Choice pickQuarantined(List<BookieId> members, List<Integer> slots) {
        return new Choice(List.of(), slots.size(), Map.of());
    }

    /** Returns whether a failed bookie is worth another attempt if the writer would otherwise fail (R46j). */
    default boolean mayHaveRecovered(BookieId bookie) {
        return false;
    }

    /** Returns whether a bookie is registered and not silent. */
    default boolean appearsAlive(BookieId bookie) {
        return true;
    }

    /** Returns whether the metadata store is known to be unreachable. */
    default boolean isMetadataSuspended() {
        return false;
    }

    /** Returns the bytes of unacknowledged adds to {@code bookie}, including those of other ledgers on this loop. */
    long outstandingBytes(BookieId bookie);

    /**
     * Estimates this ledger's share of {@link #outstandingBytes}. Called only if the total suggests that a bookie is
     * lagging.
     */
    default long ownOutstandingBytes(BookieId bookie) {
        return outstandingBytes(bookie);
    }

    /** Returns whether a failed bookie appears to be available again. */
    default boolean hasReturned(BookieId bookie) {
        return false;
    }

    /** Reports that a bookie has refused an add as too busy. The add is not repeated once the entry is confirmed. */
    default void addRefused() {}

    /** Reports that {@code bookie} failed, so that other writers can avoid it. */
    void bookieFailed(BookieId bookie, String why);

    /** Schedules a call of {@link AppendProtocol#onSlotRetry} after a backoff. */
    void retrySlot(int slot, int generation, long backoffNanos);

    /** Schedules a call of {@link AppendProtocol#onChangeRetry} after a backoff. */
    void retryChange(long backoffNanos);

    /** Schedules a call of {@link AppendProtocol#onMembersRetry} after a backoff, unless one is scheduled. */
    default void retryMembers() {}

    /**
     * Returns whether a writer without replacements may still wait for its failed bookies. It may do so for a limited
     * time during and after a metadata outage (R46j).
     */
    default boolean mayAwaitMembers() {
        return false;
    }

    /** Reports a successful append. Called in entry id order. */
    void acknowledged(T waiter, long entry);

    /** Reports a failed append. Called in entry id order, after all successful appends. */
    void failed(T waiter, LedgerException why);

    /** Reports that an ensemble change was committed to {@code metadata}. */
    void ensembleChanged(LedgerMetadata metadata);

    /** Reports that the ledger was closed as requested. No effect follows. */
    void closed(LedgerMetadata metadata);

    /** Reports that the writer failed or was abandoned. No effect follows. */
    void ended(WriterFailure why);
}
