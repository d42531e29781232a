package io.daybook.ledger.protocol;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the entries of a strided read response. They are encoded as entry log records, so that a bookie can
 * send the bytes from its disk unchanged. Each record has a 32-bit header, the ledger id, the entry id and the body.
 * The header has the value 1 in its top four bits and the body's length in the rest. Runs that
 * a bookie has adopted from its journal have the journal's longer header instead; see {@link RunLayout}.
 *
 * <p>The cursor borrows the buffer and does not change its indices. Every length is checked against the available
 * bytes.
 */
public final class Records {
    /** The number of bytes that precede the body of a record. */
    public static final int HEADER_BYTES = 20;

    private static final int KIND_ENTRY = 1;
    private static final int LENGTH_MASK = 0x0FFF_FFFF;

    private static final int JOURNAL_HEADER_BYTES = 32;
    private static final int JOURNAL_LENGTH_INDEX = 4;

    private final ByteBuf records;
    private final boolean journal;
    private int at;
    private int body;
    private int length;

    /** Creates a cursor that is positioned before the first record. */
    public Records(ByteBuf records) {
        this(records, false);
    }

    private Records(ByteBuf records, boolean journal) {
        this.records = records;
        this.journal = journal;
        this.at = records.readerIndex();
    }

    /**
     * Returns a cursor that is positioned before the first requested entry.
     *
     * @param layout null for verified records
     * @throws MalformedFrameException if a record before that entry is malformed
     */
    public static Records of(ByteBuf records, @Nullable RunLayout layout) {
        Records cursor = new Records(records, layout != null && layout.journal());
        for (int left = layout == null ? 0 : layout.skipped(); left > 0; left--) {
            if (!cursor.next()) {
                throw malformed();
            }
        }
        return cursor;
    }

    /**
     * Advances to the next record, or returns false at the end.
     *
     * @throws MalformedFrameException if the next record is truncated or is not an entry
     */
    public boolean next() {
        int left = records.writerIndex() - at;
        if (left == 0) {
            return false;
        }
        int headerBytes = journal ? JOURNAL_HEADER_BYTES : HEADER_BYTES;
        if (left < headerBytes || (!journal && records.getInt(at) >>> 28 != KIND_ENTRY)) {
            throw malformed();
        }
        length = journal ? records.getInt(at + JOURNAL_LENGTH_INDEX) : records.getInt(at) & LENGTH_MASK;
        if (length < 0 || length > left - headerBytes) {
            throw malformed();
        }
        body = at + headerBytes;
        at = body + length;
        return true;
    }

    private static MalformedFrameException malformed() {
        return new MalformedFrameException("a strided read response contains a truncated or invalid record");
    }

    /** Returns the ledger id of the current record. */
    public long ledgerId() {
        return records.getLong(body - 16);
    }

    /** Returns the entry id of the current record. */
    public long entryId() {
        return records.getLong(body - 8);
    }

    /** Returns the length of the current body in bytes. */
    public int length() {
        return length;
    }

    /**
     * Returns the current body as a retained slice, which the caller must release. It keeps the whole buffer allocated.
     */
    public ByteBuf body() {
        return records.retainedSlice(body, length);
    }

    /** Writes the header of a record whose body has {@code length} bytes. */
    public static void writeHead(ByteBuf out, long ledgerId, long entryId, int length) {
        out.writeInt(KIND_ENTRY << 28 | length).writeLong(ledgerId).writeLong(entryId);
    }
}
