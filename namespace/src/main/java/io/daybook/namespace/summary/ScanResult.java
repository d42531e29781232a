package io.daybook.namespace.summary;

import io.daybook.stream.LogStream;
import java.util.List;
import java.util.OptionalLong;

/**
 * The result of a {@link StreamScan}.
 *
 * @param streams the largest streams
 * @param consumers the cursors and the group offsets with the most unread records
 * @param groups the last groups that could be read
 * @param omittedStreams the number of streams beyond the limit
 * @param omittedCursors the number of cursors beyond the limit
 * @param omittedGroupOffsets the number of group offsets beyond the limit
 * @param failedStreams the number of streams that could not be read, and whose rows are from an earlier scan
 */
record ScanResult(
        List<StreamSample> streams,
        List<ConsumerSample> consumers,
        ConsumerGroups groups,
        long omittedStreams,
        long omittedCursors,
        long omittedGroupOffsets,
        long failedStreams,
        ExposureScan.Result exposure) {
    static final ScanResult EMPTY =
            new ScanResult(List.of(), List.of(), ConsumerGroups.EMPTY, 0, 0, 0, 0, ExposureScan.Result.NONE);

    record StreamSample(String name, long bytes, long head, long tail) {}

    /**
     * @param oldestUnreadMillis the timestamp of the oldest unread record; empty if there is none or it is not known
     * @param lagMillis the age of that record at the time of the scan; empty if it is not known
     */
    record ConsumerSample(LogStream stream, ConsumerLag lag, OptionalLong oldestUnreadMillis, OptionalLong lagMillis) {

        /** Returns a key that is equal for two samples if they have the same oldest unread record. */
        String position() {
            return stream.id() + " " + (lag.offset() + lag.truncated());
        }
    }
}
