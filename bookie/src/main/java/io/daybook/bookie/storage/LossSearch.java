package io.daybook.bookie.storage;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.bookie.entrylog.EntryLog;
import io.daybook.bookie.entrylog.ListedFile;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the ledgers that had entries in files that are missing or on a failed disk, so that their re-replication can be
 * requested immediately. The index still lists the contents of those files. Belongs to the flush loop.
 */
final class LossSearch {
    private static final Logger LOG = LoggerFactory.getLogger(LossSearch.class);
    private static final int PAGE_LEDGERS = 1000;
    // The pause after each reported ledger, which limits the rate of repair requests.
    private static final Duration REPORT_INTERVAL = Duration.ofMillis(5);

    private final Loop loop;
    private final EntryLog entryLog;
    private final EntryReader reader;
    private final LongConsumer onDamaged;

    // Unreadable files whose ledgers have not been searched for yet.
    private final TreeSet<Long> unreadableFiles = new TreeSet<>();
    private boolean searching;
    private boolean closed;

    /**
     * Creates a search.
     *
     * @param onDamaged called on the flush loop for each affected ledger, possibly several times
     */
    LossSearch(Loop loop, EntryLog entryLog, EntryReader reader, LongConsumer onDamaged) {
        this.loop = loop;
        this.entryLog = entryLog;
        this.reader = reader;
        this.onDamaged = onDamaged;
    }

    void close() {
        closed = true;
    }

    /** Checks the files on all failed disks. A disk that rejects writes may still be readable. */
    void checkFailedDisks() {
        checkFiles(entryLog.files().stream()
                .map(ListedFile::number)
                .filter(entryLog::isOnFailedDisk)
                .toList());
    }

    /** Checks which of {@code files} are unreadable, and reports the ledgers that have entries in them. */
    void checkFiles(List<Long> files) {
        checkFiles(files, 0);
    }

    private void checkFiles(List<Long> files, int at) {
        if (at == files.size() || closed) {
            search();
            return;
        }
        Futures.whenDone(entryLog.isReadable(files.get(at)), loop, (readable, ignored) -> {
            if (Boolean.FALSE.equals(readable)) {
                unreadableFiles.add(files.get(at));
            }
            loop.execute(() -> checkFiles(files, at + 1));
        });
    }

    private void search() {
        if (!searching && !closed && !unreadableFiles.isEmpty()) {
            searching = true;
            Set<Long> files = new TreeSet<>(unreadableFiles);
            unreadableFiles.clear();
            searchPage(files, -1, 0);
        }
    }

    private void searchPage(Set<Long> files, long after, int reportedSoFar) {
        Futures.whenDone(reader.ledgers(after, PAGE_LEDGERS, note -> true, loop), loop, (ids, failure) -> {
            if (ids == null || ids.length == 0) {
                finishSearch(files, reportedSoFar, failure);
                return;
            }
            Futures.whenDone(reader.ledgersIn(files, ids, loop), loop, (affected, problem) -> {
                if (affected == null) {
                    finishSearch(files, reportedSoFar, problem);
                } else {
                    report(affected, 0, () -> searchPage(files, ids[ids.length - 1], reportedSoFar + affected.length));
                }
            });
        });
    }

    private void report(long[] ledgers, int at, Runnable then) {
        if (closed) {
            return;
        }
        if (at == ledgers.length) {
            then.run();
        } else {
            onDamaged.accept(ledgers[at]);
            loop.schedule(REPORT_INTERVAL.toNanos(), () -> report(ledgers, at + 1, then));
        }
    }

    private void finishSearch(Set<Long> files, int ledgers, @Nullable Throwable failure) {
        searching = false;
        if (closed) {
            return;
        }
        if (failure != null) {
            LOG.warn(
                    "cannot determine from the index which ledgers were in the lost files {}: {}",
                    files,
                    failure.getMessage());
        } else if (ledgers > 0) {
            LOG.error(
                    "{} ledgers have entries in {} files that cannot be read; requesting their re-replication",
                    ledgers,
                    files.size());
        }
        search();
    }
}
