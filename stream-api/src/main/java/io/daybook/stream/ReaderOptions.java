package io.daybook.stream;

import java.util.Set;

/**
 * What a reader does about records that are gone.
 *
 * @param skipped reasons for which it goes on with the next record there is, and tells with {@link Records#gaps}; for others it fails with OffsetTruncated, DataLost or
 *     Corrupt, and stays where it is
 * @param stored whether it gives {@link Records#batches}, whole and not decoded, for somebody who hands them on; bounds in records mean nothing then
 */
public record ReaderOptions(Set<Gap.Reason> skipped, boolean stored) {

    /** Fails at every gap. */
    public static final ReaderOptions DEFAULT = new ReaderOptions(Set.of(), false);

    public ReaderOptions {
        skipped = Set.copyOf(skipped);
    }

    /**
     * Creates options for a reader that decodes records.
     *
     * @deprecated use {@link #skipping} or {@link #withSkipped}
     */
    @Deprecated
    public ReaderOptions(Set<Gap.Reason> skipped) {
        this(skipped, false);
    }

    /** Returns these options with other reasons for which missing records are skipped. */
    public ReaderOptions withSkipped(Set<Gap.Reason> next) {
        return new ReaderOptions(next, stored);
    }

    public ReaderOptions withStored(boolean next) {
        return new ReaderOptions(skipped, next);
    }

    /** Goes on without records that are gone for one of these reasons. */
    public static ReaderOptions skipping(Gap.Reason... reasons) {
        return DEFAULT.withSkipped(Set.of(reasons));
    }
}
