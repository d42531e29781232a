package io.daybook.bookie.journal;

/**
 * Adjacent entry records of one ledger in a journal group. The entry ids ascend, and may have gaps.
 *
 * @param offset the position of the first record in the file
 * @param length the size of the records in bytes, including their headers
 * @param generation the number of times that the write caches had been rotated when the entries were appended
 */
public record JournalRun(
        long ledgerId, long firstEntry, long lastEntry, int count, long offset, int length, int generation) {}
