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
 * The {@link Host} of a bookie that runs as its own process.
 *
 * <p>A fatal storage failure normally halts the process. There is one exception: the bookie has several storage
 * directories, and the first one fails. That directory holds the index, so the running bookie cannot continue. Instead,
 * the bookie is restarted in the same process, on the directories that {@link #survivingDirectories} returns.
 */
final class BookieHost implements Host {
    private static final Logger LOG = LoggerFactory.getLogger(BookieHost.class);
    private static final int PROBE_BYTES = 4096;

    private final Host process = JvmHost.halting(new SecureEntropy());
    private final Layout directories;
    private final CompletableFuture<List<Path>> survivingDirectories = new CompletableFuture<>();

    BookieHost(Layout directories) {
        this.directories = directories;
    }

    /** Returns a future that completes with the working storage directories if the bookie must restart on them. */
    CompletableFuture<List<Path>> survivingDirectories() {
        return survivingDirectories;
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
                directories.allData().stream().filter(BookieHost::isWorking).toList();
        if (status == BookieServer.EXIT_STORAGE_FAILED
                && !working.isEmpty()
                && !working.contains(directories.data())
                && directories.allJournals().stream().allMatch(BookieHost::isWorking)) {
            LOG.error(
                    "storage directory {} has failed: {}. The bookie restarts without it, and its entries are re-replicated from other bookies. Stop the bookie, replace the disk, run 'daybook bookie rejoin BOOKIE --config bookie.yaml', and start it. To start it without checking the other copies, use --set bookie.accept-data-loss=true",
                    directories.data(),
                    reason);
            survivingDirectories.complete(working);
        } else {
            process.exit(status, reason);
        }
    }

    /** Tests a directory by writing a file to it. A full disk counts as working. */
    private static boolean isWorking(Path directory) {
        Path probe = directory.resolve("trial.new");
        try (FileChannel file = FileChannel.open(probe, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(PROBE_BYTES));
            file.force(true);
            Files.delete(probe);
            return true;
        } catch (IOException failure) {
            return isFull(directory);
        }
    }

    private static boolean isFull(Path directory) {
        try {
            return Files.getFileStore(directory).getUsableSpace() < 2 * PROBE_BYTES;
        } catch (IOException dead) {
            return false;
        }
    }
}
