package io.daybook.bookie.storage;

import io.daybook.bookie.entrylog.EntryIds;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.LedgerNote;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.journal.BulkFile;
import io.daybook.bookie.journal.JournalRun;
import io.daybook.bookie.storage.WriteCache.CachedLedger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Selects the journal runs that a flush adopts in place of writing their entries again.
 *
 * <p>The write caches decide what a flush stores. A run is adopted only if it certainly holds the same bytes as the
 * cache, which is the case if each of its entries has been written exactly once. The journal passes only runs that were
 * appended to the caches of this flush. This class also excludes entries that were flushed before, and ledgers that
 * were deleted or had an entry replaced. All other entries are copied as usual.
 *
 * <p>Thread safety: confined to the flush loop.
 */
final class AdoptionPlan {
    // The rest of an adopted file is wasted until the file is compacted or deleted.
    private static final int ADOPTED_PERCENT_MIN = 66;

    private final List<AdoptedFile> files = new ArrayList<>();
    private final Map<Long, List<EntryIds>> idsByLedger = new LinkedHashMap<>();

    /** A journal run together with the ids of its entries. */
    private record Match(JournalRun run, EntryIds ids) {}

    /** A bulk file and its selected runs. */
    static final class AdoptedFile {
        private final BulkFile source;
        private final List<Match> matches;

        private AdoptedFile(BulkFile source, List<Match> matches) {
            this.source = source;
            this.matches = matches;
        }

        /** Returns the path of the journal file. */
        Path path() {
            return source.path();
        }

        /** Returns the offset at which the journal's data ends. */
        long end() {
            return source.end();
        }

        /** Returns the runs as they are indexed once the file is the entry log {@code number}. */
        List<EntryRun> runs(long number) {
            return matches.stream()
                    .map(match -> EntryRun.adopted(
                            match.run().ledgerId(),
                            match.ids(),
                            number,
                            match.run().offset(),
                            match.run().length(),
                            source.mask()))
                    .toList();
        }
    }

    /** Creates the plan for flushing {@code caches}, which must be frozen. */
    AdoptionPlan(List<BulkFile> bulkFiles, List<WriteCache> caches, EntryIndex index) {
        Map<Long, LedgerMatcher> matchers = new LinkedHashMap<>();
        for (BulkFile file : bulkFiles) {
            List<Match> matches = new ArrayList<>();
            long bytes = 0;
            for (JournalRun run : file.runs()) {
                EntryIds ids = matchers.computeIfAbsent(run.ledgerId(), id -> new LedgerMatcher(id, caches, index))
                        .match(run);
                if (ids != null) {
                    matches.add(new Match(run, ids));
                    bytes += run.length();
                }
            }
            if (100 * bytes >= ADOPTED_PERCENT_MIN * file.end()) {
                files.add(new AdoptedFile(file, matches));
                matches.forEach(match -> idsByLedger
                        .computeIfAbsent(match.run().ledgerId(), id -> new ArrayList<>())
                        .add(match.ids()));
            }
        }
    }

    /** Returns the files to adopt. */
    List<AdoptedFile> files() {
        return files;
    }

    /** Returns the adopted entries of a ledger, as ascending ranges that contain no other cached entries. */
    List<EntryIds> adoptedIds(long ledgerId) {
        return idsByLedger.getOrDefault(ledgerId, List.of());
    }

    /** Compares the runs of one ledger, in journal order, with the ledger's cached entries. */
    private static final class LedgerMatcher {
        private final long lastFlushedEntry;
        // Positioned at the first entry after the runs so far. Null if no further run can match.
        private EntryTable.@Nullable Cursor cached;
        private long[] ids = new long[0];

        LedgerMatcher(long ledgerId, List<WriteCache> caches, EntryIndex index) {
            LedgerNote flushed = index.ledger(ledgerId);
            lastFlushedEntry = flushed == null ? -1 : flushed.lastEntry();
            for (WriteCache cache : caches) {
                CachedLedger ledger = cache.find(ledgerId);
                if (ledger != null && !ledger.hasDeletion() && !ledger.hasReplacedEntry()) {
                    cached = ledger.new Cursor();
                    advance(cached);
                }
            }
        }

        /** Returns the ids of the run's entries, or null if the run cannot be adopted. */
        @Nullable
        EntryIds match(JournalRun run) {
            EntryTable.Cursor cursor = cached;
            if (cursor == null || run.firstEntry() <= lastFlushedEntry) {
                return null;
            }
            while (cursor.id() < run.firstEntry()) {
                if (!advance(cursor)) {
                    return null;
                }
            }
            if (cursor.id() != run.firstEntry()) {
                return null;
            }
            if (ids.length < run.count()) {
                ids = new long[run.count()];
            }
            int count = 0;
            do {
                ids[count++] = cursor.id();
            } while (advance(cursor) && count < run.count());
            // The cache has all entries of the run. If it has no others in the same range, the ids are equal.
            return count == run.count() && ids[count - 1] == run.lastEntry() ? EntryIds.of(ids, count) : null;
        }

        private boolean advance(EntryTable.Cursor cursor) {
            if (!cursor.next()) {
                cached = null;
            }
            return cached != null;
        }
    }
}
