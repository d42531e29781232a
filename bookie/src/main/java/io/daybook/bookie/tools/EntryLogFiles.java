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
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** The entry-log files of a stopped bookie: those that its manifest lists, and those that are there. */
public final class EntryLogFiles {
    private final StoppedBookie bookie;
    private final ListedFiles manifest;
    private final List<EntryFile> files = new ArrayList<>();

    /**
     * One file.
     *
     * @param path null if it is missing
     * @param listing what the manifest says of it; null if that does not list it
     */
    public record EntryFile(
            long number, @Nullable Path path, @Nullable ListedFile listing) {}

    /** Takes the blocks of a file. */
    public interface BlockReceiver {

        /**
         * One block.
         *
         * @param runs what stands in it
         * @param block its bytes, borrowed; null if they fail their checks or cannot be read
         */
        void accept(List<EntryRun> runs, @Nullable ByteBuf block);
    }

    private EntryLogFiles(StoppedBookie bookie, ListedFiles manifest) {
        this.bookie = bookie;
        this.manifest = manifest;
    }

    public static EntryLogFiles of(StoppedBookie bookie) {
        List<Path> folders = bookie.config().layout().allData().stream()
                .map(data -> new Layout(data, data).entries())
                .toList();
        EntryLogFiles found =
                new EntryLogFiles(bookie, bookie.await(() -> ListedFiles.read(folders, bookie.disk(), bookie.loop())));
        TreeMap<Long, Path> there = new TreeMap<>();
        for (Path folder : folders) {
            for (String name : bookie.await(() -> bookie.disk().list(folder, bookie.loop()))) {
                long number = Layout.entryLogNumber(name);
                if (number > 0) {
                    there.put(number, Layout.file(folder, name));
                }
            }
        }
        TreeMap<Long, EntryFile> all = new TreeMap<>();
        there.forEach((number, path) -> all.put(number, new EntryFile(number, path, null)));
        found.manifest
                .files()
                .forEach(listed ->
                        all.put(listed.number(), new EntryFile(listed.number(), there.get(listed.number()), listed)));
        found.files.addAll(all.values());
        return found;
    }

    public ListedFiles manifest() {
        return manifest;
    }

    /** Ascending by number. */
    public List<EntryFile> all() {
        return files;
    }

    /** Those that a start would use: without a manifest that is every file. */
    public List<EntryFile> inUse() {
        return manifest.copies() == 0
                ? files
                : files.stream().filter(file -> file.listing() != null).toList();
    }

    /** What the file holds, as a start would find out. */
    public FileContents contents(EntryFile file) {
        Path path = file.path();
        return path == null
                ? FileContents.lost(file.number())
                : bookie.await(
                        () -> EntryLogFile.contents(bookie.disk(), path, file.number(), file.listing(), bookie.loop()));
    }

    /** Hands over every block of {@code contents}, in order, and checks it. */
    public void eachBlock(EntryFile file, FileContents contents, BlockReceiver receiver) {
        Path path = file.path();
        if (path == null || contents.runs().isEmpty()) {
            return;
        }
        DiskFile opened = bookie.await(() -> bookie.disk().open(path, Access.READ, bookie.loop()));
        try {
            List<EntryRun> runs = contents.runs();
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
        } catch (CompletionException unreadable) { // bad sectors: told as damage, like bytes that are wrong
            return null;
        }
        return EntryLogFormat.problem(block, 0, run.file(), run.blockOffset()) == null ? block : null;
    }
}
