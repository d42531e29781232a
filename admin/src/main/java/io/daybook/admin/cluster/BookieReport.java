package io.daybook.admin.cluster;

import java.util.List;
import java.util.Map;

/**
 * The fields of a bookie's {@code /api/v2/bookie} response that the health check uses. The bookie may run another
 * version, so a missing field is read as empty or zero.
 *
 * @param id the id of the bookie that responded
 * @param readOnlyReasons why the bookie accepts no new entries; empty if it is writable
 * @param syncHistory the past sync latency, by journal directory
 */
record BookieReport(
        String id,
        List<String> readOnlyReasons,
        List<DirectoryUsage> directories,
        List<JournalSyncs> journals,
        Map<String, History> syncHistory) {

    /** The disk space of a directory. If {@code failed} is set, the bookie continues without the directory. */
    record DirectoryUsage(String path, long freeBytes, long totalBytes, boolean failed) {}

    /** The syncs of one journal in the last minute. */
    record JournalSyncs(String directory, double syncsPerSecond, double syncP50Millis, double syncP99Millis) {}

    /** The sync latency of one journal in each minute of the last hour, oldest first. */
    record History(List<Double> p50Millis, List<Double> p99Millis) {}

    /** The current and past sync latency of one journal. {@code perSecond} is the sync rate of the last minute. */
    record SyncTimes(String directory, double perSecond, Latency p50, Latency p99) {}

    /**
     * One percentile of the sync latency, in milliseconds.
     *
     * @param now the value of the last minute
     * @param history the value of each earlier minute, oldest first; 0 for a minute without syncs
     */
    record Latency(double now, List<Double> history) {}

    /** Combines the current latency of a journal with its history. */
    SyncTimes syncTimes(JournalSyncs journal) {
        History history = syncHistory.getOrDefault(journal.directory(), new History(List.of(), List.of()));
        return new SyncTimes(
                journal.directory(),
                journal.syncsPerSecond(),
                new Latency(journal.syncP50Millis(), history.p50Millis()),
                new Latency(journal.syncP99Millis(), history.p99Millis()));
    }
}
