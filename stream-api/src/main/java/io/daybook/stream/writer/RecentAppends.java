package io.daybook.stream.writer;

import io.daybook.stream.record.FrameEnd;
import io.daybook.stream.record.RecordParts;
import io.daybook.stream.record.proto.AppendBoundary;
import io.daybook.stream.record.proto.ProducerEntry;
import java.util.ArrayList;
import java.util.List;

/**
 * Where the last appends of a producer that numbers its records begin and end. After a failure, some Kafka clients use
 * the same numbers for other records, so their retries must have the same boundaries.
 *
 * <p>The known appends are consecutive, and end at the producer's next number. Earlier releases stored no boundaries.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class RecentAppends {
    /** A Kafka producer has at most this many appends in flight. */
    private static final int RETRIABLE_MAX = 5;

    /** A record shrinks by at most this much if its topic changes to append times before a retry. */
    private static final long EVENT_TIME_BYTES_MAX = 10;

    private final List<Append> appends = new ArrayList<>(0);
    // Whether the last append lacks its last part.
    private boolean unfinished;

    /** @param firstPartBytes the uncompressed size of the first part, or 0 for an append without parts */
    private record Append(long first, long firstPartBytes) {}

    /**
     * Adds the producer's next frame.
     *
     * @param stored the producer's last stored number
     */
    void add(long first, FrameEnd end, long plainBytes, long stored) {
        if (end == FrameEnd.UNKNOWN) {
            appends.clear();
        } else if (!unfinished) {
            appends.add(new Append(first, end == FrameEnd.PART ? plainBytes : 0));
        }
        unfinished = end == FrameEnd.PART;
        while (appends.size() > RETRIABLE_MAX && appends.get(RETRIABLE_MAX).first() <= stored) {
            appends.remove(0);
        }
    }

    /** Returns whether {@code first} begins the unfinished append or, if there is none, is the next number. */
    boolean isBoundary(long first, long next) {
        return first == (unfinished ? appends.getLast().first() : next);
    }

    /** Returns whether an append that begins before the producer's next number is a retry. */
    boolean isRetry(long first, RecordParts records, long next) {
        long end = first + records.size();
        if (records.standing().keepsNumbers()
                && (end <= next
                        || unfinished
                        || appends.isEmpty()
                        || records.parts().size() > 1)) {
            return true;
        }
        long knownFrom = next;
        for (int i = appends.size() - 1; i >= Math.max(0, appends.size() - RETRIABLE_MAX); i--) {
            Append append = appends.get(i);
            if (append.first() == first) {
                return unfinished && knownFrom == next
                        ? end > next
                                && records.plainBytes() + EVENT_TIME_BYTES_MAX * records.size()
                                        > append.firstPartBytes()
                        : end == knownFrom;
            }
            knownFrom = append.first();
        }
        // Without boundaries, the numbers decide. A refusal would make a client send stored records in a new epoch.
        return appends.isEmpty()
                ? end <= next || records.parts().size() > 1
                : end <= knownFrom && appends.size() < RETRIABLE_MAX;
    }

    /**
     * Adds the boundaries up to the number {@code last} to a snapshot.
     *
     * @param all false to add only an unfinished append, which saves space
     */
    void addTo(ProducerEntry.Builder entry, long last, long next, boolean all) {
        int begun =
                (int) appends.stream().filter(append -> append.first() <= last).count();
        boolean cut = begun < appends.size() ? appends.get(begun).first() > last + 1 : unfinished || next > last + 1;
        int kept = all ? RETRIABLE_MAX : cut ? 1 : 0;
        for (int i = Math.max(0, begun - kept); i < begun; i++) {
            Append append = appends.get(i);
            entry.addBoundaries(AppendBoundary.newBuilder()
                    .setSequence(append.first())
                    .setFirstPartBytes(cut && i == begun - 1 ? append.firstPartBytes() : 0));
        }
    }

    /** Restores a boundary that {@link #addTo} has written. */
    void load(AppendBoundary boundary) {
        appends.add(new Append(boundary.getSequence(), boundary.getFirstPartBytes()));
        unfinished = boundary.getFirstPartBytes() > 0;
    }
}
