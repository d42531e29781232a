package io.daybook.bookie.entrylog;

/**
 * The manifest's record of an entry log file.
 *
 * @param number the file number, starting at 1; files with higher numbers were written later
 * @param size the file size in bytes
 * @param footerOffset the offset of the footer, which is also the end of the data blocks
 */
public record ListedFile(long number, long size, long footerOffset) {}
