package io.daybook.bookie.entrylog;

import io.daybook.base.error.Check;
import io.netty.buffer.ByteBuf;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes entry log files. A file consists of data blocks, footer blocks, zero padding and a 64-byte
 * trailer. In a file that was adopted from the journal, these parts follow the journal's data. Numbers are big-endian.
 * See docs/internals/formats/entry-log.md for the grammar and an example.
 *
 * <p>Each block header contains the file number and offset of the block. A misdirected write, or stale data from
 * another file, is therefore never accepted as valid.
 */
public final class EntryLogFormat {
    /** The magic number of a block, "DBE1" in ASCII. The last character is the format version. */
    static final int BLOCK_MAGIC = 0x44424531;

    // "DBT1" in ASCII.
    static final int TRAILER_MAGIC = 0x44425431;

    public static final int BLOCK_HEADER_BYTES = 40;
    public static final int RECORD_HEADER_BYTES = 20;
    static final int TRAILER_BYTES = 64;
    static final int BLOCK_ALIGNMENT = 8;

    /**
     * The target size of a block's records. Only a block with a single record can be larger. Reads fetch whole blocks.
     */
    public static final int BLOCK_BYTES = 64 << 10;

    /** The maximum size of an entry. */
    public static final int ENTRY_BYTES_MAX = 64 << 20;

    /** The maximum size of a block. */
    static final int BLOCK_BYTES_MAX = ENTRY_BYTES_MAX + 2 * BLOCK_BYTES;

    static final byte KIND_DATA = 1;
    static final byte KIND_FOOTER = 2;

    /** The kind of the empty block that follows the journal's data in an adopted file. */
    static final byte KIND_START = 3;

    /** The kind of a block that lists adopted runs, so that they can be found without the footer. */
    static final byte KIND_ADOPTED_RUNS = 4;

    /** The record kind of an entry. The kind is stored in the top four bits of the record's first word. */
    static final int RECORD_ENTRY = 1;

    /** The record kind of a {@link LedgerNote}. Its entry id is -1. */
    static final int RECORD_NOTE = 2;

    /** The footer item kind of a {@link LedgerNote}. */
    static final byte ITEM_NOTE = 1;

    /** The footer item kind of an {@link EntryRun}. */
    static final byte ITEM_RUN = 2;

    /** The item kind of an {@link EntryRun} that was adopted from the journal. */
    static final byte ITEM_ADOPTED_RUN = 3;

    private static final int LENGTH_MASK = 0x0FFF_FFFF;

    private EntryLogFormat() {}

    /** A decoded block header. */
    record BlockHeader(int bodyCrc, int bodyLength, byte kind, int items) {
        int blockLength() {
            return blockLengthOf(bodyLength);
        }
    }

    /** A decoded file trailer. */
    record Trailer(long footerOffset, long footerLength, long blocks, long entries) {}

    static int blockLengthOf(int bodyLength) {
        return (BLOCK_HEADER_BYTES + bodyLength + BLOCK_ALIGNMENT - 1) / BLOCK_ALIGNMENT * BLOCK_ALIGNMENT;
    }

    /**
     * Writes the header and padding of a block whose body is already in {@code buffer}, and returns the block length.
     */
    static int finishBlock(ByteBuf buffer, int at, int bodyLength, long file, long offset, byte kind, int items) {
        int length = blockLengthOf(bodyLength);
        buffer.setZero(at + BLOCK_HEADER_BYTES + bodyLength, length - BLOCK_HEADER_BYTES - bodyLength);
        buffer.setInt(at, BLOCK_MAGIC);
        buffer.setInt(at + 8, crc(buffer, at + BLOCK_HEADER_BYTES, bodyLength));
        buffer.setInt(at + 12, bodyLength);
        buffer.setLong(at + 16, file);
        buffer.setLong(at + 24, offset);
        buffer.setInt(at + 32, kind << 24);
        buffer.setInt(at + 36, items);
        buffer.setInt(at + 4, crc(buffer, at + 8, BLOCK_HEADER_BYTES - 8));
        return length;
    }

    /**
     * Decodes the block header at index {@code at}. Returns null if it is invalid or belongs to another file or offset.
     * Borrows {@code buffer}.
     */
    static @Nullable BlockHeader header(ByteBuf buffer, int at, long file, long offset) {
        if (buffer.writerIndex() - at < BLOCK_HEADER_BYTES
                || buffer.getInt(at) != BLOCK_MAGIC
                || buffer.getInt(at + 4) != crc(buffer, at + 8, BLOCK_HEADER_BYTES - 8)
                || buffer.getLong(at + 16) != file
                || buffer.getLong(at + 24) != offset) {
            return null;
        }
        int bodyLength = buffer.getInt(at + 12);
        if (bodyLength < 0 || bodyLength > BLOCK_BYTES_MAX) {
            return null;
        }
        return new BlockHeader(buffer.getInt(at + 8), bodyLength, buffer.getByte(at + 32), buffer.getInt(at + 36));
    }

