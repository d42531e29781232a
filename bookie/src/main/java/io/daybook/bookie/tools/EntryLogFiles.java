package io.daybook.bookie.tools;

import io.daybook.base.seam.Disk.Access;
import io.daybook.base.seam.DiskFile;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.entrylog.EntryLogFile;
import io.daybook.bookie.entrylog.EntryLogFormat;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.ListedFile;
import io.daybook.bookie.entrylog.ListedFiles;
import io.daybook.bookie.storage.AdoptedRuns;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** The entry logs of a stopped bookie: the union of the files that its manifest lists and the files on disk. */
public final class EntryLogFiles {
    private final StoppedBookie bookie;
    private final ListedFiles manifest;
    private final List<EntryFile> files = new ArrayList<>();

    /**
     * One entry log.
     *
     * @param path the file's path, or null if the file is missing
     * @param listing the manifest's entry for the file, or null if the manifest does not list it
     */
    public record EntryFile(
            long number, @Nullable Path path, @Nullable ListedFile listing) {}

    /** Receives the blocks of an entry log. */
    public interface BlockReceiver {

        /**
         * Receives one block.
         *
         * @param runs the runs of entries in the block
         * @param block the block's bytes, which are only borrowed; null if they are unreadable or fail their checks
         */
        void accept(List<EntryRun> runs, @Nullable ByteBuf block);
    }

    private EntryLogFiles(StoppedBookie bookie, ListedFiles manifest) {
        this.bookie = bookie;
        this.manifest = manifest;
    }

    public static EntryLogFiles of(StoppedBookie bookie) {
        List<Path> directories = bookie.config().layout().allData().stream()
                .map(data -> new Layout(data, data).entries())
                .toList();
        EntryLogFiles found = new EntryLogFiles(
                bookie, bookie.await(() -> ListedFiles.read(directories, bookie.disk(), bookie.loop())));
        TreeMap<Long, Path> onDisk = new TreeMap<>();
        for (Path directory : directories) {
            for (String name : bookie.await(() -> bookie.disk().list(directory, bookie.loop()))) {
                long number = Layout.entryLogNumber(name);
                if (number > 0) {
                    onDisk.put(number, Layout.file(directory, name));
                }
            }
        }
        TreeMap<Long, EntryFile> all = new TreeMap<>();
        onDisk.forEach((number, path) -> all.put(number, new EntryFile(number, path, null)));
        found.manifest
                .files()
                .forEach(listed ->
                        all.put(listed.number(), new EntryFile(listed.number(), onDisk.get(listed.number()), listed)));
        found.files.addAll(all.values());
        return found;
    }

    public ListedFiles manifest() {
        return manifest;
    }

    /** Returns all files, in ascending order of their numbers. */
    public List<EntryFile> all() {
        return files;
    }

    /**
     * Returns the files that the bookie would use at startup: those in the manifest, or all if there is no manifest.
     */
    public List<EntryFile> inUse() {
        return manifest.copies() == 0
                ? files
                : files.stream().filter(file -> file.listing() != null).toList();
    }

    /** Reads the file's table of contents in the same way as the bookie does at startup. */
    public FileContents contents(EntryFile file) {
        Path path = file.path();
        return path == null
                ? FileContents.lost(file.number())
                : bookie.await(
                        () -> EntryLogFile.contents(bookie.disk(), path, file.number(), file.listing(), bookie.loop()));
    }

    /** Reads and verifies every block of {@code contents}, and passes the blocks to {@code receiver} in order. */
    public void forEachBlock(EntryFile file, FileContents contents, BlockReceiver receiver) {
        Path path = file.path();
        if (path == null || contents.runs().isEmpty()) {
            return;
        }
        DiskFile opened = bookie.await(() -> bookie.disk().open(path, Access.READ, bookie.loop()));
        try {
            List<EntryRun> runs = contents.runsInFileOrder();
            int from = 0;
            for (int i = 1; i <= runs.size(); i++) {
                if (i == runs.size()
                        || runs.get(i).blockOffset() != runs.get(from).blockOffset()) {
                    receiver.accept(runs.subList(from, i), read(opened, runs.get(from)));
                    from = i;
                }
            }
        } finally {
            bookie.await(opened::close);
        }
    }

    private @Nullable ByteBuf read(DiskFile file, EntryRun run) {
        ByteBuf block = Unpooled.buffer(run.blockLength());
        try {
            bookie.await(() -> EntryLogFile.readFully(file, run.blockOffset(), run.blockLength(), block));
        } catch (CompletionException unreadable) {
            // A read error, such as a bad sector, is reported like a checksum failure.
            return null;
        }
        String damage = run.isAdopted()
                ? AdoptedRuns.convert(run, block, 0, run.position())
                : EntryLogFormat.verifyBlock(block, 0, run.file(), run.blockOffset());
        return damage == null ? block : null;
    }
}
