package io.daybook.stream.reader;

import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a metadata restore has invalidated a reader's position. After a restore, the same offsets can be
 * assigned to different records, and a reader that continued would skip those. This class remembers the segments that
 * the reader has read, and compares each new version of the metadata with them.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class ReadHistory {

    /** How a version of the stream's metadata relates to the previous one. */
    enum Change {
        /** The new version contains all known segments. */
        CONTINUED,
        /** Segments are missing, but only after the reader's position. */
        LOST_AHEAD,
        /** Records before the reader's position are missing, but a restore may still bring them back. */
        UNDECIDED,
        /** Records before the reader's position are missing. */
        LOST_BEHIND
    }

    private StreamMetadata known;
    private @Nullable SegmentInfo lastFetched;
    private long fetchedEnd;

    ReadHistory(StreamMetadata known) {
        this.known = known;
    }

    /** Notes that {@code segment} held the records just before offset {@code end}. */
    void fetched(SegmentInfo segment, long end) {
        lastFetched = segment;
        fetchedEnd = end;
    }

    /** Compares {@code newer} with the previous version and remembers it. It must have been read after that version. */
    Change update(StreamMetadata newer, long position) {
        Change change = compare(known, newer, position);
        if (change == Change.LOST_BEHIND && RestoreMutations.isHeld(newer)) {
            return Change.UNDECIDED;
        }
        known = newer;
        SegmentInfo current = lastFetched == null ? null : newer.segment(lastFetched.seq());
        if (current != null) {
            lastFetched = current;
        }
        return change;
    }

    private Change compare(StreamMetadata before, StreamMetadata newer, long position) {
        OptionalLong shortened = RestoreMutations.shortenedEnd(newer);
        if (lacksFetchedRecords(newer)
                || (shortened.orElse(position) < position
                        && !shortened.equals(RestoreMutations.shortenedEnd(before)))) {
            return Change.LOST_BEHIND;
        }
        for (SegmentInfo segment : before.segments()) {
            if (isLost(segment, newer)) {
                boolean entered = segment.state() != SegmentInfo.State.NEXT && segment.startOffset() < position;
                boolean followsTruncated = segment.equals(before.segments().get(0)) && newer.head() < before.head();
                return entered || followsTruncated ? Change.LOST_BEHIND : Change.LOST_AHEAD;
            }
        }
        return newer.nextSeq() < before.nextSeq() ? Change.LOST_AHEAD : Change.CONTINUED;
    }

    /**
     * Returns whether {@code newer} lacks records that the reader has already fetched. Without a restore this cannot
     * happen: only truncation removes records, and a segment always ends after its committed
     * records.
     */
    private boolean lacksFetchedRecords(StreamMetadata newer) {
        SegmentInfo segment = lastFetched;
        if (segment == null) {
            return false;
        }
        SegmentInfo now = newer.covering(segment.seq());
        return isLost(segment, newer)
                || (now == null ? newer.head() < fetchedEnd : now.ended() && now.endOffset() < fetchedEnd);
    }

    /**
     * Returns whether {@code newer} has not assigned the segment's number yet, or has assigned it to another segment.
     * Ledger ids are not compared, because a rewrite changes the ledger of a segment.
     */
    private static boolean isLost(SegmentInfo segment, StreamMetadata newer) {
        SegmentInfo now = newer.segment(segment.seq());
        if (now == null) {
            return segment.seq() >= newer.nextSeq();
        }
        // A restore cannot recover the exact creation time of a segment.
        boolean restored = now.ended()
                && now.ledger().equals(segment.ledger())
                && RestoreMutations.backupEnd(newer).isPresent();
        return now.epoch() != segment.epoch() || (now.createdMillis() != segment.createdMillis() && !restored);
    }
}
