package io.daybook.bookie.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The entries that one request adds to one ledger. An add from an Apache BookKeeper client is a group with a single
 * entry. The result of each entry is reported exactly once, on the ledger's loop.
 *
 * <p><b>Buffers.</b> A group either owns its entries until it passes them to the journal, or borrows them from a
 * request frame (see {@link FrameAppend}). In the second case, the creator of the group must call
 * {@link #retainEntries} before it releases the frame.
 */
public abstract class AddGroup implements DurableLog.Completion {
    final byte[] key;
    final boolean recovery;
    final boolean highPriority;
    final int count;

    // The next group of the same journal append, and the highest LAC in this group's entries. Used by FrameAppend.
    @Nullable
    AddGroup next;

    long lac;
    // Whether the buffer holds one bare entry, without the length prefix that entries have in an EntryGroup.
    private final boolean single;
    // Null after the entries were passed to the journal or the group was rejected.
    private @Nullable ByteBuf entries;
    // The frame whose buffer the entries are borrowed from, or null if this group owns them.
    private @Nullable FrameAppend frame;
    // Null until a ledger starts to process the group.
    private @Nullable HostedLedger ledger;
    private boolean waitedForSpace;
    // When the group first found the write cache full, on the loop's clock.
    private long waitStartNanos;

    /**
     * Creates a group with one entry, and takes ownership of {@code entry}.
     *
     * @param entry the entry with its header, at least 24 bytes long
     * @param key the ledger's master key, which must not be modified
     * @param recovery whether this is a recovery add, which is accepted even if the ledger is fenced
     */
    protected AddGroup(ByteBuf entry, byte[] key, boolean recovery, boolean highPriority) {
        this(entry, 1, true, null, key, recovery, highPriority);
    }

    /**
     * Creates a group from a request that carries several entries.
     *
     * @param entries entries of one ledger in the {@link EntryGroup} encoding, each at least 24 bytes long
     * @param count the number of entries
     * @param frame the frame from which {@code entries} is borrowed, or null to take ownership of {@code entries}
     * @param key the ledger's master key, which must not be modified
     */
    protected AddGroup(ByteBuf entries, int count, @Nullable FrameAppend frame, byte[] key, boolean highPriority) {
        this(entries, count, false, frame, key, false, highPriority);
    }

    private AddGroup(
            ByteBuf entries,
            int count,
            boolean single,
            @Nullable FrameAppend frame,
            byte[] key,
            boolean recovery,
            boolean highPriority) {
        this.entries = entries;
        this.count = count;
        this.single = single;
        this.frame = frame;
        this.key = key;
        this.recovery = recovery;
        this.highPriority = highPriority;
    }

    /**
     * Reports the result of {@code number} entries, starting at index {@code from}. The status is OK only if the
     * entries and the ledger's key are durable (R16).
     */
    protected abstract void onResult(int from, int number, Status status);

    /** Returns the identity of the request's connection, or null if there is none; see {@link LedgerGuard}. */
    protected @Nullable Object connection() {
        return null;
    }

    /** Returns the creation token that the request states for a ledger, or 0 if it states none (R65b). */
    protected long creationToken(long ledgerId) {
        return 0;
    }

    /** Called when the group has to wait for a metadata lookup before its entries are processed. */
    protected void onMetadataLookup() {}

    /** Copies the entries to a private buffer. Must be called before any entry has been processed. */
    protected final void copyEntries(ByteBufAllocator allocator) {
        ByteBuf shared = entries();
        ByteBuf copy = allocator
                .directBuffer(shared.readableBytes())
                .writeBytes(shared, shared.readerIndex(), shared.readableBytes());
        drop();
        entries = copy;
        frame = null;
    }

    /** Retains the entries if they are still borrowed from the frame, so that the frame can be released. */
    public final void retainEntries() {
        ByteBuf shared = entries;
        if (frame != null && shared != null) {
            entries = shared.retainedSlice();
        }
        frame = null;
    }

    /** Discards the entries, and releases their buffer unless it is borrowed. */
    public final void drop() {
        ByteBuf bytes = entries();
        entries = null;
        if (frame == null) {
            bytes.release();
        }
    }

    /** Rejects the whole group. None of its entries may have taken effect. */
    final void refuse(Status status) {
        drop();
        onResult(0, count, status);
    }

    final void setLedger(HostedLedger owner) {
        ledger = owner;
    }

    /** Returns the number of entries. */
    protected final int count() {
        return count;
    }

    final HostedLedger ledger() {
        HostedLedger owner = ledger;
        if (owner == null) {
            throw new IllegalStateException("a group of adds was completed before it was assigned to a ledger");
        }
        return owner;
    }

    /** Returns the entries, without transferring ownership. */
    final ByteBuf entries() {
        ByteBuf bytes = entries;
        if (bytes == null) {
            throw new IllegalStateException("the entries of this group have already been handed over or released");
        }
        return bytes;
    }

    /** Returns whether {@link #entries} holds one bare entry, without a length prefix. */
    final boolean single() {
        return single;
    }

    /** Returns a cursor over {@link #entries}, positioned before the first entry. */
    final EntryGroup cursor() {
        return new EntryGroup(entries(), single);
    }

    /** Returns a view of {@link #entries} for {@link EntryCheck}. The groups of a frame share one view. */
    final @Nullable ByteBuffer view() {
        return frame != null ? frame.view() : EntryCheck.viewOf(entries());
    }

    /** Returns the frame from which the entries are borrowed, or null if this group owns them. */
    final @Nullable FrameAppend frame() {
        return frame;
    }

    /**
     * Appends the earlier groups of the same frame to the journal now, so that a ledger's entries are journaled in
     * arrival order.
     */
    final void flushFrame() {
        if (frame != null) {
            frame.append();
        }
    }

    /** Splits off a single-entry group for the current entry of the {@link #cursor}, whose index is {@code index}. */
    final AddGroup entry(int index) {
        return new AddGroup(entries().retainedSlice(), key, recovery, highPriority) {
            @Override
            protected void onResult(int from, int number, Status status) {
                AddGroup.this.onResult(index, 1, status);
            }

            @Override
            protected @Nullable Object connection() {
                return AddGroup.this.connection();
            }

            @Override
            protected long creationToken(long ledgerId) {
                return AddGroup.this.creationToken(ledgerId);
            }
        };
    }

    /** Replaces the entry of a single-entry group with another copy of it, and takes ownership of {@code copy}. */
    final void replaceEntry(ByteBuf copy) {
        drop();
        entries = copy;
    }

    /**
     * Appends the entries to {@code log}, which takes ownership. Must not be used for entries borrowed from a frame.
     */
    final void appendTo(DurableLog log, Loop loop) {
        ByteBuf bytes = entries();
        entries = null;
        if (single) {
            long ledgerId = EntryHeader.ledgerId(bytes);
            log.append(DurableLog.Kind.ENTRY, ledgerId, EntryHeader.entryId(bytes), bytes, loop, this);
        } else {
            log.appendAll(bytes, count, loop, this);
        }
    }

    /** Called by the journal when the append of all entries has completed. */
    @Override
    public final void done(@Nullable BookieException failure) {
        appended(count, failure);
    }

    /** Reports that the journal append of the first {@code number} entries has completed. */
    final void appended(int number, @Nullable BookieException failure) {
        HostedLedger owner = ledger();
        onResult(0, number, owner.appendStatus(failure));
        owner.endOperation();
    }

    /** Returns whether this group has already had to wait for space in the write cache. */
    final boolean waitedForSpace() {
        return waitedForSpace;
    }

    final long waitStartNanos() {
        return waitStartNanos;
    }

    final void startWaitingForSpace(long nanos) {
        waitedForSpace = true;
        waitStartNanos = nanos;
    }
}
