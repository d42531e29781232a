package io.daybook.sim;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The directory tree of a {@link SimDisk}. */
final class SimTree {
    private final SimDirectory root = new SimDirectory();

    /** Returns the {@link SimInode} or {@link SimDirectory} at {@code path}, or null if there is none. */
    @Nullable
    Object find(Path path) {
        Object at = root;
        for (Path step : path.normalize()) {
            if (!(at instanceof SimDirectory directory)) {
                return null;
            }
            at = directory.get(step.toString());
        }
        return at;
    }

    /** Creates {@code directory} and its missing parents. */
    void makeDirectories(Path directory) throws IOException {
        SimDirectory at = root;
        for (Path step : directory.normalize()) {
            Object next = at.get(step.toString());
            if (next == null) {
                next = new SimDirectory();
                at.put(step.toString(), next);
            }
            if (!(next instanceof SimDirectory below)) {
                throw new FileAlreadyExistsException(directory.toString());
            }
            at = below;
        }
    }

    /** Returns the directory that contains {@code file}. */
    SimDirectory parent(Path file) throws IOException {
        Path parent = file.normalize().getParent();
        Object found = parent == null ? root : find(parent);
        if (found instanceof SimDirectory directory) {
            return directory;
        }
        throw new NoSuchFileException(String.valueOf(parent));
    }

    static String name(Path file) {
        return String.valueOf(file.normalize().getFileName());
    }

    /** Returns the number of visible names of a file. */
    int linkCount(SimInode inode) {
        int count = 0;
        for (SimDirectory directory : directories()) {
            for (Object entry : directory.entries()) {
                count += entry == inode ? 1 : 0;
            }
        }
        return count;
    }

    /** Returns the visible files at or below {@code path}. A file with several names is returned once. */
    Set<SimInode> visibleInodes(Path path) {
        Set<SimInode> found = new LinkedHashSet<>();
        collectVisible(find(path), found);
        return found;
    }

    private static void collectVisible(@Nullable Object entry, Set<SimInode> found) {
        if (entry instanceof SimInode inode) {
            found.add(inode);
        } else if (entry instanceof SimDirectory directory) {
            directory.entries().forEach(child -> collectVisible(child, found));
        }
    }

    /** Returns all visible or durable files, without duplicates and in a deterministic order. */
    Set<SimInode> inodes() {
        Set<SimInode> found = new LinkedHashSet<>();
        for (SimDirectory directory : directories()) {
            collect(directory.entries(), found);
            collect(directory.durableEntries(), found);
        }
        return found;
    }

    /**
     * Simulates a power failure. {@code outcome} determines which pending changes each directory keeps. Files that
     * become unreachable are lost.
     */
    void crash(SimDisk.CrashOutcome outcome, SimRandom random) {
        Set<SimDirectory> all = directories();
        all.forEach(directory -> directory.crash(outcome, random));
        all.forEach(SimDirectory::revertToDurable);
    }

    private static void collect(Iterable<Object> entries, Set<SimInode> found) {
        for (Object entry : entries) {
            if (entry instanceof SimInode inode) {
                found.add(inode);
            }
        }
    }

    private Set<SimDirectory> directories() {
        Set<SimDirectory> found = new LinkedHashSet<>();
        directories(root, found);
        return found;
    }

    private static void directories(SimDirectory at, Set<SimDirectory> found) {
        if (!found.add(at)) {
            return;
        }
        for (Object entry : at.entries()) {
            if (entry instanceof SimDirectory below) {
                directories(below, found);
            }
        }
        for (Object entry : at.durableEntries()) {
            if (entry instanceof SimDirectory below) {
                directories(below, found);
            }
        }
    }
}
