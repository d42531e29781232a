package io.daybook.bookie.tools;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.disk.FileDisk;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.entrylog.EntryLogFormat;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.LedgerNote;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.index.StoppedIndex;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.journal.JournalPosition;
import io.daybook.bookie.journal.JournalSurvey;
import io.daybook.bookie.journal.Replayed;
import io.daybook.bookie.repair.EntryRanges;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.bookie.storage.StoreLoops;
import io.daybook.bookie.storage.StoreReplay;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.bookie.tools.EntryLogFiles.EntryFile;
import io.daybook.ledger.transport.Buffers;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Copies all readable data of a stopped bookie into a new set of directories, from which the bookie can start.
 *
 * <p>It first copies the entry logs in order, skipping blocks that fail their checks, and then replays the journal as
 * the bookie does at startup. The new directories keep the bookie's identity. If anything was lost, the new store is
 * marked suspect.
 */
public final class Salvage implements AutoCloseable {
    private static final DataSize INDEX_MEMORY = DataSize.mebibytes(64);
    private static final int INDEX_FILES = 64;

    private final StoppedBookie from;
    private final Layout directories;
    private final Listener listener;
    private final ThreadLoop owner = ThreadLoop.start("salvage-store", SystemClock.INSTANCE);
    private final ThreadLoop flush = ThreadLoop.start("salvage-flush", SystemClock.INSTANCE);
    private final ThreadLoop reader = ThreadLoop.start("salvage-read", SystemClock.INSTANCE);
    private final EntryIndex index;
    private final TieredEntryStore store;
    private final StoreReplay replay;

    // For each ledger, the number of the last entry log that records its deletion. The ledger's data in earlier files
    // is obsolete.
    private final TreeMap<Long, Long> discardedIn = new TreeMap<>();
    // For each ledger, the ids of the entries in damaged blocks.
    private final TreeMap<Long, TreeSet<Long>> damaged = new TreeMap<>();
    // The entry logs whose full contents are unknown.
    private final TreeSet<Long> incomplete = new TreeSet<>();
    private final TreeMap<Long, EntryRanges> gaps = new TreeMap<>();
    private final List<String> doubts = new ArrayList<>();

    /**
     * The outcome of a salvage run.
     *
     * @param directories the new directories
     * @param lost by ledger, the entries that the bookie had and that could not be salvaged
     * @param gaps by ledger, the missing entries that may have been in a damaged part of the journal
     * @param doubts the reasons why more entries may be lost undetected, one sentence each
     */
    public record Result(
            Layout directories,
            long ledgers,
            long entries,
            Map<Long, EntryRanges> lost,
            Map<Long, EntryRanges> gaps,
            List<String> doubts) {}

    /** Receives the progress of a salvage run, and warnings that do not stop it. */
    public interface Listener {
        /** Called once before the first entry log is copied, and again after each entry log. */
        void onProgress(int filesDone, int filesTotal);

        /** May be called from any thread. */
        void onWarning(String message);
    }

    private Salvage(StoppedBookie from, Layout directories, Listener listener) {
        this.listener = listener;
        this.from = from;
        this.directories = directories;
        StorageConfig storage = from.config().storage().with(directories.allData());
        index = EntryIndex.rocks(storage.indexDirectory(), INDEX_MEMORY, INDEX_FILES);
        store = from.await(() -> TieredEntryStore.open(
                storage,
                new FileDisk(List.of(reader)),
                new StoreLoops(new Loops(List.of(owner)), flush, new Loops(List.of(reader))),
                index,
                Buffers.POOL,
                failure -> listener.onWarning(String.valueOf(failure.getMessage())),
                from.loop(),
                new Metrics()));
        replay = from.await(() -> from.loop().completed(store.replay(from.loop())));
    }

    /** Salvages the files of {@code from} into the empty directory {@code into}. */
    public static Result run(StoppedBookie from, Path into, Listener listener) throws IOException {
        Layout old = from.config().layout();
        // Maps old directories to new ones. A directory that serves for both journal and data is mapped only once.
        Map<Path, Path> newDirectories = new LinkedHashMap<>();
        for (List<Path> kind : List.of(old.allJournals(), old.allData())) {
            String name = newDirectories.isEmpty() ? "journal" : "data";
            for (Path directory : kind) {
                if (newDirectories.containsKey(directory)) {
                    continue;
                }
                int number = kind.indexOf(directory) + 1;
                Path fresh = into.resolve(number == 1 ? name : name + "-" + number);
                from.await(() -> from.disk().createDirectories(fresh.resolve("current"), from.loop()));
                copy(Layout.identity(directory), Layout.identity(fresh));
                copy(Layout.cookie(directory), Layout.cookie(fresh));
                newDirectories.put(directory, fresh);
            }
        }
        Layout directories = Layout.of(
                old.allJournals().stream().map(newDirectories::get).toList(),
                old.allData().stream().map(newDirectories::get).toList());
        Salvage salvage = new Salvage(from, directories, listener);
        Map<Long, EntryRanges> lost;
        try (salvage) {
            lost = salvage.run();
        }
        long entries = 0;
        try (StoppedIndex newIndex = StoppedIndex.open(directories.index())) {
            List<Long> ledgers = newIndex.ledgers();
            for (long ledger : ledgers) {
                entries += newIndex.index().entries(ledger).length;
            }
            return new Result(directories, ledgers.size(), entries, lost, salvage.gaps, salvage.doubts);
        }
    }

