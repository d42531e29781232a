package io.daybook.admin.bookie;

import io.daybook.base.error.FileReason;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.server.BookieProcess;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** What {@code /api/v2/bookie} says, as the console and scripts read it: fields are added, never renamed. Rates and times are of the last minute. */
final class BookieStatus implements Supplier<Map<String, Object>> {
    private final BookieProcess bookie;
    private final Layout directories;
    private final Meters meters;
    private final SyncHistory syncs;

    BookieStatus(BookieProcess bookie, Layout directories, Meters meters, SyncHistory syncs) {
        this.syncs = syncs;
        this.bookie = bookie;
        this.directories = directories;
        this.meters = meters;
    }

    /** Asks the file system, which may take a moment. */
    @Override
    public Map<String, Object> get() {
        Map<String, Object> all = new LinkedHashMap<>();
        List<String> why = bookie.whyReadOnly();
        all.put("id", bookie.id());
        all.put("address", bookie.address());
        all.put("state", !bookie.serves() ? "STOPPING" : why.isEmpty() ? "WRITABLE" : "READ_ONLY");
        all.put("readOnlyReasons", why);
        all.put("directories", directories());
        all.put("journals", journals());
        all.put("syncHistory", syncs.get());
        all.put("received", traffic("received"));
        all.put("sent", traffic("sent"));
        all.put("connections", meters.sum("daybook.connections"));
        all.put("pendingBytes", meters.sum("daybook.request.pending.bytes"));
        all.put(
                "writeCache",
                object(
                        "bytes", meters.sum("daybook.cache.write.bytes"),
                        "maxBytes", meters.sum("daybook.cache.write.max.bytes")));
        all.put("readCache", object("bytes", meters.sum("daybook.cache.read.bytes")));
        all.put("entryLogs", entryLogs());
        all.put("garbageCollection", garbageCollection());
        all.put("repair", repair());
        all.put("slow", slow());
        return all;
    }

    private List<Object> directories() {
        List<Object> all = new ArrayList<>();
        for (Path directory : directories.all()) {
            Map<String, Object> one = object(
                    "path",
                    directory,
                    "journal",
                    directories.allJournals().contains(directory),
                    "data",
                    directories.allData().contains(directory),
                    "failed",
                    meters.sum("daybook.directory.failed", "directory", directory.toString()) > 0);
            try {
                FileStore disk = Files.getFileStore(directory);
                one.put("freeBytes", disk.getUsableSpace());
                one.put("totalBytes", disk.getTotalSpace());
            } catch (IOException unusable) {
                one.put("problem", FileReason.of(unusable));
            }
            all.add(one);
        }
        return all;
    }

    private List<Object> journals() {
        List<Object> all = new ArrayList<>();
        for (Path directory : directories.allJournals()) {
            String[] tag = {"journal", directory.toString()};
            all.add(object(
                    "directory", directory,
                    "syncsPerSecond", meters.perSecond("daybook.journal.sync.seconds", tag),
                    "syncP50Millis", meters.millis(0.5, "daybook.journal.sync.seconds", tag),
                    "syncP99Millis", meters.millis(0.99, "daybook.journal.sync.seconds", tag),
                    "writtenBytesPerSecond", meters.perSecond("daybook.journal.written.bytes", tag),
                    "queueBytes", meters.sum("daybook.journal.queue.bytes", tag),
                    "refused", meters.sum("daybook.journal.refused.appends", tag)));
        }
        return all;
    }

    private Map<String, Object> traffic(String name) {
        return object(
                "entriesPerSecond", meters.perSecond("daybook." + name + ".entries"),
                "bytesPerSecond", meters.perSecond("daybook." + name + ".bytes"));
    }

    private Map<String, Object> entryLogs() {
        return object(
                "files", meters.sum("daybook.entrylog.files"),
                "bytes", meters.sum("daybook.entrylog.bytes"),
                "liveBytes", meters.sum("daybook.entrylog.live.bytes"),
                "flushBlocked", meters.sum("daybook.flush.blocked") > 0);
    }

    private Map<String, Object> garbageCollection() {
        return object(
                "rounds", meters.sum("daybook.gc.seconds"),
                "failures", meters.sum("daybook.gc.failures"),
                "freedBytes", meters.sum("daybook.compaction.freed.bytes"),
                "copiedBytes", meters.sum("daybook.compaction.copied.bytes"));
    }

    private Map<String, Object> repair() {
        return object(
                "auditor", meters.sum("daybook.repair.auditor") > 0,
                "markedLedgers", meters.sum("daybook.repair.marked.ledgers"),
                "downBookies", meters.sum("daybook.repair.down.bookies"),
                "suspectLedgers", meters.sum("daybook.repair.suspect.ledgers"),
                "repairedLedgers", meters.sum("daybook.repair.repaired.ledgers"),
                "copiedEntries", meters.sum("daybook.repair.copied.entries"),
                "failures", meters.sum("daybook.repair.failures"));
    }

    /** What took over a second within the last minute. */
    private List<String> slow() {
        List<String> all = new ArrayList<>();
        for (Path directory : directories.allJournals()) {
            if (meters.sum("daybook.journal.slow", "journal", directory.toString()) > 0) {
                all.add("journal " + directory);
            }
        }
        if (meters.sum("daybook.entrylog.slow") > 0) {
            all.add("entry logs");
        }
        if (meters.sum("daybook.metadata.slow") > 0) {
            all.add("metadata store");
        }
        return all;
    }

    /** A JSON object of names and values in turn. */
    static Map<String, Object> object(Object... fields) {
        Map<String, Object> object = new LinkedHashMap<>();
        for (int i = 0; i < fields.length; i += 2) {
            object.put((String) fields[i], fields[i + 1]);
        }
        return object;
    }
}
