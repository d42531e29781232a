package io.daybook.benchmarks.compare;

import io.daybook.base.error.FileReason;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.exec.Threads;
import io.daybook.base.file.FileTrees;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.compare.ComparisonAborted.Reason;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Gives each step of a comparison a temporary directory, and deletes it afterwards. It aborts the step if this process
 * is interrupted or the disk is about to fill up.
 *
 * <p>Thread safety: for use by one thread. A second thread watches the free space.
 */
public final class ComparisonWorkspace {
    private static final long WATCH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final Path parent;
    private final BooleanSupplier interrupted;
    // Stops the processes of the current step.
    private final ShutdownActions abort = new ShutdownActions();

    private volatile boolean diskFull;

    /** A step that keeps its files in the given directory. */
    public interface Step<T> {
        T run(Path directory) throws IOException;
    }

    public ComparisonWorkspace(Path parent, BooleanSupplier interrupted) {
        this.parent = parent;
        this.interrupted = interrupted;
        Threads.onExit(abort::run);
    }

    /** Registers an action that stops processes of the current step. */
    public void onAbort(Runnable action) {
        abort.add(action);
    }

    /** Aborts the comparison unless the disk has {@code bytes} of free space. */
    public void requireSpace(long bytes) throws IOException {
        long free = Files.getFileStore(parent).getUsableSpace();
        if (free < bytes) {
            throw new ComparisonAborted(
                    Reason.TOO_LITTLE_SPACE,
                    "a run may need %,.1f GB, but the disk of %s has only %,.1f GB free; shorten the run, or choose another disk with --data"
                            .formatted(bytes / 1e9, parent, free / 1e9));
        }
    }

    public <T> T run(Step<T> step) throws IOException {
        checkNotAborted();
        Path directory = Files.createTempDirectory(parent, "daybook-compare-");
        try (ThreadLoop watcher = ThreadLoop.start("db-bench-space", SystemClock.INSTANCE)) {
            watcher.execute(() -> watchSpace(watcher));
            T result = step.run(directory);
            checkNotAborted();
            return result;
        } catch (IOException | RuntimeException failed) {
            // An abort stops the child processes. In that case, report the reason for the abort and not this failure.
            if (!(failed instanceof ComparisonAborted)) {
                checkNotAborted();
            }
            throw failed;
        } finally {
            abort.clear();
            delete(directory);
        }
    }

    private void watchSpace(ThreadLoop watcher) {
        if (parent.toFile().getUsableSpace() < DataDisk.RESERVE_BYTES / 2) {
            diskFull = true;
            abort.run();
        } else {
            watcher.schedule(WATCH_INTERVAL_NANOS, () -> watchSpace(watcher));
        }
    }

    private void checkNotAborted() {
        if (diskFull) {
            throw new ComparisonAborted(
                    Reason.DISK_FULL,
                    "the run was stopped because the disk of %s was almost full; shorten the run, or choose another disk with --data"
                            .formatted(parent));
        }
        if (interrupted.getAsBoolean() || abort.shuttingDown()) {
            String message = "interrupted; there is no result";
            // Print the message here, because the process exits as soon as the command has cleaned up.
            System.err.println("daybook: " + message);
            throw new ComparisonAborted(Reason.INTERRUPTED, message);
        }
    }

    private void delete(Path directory) {
        try (FileChannel parentDirectory = FileChannel.open(parent)) {
            FileTrees.delete(directory);
            // The sync makes the file system free the blocks now, and not during the next system's run.
            parentDirectory.force(true);
        } catch (IOException e) {
            System.err.println(
                    "daybook: cannot remove %s (%s); remove it manually".formatted(directory, FileReason.of(e)));
        }
    }
}
