package io.daybook.ledger.digest;

import io.netty.buffer.ByteBuf;

/**
 * Reads the fixed header fields of an encoded entry, without verifying its digest. The entry starts at the buffer's
 * reader index. Every method borrows the buffer and leaves its indices unchanged. The caller must have checked that the
 * buffer is long enough.
 */
public final class EntryHeader {

    /** The size of the header, which precedes the digest. */
    public static final int SIZE = 32;

    /** The size of the fields that a bookie reads: the ledger id, the entry id and the LAC. */
    public static final int IDS_SIZE = 24;

    private EntryHeader() {}

    public static long ledgerId(ByteBuf entry) {
        return entry.getLong(entry.readerIndex());
    }

    public static long entryId(ByteBuf entry) {
        return entry.getLong(entry.readerIndex() + 8);
    }

    /**
     * Returns the writer's LAC when it sent the entry, or -1 if there was none. In a copy that was re-encoded, this may
     * be the entry's own id or higher.
     */
    public static long lastAddConfirmed(ByteBuf entry) {
        return entry.getLong(entry.readerIndex() + 16);
    }

    /** Returns the total payload bytes of the ledger up to and including this entry. */
    public static long length(ByteBuf entry) {
        return entry.getLong(entry.readerIndex() + 24);
    }
}
