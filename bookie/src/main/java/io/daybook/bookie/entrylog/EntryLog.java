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
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The set of a bookie's entry log files, together with the manifest that lists which files must exist.
 *
 * <p>A file is committed when the manifest lists it, which happens after the file and its directory have been synced. A
 * crash, or a flush that restarts on a full disk, can leave unlisted files. These files are deleted at startup, because
 * their entries are also in the journal or in later files (R37).
 *
 * <p>If no copy of the manifest is readable, or the only readable copy may be stale, all files are kept.
 * {@link #suspect} then reports that other files may be missing (R27, R67).
 *
 * <p>Thread safety: confined to the flush loop, except for {@link #path}, {@link #has} and the methods that are
 * documented as callable from any loop.
 */
public final class EntryLog {
    private static final Logger log = LoggerFactory.getLogger(EntryLog.class);
    private static final String PARTIAL = ".partial";
    private static final long PROBE_INTERVAL_NANOS = 10_000_000_000L;
    private static final int PROBE_BYTES = 4096;

    private final EntryDirectories directories;
    private final Disk disk;
    private final Loop loop;
    private final DurableFiles durableFiles;
    private final DowngradeGuard downgradeGuard;
    private final SpareFiles spares;
    private final ConcurrentSkipListMap<Long, Path> paths = new ConcurrentSkipListMap<>();
    // The files from which sockets have been given pages. Used from any loop.
    private final Set<Long> lent = new ConcurrentSkipListSet<>();
    // Directories with a test write in flight.
    private final Set<Path> probing = new TreeSet<>();
    private Consumer<Throwable> onRequiredDiskFailure = failure -> {};

    private Manifest manifest = Manifest.EMPTY;
    // The most recent manifest update. Updates run one at a time.
    private CompletionStage<Void> lastUpdate = CompletableFuture.completedStage(null);
    // The next file number. It can exceed the manifest's value if a crash left unlisted files.
    private long nextNumber = 1;
    // Files with this number or a higher one were written since startup.
    private long firstNumberSinceStartup = 1;
    // Files that the manifest lists but that were not found at startup.
    private Set<Long> missing = Set.of();
    private boolean renamed;
    private long nextProbeNanos = Long.MIN_VALUE;

    private EntryLog(List<Path> directories, Disk disk, Loop loop) {
        this.directories = new EntryDirectories(directories);
        this.disk = disk;
        this.loop = loop;
        this.durableFiles = new DurableFiles(disk, loop);
        this.downgradeGuard = new DowngradeGuard(directories.get(0), disk, loop);
        this.spares = new SpareFiles(directories.get(0), disk, loop);
    }

    /**
     * Opens the entry logs and cleans up after a crash. Must be called on {@code loop}.
     *
     * @param directories at least one directory; missing ones are created
     */
    public static CompletionStage<EntryLog> open(List<Path> directories, Disk disk, Loop loop) {
        EntryLog entryLog = new EntryLog(directories, disk, loop);
        return entryLog.recover().thenApply(done -> entryLog);
    }

    /** Returns the obsolete files that are kept for reuse. May be called from any loop. */
    public SpareFiles spares() {
        return spares;
    }

    /** Returns the files that the manifest lists, in ascending order. */
    public List<ListedFile> files() {
        return manifest.files();
    }

    /** Returns whether files may have been lost without a record of what they contained. */
    public boolean suspect() {
        return manifest.suspect();
    }

    /**
     * Returns whether files were renamed to their canonical names at startup. An existing index may lack those files.
     */
    public boolean renamed() {
        return renamed;
    }

    /** Returns whether a listed file was not found at startup. */
    public boolean isMissing(long number) {
        return missing.contains(number);
    }

    /**
     * Returns whether a file is missing and its loss has already been handled. Later files then mark the affected
     * ledgers as suspect, so the missing file can be removed from the manifest.
     */
    public boolean isLost(long number) {
        return isMissing(number) && number < settledBelow();
    }

    /** Returns the path of a file, or the path that it would get if it does not exist. */
    public Path path(long number) {
        Path known = paths.get(number);
        return known != null ? known : directories.directoryFor(number).resolve(Layout.entryLogName(number));
    }

    /** Completes on the flush loop with the free bytes of the fullest writable disk. */
    public Promise<Long> freeSpace() {
        Promise<Long> least = loop.promise();
        least.complete(Long.MAX_VALUE);
        for (Path directory : directories.writable()) {
            least = least.thenCompose(
                    before -> disk.space(directory, loop).thenApply(space -> Math.min(before, space.usable())));
        }
        return least;
    }

    /** Allocates a file number that has never been used. */
    public long allocateNumber() {
        long number = nextNumber++;
        paths.put(number, path(number));
        return number;
    }

    /** Gives a journal file the name of the entry log {@code number} as well, which is the first step of adopting it. */
    public Promise<Void> link(Path journalFile, long number) {
        return downgradeGuard.ensure().thenCompose(guarded -> disk.link(journalFile, path(number), loop));
    }

    /** Reads the table of contents of a listed file; see {@link EntryLogFile#contents}. */
    public CompletionStage<FileContents> contents(ListedFile listed) {
        // A file that was adopted without a manifest is listed with size 0, because only its name was known.
        return EntryLogFile.contents(
                disk, path(listed.number()), listed.number(), listed.size() == 0 ? null : listed, loop);
    }

    /**
     * Adds written and synced files to the manifest. The stage completes when both copies of the manifest are durable.
     * If the disk of any of the files has failed, the stage fails and none of them is added; see
     * {@link #isOnFailedDisk}.
     */
    public CompletionStage<Void> addToManifest(List<ListedFile> finished) {
        return syncDirectories()
                .thenCompose(synced -> requireDisks(finished))
                .thenCompose(checked -> updateManifest(listed -> listed.with(finished)))
                .thenCompose(listed -> requireDisks(finished).handle((checked, failure) -> failure))
                .thenCompose(failure -> {
                    if (failure == null) {
                        return loop.completed(null);
                    }
                    // The disk failed while the manifest was being written. The entries of these files are still in
                    // memory, and the flush writes them again.
                    Set<Long> numbers =
                            finished.stream().map(ListedFile::number).collect(Collectors.toSet());
                    return updateManifest(listed -> listed.without(numbers))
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

    /**
     * Returns whether a file is assigned to a disk that has been excluded after a failure. May be called from any loop.
     */
    public boolean isOnFailedDisk(long number) {
        return !directories.isWritable(parent(path(number)));
    }

    /**
     * Reports that a file could not be written, and returns whether the bookie can continue without that disk. If so,
     * the caller must rewrite all files that are not yet in the manifest, under new numbers (R32).
     */
    public boolean markDiskFailed(long number, Throwable failure) {
        return directories.markFailed(parent(path(number)), failure);
    }

    /** Sets the listener that is called on the flush loop when a disk has been excluded after a failure. */
    public void onFailedDisk(Runnable listener) {
        directories.onFailure(listener);
    }

    /**
     * Sets the listener that is called on the flush loop when a test write fails on the first disk, which is required.
     */
    public void onRequiredDiskFailure(Consumer<Throwable> listener) {
        onRequiredDiskFailure = listener;
    }

    /**
     * Checks whether the start of a file can be read. The read bypasses the page cache, which can still serve data from
     * a dead disk. It is retried while file descriptors are exhausted. Completes on the flush loop.
     */
    public Promise<Boolean> isReadable(long number) {
        return DurableFiles.with(disk.open(path(number), Disk.Access.READ_DIRECT, loop), file -> {
                    int length = Math.max(file.alignment(), EntryLogFormat.BLOCK_HEADER_BYTES);
                    return file.read(
                            0, length, new AlignedBuffer(length).bytes().clear());
                })
                .handle((count, failure) -> failure != null && FileDisk.isResourceExhaustion(failure)
                        ? isReadableLater(number)
                        : loop.completed(failure == null))
                .thenCompose(same -> same);
    }

    private Promise<Boolean> isReadableLater(long number) {
        Promise<Boolean> readable = loop.promise();
        loop.schedule(PROBE_INTERVAL_NANOS, () -> readable.follow(isReadable(number)));
        return readable;
    }

    /** Returns the writable directories. May be called from any loop. */
    public List<Path> directories() {
        return directories.writable();
    }

    /**
     * Tests each writable disk with a small write. This is called after a failed read, to distinguish a bad sector,
     * which affects a few entries, from a dead disk, which affects all of them. The tests are rate-limited. May be
     * called from any loop.
     */
    public void probeDisks() {
        loop.execute(() -> {
            long now = loop.clock().nanos();
            if (now >= nextProbeNanos) {
                nextProbeNanos = now + PROBE_INTERVAL_NANOS;
                directories.writable().forEach(this::probe);
            }
        });
    }

    private void probe(Path directory) {
        if (!probing.add(directory)) {
            // The previous test write is still waiting for a slow disk or for a file descriptor.
            return;
        }
        Path probeFile = directory.resolve("trial" + PARTIAL);
        DurableFiles.with(
                        disk.create(probeFile, Disk.Access.READ_WRITE, loop),
                        file -> file.write(0, Unpooled.buffer().writeZero(PROBE_BYTES))
                                .thenCompose(written -> file.sync()))
                .whenComplete((synced, failure) -> {
                    if (failure != null
                            && !directories.markFailed(directory, failure)
                            && EntryDirectories.isDiskFailure(failure)) {
                        onRequiredDiskFailure.accept(failure);
                    }
                    disk.delete(probeFile, loop).whenComplete((removed, deleteFailure) -> {
                        probing.remove(directory);
                        if (deleteFailure != null) {
                            log.debug(
                                    "cannot delete {}; it will be deleted at the next start", probeFile, deleteFailure);
                        }
                    });
                });
    }

    /**
     * Removes obsolete files from the manifest, and then deletes or recycles them. If the bookie crashes in between, the next
     * startup deletes the files.
     */
    public CompletionStage<Void> drop(Set<Long> numbers) {
        if (numbers.isEmpty()) {
            return loop.completed(null);
        }
        Map<Long, Long> sizes = files().stream()
                .filter(file -> numbers.contains(file.number()))
                .collect(Collectors.toMap(ListedFile::number, ListedFile::size));
        return updateManifest(listed -> listed.without(numbers)).thenCompose(unlisted -> {
            CompletionStage<Void> deleted = loop.completed(null);
            for (long number : numbers) {
                Path path = path(number);
                paths.remove(number);
                // A socket of an earlier process can still hold pages of any older file.
                boolean reusable = !lent.remove(number) && number >= firstNumberSinceStartup;
                deleted = deleted.thenCompose(before -> reusable
                                ? spares.recycleOrDelete(path, number, sizes.getOrDefault(number, 0L))
                                : disk.delete(path, loop))
                        .exceptionally(deleteFailure -> {
                            if (!(Futures.cause(deleteFailure) instanceof NoSuchFileException)) {
                                log.warn(
                                        "cannot delete obsolete file {}; the next start tries again",
                                        path,
                                        deleteFailure);
                            }
                            return null;
                        });
            }
            return deleted;
        });
    }

    /**
     * Deletes an obsolete file when the disk is too full to update the manifest. The caller must call {@link #drop}
     * later.
     */
    public CompletionStage<Void> deleteListed(long number) {
        return disk.delete(path(number), loop);
    }

    /** Completes when no manifest update is in flight, so that the directories can be opened again. */
    public CompletionStage<Void> awaitManifestUpdates() {
        return lastUpdate.handle((done, failure) -> null);
    }

    /** Returns whether a file is listed or is being written. May be called from any loop. */
    public boolean has(long number) {
        return paths.containsKey(number);
    }

    /**
     * Makes sure that a file is never overwritten, or returns false if it is already obsolete. A slow client that is sent
     * a range of the file would otherwise receive the later data of other ledgers. May be called from any loop.
     */
    public boolean preventReuse(long number) {
        lent.add(number);
        // Keep the mark even if this fails, because the deletion may not have checked it yet.
        return has(number);
    }

    /** Durably records that this bookie may have lost entries, so that it stops reporting entries as absent (R81). */
    public CompletionStage<Void> markSuspect() {
        return updateManifest(Manifest::asSuspect);
    }

    /** Returns the file number below which all losses have been handled; see {@link #clearSuspect}. */
    public long settledBelow() {
        return manifest.settled();
    }

    /**
     * Durably clears the suspect flag, so that the bookie can report entries of unaffected ledgers as absent again
     * (R80). Every affected ledger must already be marked as suspect individually.
     *
     * <p>These marks are stored in files that were written since startup. Losing such a file would lose marks too, so
     * only the loss of older files counts as handled.
     */
    public CompletionStage<Void> clearSuspect() {
        return updateManifest(listed -> listed.settledBelow(firstNumberSinceStartup));
    }

    // ---- startup

    /** The files found in the directories at startup. */
    private static final class FoundFiles {
        private final TreeMap<Long, Path> files = new TreeMap<>();
        // Maps the current path of each file to its canonical path.
        private final TreeMap<Path, Path> misnamed = new TreeMap<>();
        // Files that are named like entry logs, but whose number cannot be parsed.
        private final List<Path> unnumbered = new ArrayList<>();
        private final List<Path> leftovers = new ArrayList<>();
    }

    private CompletionStage<Void> recover() {
        FoundFiles found = new FoundFiles();
        CompletionStage<Void> listed = loop.completed(null);
        for (Path directory : directories.all()) {
            // The process that created the directory may have crashed before syncing its parent.
            listed = listed.thenCompose(before -> durableFiles.createDirectories(directory))
                    .thenCompose(created -> syncParent(directory))
                    .thenCompose(synced -> disk.list(directory, loop))
                    .thenAccept(names -> names.forEach(name -> classify(directory, name, found)));
        }
        return listed.thenCompose(done -> rename(found.misnamed))
                .thenCompose(done -> ManifestCopies.read(directories.all(), disk, loop))
                .thenCompose(copies -> chooseManifest(found, copies));
    }

    private CompletionStage<Void> syncParent(Path path) {
        Path parent = path.toAbsolutePath().getParent();
        return parent == null ? loop.completed(null) : disk.syncDirectory(parent, loop);
    }

    private static void classify(Path directory, String name, FoundFiles found) {
        Path file = Layout.file(directory, name);
        if (name.endsWith(PARTIAL) && !name.equals(DowngradeGuard.NAME)) {
            found.leftovers.add(file);
        } else if (Layout.isEntryLog(name)) {
            long number = Layout.entryLogNumber(name);
            if (number < 0) {
                found.unnumbered.add(file);
                return;
            }
            Path canonical = directory.resolve(Layout.entryLogName(number));
            Path other = found.files.put(number, canonical);
            if (other != null && !other.equals(canonical)) {
                throw new BookieException.Refused(
                        "%s and %s are both entry log %s, because one of these disks was offline for a time; empty that disk, and start with --set bookie.accept-data-loss=true"
                                .formatted(other, canonical, number));
            }
            if (other != null) {
                throw new BookieException.Refused(
                        "%s holds two files that are entry log %s, one of them named with non-ASCII digits; keep the larger one, move the other away and start again"
                                .formatted(other.getParent(), number));
            }
            if (!file.equals(canonical)) {
                found.misnamed.put(file, canonical);
            }
        }
    }

    /** Renames files that were created with the digits of another locale, so that all names use ASCII digits. */
    private CompletionStage<Void> rename(TreeMap<Path, Path> misnamed) {
        CompletionStage<Void> done = loop.completed(null);
        for (var file : misnamed.entrySet()) {
            log.info("renaming an entry log with non-ASCII digits to {}", file.getValue());
            done = done.thenCompose(before -> disk.rename(file.getKey(), file.getValue(), loop));
        }
        renamed = !misnamed.isEmpty();
        return done;
    }

    private CompletionStage<Void> chooseManifest(FoundFiles found, Map<Path, Manifest> copies) {
        Manifest newest = ManifestCopies.newest(copies);
        checkNumbered(found, newest);
        paths.putAll(found.files);
        if (newest == null) {
            newest = found.files.isEmpty() ? Manifest.EMPTY : adopt(Manifest.EMPTY, found.files);
        } else {
            TreeMap<Long, Path> unlisted = new TreeMap<>(found.files);
            newest.files().forEach(file -> unlisted.remove(file.number()));
            NavigableMap<Long, Path> unknown = unlisted.tailMap(newest.nextNumber(), true);
            if (copies.size() == 1 && !unknown.isEmpty()) {
                // The only readable copy may be stale, because its disk may have been offline for a time.
                newest = adopt(newest, unknown);
                unknown.clear();
            }
            unlisted.forEach((number, path) -> {
                log.info(
                        "deleting {}, which was left by an incomplete flush; its entries are in the journal or in later files",
                        path);
                found.leftovers.add(path);
                paths.remove(number);
            });
        }
        // A killed process may not have synced the manifest's rename. A power failure could then undo it, but not the
        // deletions.
        CompletionStage<Void> cleanup = found.leftovers.isEmpty() ? loop.completed(null) : syncDirectories();
        for (Path leftover : found.leftovers) {
            cleanup = cleanup.thenCompose(before -> DurableFiles.deleteIfExists(disk, leftover, loop));
        }
        nextNumber = Math.max(newest.nextNumber(), found.files.isEmpty() ? 1 : found.files.lastKey() + 1);
        firstNumberSinceStartup = nextNumber;
        Manifest chosen = newest;
        manifest = chosen;
        missing = chosen.files().stream()
                .map(ListedFile::number)
                .filter(number -> !found.files.containsKey(number))
                .collect(Collectors.toSet());
        // Missing files get a path too, so that reads report their entries as damaged.
        chosen.files().forEach(file -> paths.putIfAbsent(file.number(), path(file.number())));
        // Rewrite only the copies that differ, so that the bookie can start on a full disk.
        return cleanup.thenCompose(
                        done -> chosen.equals(copies.get(copyPath(0))) ? loop.completed(null) : storeFirst(chosen))
                .thenCompose(
                        done -> chosen.equals(copies.get(copyPath(1))) ? loop.completed(null) : storeSecond(chosen))
                .thenCompose(done -> syncDirectories())
                .thenCompose(done -> deleteOutdated(copies.keySet()));
    }

    /**
     * Deletes manifest copies that are no longer updated. If such a copy became the only readable one, newer files
     * would be missing from the manifest.
     */
    private CompletionStage<Void> deleteOutdated(Set<Path> copies) {
        CompletionStage<Void> deleted = loop.completed(null);
        for (Path copy : copies) {
            if (!copy.equals(copyPath(0)) && !copy.equals(copyPath(1))) {
                deleted = deleted.thenCompose(before -> disk.delete(copy, loop))
                        .thenCompose(removed -> disk.syncDirectory(parent(copy), loop));
            }
        }
        return deleted;
    }

    /**
     * Refuses to start if a listed file is missing while another file has an unparsable number. The second file may be
     * the missing one under a wrong name, in which case its entries must not be treated as lost.
     */
    private void checkNumbered(FoundFiles found, @Nullable Manifest newest) {
        if (found.unnumbered.isEmpty()) {
            return;
        }
        String missing = null;
        if (newest == null) {
            missing = "the manifest that lists the file numbers";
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
                    "%s is an entry log without a readable number, and %s is missing; restore the file's number, or move the file away if it does not belong to this bookie, and start again"
                            .formatted(found.unnumbered.get(0), missing));
        }
        log.warn("ignoring {}: the names are not valid entry log names", found.unnumbered);
    }

    /** Adds files that {@code known} does not list, and sets the suspect flag, because other files may be missing. */
    private static Manifest adopt(Manifest known, NavigableMap<Long, Path> unknown) {
        log.error(
                "no recent entry log manifest can be read; keeping {} unlisted files, but others may be missing",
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

    /**
     * Applies an update to the manifest after all earlier updates have finished. A failed update does not affect later
     * ones.
     */
    private CompletionStage<Void> updateManifest(UnaryOperator<Manifest> update) {
        Promise<Void> changed = loop.promise();
        CompletionStage<Void> before = lastUpdate;
        lastUpdate = changed;
        changed.follow(before.handle((done, failure) -> null).thenCompose(ready -> store(update.apply(manifest))));
        return changed;
    }

    private CompletionStage<Void> store(Manifest next) {
        return storeFirst(next).thenCompose(first -> storeSecond(next)).thenRun(() -> manifest = next);
    }

    private CompletionStage<Void> storeFirst(Manifest next) {
        return storeCopy(copyPath(0), next);
    }

    /** Writes the second copy of the manifest. If its disk fails, the copy is written to another directory. */
    private CompletionStage<Void> storeSecond(Manifest next) {
        Path path = copyPath(1);
        return storeCopy(path, next)
                .handle((stored, failure) -> failure == null
                        ? loop.<Void>completed(null)
                        : directories.markFailed(parent(path), failure)
                                ? storeSecond(next)
                                : CompletableFuture.<Void>failedStage(Futures.cause(failure)))
                .thenCompose(same -> same);
    }

    private CompletionStage<Void> storeCopy(Path path, Manifest next) {
        Path partial = path.resolveSibling(path.getFileName() + PARTIAL);
        return durableFiles.replace(path, partial, next.encode());
    }

    /** Syncs all writable directories, and excludes any whose disk fails. */
    private CompletionStage<Void> syncDirectories() {
        CompletionStage<Void> synced = loop.completed(null);
        for (Path directory : directories.writable()) {
            synced = synced.thenCompose(before -> sync(directory));
        }
        return synced;
    }

    private CompletionStage<Void> sync(Path directory) {
        return disk.syncDirectory(directory, loop)
                .handle((done, failure) -> failure == null || directories.markFailed(directory, failure)
                        ? loop.<Void>completed(null)
                        : CompletableFuture.<Void>failedStage(Futures.cause(failure)))
                .thenCompose(same -> same);
    }

    private static Path parent(Path file) {
        return Objects.requireNonNull(file.getParent());
    }
}
