package io.daybook.bookie.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Entries of one ledger that one request adds; a stock client's add is a group of one. Each entry is answered exactly once, on the ledger's loop.
 *
 * <p><b>Buffers.</b> Owns the bytes of its entries until the journal has them, or borrows them from a {@link FrameAppend}: then whoever made the group calls
 * {@link #keep} before the frame goes.
 */
public abstract class AddGroup implements DurableLog.Completion {
    final byte[] key;
    final boolean recovery;
    final boolean highPriority;
    final int count;

    private final boolean single; // one packaged entry without the length that stands before each entry of a group
    private @Nullable ByteBuf entries; // null once the journal has them or the group was refused
    private @Nullable FrameAppend frame; // whose buffer the entries are, narrowed to them
    private @Nullable HostedLedger ledger; // null until a ledger takes the group
    private boolean lackedRoom;
    private long lacksRoomSince; // reading of the loop's clock

    /**
     * One entry. Takes {@code entry} over.
     *
     * @param entry packaged entry of at least 24 bytes
     * @param key access key, not to be changed
     * @param recovery whether the fence is ignored
     */
    protected AddGroup(ByteBuf entry, byte[] key, boolean recovery, boolean highPriority) {
        this(entry, 1, true, null, key, recovery, highPriority);
    }

    /**
     * Entries of a client that knows groups.
     *
     * @param entries as {@link EntryGroup} has them, each of at least 24 bytes, all of one ledger
     * @param count how many these are
     * @param frame whose buffer {@code entries} is, which stays the caller's; null if {@code entries} are taken over
     * @param key access key, not to be changed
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

    /** So ended {@code number} entries from the one at {@code from} on; OK only if they are durable with their ledger's key (R16). */
    protected abstract void answered(int from, int number, Status status);

    /** Identifies the connection of the request; see {@link LedgerGuard}. Null if it has none. */
    protected @Nullable Object connection() {
        return null;
    }

    /** Nothing is done with the entries before a question is answered that leaves this process. */
    protected void waits() {}

    /** Moves the entries to memory of their own; before anything was done with them. */
    protected final void copyEntries(ByteBufAllocator allocator) {
        ByteBuf shared = entries();
        ByteBuf copy = allocator
                .directBuffer(shared.readableBytes())
                .writeBytes(shared, shared.readerIndex(), shared.readableBytes());
        drop();
        entries = copy;
        frame = null;
    }

    /** The frame goes: what is still needed of it gets a hold on its memory. */
    public final void keep() {
        ByteBuf shared = entries;
        if (frame != null && shared != null) {
            entries = shared.retainedSlice();
        }
        frame = null;
    }

    /** Nobody wants the entries any more. */
    public final void drop() {
        ByteBuf bytes = entries();
        entries = null;
        if (frame == null) {
            bytes.release();
        }
    }

    /** Ends the whole group before anything of it took effect. */
    final void refuse(Status status) {
        drop();
        answered(0, count, status);
    }

    final void at(HostedLedger owner) {
        ledger = owner;
    }

    /** Entries of the group. */
    protected final int count() {
        return count;
    }

    final HostedLedger ledger() {
        HostedLedger owner = ledger;
        if (owner == null) {
            throw new IllegalStateException("a group of adds was answered before a ledger had it");
        }
        return owner;
    }

    /** Borrows the entries. */
    final ByteBuf entries() {
        ByteBuf bytes = entries;
        if (bytes == null) {
            throw new IllegalStateException("the entries of this group were given away");
        }
        return bytes;
    }

    /** Whether {@link #entries} is one packaged entry and nothing else. */
    final boolean single() {
        return single;
    }

    /** A walk over {@link #entries}, before the first. */
    final EntryGroup walk() {
        return single ? EntryGroup.ofOne(entries()) : new EntryGroup(entries());
    }

    /** The frame that the entries are part of; null if they have a hold on their memory. */
    final @Nullable FrameAppend frame() {
        return frame;
    }

    /** What came before in the same frame is appended now, so that a ledger's entries are in the journal in the order they came. */
    final void endSharing() {
        if (frame != null) {
            frame.append();
        }
    }

    /** The add of the entry at {@code index}, the current one of {@link #walk}, by itself. */
    final AddGroup entry(int index) {
        return new AddGroup(entries().retainedSlice(), key, recovery, highPriority) {
            @Override
            protected void answered(int from, int number, Status status) {
                AddGroup.this.answered(index, 1, status);
            }

            @Override
            protected @Nullable Object connection() {
                return AddGroup.this.connection();
            }
        };
    }

    /** Puts another copy of the same entry, which is taken over, in the place of this single one. */
    final void replaceEntry(ByteBuf copy) {
        drop();
        entries = copy;
    }

    /** Gives the entries to {@code log}; not for those of a frame. */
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

    /** The journal is done with all entries. */
    @Override
    public final void done(@Nullable BookieException failure) {
        appended(count, failure);
    }

    /** The journal is done with the first {@code number} entries. */
    final void appended(int number, @Nullable BookieException failure) {
        HostedLedger owner = ledger();
        answered(0, number, owner.durably(failure));
        owner.ended();
    }

    /** Whether the store has had no room for it before. */
    final boolean lackedRoom() {
        return lackedRoom;
    }

    final long lacksRoomSince() {
        return lacksRoomSince;
    }

    final void lacksRoomSince(long nanos) {
        lackedRoom = true;
        lacksRoomSince = nanos;
    }
}
