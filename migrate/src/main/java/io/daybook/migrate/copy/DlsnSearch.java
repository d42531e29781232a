package io.daybook.migrate.copy;

import io.daybook.migrate.source.Dlsn;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Translates DLSNs to offsets, by a binary search in the headers of the copied records. Methods block. */
public final class DlsnSearch {
    private DlsnSearch() {}

    /**
     * Returns the offset of the first record whose DLSN is not before {@code dlsn}, which is where a reader of
     * DistributedLog would start. The position after the last copied record has the next offset.
     *
     * @throws CopyException if the stream is not a copy, or the position is truncated or has not been copied
     */
    public static long translate(LogStream stream, Dlsn dlsn) {
        StreamInfo info = stream.describe().join();
        CopyState state = CopyState.of(info);
        CopyMark head = head(stream, info);
        if (head == null || dlsn.max(Dlsn.INITIAL).isBefore(head.dlsn())) {
            throw new CopyException(
                    "DLSN %s is truncated; stream '%s' starts at offset %d".formatted(dlsn, info.name(), info.head()));
        }
        CopyMark end = state.cutover() != null ? state.cutover() : end(stream, head, info.tail());
        // After the cutover, no record can appear between the end and the start of the next segment.
        Dlsn limit = state.cutover() != null ? Dlsn.startOf(end.dlsn().segment() + 1) : end.dlsn();
        if (limit.isBefore(dlsn)) {
            throw new CopyException(
                    "DLSN %s has not been copied to stream '%s', whose copy ends before %s at offset %d; check the name, and %s"
                            .formatted(
                                    dlsn,
                                    info.name(),
                                    end.dlsn(),
                                    end.offset(),
                                    state.cutover() == null ? "that the log is cut over" : "the DLSN"));
        }
        return offsetOf(stream, dlsn, head.offset(), end.offset());
    }

    /** Returns the start of the copied records that remain, or null if an application has truncated them all. */
    static @Nullable CopyMark head(LogStream stream, StreamInfo info) {
        CopyState state = CopyState.of(info);
        CopyMark cutover = state.cutover();
        if (info.head() <= state.head().offset()) {
            return state.head();
        }
        if (cutover != null && info.head() >= cutover.offset()) {
            return info.head() == cutover.offset() ? cutover : null;
        }
        Dlsn first = info.head() < info.tail() ? dlsnAt(stream, info.head()) : null;
        return first == null ? null : new CopyMark(info.head(), first);
    }

    /** Returns the end of the copied records, which the records of an application may follow. */
    static CopyMark end(LogStream stream, CopyMark head, long tail) {
        if (tail <= head.offset()) {
            return head;
        }
        Dlsn last = dlsnAt(stream, tail - 1);
        return last != null
                ? new CopyMark(tail, last.next())
                : end(stream, head, offsetOf(stream, Dlsn.startOf(Long.MAX_VALUE), head.offset(), tail - 1));
    }

    private static @Nullable Dlsn dlsnAt(LogStream stream, long offset) {
        List<ReadRecord> found = StoredRange.first(stream, offset, offset + 1);
        return found.isEmpty() ? null : CopiedRecords.dlsnOf(found.get(0));
    }

    /**
     * Returns the first offset in the range whose record was not copied from before {@code dlsn}, or else {@code end}.
     */
    static long offsetOf(LogStream stream, Dlsn dlsn, long from, long end) {
        long low = from;
        long high = end;
        // The first probe is at the start, because a subscriber is usually near its previous position.
        for (long probe = low; low < high; probe = low + (high - low) / 2) {
            List<ReadRecord> records = StoredRange.first(stream, probe, high);
            if (records.isEmpty() || records.get(0).offset() > probe) {
                // The probe is in a hole, and therefore after the copied records.
                high = probe;
                continue;
            }
            for (ReadRecord record : records) {
                Dlsn found = CopiedRecords.dlsnOf(record);
                if (found == null || !found.isBefore(dlsn)) {
                    high = record.offset();
                    break;
                }
                low = record.offset() + 1;
            }
        }
        return low;
    }
}
