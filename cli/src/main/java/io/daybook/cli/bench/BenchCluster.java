package io.daybook.cli.bench;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Threads;
import io.daybook.base.file.FileTrees;
import io.daybook.benchmarks.load.LocalCluster;
import io.daybook.benchmarks.load.Servers;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.DevDiscovery;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ProgramInfo;
import io.daybook.ledger.Replication;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that a benchmark runs on: an existing one, or a temporary one that is deleted on {@link #close}.
 *
 * @param uri the metadata URI
 * @param servers the server processes, as far as they are known
 * @param directory the data directory of a temporary cluster, or null for an existing cluster
 */
record BenchCluster(String uri, Servers servers, @Nullable Path directory) implements AutoCloseable {
    private static final int BOOKIES_MIN = 3;
    // Each bookie is a separate JVM.
    private static final int BOOKIES_MAX = 20;
    // With less free space than this, a bookie may start in read-only mode.
    private static final DataSize FREE_SPACE_MIN = DataSize.gibibytes(1);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);

    /**
     * Returns the cluster at {@code uri}. If {@code uri} is null, starts a temporary cluster in a new directory under
     * {@code parent}.
     *
     * @param pids the process ids of the existing cluster's servers, if the caller knows them
     * @param replication the replication of the benchmark's ledgers
     * @param volume the bytes that are written before the measurement starts, not counting replicas
     */
    static BenchCluster open(
            @Nullable String uri, List<Long> pids, @Nullable Path parent, Replication replication, long volume)
            throws IOException {
        if (uri != null && !pids.isEmpty()) {
            return new BenchCluster(uri, Servers.of(pids), null);
        }
        if (uri != null) {
            DevDiscovery.Endpoints dev = DevDiscovery.running();
            Servers servers =
                    dev != null && dev.metadata().equals(uri) ? Servers.of(List.of(dev.pid())) : Servers.UNKNOWN;
            return new BenchCluster(uri, servers, null);
        }
        int bookies = bookies(replication);
        checkFreeSpace(parent == null ? Path.of(System.getProperty("java.io.tmpdir")) : parent, replication, volume);
        Path directory = parent == null
                ? Files.createTempDirectory("daybook-bench-")
                : Files.createTempDirectory(parent, "daybook-bench-");
        System.err.println("starting a temporary cluster of %d bookie processes in %s".formatted(bookies, directory));
        LocalCluster cluster = new LocalCluster(directory, ProgramInfo.MAIN_CLASS, bookies);
        Threads.onExit(() -> abortOnExit(cluster));
        boolean started = false;
        try {
            cluster.start(Connection::init);
            started = true;
            return new BenchCluster(cluster.uri(), cluster, directory);
        } finally {
            if (!started) {
                stopAndDelete(cluster, directory);
            }
        }
    }

    /** Returns the number of bookies that a temporary cluster needs for {@code replication}. */
    static int bookies(Replication replication) {
        if (replication.ensemble() > BOOKIES_MAX) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--replication %s needs %d bookies, but a temporary cluster has at most %d; use a smaller ensemble, or select an existing cluster with --metadata"
                            .formatted(replication, replication.ensemble(), BOOKIES_MAX));
        }
        return Math.max(BOOKIES_MIN, replication.ensemble());
    }

    private static void checkFreeSpace(Path parent, Replication replication, long volume) throws IOException {
        long freeBytes = Files.getFileStore(parent).getUsableSpace();
        double neededBytes = FREE_SPACE_MIN.bytes() + (double) volume * replication.writeQuorum();
        if (freeBytes < neededBytes) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "the temporary cluster needs %,.0f MB for this benchmark, but the disk of %s has only %,d MB free; choose a directory on another disk with --data%s"
                            .formatted(
                                    Math.ceil(neededBytes / 1e6),
                                    parent,
                                    freeBytes / 1_000_000,
                                    volume > 0 ? ", or use a smaller --volume" : ""));
        }
    }

    /**
     * Shutdown hook. Waits for the cluster to be closed, because the workload and its client may need the servers until
     * they have stopped.
     */
    private static void abortOnExit(LocalCluster cluster) {
        try {
            cluster.cancelStart();
            cluster.awaitClosed(SHUTDOWN_TIMEOUT);
        } catch (InterruptedException e) {
            System.err.println("daybook: interrupted during shutdown; exiting anyway");
        }
    }

    boolean isTemporary() {
        return directory != null;
    }

    /** Returns a short description of the cluster for the report. */
    String description() {
        return isTemporary() ? "temporary, %d bookies".formatted(servers.pids().size()) : uri;
    }

    @Override
    public void close() {
        stopAndDelete(servers, directory);
    }

    private static void stopAndDelete(Servers servers, @Nullable Path directory) {
        servers.close();
        if (directory != null) {
            try {
                FileTrees.delete(directory);
            } catch (IOException e) {
                System.err.println(
                        "daybook: cannot remove %s (%s); remove it manually".formatted(directory, FileReason.of(e)));
            }
        }
    }
}
