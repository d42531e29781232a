package io.daybook.admin.bookie;

import io.daybook.base.error.FileReason;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.server.BookieProcess;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The response of {@code /api/v2/bookie}: the state, disks and load of one bookie. Rates and latencies cover the last
 * minute. The fields are documented in openapi.json. Scripts and other servers read them, so they must never be
 * renamed.
 */
record BookieStatus(
        String id,
        String address,
        String state,
        List<String> readOnlyReasons,
        List<DirectoryStatus> directories,
        List<JournalStatus> journals,
        Map<String, SyncHistory.Latencies> syncHistory,
        Traffic received,
        Traffic sent,
        long connections,
        long pendingBytes,
        WriteCacheStatus writeCache,
        ReadCacheStatus readCache,
        EntryLogStatus entryLogs,
        GcStatus garbageCollection,
        RepairCounts repair,
        List<String> slow) {

    /** The status of one directory. It has either the sizes, or the {@code problem} that prevented reading them. */
    record DirectoryStatus(
            String path,
            boolean journal,
            boolean data,
            boolean failed,
            @Nullable Long freeBytes,
            @Nullable Long totalBytes,
            @Nullable String problem) {}

    record JournalStatus(
            String directory,
            double syncsPerSecond,
            double syncP50Millis,
            double syncP99Millis,
            double writtenBytesPerSecond,
            long queueBytes,
            long refused) {}

    record Traffic(double entriesPerSecond, double bytesPerSecond) {}

    record WriteCacheStatus(long bytes, long maxBytes) {}

    record ReadCacheStatus(long bytes) {}

    record EntryLogStatus(long files, long bytes, long liveBytes, boolean flushBlocked) {}

    record GcStatus(long rounds, long failures, long freedBytes, long copiedBytes) {}

    record RepairCounts(
            boolean auditor,
            long markedLedgers,
            long downBookies,
            long suspectLedgers,
            long repairedLedgers,
            long copiedEntries,
            long failures) {}

    /** Collects the current status. Queries the file system, so it must not be called on an event loop. */
    static BookieStatus of(BookieProcess bookie, Layout layout, MetricLookup metrics, SyncHistory syncs) {
        List<String> readOnlyReasons = bookie.whyReadOnly();
        return new BookieStatus(
                bookie.id().value(),
                bookie.address().toString(),
                !bookie.serves() ? "STOPPING" : readOnlyReasons.isEmpty() ? "WRITABLE" : "READ_ONLY",
                readOnlyReasons,
                layout.all().stream()
                        .map(path -> directory(path, layout, metrics))
                        .toList(),
                layout.allJournals().stream()
                        .map(path -> journal(path, metrics))
                        .toList(),
                syncs.get(),
                new Traffic(metrics.perSecond("daybook.received.entries"), metrics.perSecond("daybook.received.bytes")),
                new Traffic(metrics.perSecond("daybook.sent.entries"), metrics.perSecond("daybook.sent.bytes")),
                metrics.sum("daybook.connections"),
                metrics.sum("daybook.request.pending.bytes"),
                new WriteCacheStatus(
                        metrics.sum("daybook.cache.write.bytes"), metrics.sum("daybook.cache.write.max.bytes")),
                new ReadCacheStatus(metrics.sum("daybook.cache.read.bytes")),
                new EntryLogStatus(
                        metrics.sum("daybook.entrylog.files"),
                        metrics.sum("daybook.entrylog.bytes"),
                        metrics.sum("daybook.entrylog.live.bytes"),
                        metrics.sum("daybook.flush.blocked") > 0),
                new GcStatus(
                        metrics.sum("daybook.gc.seconds"),
                        metrics.sum("daybook.gc.failures"),
                        metrics.sum("daybook.compaction.freed.bytes"),
                        metrics.sum("daybook.compaction.copied.bytes")),
                new RepairCounts(
                        metrics.sum("daybook.repair.auditor") > 0,
                        metrics.sum("daybook.repair.marked.ledgers"),
                        metrics.sum("daybook.repair.down.bookies"),
                        metrics.sum("daybook.repair.suspect.ledgers"),
                        metrics.sum("daybook.repair.repaired.ledgers"),
                        metrics.sum("daybook.repair.copied.entries"),
                        metrics.sum("daybook.repair.failures")),
                slowComponents(layout, metrics));
    }

    private static DirectoryStatus directory(Path path, Layout layout, MetricLookup metrics) {
        String name = path.toString();
        boolean journal = layout.allJournals().contains(path);
        boolean data = layout.allData().contains(path);
        boolean failed = metrics.sum("daybook.directory.failed", "directory", name) > 0;
        try {
            FileStore disk = Files.getFileStore(path);
            return new DirectoryStatus(name, journal, data, failed, disk.getUsableSpace(), disk.getTotalSpace(), null);
        } catch (IOException e) {
            return new DirectoryStatus(name, journal, data, failed, null, null, FileReason.of(e));
        }
    }

    private static JournalStatus journal(Path path, MetricLookup metrics) {
        String[] tag = {"journal", path.toString()};
        return new JournalStatus(
                path.toString(),
                metrics.perSecond("daybook.journal.sync.seconds", tag),
                metrics.millis(0.5, "daybook.journal.sync.seconds", tag),
                metrics.millis(0.99, "daybook.journal.sync.seconds", tag),
                metrics.perSecond("daybook.journal.written.bytes", tag),
                metrics.sum("daybook.journal.queue.bytes", tag),
                metrics.sum("daybook.journal.refused.appends", tag));
    }

    /** Names the disks and services on which an operation took more than a second within the last minute. */
    private static List<String> slowComponents(Layout layout, MetricLookup metrics) {
        List<String> slow = new ArrayList<>();
        for (Path directory : layout.allJournals()) {
            if (metrics.sum("daybook.journal.slow", "journal", directory.toString()) > 0) {
                slow.add("journal " + directory);
            }
        }
        if (metrics.sum("daybook.entrylog.slow") > 0) {
            slow.add("entry logs");
        }
        if (metrics.sum("daybook.metadata.slow") > 0) {
            slow.add("metadata store");
        }
        return slow;
    }
}
