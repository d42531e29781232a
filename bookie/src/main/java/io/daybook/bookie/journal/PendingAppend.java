package io.daybook.bookie.journal;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.DurableLog.Completion;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.ledger.protocol.EntryGroup;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A queued journal operation: one record, the records of an {@link EntryGroup}, or a barrier. It owns its payload until
 * the caller is notified.
 *
 * <p>Thread safety: the object belongs to the caller until it is queued, then to the journal loop, and finally to the
 * caller's loop again.
 */
final class PendingAppend {
    // The estimated bytes of this object, its queue slot and the record header.
    private static final int OVERHEAD_BYTES = 96;

    // Null for a barrier.
    final @Nullable Kind kind;
    // The number of entries in an EntryGroup, and otherwise 1.
    final int records;
    // Whether the payload is an EntryGroup.
    final boolean group;
    // For an EntryGroup, the ledger of its first entry.
    final long ledgerId;
    final long entryId;
    final Loop caller;
    final Completion completion;

    private @Nullable ByteBuf payload;

    // The generation of the write caches when the append was queued; see BulkHandover.
    int generation;

    // The next append from the same caller loop in the JournalGroup.
    @Nullable
    PendingAppend next;

    PendingAppend(
            @Nullable Kind kind,
            long ledgerId,
            long entryId,
            @Nullable ByteBuf payload,
            Loop caller,
            Completion completion) {
        this(kind, ledgerId, entryId, payload, 1, false, caller, completion);
    }

    /** Creates an append with one record per entry. The records share one write and one completion. */
    static PendingAppend group(ByteBuf entries, int count, Loop caller, Completion completion) {
        return new PendingAppend(
                Kind.ENTRY, EntryGroup.firstLedger(entries), -1, entries, count, true, caller, completion);
    }

    private PendingAppend(
            @Nullable Kind kind,
            long ledgerId,
            long entryId,
            @Nullable ByteBuf payload,
            int records,
            boolean group,
            Loop caller,
            Completion completion) {
        this.kind = kind;
        this.ledgerId = ledgerId;
        this.entryId = entryId;
        this.payload = payload;
        this.records = records;
        this.group = group;
        this.caller = caller;
        this.completion = completion;
    }

    /** Returns the number of bytes that this append counts towards the queue limit. */
    int charge() {
        return OVERHEAD_BYTES + records * JournalFormat.RECORD_HEADER + payloadLength();
    }

    /** Returns the total payload size of the records. */
    int payloadLength() {
        if (payload == null) {
            return 0;
        }
        return payload.readableBytes() - (group ? records * EntryGroup.LENGTH_SIZE : 0);
    }

    /** Returns the size of the records in the journal, including their headers. */
    long bodyLength() {
        return (long) records * JournalFormat.RECORD_HEADER + payloadLength();
    }

    @Nullable
    ByteBuf payload() {
        return payload;
    }

    void releasePayload() {
        if (payload != null) {
            payload.release();
            payload = null;
        }
    }

    /**
     * Returns whether this append may use the space that is reserved for fences, keys and other control records (R31).
     */
    boolean mayUseReserve() {
        return kind != Kind.ENTRY && kind != Kind.LAC;
    }
}
