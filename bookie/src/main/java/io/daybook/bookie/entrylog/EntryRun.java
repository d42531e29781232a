package io.daybook.bookie.entrylog;

import org.jspecify.annotations.Nullable;

/**
 * The location of a <em>run</em>: entries of one ledger that are adjacent within one block of an entry log file. The
 * index stores one row per run instead of one per entry.
 *
 * @param file the number of the file
 * @param blockOffset the offset of the block in the file
 * @param blockLength the length of the block in bytes, including header and padding
 * @param position the offset of the first record within the block
 * @param bytes the total size of the records with their headers, which is the space freed by deleting the ledger
 * @param journalMask null for a run in a block. For a run that was adopted from the journal, the checksum mask of its
 *     records; such a run has no block header, and counts as a block of its own
 */
public record EntryRun(
        long ledgerId,
        EntryIds ids,
        long file,
        long blockOffset,
        int blockLength,
        int position,
        int bytes,
        @Nullable Integer journalMask) {
    /** Creates a run in a block. */
    public EntryRun(
            long ledgerId, EntryIds ids, long file, long blockOffset, int blockLength, int position, int bytes) {
        this(ledgerId, ids, file, blockOffset, blockLength, position, bytes, null);
    }

    /** Creates a run of journal records, which occupy {@code length} bytes at {@code offset}. */
    public static EntryRun adopted(long ledgerId, EntryIds ids, long file, long offset, int length, int journalMask) {
        return new EntryRun(ledgerId, ids, file, offset, length, 0, length, journalMask);
    }

    /** Returns whether the records have the journal's format. */
    public boolean isAdopted() {
        return journalMask != null;
    }

    /** Returns the file offset just after the block. */
    public long blockEnd() {
        return blockOffset + blockLength;
    }
}
