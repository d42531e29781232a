package io.daybook.zookeeper;

import io.daybook.base.error.FileReason;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.persistence.Util;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the snapshots and transaction logs that a ZooKeeper server no longer needs, at startup and then every hour.
 * ZooKeeper's own purge task is not used, because it prints each file to standard output, where scripts expect a
 * command's results.
 */
final class SnapshotPurger implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotPurger.class);
    private static final int SNAPSHOTS_RETAINED = 3;
    private static final Duration PURGE_INTERVAL = Duration.ofHours(1);

    private final FileTxnSnapLog files;
    private final ThreadLoop thread = ThreadLoop.start("db-zookeeper-files", SystemClock.INSTANCE);

    /**
     * @param files the server's storage, which must have snapshots and logs in the same directory
     */
    SnapshotPurger(FileTxnSnapLog files) {
        this.files = files;
    }

    /** Starts purging. The server must be running. */
    void start() {
        thread.execute(this::purgeAndReschedule);
    }

    private void purgeAndReschedule() {
        try {
            purge();
        } catch (IOException e) {
            LOG.warn(
                    "cannot delete old ZooKeeper files in {}, will retry in an hour: {}",
                    files.getSnapDir(),
                    FileReason.of(e));
        }
        thread.schedule(PURGE_INTERVAL.toNanos(), this::purgeAndReschedule);
    }

    private void purge() throws IOException {
        List<File> retained = files.findNValidSnapshots(SNAPSHOTS_RETAINED);
        if (retained.size() < SNAPSHOTS_RETAINED) {
            return;
        }
        long oldest = retained.stream()
                .mapToLong(snapshot -> Util.getZxidFromName(snapshot.getName(), "snapshot"))
                .min()
                .orElseThrow();
        // This includes the log that was started before the oldest retained snapshot.
        Set<File> needed = Set.of(files.getSnapshotLogs(oldest));
        for (File file : Objects.requireNonNullElse(files.getSnapDir().listFiles(), new File[0])) {
            String name = file.getName();
            boolean old = Util.isSnapshotFileName(name)
                    ? Util.getZxidFromName(name, "snapshot") < oldest
                    : Util.isLogFileName(name) && Util.getZxidFromName(name, "log") < oldest && !needed.contains(file);
            if (old) {
                Files.deleteIfExists(file.toPath());
            }
        }
    }

    @Override
    public void close() {
        thread.close();
    }
}
