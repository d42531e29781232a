package io.daybook.migrate.source;

import java.util.List;
import java.util.Map;

/**
 * The metadata of a log at one moment.
 *
 * @param segments the segments in order, including truncated ones that have not been purged
 * @param subscribers the committed position of each subscriber, which is where its next reader starts
 * @param locked whether a writer holds the log's lock
 * @param metadata the application's metadata in base64
 */
public record SourceLog(List<SourceSegment> segments, Map<String, Dlsn> subscribers, boolean locked, String metadata) {

    /** Returns the position before which the copy needs no records. */
    public Dlsn head() {
        Dlsn point = truncationPoint();
        // DistributedLog's readers return the whole entry that contains the point, so subscribers still get those
        // records.
        return subscribers.values().stream().reduce(point, Dlsn::min).max(point.startOfEntry());
    }

    private Dlsn truncationPoint() {
        Dlsn point = segments.isEmpty() ? Dlsn.INITIAL : segments.get(0).head();
        for (SourceSegment segment : segments) {
            // Only a truncation moves the point past a missing segment.
            if (Dlsn.startOf(segment.sequence()).isBefore(segment.head())) {
                point = segment.head();
            }
            if (!segment.truncated()) {
                break;
            }
        }
        return point;
    }

    /** Returns whether a segment is missing between a position and the last segment. */
    public boolean hasGapAfter(Dlsn position) {
        List<SourceSegment> later = segments.stream()
                .filter(segment -> segment.sequence() > position.segment())
                .toList();
        return !later.isEmpty() && later.getLast().sequence() - position.segment() > later.size();
    }

    public boolean hasOpenSegment() {
        return segments.stream().anyMatch(SourceSegment::open);
    }

    /** Returns whether a completed segment has the end-of-stream marker. */
    public boolean ended() {
        return segments.stream().anyMatch(segment -> segment.lastTxid() == SourceRecord.END_OF_STREAM_TXID);
    }

    /** Returns the number of records in the completed segments that are not truncated whole. */
    public long estimatedRecords() {
        return segments.stream()
                .filter(segment -> !segment.truncated())
                .mapToLong(SourceSegment::records)
                .sum();
    }
}
