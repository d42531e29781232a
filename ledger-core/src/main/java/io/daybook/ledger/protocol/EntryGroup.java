package io.daybook.ledger.protocol;

import io.netty.buffer.ByteBuf;

/**
 * A cursor over the body of a group add: a sequence of encoded entries, each prefixed with its length (u32,
 * big-endian). It narrows the buffer's indices to one entry at a time, so it allocates nothing per entry.
 *
 * <p>The cursor borrows the buffer, whose indices stay at the current entry until {@link #rewind}. Every length is
 * checked against the available bytes.
 */
public final class EntryGroup {
    /** The size of the length prefix. */
    public static final int LENGTH_SIZE = 4;

    /** The maximum number of entries in a group. A bookie rejects larger groups. */
    public static final int ENTRIES_MAX = 1024;

    private final ByteBuf group;
    private final int from;
    private final int to;
    // Whether the buffer is a single entry without a length prefix.
    private final boolean single;
    private int next;

    /** Creates a cursor that is positioned before the first entry. */
    public EntryGroup(ByteBuf group) {
        this(group, false);
    }

    /**
     * Creates a cursor that is positioned before the first entry.
     *
     * @param group the entries
     * @param single whether {@code group} is a single entry that has no length prefix
     */
    public EntryGroup(ByteBuf group, boolean single) {
        this.single = single;
        this.group = group;
        this.from = group.readerIndex();
        this.to = group.writerIndex();
        this.next = from;
    }

    /**
     * Narrows the buffer to the next entry, or returns false at the end.
     *
     * @throws MalformedFrameException if the next entry is truncated
     */
    public boolean next() {
        if (next == to) {
            return false;
        }
        if (single) {
            next = to;
            return true;
        }
        int length = to - next < LENGTH_SIZE ? -1 : group.getInt(next);
        if (length < 0 || length > to - next - LENGTH_SIZE) {
            group.setIndex(from, to);
            throw new MalformedFrameException("a group add contains a truncated entry");
        }
        int body = next + LENGTH_SIZE;
        next = body + length;
        group.setIndex(body, next);
        return true;
    }

    /** Returns the ledger id of the first entry, or -1 if the group is too short to have one. Borrows {@code group}. */
    public static long firstLedger(ByteBuf group) {
        return group.readableBytes() < LENGTH_SIZE + Long.BYTES ? -1 : group.getLong(group.readerIndex() + LENGTH_SIZE);
    }

    /** Returns the buffer index of the next entry's length prefix, which is where the rest of the group starts. */
    public int end() {
        return next;
    }

    /** Moves back before the first entry, and restores the buffer's indices. */
    public void rewind() {
        group.setIndex(from, to);
        next = from;
    }

    /**
     * Returns whether {@code group} consists of exactly {@code count} complete entries of at least {@code sizeMin}
     * bytes each. Borrows the buffer.
     */
    public static boolean wellFormed(ByteBuf group, int count, int sizeMin) {
        int at = group.readerIndex();
        int to = group.writerIndex();
        for (int i = 0; i < count; i++) {
            int length = to - at < LENGTH_SIZE ? -1 : group.getInt(at);
            if (length < sizeMin || length > to - at - LENGTH_SIZE) {
                return false;
            }
            at += LENGTH_SIZE + length;
        }
        return at == to;
    }
}
