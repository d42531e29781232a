package io.daybook.bookie.storage;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.DiskFullException;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.entrylog.EntryLog;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.LedgerNote;
import io.daybook.bookie.entrylog.ListedFile;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.index.FileUse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the room of deleted ledgers (R69): entry-log files of which little is needed any more are emptied and deleted.
 *
 * <p>A file is emptied by putting what it still has into the write caches again ({@link CopyForward}), from where the next flush takes it to a new file. Then
 * the index must say that nothing in the old file counts; its rows go, the manifest lists it no longer, and it is deleted. In this order, so that a crash at any
 * step leaves every entry in a listed file. Files that cannot be read stay, and hold up no others; those that are gone with their disk are forgotten once all
 * their ledgers are deleted.
 *
 * <p>On a full disk none of this can be written. Then files that hold nothing but deleted ledgers are deleted first, and the rest is done once there is room; a crash
 * in between leaves a listed file missing that nobody needs.
 *
 * <p>Which files: those without any live entry, those that are mostly dead, and, so that they do not become too many, {@link SmallFiles}.
 *
 * <p><b>Threads.</b> Belongs to the flush loop.
 */
final class Compaction {
    private static final Logger log = LoggerFactory.getLogger(Compaction.class);

    /** A file is emptied when its live entries take less than this share, in percent: then copying costs a quarter of what it frees. */
    private static final int LIVE_MAX = 20;

    private static final int LIVE_MAX_HURRIED = 80; // when room is short
    private static final int LEDGERS_AT_ONCE = 1000; // then others may have the loop
    private static final int EMPTIED_MAX = 16; // files whose contents are in memory
    private static final long REST_MAX_NANOS = 250_000_000; // the work before may have been a wait for a flush

    private final Loop loop;
    private final EntryLog entryLog;
    private final EntryIndex index;
    private final Flusher flusher;
    private final List<CacheShard> shards;
    private final LongFunction<CacheShard> shardOf; // by ledger
    private final List<EntryReader> readers;
    private final StorageMetrics metrics;
    private final SmallFiles smallFiles = new SmallFiles();
    private final TreeSet<Long> unreadable = new TreeSet<>(); // files already complained about

    private final Map<Long, FileContents> deleted = new TreeMap<>(); // files that are listed still, without their runs

    private @Nullable Round running;
    private boolean full; // the round before found no room to write
    private boolean closed;

    Compaction(
            Loop loop,
            EntryLog entryLog,
            EntryIndex index,
            Flusher flusher,
            List<CacheShard> shards,
            LongFunction<CacheShard> shardOf,
            List<EntryReader> readers,
            StorageMetrics metrics) {
        this.loop = loop;
        this.entryLog = entryLog;
        this.index = index;
        this.flusher = flusher;
        this.shards = shards;
        this.shardOf = shardOf;
        this.readers = List.copyOf(readers);
        this.metrics = metrics;
    }

    /**
     * Empties and deletes what is worth it, and completes with the bytes freed; a second call joins the first.
     *
     * @param hurried whether room is short: then it also empties files that are mostly alive, and does not give way to others
     */
    Promise<Long> run(boolean hurried) {
        Round round = running;
        if (round == null) {
            Round started = new Round(hurried);
            running = started;
            Futures.whenDone(started.freed, loop, (freed, failure) -> {
                running = null;
                full = failure != null
                        && (flusher.waitsForRoom()
                                || failure instanceof DiskFullException
                                || failure.getCause() instanceof DiskFullException);
            });
            started.guarded(started::start);
            return started.freed;
        }
        if (hurried && !round.hurried) {
            round.hurried = true;
            flusher.request(); // it may be waiting for one
        }
        return round.freed;
    }

    /** Lets the round that is under way look at no further file. */
    void suspend() {
        if (running != null) {
            running.files.clear();
            smallFiles.stop();
        }
    }

    /** Ends the round that is under way before its next step; the index may be closed then. */
    void close() {
        closed = true;
    }

    /** Deletes files that were emptied before and stayed, as after a crash. */
    static CompletionStage<Void> dropRetired(EntryLog entryLog, EntryIndex index) {
        TreeSet<Long> retired = new TreeSet<>();
        Arrays.stream(index.retired()).forEach(retired::add);
        return entryLog.drop(retired).thenRun(() -> retired.forEach(file -> index.dropped(file, List.of())));
    }

