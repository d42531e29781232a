package io.daybook.stream;

import java.util.Set;

/**
 * The options of a reader. Start from {@link #DEFAULT} or {@link #skipping}.
 *
 * @param skipped the kinds of missing records that the reader skips and reports in {@link Records#gaps}. At other
 *     missing records it fails with {@code OffsetTruncated}, {@code DataLost} or {@code Corrupt}, and keeps its
 *     position.
 * @param stored see {@link #withStored}
 */
public record ReaderOptions(Set<Gap.Reason> skipped, boolean stored) {

    /** Options for a reader that decodes records and skips none. */
    public static final ReaderOptions DEFAULT = new ReaderOptions(Set.of(), false);

    public ReaderOptions {
        skipped = Set.copyOf(skipped);
    }

    /**
     * Creates options for a reader that decodes records.
     *
     * @param skipped the kinds of missing records that the reader skips
     * @deprecated use {@link #skipping} or {@link #withSkipped}
     */
    @Deprecated
    public ReaderOptions(Set<Gap.Reason> skipped) {
        this(skipped, false);
    }

    /**
     * Sets the kinds of missing records that the reader skips.
     *
     * @param next the reasons for which records are skipped
     * @return a copy of these options with that value
     */
    public ReaderOptions withSkipped(Set<Gap.Reason> next) {
        return new ReaderOptions(next, stored);
    }

    /**
     * Sets whether the reader returns whole, undecoded {@linkplain Records#batches batches} instead of records. This is
     * for programs that only forward records. A read's limit on the number of records does not apply to batches.
     *
     * @param next true for batches
     * @return a copy of these options with that value
     */
    public ReaderOptions withStored(boolean next) {
        return new ReaderOptions(skipped, next);
    }

    /**
     * Creates options for a reader that skips missing records.
     *
     * @param reasons the reasons for which records are skipped
     * @return the options
     * @throws IllegalArgumentException if a reason is given twice
     */
    public static ReaderOptions skipping(Gap.Reason... reasons) {
        return DEFAULT.withSkipped(Set.of(reasons));
    }
}