    /** Returns whether the body of the block at index {@code at} matches its checksum. Borrows {@code buffer}. */
    static boolean bodyMatches(ByteBuf buffer, int at, BlockHeader header) {
        return buffer.writerIndex() - at >= BLOCK_HEADER_BYTES + header.bodyLength()
                && crc(buffer, at + BLOCK_HEADER_BYTES, header.bodyLength()) == header.bodyCrc();
    }

    /**
     * Verifies the block at index {@code at}. Returns null if it is valid, or else the reason. Borrows {@code buffer}.
     */
    public static @Nullable String verifyBlock(ByteBuf buffer, int at, long file, long offset) {
        BlockHeader header = header(buffer, at, file, offset);
        if (header == null) {
            return "no valid block header at offset %d of entry-log file %d".formatted(offset, file);
        }
        if (!bodyMatches(buffer, at, header)) {
            return "the block at offset %d of entry-log file %d fails its checksum".formatted(offset, file);
        }
        return null;
    }

    static int recordWord(int kind, int length) {
        Check.argument(
                length <= ENTRY_BYTES_MAX, "an entry of %s bytes exceeds the maximum of %s", length, ENTRY_BYTES_MAX);
        return kind << 28 | length;
    }

    /** Writes the record header for an entry of {@code length} bytes at index {@code at}. Borrows {@code buffer}. */
    public static void putEntryHeader(ByteBuf buffer, int at, long ledgerId, long entryId, int length) {
        putRecordHeader(buffer, at, RECORD_ENTRY, ledgerId, entryId, length);
    }

    static void putRecordHeader(ByteBuf buffer, int at, int kind, long ledgerId, long entryId, int length) {
        buffer.setInt(at, recordWord(kind, length));
        buffer.setLong(at + 4, ledgerId);
        buffer.setLong(at + 12, entryId);
    }

    /** Returns the payload length of the record at index {@code at}. Borrows {@code buffer}. */
    public static int recordLength(ByteBuf buffer, int at) {
        return buffer.getInt(at) & LENGTH_MASK;
    }

    static int recordKind(ByteBuf buffer, int at) {
        return buffer.getInt(at) >>> 28;
    }

    /** Returns whether the record at index {@code at} is an entry of the given ledger. Borrows {@code buffer}. */
    public static boolean isEntryOf(ByteBuf buffer, int at, long ledgerId) {
        return recordKind(buffer, at) == RECORD_ENTRY && buffer.getLong(at + 4) == ledgerId;
    }

    /** Returns the entry id of the record at index {@code at}. Borrows {@code buffer}. */
    public static long recordEntryId(ByteBuf buffer, int at) {
        return buffer.getLong(at + 12);
    }

    static void writeTrailer(ByteBuf buffer, int at, long file, Trailer trailer) {
        buffer.setZero(at, TRAILER_BYTES);
        buffer.setInt(at, TRAILER_MAGIC);
        buffer.setLong(at + 8, file);
        buffer.setLong(at + 16, trailer.footerOffset());
        buffer.setLong(at + 24, trailer.footerLength());
        buffer.setLong(at + 32, trailer.blocks());
        buffer.setLong(at + 40, trailer.entries());
        buffer.setInt(at + 4, crc(buffer, at + 8, TRAILER_BYTES - 8));
    }

    /**
     * Decodes the trailer at index {@code at}. Returns null if it is invalid or belongs to another file. Borrows
     * {@code buffer}.
     */
    static @Nullable Trailer trailer(ByteBuf buffer, int at, long file) {
        if (buffer.writerIndex() - at < TRAILER_BYTES
                || buffer.getInt(at) != TRAILER_MAGIC
                || buffer.getInt(at + 4) != crc(buffer, at + 8, TRAILER_BYTES - 8)
                || buffer.getLong(at + 8) != file) {
            return null;
        }
        return new Trailer(
                buffer.getLong(at + 16), buffer.getLong(at + 24), buffer.getLong(at + 32), buffer.getLong(at + 40));
    }

    static int crc(ByteBuf buffer, int at, int length) {
        CRC32C crc = new CRC32C();
        crc.update(buffer.nioBuffer(at, length));
        return (int) crc.getValue();
    }
}