    /** A file whose turn it is, and where its entries are by ledger. */
    private record Emptying(FileContents contents, List<LedgerNote> notes, Map<Long, List<EntryRun>> runs) {
        static Emptying of(FileContents contents) {
            Map<Long, List<EntryRun>> runs = new TreeMap<>();
            contents.runs()
                    .forEach(run -> runs.computeIfAbsent(run.ledgerId(), id -> new ArrayList<>())
                            .add(run));
            Map<Long, LedgerNote> notes = new TreeMap<>();
            contents.notes().forEach(note -> notes.put(note.ledgerId(), note));
            // A ledger that began in the file before has its note there.
            runs.keySet().forEach(ledger -> notes.putIfAbsent(ledger, LedgerNote.nothing(ledger)));
            return new Emptying(contents, List.copyOf(notes.values()), runs);
        }

        long file() {
            return contents.file();
        }
    }

    /** One pass over the files that were worth it when it began. */
    private final class Round {
        private final Promise<Long> freed = loop.promise();
        private final ArrayDeque<ListedFile> files = new ArrayDeque<>();
        private final List<FileContents> emptied = new ArrayList<>(); // but for what the next flush writes

        private boolean hurried;
        private boolean copied; // since the last flush
        private long bytes;
        private long restedNanos = loop.clock().nanos(); // when it last went on to a file

        Round(boolean hurried) {
            this.hurried = hurried;
        }

        void start() {
            if (full) {
                makeRoom();
                return;
            }
            List<FileContents> lost = index.uses().stream()
                    .filter(use -> use.live() == 0 && entryLog.isLost(use.file()))
                    .map(use -> FileContents.lost(use.file()))
                    .toList();
            if (!lost.isEmpty()) {
                index.retire(lost);
            }
            then(dropRetired(entryLog, index), dropped -> {
                files.addAll(worthIt());
                next();
            });
        }

        /** Deletes what nobody needs before anything is written of it. */
        private void makeRoom() {
            then(forgotten(), ledgers -> {
                files.addAll(dead(ledgers));
                deleteFirst(ledgers);
            });
        }

        /** Ledgers whose deletion is in the write caches only. */
        private CompletionStage<Set<Long>> forgotten() {
            Set<Long> all = new TreeSet<>();
            CompletionStage<Void> done = loop.completed(null);
            for (CacheShard shard : shards) {
                done = done.thenCompose(before -> {
                            Promise<long[]> ids = loop.promise();
                            shard.loop().execute(() -> ids.complete(shard.forgottenLedgers()));
                            return ids;
                        })
                        .thenAccept(ids -> Arrays.stream(ids).forEach(all::add));
            }
            return done.thenApply(asked -> all);
        }

        /** Files that have no entry of a ledger that is neither deleted nor one of {@code forgotten}. */
        private List<ListedFile> dead(Set<Long> forgotten) {
            Map<Long, Long> going = new TreeMap<>();
            forgotten.forEach(ledgerId -> index.addUses(ledgerId, going));
            Set<Long> dead = new TreeSet<>();
            for (FileUse use : index.uses()) {
                if (use.state() == FileUse.State.COMPLETE && use.live() <= going.getOrDefault(use.file(), 0L)) {
                    dead.add(use.file());
                }
            }
            return entryLog.files().stream()
                    .filter(file -> dead.contains(file.number())
                            && !deleted.containsKey(file.number())
                            && !entryLog.isMissing(file.number())
                            && !entryLog.isOnFailedDisk(file.number()))
                    .toList();
        }

        private void deleteFirst(Set<Long> forgotten) {
            ListedFile file = files.poll();
            if (file == null) {
                flusher.request();
                freed.complete(bytes); // these are counted when they are noted
                return;
            }
            // in a task of its own: the disk answers at once, and there may be thousands
            Runnable next = () -> loop.execute(() -> guarded(() -> deleteFirst(forgotten)));
            then(contents(file), contents -> {
                if (contents.complete() && contents.notes().stream().allMatch(note -> isGone(note, file, forgotten))) {
                    then(deleteUnnoted(contents), tried -> next.run());
                } else {
                    next.run();
                }
            });
        }

        /** Never fails: a file that stays must not hold up the others. */
        private CompletionStage<Void> deleteUnnoted(FileContents contents) {
            long file = contents.file();
            return entryLog.deleteListed(file).handle((gone, failure) -> {
                if (failure != null) {
                    noteKept(file, String.valueOf(Futures.cause(failure).getMessage()));
                } else {
                    log.info("entry-log file {} had deleted ledgers only and is deleted: a disk is full", file);
                    deleted.put(file, new FileContents(file, true, contents.notes(), List.of()));
                    readers.forEach(reader -> reader.forget(file));
                }
                return null;
            });
        }

