package io.daybook.bookie.entrylog;

import io.daybook.base.exec.Futures;
import io.daybook.base.seam.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which entry log directories are writable.
 *
 * <p>After a disk failure, a directory receives no more writes until the next restart, because the outcome of a failed
 * write is unknown. Its existing files are still read where possible. The bookie cannot continue without the first
 * directory, whose disk also holds the index.
 *
 * <p>Thread safety: may be queried from any loop. Only the flush loop marks a directory as failed.
 */
final class EntryDirectories {
    private static final Logger LOG = LoggerFactory.getLogger(EntryDirectories.class);

    private final List<Path> all;
    private volatile List<Path> writable;
    // Used only on the flush loop.
    private Runnable onFailure = () -> {};

    EntryDirectories(List<Path> all) {
        this.all = List.copyOf(all);
        this.writable = this.all;
    }

    List<Path> all() {
        return all;
    }

    /** Returns the writable directories, which always include the first directory. */
    List<Path> writable() {
        return writable;
    }

    boolean isWritable(Path directory) {
        return writable.contains(directory);
    }

    /** Sets the listener that is called on the flush loop when a directory has failed. */
    void onFailure(Runnable listener) {
        onFailure = listener;
    }

    /** Returns the directory for a new file with the given number, chosen round-robin. */
    Path directoryFor(long number) {
        List<Path> current = writable;
        return current.get((int) (number % current.size()));
    }

    /**
     * Excludes a directory from further writes after a write or sync in it has failed.
     *
     * @return whether the bookie can continue with the other directories; false for the first directory, for a full
     *     disk, which may recover, and for failures that are not I/O errors
     */
    boolean markFailed(Path directory, Throwable failure) {
        if (directory.equals(all.get(0)) || !isDiskFailure(failure)) {
            return false;
        }
        if (isWritable(directory)) {
            writable = writable.stream().filter(each -> !each.equals(directory)).toList();
            LOG.error(
                    "storage directory {} has failed and is not written to any more: {}. The bookie continues with the other directories, and entries that cannot be read are re-replicated from other bookies. Stop the bookie, replace the disk, run 'daybook bookie rejoin BOOKIE --config bookie.yaml', and start it. To start it without checking the other copies, use --set bookie.accept-data-loss=true",
                    Objects.requireNonNullElse(directory.getParent(), directory),
                    Futures.cause(failure).toString());
            onFailure.run();
        }
        return true;
    }

    /** Returns whether the failure is an I/O error other than a full disk. */
    static boolean isDiskFailure(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        return cause instanceof IOException && !(cause instanceof DiskFullException);
    }
}
