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

/**
 * Read-only access to the directories of a stopped bookie.
 *
 * <p>It holds shared locks on the directories, so the bookie cannot start until this object is closed. Nothing in the
 * directories is changed, and no lock file is created.
 */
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

    /** Opens the directories without checking or locking them, for files that can be read while the bookie runs. */
    public static StoppedBookie openUnlocked(BookieConfig config) {
        return new StoppedBookie(config);
    }

    /**
     * Opens and locks the directories.
     *
     * @throws UnusableDirectoryException if a directory is missing, unreadable or in use, or holds BookKeeper's data
     */
    public static StoppedBookie open(BookieConfig config) throws IOException {
        for (Path directory : config.layout().all()) {
            if (!Files.isDirectory(directory)) {
                throw new UnusableDirectoryException(
                        Reason.NOT_FOUND,
                        "there is no directory %s; specify the bookie's directories with --journal and --data, or its configuration with --config"
                                .formatted(directory));
            }
            IOException problem = listingError(directory);
            if (problem != null) {
                throw new UnusableDirectoryException(
                        Reason.UNREADABLE,
                        "directory %s cannot be read: %s; correct its permissions, or omit it if its disk has failed"
                                .formatted(directory, FileReason.of(problem)),
                        problem);
            }
        }
        return openRemaining(config);
    }

    /** Opens and locks the directories like {@link #open}, but tolerates missing and unreadable ones. */
    public static StoppedBookie openRemaining(BookieConfig config) throws IOException {
        BookKeeperDirectories.first(config.layout().all()).ifPresent(stock -> {
            throw new UnusableDirectoryException(
                    Reason.BOOKKEEPER_DATA,
                    "%s holds the data of a BookKeeper bookie; inspect it with 'bookkeeper shell'".formatted(stock));
        });
        StoppedBookie stopped = new StoppedBookie(config);
        try {
            for (Path directory : stopped.layout.all()) {
                stopped.lockShared(directory);
            }
            return stopped;
        } catch (IOException | UnusableDirectoryException inUse) {
            stopped.close();
            throw inUse;
        }
    }

    private static List<Path> readable(List<Path> directories) {
        List<Path> remaining = directories.stream()
                .filter(directory -> listingError(directory) == null)
                .toList();
        return remaining.isEmpty() ? directories : remaining;
    }

    /** Returns the error from listing {@code directory}, or null if the directory is readable or does not exist. */
    public static @Nullable IOException listingError(Path directory) {
        for (Path path : List.of(directory, directory.resolve("current"))) {
            try (Stream<Path> names = Files.list(path)) {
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

    /** Takes a shared lock on the directory. This fails if a running bookie holds its exclusive lock. */
    private void lockShared(Path directory) throws IOException {
        Path file = Layout.lock(directory);
        if (!Files.exists(file)) {
            // Without a lock file, no bookie has run in this directory since it was copied.
            return;
        }
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        locks.add(channel);
        boolean free;
        try {
            free = channel.tryLock(0, Long.MAX_VALUE, true) != null;
        } catch (OverlappingFileLockException heldByThisProcess) {
            free = false;
        }
        if (!free) {
            throw new UnusableDirectoryException(
                    Reason.IN_USE,
                    "a bookie is running on %s and may change its files; stop it first".formatted(directory));
        }
    }

    public BookieConfig config() {
        return config;
    }

    /** Returns the directories that the bookie would use at startup. Unreadable ones are omitted if others remain. */
    public Layout layout() {
        return layout;
    }

    public FileDisk disk() {
        return disk;
    }

    /** Returns the loop on which files are read. */
    public Loop loop() {
        return loop;
    }

    /** Runs {@code step} on the loop, and blocks until its result is available. */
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
