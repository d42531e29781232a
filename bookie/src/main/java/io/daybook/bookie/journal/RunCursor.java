package io.daybook.bookie.journal;

import io.daybook.bookie.DurableLog.Kind;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Iterates over the records of a {@link JournalRun} that has been read back, and verifies them. Not thread-safe. */
public final class RunCursor {
    /** The size of the header that precedes each entry. */
    public static final int HEADER_BYTES = JournalFormat.RECORD_HEADER;

    private final ByteBuffer bytes;
    private final int mask;
    private final CRC32C crc = new CRC32C();

    // The index and the total length of the current record.
    private int at;
    private int length;

    /**
     * Creates a cursor that is positioned before the first record.
     *
     * @param bytes the records, from index 0 to the buffer's limit
     * @param mask the checksum mask of the file
     */
    public RunCursor(ByteBuffer bytes, int mask) {
        this.bytes = bytes;
        this.mask = mask;
    }

    /** Moves to the next record, and returns whether it is an intact entry. After false, the cursor must not be used. */
    public boolean next() {
        at += length;
        length = JournalFormat.recordLength(bytes, at, bytes.limit(), mask, crc);
        return length >= 0 && JournalFormat.recordKind(bytes, at) == Kind.ENTRY;
    }

    public long ledgerId() {
        return JournalFormat.recordLedger(bytes, at);
    }

    public long entryId() {
        return JournalFormat.recordEntry(bytes, at);
    }

    /** Returns the index of the current entry, which follows the record's header. */
    public int entryIndex() {
        return at + HEADER_BYTES;
    }

    public int entryLength() {
        return length - HEADER_BYTES;
    }
}
