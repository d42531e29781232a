package io.daybook.bookie.entrylog;

/**
 * The location of a <em>run</em>: entries of one ledger that are adjacent within one block of an entry log file. The
 * index stores one row per run instead of one per entry.
 *
 * @param file the number of the file
 * @param blockOffset the offset of the block in the file
 * @param blockLength the length of the block in bytes, including header and padding
 * @param position the offset of the first record within the block
 * @param bytes the total size of the records with their headers, which is the space freed by deleting the ledger
 */
public record EntryRun(
        long ledgerId, EntryIds ids, long file, long blockOffset, int blockLength, int position, int bytes) {

    /** Returns the file offset just after the block. */
    public long blockEnd() {
        return blockOffset + blockLength;
    }
}