    private static void copy(Path file, Path to) throws IOException {
        if (Files.exists(file)) {
            Files.copy(file, to);
        }
    }

    /** Copies the data, and returns the lost entries by ledger. */
    private Map<Long, EntryRanges> run() {
        EntryLogFiles files = EntryLogFiles.of(from);
        if (files.manifest().copies() == 0 && !files.all().isEmpty()) {
            doubts.add("no copy of the manifest can be read, so missing entry logs cannot be detected");
        }
        for (EntryFile file : files.inUse()) {
            for (LedgerNote note : files.contents(file).notes()) {
                if (note.deleted()) {
                    discardedIn.put(note.ledgerId(), file.number());
                }
            }
        }
        List<EntryFile> inUse = files.inUse();
        int done = 0;
        listener.onProgress(done, inUse.size());
        for (EntryFile file : inUse) {
            FileContents contents = files.contents(file);
            if (!contents.complete()) {
                incomplete.add(file.number());
            }
            copyToStore(files, file, contents);
            listener.onProgress(++done, inUse.size());
        }
        Map<JournalConfig, JournalPosition> damages = new LinkedHashMap<>();
        for (JournalConfig config : from.config().journal().each()) {
            JournalSurvey journal = from.await(() -> JournalSurvey.run(
                    config,
                    from.disk(),
                    from.loop(),
                    (group, kind, ledgerId, entryId, payload) -> replay.record(kind, ledgerId, entryId, payload)));
            if (journal.replayed() instanceof Replayed.Corrupt corrupt) {
                doubts.add(corrupt.why());
                damages.put(config, corrupt.where());
            }
        }
        from.await(() -> replay.finish(flush -> flush.completed(caller -> caller.completed(null))));
        damages.forEach(this::findGaps);
        Map<Long, EntryRanges> lost = lost();
        if (!lost.isEmpty() || !doubts.isEmpty() || files.manifest().suspect()) {
            from.await(() -> store.markSuspect(from.loop()));
        }
        return lost;
    }

    // ---- entry logs

    private void copyToStore(EntryLogFiles files, EntryFile file, FileContents contents) {
        from.await(() -> {
            Promise<Void> capacity = from.loop().completed(null);
            for (LedgerNote note : contents.notes()) {
                if (isCurrent(note.ledgerId(), file)) {
                    capacity = latest(capacity, copyToStore(note));
                }
            }
            return capacity;
        });
        files.forEachBlock(file, contents, (runs, block) -> {
            if (block == null) {
                for (EntryRun run : runs) {
                    if (isCurrent(run.ledgerId(), file)) {
                        run.ids().forEach(damaged.computeIfAbsent(run.ledgerId(), none -> new TreeSet<>())::add);
                    }
                }
                return;
            }
            from.await(() -> {
                Promise<Void> capacity = from.loop().completed(null);
                for (EntryRun run : runs) {
                    if (isCurrent(run.ledgerId(), file)) {
                        capacity = latest(capacity, copyToStore(run, block));
                    }
                }
                return capacity;
            });
        });
    }

    /** Returns whether the ledger's data in {@code file} is still valid, and was not discarded by a later entry log. */
    private boolean isCurrent(long ledgerId, EntryFile file) {
        return discardedIn.getOrDefault(ledgerId, 0L) <= file.number();
    }

    private @Nullable Promise<Void> copyToStore(LedgerNote note) {
        Promise<Void> capacity = null;
        byte[] key = note.masterKey();
        if (key != null) {
            capacity = replay.record(Kind.KEY, note.ledgerId(), -1, Unpooled.wrappedBuffer(key));
        }
        if (note.fenced()) {
            capacity = replay.record(Kind.FENCE, note.ledgerId(), -1, Unpooled.EMPTY_BUFFER);
        }
        if (note.suspect() == LedgerNote.Suspicion.YES) {
            capacity = replay.record(Kind.SUSPECT, note.ledgerId(), -1, Unpooled.EMPTY_BUFFER);
        }
        byte[] lac = note.explicitLac();
        return lac == null ? capacity : replay.record(Kind.LAC, note.ledgerId(), -1, Unpooled.wrappedBuffer(lac));
    }

