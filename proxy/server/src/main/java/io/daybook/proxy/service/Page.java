package io.daybook.proxy.service;

import io.daybook.stream.Gap;
import io.daybook.stream.Records;
import io.daybook.stream.StreamId;
import java.util.List;

/**
 * The records in a range of offsets.
 *
 * @param stream the stream that was read
 * @param records the records, possibly none
 * @param next the offset at which the next page starts
 * @param tail the end of the stream, as far as this proxy knows; at least {@code next}
 */
public record Page(StreamId stream, Records records, long next, long tail) {
    /** Returns the ranges of lost records that the page has skipped. */
    public List<Gap> losses() {
        return records.gaps().stream()
                .filter(gap -> gap.reason() == Gap.Reason.LOST)
                .toList();
    }
}