        /** One that cannot be opened may be so for want of a right or a descriptor: it counts as incomplete, and its turn comes again. */
        private CompletionStage<FileContents> contents(ListedFile file) {
            return entryLog.contents(file).exceptionally(failure -> FileContents.lost(file.number()));
        }

        /** Whether nobody needs what a file says of a ledger, not even to know that older files have something that was deleted. */
        private boolean isGone(LedgerNote note, ListedFile file, Set<Long> forgotten) {
            long ledgerId = note.ledgerId();
            return (forgotten.contains(ledgerId) || index.ledger(ledgerId) == null)
                    && !(note.forgotten() && isListed(index.filesOf(ledgerId), file.number() - 1));
        }

        /** First those that cost nothing. Of the others, small ones may follow. */
        private List<ListedFile> worthIt() {
            Map<Long, ListedFile> listed = new TreeMap<>();
            entryLog.files().forEach(file -> listed.put(file.number(), file));
            List<FileUse> worthIt = new ArrayList<>();
            List<ListedFile> alive = new ArrayList<>();
            boolean copies = !flusher.waitsForRoom();
            for (FileUse use : index.uses()) {
                ListedFile file = listed.get(use.file());
                if (file == null
                        || use.state() != FileUse.State.COMPLETE
                        || entryLog.isMissing(use.file())
                        || (deleted.containsKey(use.file()) && use.live() > 0)) {
                    continue;
                }
                long liveMax = copies ? file.size() / 100 * (hurried ? LIVE_MAX_HURRIED : LIVE_MAX) : 0;
                if (use.live() < use.bytes() && use.live() <= liveMax) {
                    worthIt.add(use);
                } else if (copies) {
                    alive.add(file);
                }
            }
            worthIt.sort(Comparator.comparingLong(FileUse::live));
            smallFiles.begin(alive);
            return worthIt.stream()
                    .map(use -> Objects.requireNonNull(listed.get(use.file())))
                    .toList();
        }

        /**
         * Leaves a flush under way half of the loop's time. To take turns with it would not do: its turn is one write, ours a whole file, and adds wait for it.
         */
        private void next() {
            if (flusher.isRunning() && !hurried) {
                long worked = loop.clock().nanos() - restedNanos;
                loop.schedule(Math.min(worked, REST_MAX_NANOS), () -> guarded(this::nextFile));
            } else {
                nextFile();
            }
        }

        private void nextFile() {
            restedNanos = loop.clock().nanos();
            ListedFile file = files.isEmpty() ? smallFiles.next(entryLog.files()) : files.poll();
            if (file == null || emptied.size() >= EMPTIED_MAX) {
                if (file != null) {
                    files.push(file);
                }
                finishEmptied();
                return;
            }
            if (entryLog.isOnFailedDisk(file.number())) {
                leave(file.number(), "its disk has failed");
                return;
            }
            FileContents known = deleted.get(file.number());
            then(known != null ? loop.completed(known) : contents(file), contents -> {
                if (contents.complete()) {
                    empty(Emptying.of(contents), 0);
                } else {
                    leave(file.number(), "parts of it cannot be read");
                }
            });
        }

        /** Goes on without a file, in a task of its own: there may be thousands. */
        private void leave(long file, String why) {
            noteKept(file, why);
            loop.execute(() -> guarded(this::next));
        }

        private void noteKept(long file, String why) {
            if (unreadable.add(file)) {
                log.warn("entry-log file {} keeps its room though little of it is needed: {}", file, why);
            }
        }

        /** Sees to the ledgers of a file, one after the other, from the one at {@code from}. */
        private void empty(Emptying file, int from) {
            List<LedgerNote> notes = file.notes();
            int to = Math.min(notes.size(), from + LEDGERS_AT_ONCE);
            for (int i = from; i < to; i++) {
                long ledgerId = notes.get(i).ledgerId();
                Promise<Boolean> copying = copy(file, notes.get(i));
                if (copying != null) {
                    copied = true;
                    int following = i + 1;
                    then(copying, all -> {
                        if (all) {
                            empty(file, following);
                        } else {
                            leave(file.file(), "not all of ledger %s can be copied".formatted(ledgerId));
                        }
                    });
                    return;
                }
            }
            if (to < notes.size()) {
                loop.execute(() -> guarded(() -> empty(file, to)));
                return;
            }
            emptied.add(file.contents());
            if (copied) {
                next();
            } else {
                finishEmptied(); // at once: somebody may wait for the room
            }
        }

