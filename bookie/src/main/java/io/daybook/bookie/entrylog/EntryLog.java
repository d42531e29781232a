package io.daybook.bookie.entrylog;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.FileDisk;
import io.daybook.bookie.disk.Layout;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry-log files of a bookie, and the manifest that says which there must be.
 *
 * <p>A file is real once the manifest lists it; the manifest lists it once it, and its directory, are synced. What a crash, or a flush that began again on a
 * full disk, left beside the listed files is deleted at start: the journal, or later files, have all of it (R37). Where no manifest can be read any more, or only one that may be old, every file is kept,
 * and {@link #suspect} says that others may be missing (R27, R67).
 *
 * <p><b>Threads.</b> Belongs to the flush loop, except {@link #path} and {@link #has}, which are safe from any.
 */
public final class EntryLog {
    private static final Logger log = LoggerFactory.getLogger(EntryLog.class);
    private static final String PARTIAL = ".partial";
    private static final long TRIAL_PAUSE = 10_000_000_000L; // ns
    private static final int TRIAL_BYTES = 4096;

    private final EntryDirectories directories;
    private final Disk disk;
    private final Loop loop;
    private final DurableFiles durable;
    private final ConcurrentSkipListMap<Long, Path> paths = new ConcurrentSkipListMap<>();
    private final Set<Path> trials = new TreeSet<>(); // directories that are being tried
    private Consumer<Throwable> onNeededDisk = failure -> {};

    private Manifest manifest = Manifest.EMPTY;
    private CompletionStage<Void> changing =
            CompletableFuture.completedStage(null); // the latest change of the manifest
    private long nextNumber = 1; // beyond the manifest's when a crash left files
    private long firstOfThisStart = 1; // files from this number on were written since
    private Set<Long> missing = Set.of(); // listed files that were not there at the start
    private boolean renamed;
    private long nextTrial = Long.MIN_VALUE;

    private EntryLog(List<Path> directories, Disk disk, Loop loop) {
        this.directories = new EntryDirectories(directories);
        this.disk = disk;
        this.loop = loop;
        this.durable = new DurableFiles(disk, loop);
    }

    /** Opens the files in {@code directories} (at least one, made if missing); tidies up after a crash. Called on {@code loop}. */
    public static CompletionStage<EntryLog> open(List<Path> directories, Disk disk, Loop loop) {
        EntryLog entryLog = new EntryLog(directories, disk, loop);
        return entryLog.recover().thenApply(done -> entryLog);
    }

    /** The listed files, ascending. */
    public List<ListedFile> files() {
        return manifest.files();
    }

    /** True if files may be missing of which nobody knows. */
    public boolean suspect() {
        return manifest.suspect();
    }

    /** True if files got their right names just now: whatever was found out about the files before may lack them. */
    public boolean renamed() {
        return renamed;
    }

    /** Whether a listed file was not there at the start. */
    public boolean isMissing(long number) {
        return missing.contains(number);
    }

    /** Whether a file is missing and that is settled, so that nobody needs to know of it for what it may have said of ledgers. */
    public boolean isLost(long number) {
        return isMissing(number) && number < settledBelow();
    }

    /** Where a file stands, or would stand. */
    public Path path(long number) {
        Path known = paths.get(number);
        return known != null ? known : directories.of(number).resolve(Layout.entryLogName(number));
    }

    /** Room for further files, bytes, on the fullest of their disks. Completes on the flush loop. */
    public Promise<Long> room() {
        Promise<Long> least = loop.promise();
        least.complete(Long.MAX_VALUE);
        for (Path directory : directories.writable()) {
            least = least.thenCompose(
                    before -> disk.space(directory, loop).thenApply(space -> Math.min(before, space.usable())));
        }
        return least;
    }

    /** A number that no file had. */
    public long takeNumber() {
        long number = nextNumber++;
        paths.put(number, path(number));
        return number;
    }

    /** What a listed file holds; see {@link EntryLogFile#contents}. */
    public CompletionStage<FileContents> contents(ListedFile listed) {
        // An adopted file was listed without a size: nothing is known of it but its name.
        return EntryLogFile.contents(
                disk, path(listed.number()), listed.number(), listed.size() == 0 ? null : listed, loop);
    }

    /**
     * Lists files that are written and synced; durable, in both copies, when the stage completes. Fails, listing none, if the disk of one has failed: see {@link
     * #isOnFailedDisk}.
     */
    public CompletionStage<Void> list(List<ListedFile> finished) {
        return syncDirectories()
                .thenCompose(synced -> requireDisks(finished))
                .thenCompose(there -> change(listed -> listed.with(finished)))
                .thenCompose(listed -> requireDisks(finished).handle((there, failure) -> failure))
                .thenCompose(failure -> {
                    if (failure == null) {
                        return loop.completed(null);
                    }
                    // the manifest itself met the failure: what these files had is still in memory, and is written anew
                    Set<Long> numbers =
                            finished.stream().map(ListedFile::number).collect(Collectors.toSet());
                    return change(listed -> listed.without(numbers))
                            .thenCompose(unlisted -> CompletableFuture.failedStage(failure));
                });
    }

    private CompletionStage<Void> requireDisks(List<ListedFile> files) {
        for (ListedFile file : files) {
            if (isOnFailedDisk(file.number())) {
                return CompletableFuture.failedStage(
                        new IOException("the disk of %s has failed".formatted(path(file.number()))));
            }
        }
        return loop.completed(null);
    }

    /** Whether a file stands, or would have stood, on a disk that has failed and that the others go on without. Safe from any loop. */
    public boolean isOnFailedDisk(long number) {
        return !directories.isWritable(parent(path(number)));
    }

    /**
     * Takes note that a file could not be written; returns whether the others go on without its disk. Then all that was not listed yet has to be written anew,
     * to files with other numbers (R32).
     */
    public boolean giveUpDisk(long number, Throwable failure) {
        return directories.giveUp(parent(path(number)), failure);
    }

    /** From now on {@code listener} is told, on the flush loop, when a disk has failed that the others go on without. */
    public void onFailedDisk(Runnable listener) {
        directories.onFailure(listener);
    }

    /** From now on {@code listener} is told, on the flush loop, when a trial finds that the disk has failed without which nothing can be written. */
    public void onNeededDisk(Consumer<Throwable> listener) {
        onNeededDisk = listener;
    }

    /** Whether the beginning of a file can be read, past the page cache, which may outlive the disk; known once there is a descriptor for it. Completes on the flush loop. */
    public Promise<Boolean> isReadable(long number) {
        return DurableFiles.with(disk.open(path(number), Disk.Access.READ_DIRECT, loop), file -> {
                    int length = Math.max(file.alignment(), EntryLogFormat.BLOCK_HEADER_BYTES);
                    return file.read(
                            0, length, new AlignedBuffer(length).bytes().clear());
                })
                .handle((count, failure) -> failure != null && FileDisk.isShortage(failure)
                        ? isReadableLater(number)
                        : loop.completed(failure == null))
                .thenCompose(same -> same);
    }

    private Promise<Boolean> isReadableLater(long number) {
        Promise<Boolean> readable = loop.promise();
        loop.schedule(TRIAL_PAUSE, () -> readable.follow(isReadable(number)));
        return readable;
    }

    /** The directories that are written to. Safe from any loop. */
    public List<Path> directories() {
        return directories.writable();
    }

    /**
     * Finds out by writing whether the disks work, since something could not be read: a bad sector is damage to some entries, a dead disk to all it has. Safe from
     * any loop; tries now and then only, however often it is called.
     */
    public void doubt() {
        loop.execute(() -> {
            long now = loop.clock().nanos();
            if (now >= nextTrial) {
                nextTrial = now + TRIAL_PAUSE;
                directories.writable().forEach(this::tryToWrite);
            }
        });
    }

    private void tryToWrite(Path directory) {
        if (!trials.add(directory)) {
            return; // the one before waits still, for a slow disk or for a descriptor
        }
        Path trial = directory.resolve("trial" + PARTIAL);
        DurableFiles.with(
                        disk.create(trial, Disk.Access.READ_WRITE, loop),
                        file -> file.write(0, Unpooled.buffer().writeZero(TRIAL_BYTES))
                                .thenCompose(written -> file.sync()))
                .whenComplete((synced, failure) -> {
                    if (failure != null
                            && !directories.giveUp(directory, failure)
                            && EntryDirectories.isOfDisk(failure)) {
                        onNeededDisk.accept(failure);
                    }
                    disk.delete(trial, loop).whenComplete((gone, stays) -> {
                        trials.remove(directory);
                        if (stays != null) {
                            log.debug("{} stays until the next start", trial, stays);
                        }
                    });
                });
    }

    /** Deletes files of which nothing is needed any more. What a crash leaves of them is deleted at the next start. */
    public CompletionStage<Void> drop(Set<Long> numbers) {
        if (numbers.isEmpty()) {
            return loop.completed(null);
        }
        return change(listed -> listed.without(numbers)).thenCompose(unlisted -> {
            CompletionStage<Void> deleted = loop.completed(null);
            for (long number : numbers) {
                Path path = path(number);
                paths.remove(number);
                deleted = deleted.thenCompose(before -> disk.delete(path, loop)).exceptionally(stays -> {
                    if (!(Futures.cause(stays) instanceof NoSuchFileException)) {
                        log.warn(
                                "{} is not needed any more but could not be deleted; the next start tries again",
                                path,
                                stays);
                    }
                    return null;
                });
            }
            return deleted;
        });
    }

    /** Deletes a file of which nothing is needed any more where there is no room to say so in the manifest: {@link #drop} must follow. */
    public CompletionStage<Void> deleteListed(long number) {
        return disk.delete(path(number), loop);
    }

    /** Completes when no change of the manifest is under way: whoever comes next may write there. */
    public CompletionStage<Void> settled() {
        return changing.handle((done, failure) -> null);
    }

    /** Whether a file should be there, or is being written; safe from any loop. */
    public boolean has(long number) {
        return paths.containsKey(number);
    }

    /** Notes, durably, that entries of this bookie may be lost, so that absence proves nothing from now on (R81). */
    public CompletionStage<Void> markSuspect() {
        return change(Manifest::asSuspect);
    }

    /** Losses in files below this number are settled; see {@link #clearSuspect}. */
    public long settledBelow() {
        return manifest.settled();
    }

    /**
     * Notes, durably, that every ledger which may have lost something until now is known by itself, so that absence proves something again (R80). What says so of the
     * ledgers is in files written since the start: these may not be forgotten when they get lost.
     */
    public CompletionStage<Void> clearSuspect() {
        return change(listed -> listed.settledBelow(firstOfThisStart));
    }

    // ---- start

    /** What lies in the directories. */
    private static final class Found {
        private final TreeMap<Long, Path> files = new TreeMap<>();
        private final TreeMap<Path, Path> misnamed = new TreeMap<>(); // with the right names
        private final List<Path> unnumbered = new ArrayList<>(); // named like entry-log files, but for the number
        private final List<Path> leftovers = new ArrayList<>();
    }

    private CompletionStage<Void> recover() {
        Found found = new Found();
        CompletionStage<Void> listed = loop.completed(null);
        for (Path directory : directories.all()) {
            listed = listed.thenCompose(before -> durable.make(directory))
                    .thenCompose(made -> syncParent(directory)) // who made it may not have
                    .thenCompose(synced -> disk.list(directory, loop))
                    .thenAccept(names -> names.forEach(name -> sortOut(directory, name, found)));
        }
        return listed.thenCompose(done -> rename(found.misnamed))
                .thenCompose(done -> ManifestCopies.read(directories.all(), disk, loop))
                .thenCompose(copies -> choose(found, copies));
    }

    private CompletionStage<Void> syncParent(Path path) {
        Path parent = path.toAbsolutePath().getParent();
        return parent == null ? loop.completed(null) : disk.syncDirectory(parent, loop);
    }

    private static void sortOut(Path directory, String name, Found found) {
        Path file = Layout.file(directory, name);
        if (name.endsWith(PARTIAL)) {
            found.leftovers.add(file);
        } else if (Layout.isEntryLog(name)) {
            long number = Layout.entryLogNumber(name);
            if (number < 0) {
                found.unnumbered.add(file);
                return;
            }
            Path right = directory.resolve(Layout.entryLogName(number));
            Path other = found.files.put(number, right);
            if (other != null && !other.equals(right)) {
                throw new BookieException.Refused(
                        "%s and %s are both entry log %s: one of these disks was away for a time; empty the one that was, and start with bookie.accept-data-loss"
                                .formatted(other, right, number));
            }
            if (other != null) {
                throw new BookieException.Refused(
                        "%s holds two files that are entry log %s, one of them in the digits of another language; keep the larger one, move the other away and start again"
                                .formatted(other.getParent(), number));
            }
            if (!file.equals(right)) {
                found.misnamed.put(file, right);
            }
        }
    }

    /** Names have the digits 0 to 9, whatever the language of the user was who made the files. */
    private CompletionStage<Void> rename(TreeMap<Path, Path> misnamed) {
        CompletionStage<Void> done = loop.completed(null);
        for (var file : misnamed.entrySet()) {
            log.info("{} was named in the digits of another language", file.getValue());
            done = done.thenCompose(before -> disk.rename(file.getKey(), file.getValue(), loop));
        }
        renamed = !misnamed.isEmpty();
        return done;
    }

    private CompletionStage<Void> choose(Found found, Map<Path, Manifest> copies) {
        Manifest newest = ManifestCopies.newest(copies);
        checkNumbered(found, newest);
        paths.putAll(found.files);
        if (newest == null) {
            newest = found.files.isEmpty() ? Manifest.EMPTY : adopt(Manifest.EMPTY, found.files);
        } else {
            TreeMap<Long, Path> unlisted = new TreeMap<>(found.files);
            newest.files().forEach(file -> unlisted.remove(file.number()));
            NavigableMap<Long, Path> unknown = unlisted.tailMap(newest.nextNumber(), true);
            if (copies.size() == 1 && !unknown.isEmpty()) { // it may be an old one, from a disk that was away
                newest = adopt(newest, unknown);
                unknown.clear();
            }
            unlisted.forEach((number, path) -> {
                log.info(
                        "{} was left by a flush that did not finish and is deleted; its entries are in the journal or in later files",
                        path);
                found.leftovers.add(path);
                paths.remove(number);
            });
        }
        CompletionStage<Void> tidy = loop.completed(null);
        for (Path leftover : found.leftovers) {
            tidy = tidy.thenCompose(before -> disk.delete(leftover, loop));
        }
        nextNumber = Math.max(newest.nextNumber(), found.files.isEmpty() ? 1 : found.files.lastKey() + 1);
        firstOfThisStart = nextNumber;
        Manifest chosen = newest;
        manifest = chosen;
        missing = chosen.files().stream()
                .map(ListedFile::number)
                .filter(number -> !found.files.containsKey(number))
                .collect(Collectors.toSet());
        chosen.files()
                .forEach(file -> paths.putIfAbsent(file.number(), path(file.number()))); // a missing one is damage
        // Only what is not right already is written: a full disk has no room for more.
        return tidy.thenCompose(
                        done -> chosen.equals(copies.get(copyPath(0))) ? loop.completed(null) : storeFirst(chosen))
                .thenCompose(
                        done -> chosen.equals(copies.get(copyPath(1))) ? loop.completed(null) : storeSecond(chosen))
                .thenCompose(done -> syncDirectories())
                .thenCompose(done -> deleteOutdated(copies.keySet()));
    }

    /** A copy that is not written any more must not be all that is left one day: it lacks files. */
    private CompletionStage<Void> deleteOutdated(Set<Path> copies) {
        CompletionStage<Void> deleted = loop.completed(null);
        for (Path copy : copies) {
            if (!copy.equals(copyPath(0)) && !copy.equals(copyPath(1))) {
                deleted = deleted.thenCompose(before -> disk.delete(copy, loop))
                        .thenCompose(gone -> disk.syncDirectory(parent(copy), loop));
            }
        }
        return deleted;
    }

    /** A file whose number cannot be read may be one that is missing: then its entries must not count as lost. */
    private void checkNumbered(Found found, @Nullable Manifest newest) {
        if (found.unnumbered.isEmpty()) {
            return;
        }
        String missing = null;
        if (newest == null) {
            missing = "the manifest that says which numbers there are";
        } else {
            for (ListedFile file : newest.files()) {
                if (!found.files.containsKey(file.number())) {
                    missing = Layout.entryLogName(file.number());
                    break;
                }
            }
        }
        if (missing != null) {
            throw new BookieException.Refused(
                    "%s is an entry log without a readable number, and %s is missing; give the file its number back, or move it away if it is not this bookie's, and start again"
                            .formatted(found.unnumbered.get(0), missing));
        }
        log.warn("{} are not named like entry-log files and are left alone", found.unnumbered);
    }

    /** Lists files of which {@code known} does not tell, and may not tell of others that are missing. */
    private static Manifest adopt(Manifest known, NavigableMap<Long, Path> unknown) {
        log.error(
                "no recent manifest of entry logs can be read; {} files that none lists are kept, and others may be missing",
                unknown.size());
        List<ListedFile> files = new ArrayList<>();
        for (long number : unknown.keySet()) {
            files.add(new ListedFile(number, 0, 0));
        }
        return known.with(files).asSuspect();
    }

    // ---- the manifest and its copies

    private Path copyPath(int copy) {
        List<Path> writable = directories.writable();
        return ManifestCopies.path(writable.get(copy == 0 ? 0 : writable.size() - 1), copy);
    }

    /** One change at a time, each made from what the one before left; the failure of one is its caller's alone. */
    private CompletionStage<Void> change(UnaryOperator<Manifest> how) {
        Promise<Void> changed = loop.promise();
        CompletionStage<Void> before = changing;
        changing = changed;
        changed.follow(before.handle((done, failure) -> null).thenCompose(turn -> store(how.apply(manifest))));
        return changed;
    }

    private CompletionStage<Void> store(Manifest next) {
        return storeFirst(next).thenCompose(first -> storeSecond(next)).thenRun(() -> manifest = next);
    }

    private CompletionStage<Void> storeFirst(Manifest next) {
        return storeCopy(copyPath(0), next);
    }

    /** In another directory if the disk of this one fails. */
    private CompletionStage<Void> storeSecond(Manifest next) {
        Path path = copyPath(1);
        return storeCopy(path, next)
                .handle((stored, failure) -> failure == null
                        ? loop.<Void>completed(null)
                        : directories.giveUp(parent(path), failure)
                                ? storeSecond(next)
                                : CompletableFuture.<Void>failedStage(Futures.cause(failure)))
                .thenCompose(same -> same);
    }

    private CompletionStage<Void> storeCopy(Path path, Manifest next) {
        Path partial = path.resolveSibling(path.getFileName() + PARTIAL);
        return durable.replace(path, partial, next.encode());
    }

    /** Of those that are written to; one that fails is not any more. */
    private CompletionStage<Void> syncDirectories() {
        CompletionStage<Void> synced = loop.completed(null);
        for (Path directory : directories.writable()) {
            synced = synced.thenCompose(before -> sync(directory));
        }
        return synced;
    }

    private CompletionStage<Void> sync(Path directory) {
        return disk.syncDirectory(directory, loop)
                .handle((done, failure) -> failure == null || directories.giveUp(directory, failure)
                        ? loop.<Void>completed(null)
                        : CompletableFuture.<Void>failedStage(Futures.cause(failure)))
                .thenCompose(same -> same);
    }

    private static Path parent(Path file) {
        return Objects.requireNonNull(file.getParent());
    }
}
