package io.daybook.bookie;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.protocol.EntryGroup;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A write-ahead log that makes records durable in the order of their appends. A bookie responds to a request only after
 * the request's records are durable (R16, R24).
 *
 * <p>Thread safety: methods are called on the loop that is passed as {@code caller}. Completions run on that loop, in
 * the order of its calls.
 */
public interface DurableLog {

    /**
     * Queues one record, and takes ownership of {@code payload}. The completion fails immediately with
     * {@link BookieException.Overloaded} if the queue is full, and with {@link BookieException.Stopped} once any write
     * or sync has failed (R32).
     */
    void append(Kind kind, long ledgerId, long entryId, @Nullable ByteBuf payload, Loop caller, Completion completion);

    /**
     * Queues a group of entries in order, as one record each, and takes ownership of {@code entries}. The entries
     * succeed or fail together.
     *
     * @param entries entries of any ledgers in the format of {@link EntryGroup}, each at least 24 bytes long
     * @param count the number of entries, at least 1
     */
    void appendAll(ByteBuf entries, int count, Loop caller, Completion completion);

    /**
     * Returns whether the log can still make entries durable for the ledgers on the loop {@code owner}. A write failure
     * is permanent, so a result of false never changes (R32).
     */
    default boolean takesEntries(Loop owner) {
        return true;
    }

    /** Completes when all records that {@code caller} has appended so far are durable. */
    void barrier(Loop caller, Completion completion);

    /** Called on the caller's loop: with null when the record is durable, or with a failure if it may not be. */
    interface Completion {
        void done(@Nullable BookieException failure);
    }

    /** The type of a record, which determines how it is replayed. The numbers are stored in the journal. */
    enum Kind {
        /** An entry. The payload is the entry with its header and digest. */
        ENTRY(1),
        /** The ledger's master key. The payload is the key record. */
        KEY(2),
        /** The ledger is fenced. No payload. */
        FENCE(3),
        /** The ledger is suspect: this bookie may have lost some of its entries. No payload. */
        SUSPECT(4),
        /** An explicit LAC (last add confirmed). The payload is the packet that the writer sent. */
        LAC(5);

        private final int number;

        Kind(int number) {
            this.number = number;
        }

        public int number() {
            return number;
        }
    }
}
