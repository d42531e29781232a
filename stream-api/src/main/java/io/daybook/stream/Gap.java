package io.daybook.stream;

/**
 * A range of offsets that a reader skipped because the records cannot be read. Readers skip records only if their
 * {@link ReaderOptions} allow it.
 *
 * @param from the first missing offset
 * @param to the offset after the last missing record
 * @param reason why the records cannot be read
 */
public record Gap(long from, long to, Reason reason) {

    /** The reasons why records cannot be read. */
    public enum Reason {
        /** The records were deleted by truncation or retention before the reader reached them. */
        TRUNCATED,
        /**
         * No bookie has the records any more. If an operator has {@linkplain LogStream#acceptLoss accepted} the loss,
         * a reader that skips {@link #REMOVED} also passes the range, and reports it with this reason.
         */
        LOST,
        /** Every stored copy of the records is damaged. */
        CORRUPT,

        /**
         * Key compaction has removed the records. Such a hole is reported only if no record follows it directly. A
         * reader that does not skip holes cannot open a compacted stream.
         */
        REMOVED
    }
}
