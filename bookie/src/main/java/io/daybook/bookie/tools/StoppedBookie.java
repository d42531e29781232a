package io.daybook.bookie.tools;

import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.disk.FileDisk;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.tools.UnusableDirectoryException.Reason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The directories of a bookie that does not run, and cannot start until this is closed. For reading; nothing in them is changed, not even a lock file made. */
public final class StoppedBookie implements AutoCloseable {
    private final BookieConfig config;
    private final Layout layout;
    private final ThreadLoop loop = ThreadLoop.start("inspect", SystemClock.INSTANCE);
    private final FileDisk disk = new FileDisk(List.of(loop));
    private final List<FileChannel> locks = new ArrayList<>();

    private StoppedBookie(BookieConfig config) {
        this.config = config;
        this.layout = Layout.of(
                readable(config.layout().allJournals()),
                readable(config.layout().allData()));
    }

    /** For what can be read of a running one too; nothing is checked, and nobody kept out. */
    public static StoppedBookie evenRunning(BookieConfig config) {
        return new StoppedBookie(config);
    }

    /** Fails the command if one of the directories is missing, in use, or not ours. */
    public static StoppedBookie open(BookieConfig config) throws IOException {
        for (Path directory : config.layout().all()) {
            if (!Files.isDirectory(directory)) {
                throw new UnusableDirectoryException(
                        Reason.NOT_FOUND,
                        "there is no directory %s; name the bookie's with --journal and --data, or its configuration with --config"
                                .formatted(directory));
            }
            IOException problem = unreadable(directory);
            if (problem != null) {
                throw new UnusableDirectoryException(
                        Reason.UNREADABLE,
                        "directory %s cannot be read: %s; correct its rights, or leave it out if its disk is dead"
                                .formatted(directory, FileReason.of(problem)),
                        problem);
            }
        }
        return openRest(config);
    }

    /** The same for a bookie that may have lost directories. */
    public static StoppedBookie openRest(BookieConfig config) throws IOException {
        BookKeeperDirectories.first(config.layout().all()).ifPresent(stock -> {
            throw new UnusableDirectoryException(
                    Reason.BOOKKEEPER_DATA,
                    "%s holds the data of a BookKeeper bookie; look at it with 'bookkeeper shell'".formatted(stock));
        });
        StoppedBookie stopped = new StoppedBookie(config);
        try {
            for (Path directory : stopped.layout.all()) {
                stopped.keepOut(directory);
            }
            return stopped;
        } catch (IOException | UnusableDirectoryException inUse) {
            stopped.close();
            throw inUse;
        }
    }

    private static List<Path> readable(List<Path> several) {
        List<Path> rest = several.stream()
                .filter(directory -> unreadable(directory) == null)
                .toList();
        return rest.isEmpty() ? several : rest;
    }

    /** Why nobody can tell whose {@code directory} is, null if one can; it may be missing. */
    public static @Nullable IOException unreadable(Path directory) {
        for (Path folder : List.of(directory, directory.resolve("current"))) {
            try (Stream<Path> names = Files.list(folder)) {
                names.forEach(name -> {});
            } catch (NoSuchFileException missing) {
                return null;
            } catch (UncheckedIOException broken) {
                return broken.getCause();
            } catch (IOException broken) {
                return broken;
            }
        }
        return null;
    }

    /** A running bookie has its lock file to itself; readers share it. */
    private void keepOut(Path directory) throws IOException {
        Path file = Layout.lock(directory);
        if (!Files.exists(file)) {
            return; // no bookie has run there since it was copied
        }
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        locks.add(channel);
        boolean free;
        try {
            free = channel.tryLock(0, Long.MAX_VALUE, true) != null;
        } catch (OverlappingFileLockException ofThisProcess) {
            free = false;
        }
        if (!free) {
            throw new UnusableDirectoryException(
                    Reason.IN_USE,
                    "a bookie is running on %s and changes its files meanwhile; stop it first".formatted(directory));
        }
    }

    public BookieConfig config() {
        return config;
    }

    /** The directories that a start would take: of several it leaves out those that cannot be read. */
    public Layout layout() {
        return layout;
    }

    public FileDisk disk() {
        return disk;
    }

    /** The loop on which files are read. */
    public Loop loop() {
        return loop;
    }

    /** Takes {@code step} on the loop and waits for what comes of it. */
    public <T> T await(Supplier<? extends CompletionStage<T>> step) {
        Promise<T> done = loop.promise();
        loop.execute(() -> done.follow(step.get()));
        return done.join();
    }

    @Override
    public void close() throws IOException {
        loop.close();
        for (FileChannel lock : locks) {
            lock.close();
        }
    }
}
