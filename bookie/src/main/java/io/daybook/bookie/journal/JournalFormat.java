package io.daybook.bookie.journal;

import io.daybook.bookie.DurableLog.Kind;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes journal files and the mark file. See docs/internals/formats/journal.md. Numbers are big-endian.
 *
 * <p>The checksums of groups and records are XORed with a mask that is derived from the file number and a random salt.
 * As a result, neither stale data in a recycled file nor a payload crafted by a client can be mistaken for a valid
 * record.
 */
final class JournalFormat {
    /** The block size in bytes. Groups start and end at multiples of it. */
    static final int BLOCK = 4096;

    /** The size of the file header, which is also the offset of the first group. */
    static final int FILE_HEADER = BLOCK;

    static final int GROUP_HEADER = 64;
    static final int RECORD_HEADER = 32;

    /** The maximum payload size of a record. It also bounds the memory that a corrupt length field can request. */
    static final int PAYLOAD_MAX = 32 << 20;

    /** The maximum total size of the records in a group. */
    static final int BODY_MAX = PAYLOAD_MAX + RECORD_HEADER;

    /** The mark file has two slots of one block each, which are written alternately. */
    static final int MARK_SLOTS = 2;

    /** The format version of the mark, and of the files of a journal that has never had a bulk file. */
    static final int VERSION = 1;

    /**
     * The format version of a journal's files from its first bulk file on. Releases that cannot read adopted entry logs
     * refuse to start when they find such a file.
     */
    static final int BULK_VERSION = 2;

    private static final int BULK_FLAG = 1;

    // "DBJF" in ASCII.
    private static final int FILE_MAGIC = 0x44424A46;
    // "DBJG" in ASCII.
    private static final int GROUP_MAGIC = 0x44424A47;
    // "DBJM" in ASCII.
    private static final int MARK_MAGIC = 0x44424A4D;
    // A header's checksum covers the bytes after the magic number and the checksum field.
    private static final int CHECKSUM_START = 8;
    private static final int HEADER = 64;

    private JournalFormat() {}

    /**
     * The decoded header of a file.
     *
     * @param bulk whether this is a bulk file, which may also be an entry log and must therefore never be recycled
     */
    record FileHeader(int version, long number, long capacity, int salt, boolean bulk) {}

    /**
     * The decoded header of a group.
     *
     * @param firstSequence the sequence number of the first record, counted from 0 within the file
     * @param records the number of records, which is 0 for an idle marker
     * @param body the total size of the records in bytes
     * @param synced all groups below this position had been synced when this group was written (R35)
     */
    record GroupHeader(long file, long offset, int firstSequence, int records, int body, JournalPosition synced) {

        /** Returns the length of the group in bytes, including header and padding. */
        int length() {
            return padded(GROUP_HEADER + body);
        }
    }

    /**
     * The position at which replay starts (R37).
     *
     * @param serial increases by one with each mark that is written
     * @param position all records below this position are durable in the entry logs
     * @param lastFile the highest file number in use when the mark was written
     */
    record Mark(long serial, JournalPosition position, long lastFile, int salt) {}

    /** Rounds {@code length} up to a multiple of the block size. */
    static int padded(int length) {
        return Math.addExact(length, BLOCK - 1) / BLOCK * BLOCK;
    }

    /** Returns the checksum mask of a file. It differs for any two file numbers that are less than 2³² apart. */
    static int mask(long number, int salt) {
        return (int) (number * 0x9E3779B1L) ^ salt;
    }

    // ---- files

    static void putFileHeader(ByteBuffer into, FileHeader header) {
        int at = into.position();
        into.putInt(FILE_MAGIC).putInt(0).putInt(header.version()).putInt(BLOCK);
        into.putLong(header.number()).putLong(header.capacity()).putInt(header.salt());
        into.putInt(header.bulk() ? BULK_FLAG : 0);
        zeroTo(into, at + BLOCK);
        into.putInt(at + 4, checksum(into, at + CHECKSUM_START, at + HEADER, new CRC32C()));
    }

    /** Decodes the file header at index {@code at}, or returns null if it is invalid. */
    static @Nullable FileHeader readFileHeader(ByteBuffer from, int at) {
        if (!isHeader(from, at, FILE_MAGIC)) {
            return null;
        }
        return new FileHeader(
                from.getInt(at + 8),
                from.getLong(at + 16),
                from.getLong(at + 24),
                from.getInt(at + 32),
                (from.getInt(at + 36) & BULK_FLAG) != 0);
    }

    static boolean isReadable(FileHeader header) {
        return header.version() == VERSION || header.version() == BULK_VERSION;
    }

    // ---- groups

    static void putGroupHeader(ByteBuffer into, int at, GroupHeader header, int mask, CRC32C crc) {
        into.putInt(at, GROUP_MAGIC);
        into.putLong(at + 8, header.file());
        into.putLong(at + 16, header.offset());
        into.putInt(at + 24, header.firstSequence());
        into.putInt(at + 28, header.records());
        into.putInt(at + 32, header.body());
        into.putInt(at + 36, 0);
        into.putLong(at + 40, header.synced().file());
        into.putLong(at + 48, header.synced().offset());
        into.putLong(at + 56, 0);
        into.putInt(at + 4, checksum(into, at + CHECKSUM_START, at + GROUP_HEADER, crc) ^ mask);
    }

