package io.daybook.cli.bookie;

import io.daybook.base.seam.Host;
import io.daybook.base.seam.JvmHost;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.server.BookieServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The process of a bookie. When disks fail, it ends; but where only the first of several storage directories is dead, without which no bookie runs since it has the index,
 * {@link #left} tells with which ones the bookie can start again.
 */
final class BookieHost implements Host {
    private static final Logger LOG = LoggerFactory.getLogger(BookieHost.class);
    private static final int TRIAL_BYTES = 4096;

    private final Host process = JvmHost.halting(new SecureEntropy());
    private final Layout directories;
    private final CompletableFuture<List<Path>> left = new CompletableFuture<>();

    BookieHost(Layout directories) {
        this.directories = directories;
    }

    /** Completes with the storage directories that work, should the others make the bookie stop. */
    CompletableFuture<List<Path>> left() {
        return left;
    }

    @Override
    public long bootId() {
        return process.bootId();
    }

    @Override
    public long filesMax() {
        return process.filesMax();
    }

    @Override
    public void exit(int status, String reason) {
        List<Path> working =
                directories.allData().stream().filter(BookieHost::works).toList();
        if (status == BookieServer.EXIT_STORAGE_FAILED
                && !working.isEmpty()
                && !working.contains(directories.data())
                && directories.allJournals().stream().allMatch(BookieHost::works)) {
            LOG.error(
                    "storage directory {} has failed: {}. The bookie starts again without it, and copies of what it had are asked of other bookies. Replace the disk, then restart the bookie with bookie.accept-data-loss",
                    directories.data(),
                    reason);
            left.complete(working);
        } else {
            process.exit(status, reason);
        }
    }

    /** Found out by writing; a full disk is no dead one. */
    private static boolean works(Path directory) {
        Path trial = directory.resolve("trial.new");
        try (FileChannel file = FileChannel.open(trial, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(TRIAL_BYTES));
            file.force(true);
            Files.delete(trial);
            return true;
        } catch (IOException failure) {
            return isFull(directory);
        }
    }

    private static boolean isFull(Path directory) {
        try {
            return Files.getFileStore(directory).getUsableSpace() < 2 * TRIAL_BYTES;
        } catch (IOException dead) {
            return false;
        }
    }
}