        /** Copies what the file has of a ledger and is still needed; null if that is nothing. */
        private @Nullable Promise<Boolean> copy(Emptying file, LedgerNote note) {
            long ledgerId = note.ledgerId();
            CacheShard shard = shardOf.apply(ledgerId);
            boolean deletionCounts = note.forgotten() && isListed(index.filesOf(ledgerId), file.file() - 1);
            if (index.ledger(ledgerId) == null) {
                return deletionCounts ? deleteAgain(shard, ledgerId) : null;
            }
            if (deletionCounts) { // the number was given again: what was deleted must go first
                return loop.completed(false);
            }
            long[] live = file.runs().getOrDefault(ledgerId, List.of()).stream()
                    .flatMapToLong(run -> Arrays.stream(index.current(run)))
                    .toArray();
            return CopyForward.run(shard, flusher, hurried, ledgerId, live, loop);
        }

        /** Notes a deletion anew, for older files that still have something of the ledger. */
        private Promise<Boolean> deleteAgain(CacheShard shard, long ledgerId) {
            Promise<Boolean> noted = loop.promise();
            shard.loop().execute(() -> {
                boolean free = !shard.mentions(ledgerId); // else the number is being given again
                if (free) {
                    shard.note(LedgerNote.forget(ledgerId));
                }
                noted.complete(free);
            });
            return noted;
        }

        /** Whether there is a file in {@code range} with a number up to {@code last}. */
        private boolean isListed(long @Nullable [] range, long last) {
            if (range == null) {
                return false;
            }
            List<ListedFile> listed = entryLog.files();
            int low = 0;
            for (int high = listed.size(); low < high; ) {
                int middle = (low + high) >>> 1;
                if (listed.get(middle).number() < range[0]) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low < listed.size() && listed.get(low).number() <= Math.min(last, range[1]);
        }

        private void finishEmptied() {
            if (emptied.isEmpty() && flusher.waitsForRoom()) {
                makeRoom();
            } else if (emptied.isEmpty()) {
                freed.complete(bytes);
            } else if (copied) {
                copied = false;
                then(hurried ? flusher.flush(loop) : flusher.nextFlush(loop), flushed -> verify(new ArrayList<>()));
            } else {
                verify(new ArrayList<>());
            }
        }

        /** Only files of which the index says that nothing in them counts go; others have their turn in another round. One is looked at in a task. */
        private void verify(List<FileContents> empty) {
            if (emptied.isEmpty()) {
                delete(empty);
                return;
            }
            FileContents contents = emptied.remove(0);
            if (isEmpty(contents)) {
                empty.add(contents);
            }
            loop.execute(() -> guarded(() -> verify(empty)));
        }

        private void delete(List<FileContents> empty) {
            if (empty.isEmpty()) {
                next();
                return;
            }
            index.retire(empty);
            Map<Long, Long> sizes = new TreeMap<>();
            entryLog.files().forEach(file -> sizes.put(file.number(), file.size()));
            TreeSet<Long> numbers = new TreeSet<>();
            empty.forEach(contents -> numbers.add(contents.file()));
            then(entryLog.drop(numbers), dropped -> {
                for (FileContents contents : empty) {
                    long file = contents.file();
                    bytes += sizes.getOrDefault(file, 0L);
                    metrics.freed.add(sizes.getOrDefault(file, 0L));
                    index.dropped(file, forgettable(contents));
                    deleted.remove(file);
                    readers.forEach(reader -> reader.forget(file));
                }
                next();
            });
        }

        /** Ledgers whose deletion need not be remembered any more: no file that is left can have something of them. */
        private List<Long> forgettable(FileContents contents) {
            return contents.notes().stream()
                    .map(LedgerNote::ledgerId)
                    .filter(ledgerId -> index.ledger(ledgerId) == null)
                    .filter(ledgerId -> !isListed(index.filesOf(ledgerId), Long.MAX_VALUE))
                    .toList();
        }

        private boolean isEmpty(FileContents contents) {
            return contents.runs().stream().allMatch(run -> index.current(run).length == 0);
        }

        private <T> void then(CompletionStage<T> stage, Consumer<T> next) {
            Futures.whenDone(stage.toCompletableFuture(), loop, (value, failure) -> {
                if (failure != null) {
                    freed.completeExceptionally(failure);
                } else {
                    guarded(() -> next.accept(value));
                }
            });
        }

        private void guarded(Runnable step) {
            if (closed) {
                freed.completeExceptionally(new BookieException.Stopped("the store is closed"));
                return;
            }
            try {
                step.run();
            } catch (BookieException.Damaged damaged) { // the index
                freed.completeExceptionally(damaged);
            }
        }
    }
}