    private @Nullable Promise<Void> copyToStore(EntryRun run, ByteBuf block) {
        Promise<Void> capacity = null;
        int at = run.position();
        for (int i = 0; i < run.ids().count(); i++) {
            int length = EntryLogFormat.recordLength(block, at);
            ByteBuf entry = block.retainedSlice(at + EntryLogFormat.RECORD_HEADER_BYTES, length);
            capacity = replay.record(Kind.ENTRY, run.ledgerId(), EntryLogFormat.recordEntryId(block, at), entry);
            at += EntryLogFormat.RECORD_HEADER_BYTES + length;
        }
        return capacity;
    }

    /**
     * Returns the store's most recent back-pressure promise: {@code now} if there is one, and {@code before} otherwise.
     */
    private static Promise<Void> latest(Promise<Void> before, @Nullable Promise<Void> now) {
        return now == null ? before : now;
    }

    // ---- lost entries

    /**
     * Finds the entries that a damaged part of the journal may have held: for each ledger, the missing ones between its
     * last entry before the damage and its first entry after it.
     */
    private void findGaps(JournalConfig journal, JournalPosition damage) {
        TreeMap<Long, long[]> entriesAroundDamage = new TreeMap<>();
        from.await(() ->
                JournalSurvey.run(journal, from.disk(), from.loop(), (group, kind, ledgerId, entryId, payload) -> {
                    payload.release();
                    if (kind == Kind.ENTRY) {
                        long[] ends =
                                entriesAroundDamage.computeIfAbsent(ledgerId, none -> new long[] {-1, Long.MAX_VALUE});
                        if (group.compareTo(damage) <= 0) {
                            // The damaged group counts as before the damage, because its first records may be intact.
                            ends[0] = Math.max(ends[0], entryId);
                        } else {
                            ends[1] = Math.min(ends[1], entryId);
                        }
                    }
                    return null;
                }));
        entriesAroundDamage.forEach((ledger, ends) -> {
            if (ends[0] < 0 || ends[1] == Long.MAX_VALUE) {
                // Without an entry on both sides of the damage, the extent of the gap is unknown.
                return;
            }
            EntryRanges missing = new EntryRanges();
            long next = ends[0] + 1;
            for (long id : index.entries(ledger)) {
                if (id > next && id <= ends[1]) {
                    missing.append(next, id - 1);
                }
                next = Math.max(next, id + 1);
            }
            if (missing.count() > 0) {
                gaps.put(ledger, missing);
            }
        });
    }

    /** Returns the entries that are in damaged blocks or in the old index, but not in the new index. */
    private Map<Long, EntryRanges> lost() {
        TreeMap<Long, TreeSet<Long>> candidates = new TreeMap<>(damaged);
        Path oldIndex = from.config().layout().index();
        if (Files.exists(oldIndex)) {
            try (StoppedIndex old = StoppedIndex.open(oldIndex)) {
                for (long ledger : old.ledgers()) {
                    TreeSet<Long> ids = candidates.computeIfAbsent(ledger, none -> new TreeSet<>());
                    long[] now = index.entries(ledger);
                    for (long id : old.index().entries(ledger)) {
                        if (Arrays.binarySearch(now, id) < 0) {
                            ids.add(id);
                        }
                    }
                }
                long incompleteFile = old.index().lastIncomplete();
                for (long file : old.index().files()) {
                    if (file != incompleteFile) {
                        // The old index lists all entries of this file.
                        incomplete.remove(file);
                    }
                }
            } catch (BookieException.Damaged unreadable) {
                listener.onWarning(String.valueOf(unreadable.getMessage()));
            }
        }
        if (!incomplete.isEmpty()) {
            doubts.add("the contents of the damaged entry logs %s are not fully known from their footers or the index"
                    .formatted(incomplete));
        }
        TreeMap<Long, EntryRanges> lost = new TreeMap<>();
        candidates.forEach((ledger, ids) -> {
            long[] now = index.entries(ledger);
            // An entry is not lost if another entry log or the journal had a second copy.
            ids.removeIf(id -> Arrays.binarySearch(now, id) >= 0);
            if (!ids.isEmpty()) {
                EntryRanges ranges = new EntryRanges();
                ids.forEach(ranges::append);
                lost.put(ledger, ranges);
            }
        });
        return lost;
    }

    @Override
    public void close() {
        from.await(() -> store.close(from.loop()));
        index.close();
        owner.close();
        flush.close();
        reader.close();
    }
}