    /**
     * Decodes the group header at index {@code at}, or returns null if it is not a valid header for file
     * {@code number}. The offset stored in the header is not verified.
     */
    static @Nullable GroupHeader readGroupHeader(ByteBuffer from, int at, long number, int mask, CRC32C crc) {
        if (from.limit() - at < GROUP_HEADER
                || from.getInt(at) != GROUP_MAGIC
                || from.getLong(at + 8) != number
                || from.getInt(at + 4) != (checksum(from, at + CHECKSUM_START, at + GROUP_HEADER, crc) ^ mask)) {
            return null;
        }
        var header = new GroupHeader(
                number,
                from.getLong(at + 16),
                from.getInt(at + 24),
                from.getInt(at + 28),
                from.getInt(at + 32),
                new JournalPosition(from.getLong(at + 40), from.getLong(at + 48)));
        boolean bounded = header.body() >= 0
                && header.body() <= BODY_MAX
                && header.records() >= 0
                && (long) header.records() * RECORD_HEADER <= header.body();
        return bounded ? header : null;
    }

    // ---- records

    /**
     * Writes the header of the record at index {@code at}. Its payload of {@code length} bytes must already be in
     * place.
     */
    static void putRecordHeader(
            ByteBuffer into,
            int at,
            int length,
            Kind kind,
            int sequence,
            long ledger,
            long entry,
            int mask,
            CRC32C crc) {
        into.putInt(at + 4, length);
        into.putInt(at + 8, kind.number());
        into.putInt(at + 12, sequence);
        into.putLong(at + 16, ledger);
        into.putLong(at + 24, entry);
        into.putInt(at, checksum(into, at + 4, at + RECORD_HEADER + length, crc) ^ mask);
    }

    /**
     * Returns the total length of the record at index {@code at}. Returns -1 if the record is invalid, extends beyond
     * {@code end}, or has another sequence number.
     */
    static int recordLength(ByteBuffer from, int at, int end, int sequence, int mask, CRC32C crc) {
        int length = recordLength(from, at, end, mask, crc);
        return length >= 0 && from.getInt(at + 12) == sequence ? length : -1;
    }

    /** Like {@link #recordLength(ByteBuffer, int, int, int, int, CRC32C)}, but accepts any sequence number. */
    static int recordLength(ByteBuffer from, int at, int end, int mask, CRC32C crc) {
        if (end - at < RECORD_HEADER) {
            return -1;
        }
        int payload = from.getInt(at + 4);
        if (payload < 0 || payload > end - at - RECORD_HEADER) {
            return -1;
        }
        int length = RECORD_HEADER + payload;
        return from.getInt(at) == (checksum(from, at + 4, at + length, crc) ^ mask) ? length : -1;
    }

    /** Returns the kind of the record at index {@code at}, or null if this version does not know it. */
    static @Nullable Kind recordKind(ByteBuffer from, int at) {
        int number = from.getInt(at + 8);
        for (Kind kind : KINDS) {
            if (kind.number() == number) {
                return kind;
            }
        }
        return null;
    }

    static long recordLedger(ByteBuffer from, int at) {
        return from.getLong(at + 16);
    }

    static long recordEntry(ByteBuffer from, int at) {
        return from.getLong(at + 24);
    }

    private static final Kind[] KINDS = Kind.values();

    // ---- mark

    static void putMark(ByteBuffer into, Mark mark) {
        int at = into.position();
        into.putInt(MARK_MAGIC).putInt(0).putInt(VERSION).putInt(mark.salt());
        into.putLong(mark.serial())
                .putLong(mark.position().file())
                .putLong(mark.position().offset());
        into.putLong(mark.lastFile());
        zeroTo(into, at + BLOCK);
        into.putInt(at + 4, checksum(into, at + CHECKSUM_START, at + HEADER, new CRC32C()));
    }

    /** Decodes the mark in the slot at index {@code at}, or returns null if it is invalid. */
    static @Nullable Mark readMark(ByteBuffer from, int at) {
        if (!isHeader(from, at, MARK_MAGIC)) {
            return null;
        }
        return new Mark(
                from.getLong(at + 16),
                new JournalPosition(from.getLong(at + 24), from.getLong(at + 32)),
                from.getLong(at + 40),
                from.getInt(at + 12));
    }

    // ---- helpers

    private static boolean isHeader(ByteBuffer from, int at, int magic) {
        return from.limit() - at >= HEADER
                && from.getInt(at) == magic
                && from.getInt(at + 4) == checksum(from, at + CHECKSUM_START, at + HEADER, new CRC32C());
    }

    /** Computes the checksum of a range, without changing the buffer's position or limit. */
    private static int checksum(ByteBuffer bytes, int from, int to, CRC32C crc) {
        int position = bytes.position();
        int limit = bytes.limit();
        crc.reset();
        crc.update(bytes.limit(to).position(from));
        bytes.limit(limit).position(position);
        return (int) crc.getValue();
    }

    private static void zeroTo(ByteBuffer into, int end) {
        while (into.position() < end) {
            into.put((byte) 0);
        }
    }
}
