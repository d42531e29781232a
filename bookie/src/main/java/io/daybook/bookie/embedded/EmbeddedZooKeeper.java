package io.daybook.bookie.embedded;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.JvmHost;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.disk.DirectoryLock;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.server.ContainerManager;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.persistence.FileTxnLog;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.util.ServiceUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ZooKeeper server in this process, reachable from this machine only: for tests, tutorials, {@code dev} and {@code zookeeper}.
 *
 * <p>What it knows outlives it: a server started again on the same directory goes on where the last one ended, even after a crash.
 *
 * <p>A server that loses one of its threads, as it does when its disk is full, ends altogether: who depends on it asks {@link #ended}.
 *
 * <p><b>Threads.</b> {@link #start} and {@link #close} block until the server runs, or has let go of its port. The server brings its own threads.
 */
public final class EmbeddedZooKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedZooKeeper.class);
    private static final String LOOPBACK = "127.0.0.1";
    private static final String DEFAULT_ROOT = "/ledgers";
    private static final int TICK_MILLIS = 500; // sessions end at multiples of it
    private static final int SESSION_MILLIS_MIN = 1000;
    private static final int SESSION_MILLIS_MAX = 60_000;
    private static final int LOG_STEP_BYTES = 1 << 20; // by which its log grows; the default is 64 MiB
    private static final int CONTAINER_CHECK_MILLIS = 60_000;
    private static final int CONTAINERS_PER_MINUTE = 10_000;
    private static final int FILES_OWN = 30; // logs, snapshots, selectors
    private static final int CONNECTIONS_MIN = 10;
    private static final int CONNECTIONS_MAX = 100_000;

    private final Path directory;
    private final DirectoryLock lock;
    private final FileTxnSnapLog files;
    private final NIOServerCnxnFactory connections;
    private final HostPort address;
    private final Server server;
    private final OldSnapshots old;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private volatile boolean closing;

    private EmbeddedZooKeeper(Path directory, DirectoryLock lock, int port, int clientsMax) throws IOException {
        this.directory = directory;
        this.lock = lock;
        File data = directory.resolve("data").toAbsolutePath().toFile();
        this.files = new FileTxnSnapLog(data, data);
        this.connections = new NIOServerCnxnFactory();
        connections.configure(new InetSocketAddress(LOOPBACK, port), clientsMax);
        this.address = new HostPort(LOOPBACK, connections.getLocalPort());
        this.server = new Server(files, connections::stop);
        this.old = new OldSnapshots(files);
    }

    /**
     * Starts a server. Fails with {@link BookieException.Refused}, leaving no server behind.
     *
     * @param directory where it keeps its data; made if missing
     * @param port to listen on, 0 for any free one
     */
    public static EmbeddedZooKeeper start(Path directory, int port) {
        return start(directory, port, JvmHost.filesLeft());
    }

    /** As above, for one that may have only {@code files} files open, connections included. */
    static EmbeddedZooKeeper start(Path directory, int port, long files) {
        checkFree("ZooKeeper", port);
        DirectoryLock lock = DirectoryLock.acquire(directory, "ZooKeeper server");
        ServiceUtils.setSystemExitProcedure(ServiceUtils.LOG_ONLY); // the process is not the server's to end
        FileTxnLog.setPreallocSize(LOG_STEP_BYTES);
        EmbeddedZooKeeper made = null;
        try {
            made = new EmbeddedZooKeeper(directory, lock, port, connections(files));
            made.connections.startup(made.server);
            made.server.startContainers();
            made.old.start();
            ThreadLoop end = ThreadLoop.start("db-zookeeper-end", SystemClock.INSTANCE);
            EmbeddedZooKeeper running = made;
            end.execute(() -> {
                running.untilEnded();
                end.close();
            });
            return made;
        } catch (Exception failure) { // what ZooKeeper declares
            if (made == null) {
                lock.close();
            } else {
                made.shutDown();
            }
            throw new BookieException.Refused(
                    "ZooKeeper cannot start on %s: %s".formatted(directory, Futures.cause(failure)), failure);
        }
    }

    /** Where it listens. */
    public HostPort address() {
        return address;
    }

    /** The metadata URI of a cluster on this server, with the default layout and root. */
    public MetadataUri uri() {
        return new MetadataUri(List.of(address), LedgerTree.HIERARCHICAL, DEFAULT_ROOT);
    }

    /** Ends all sessions, as if each client had been silent for too long. */
    void expireSessions() {
        server.getZKDatabase().getSessions().forEach(server::closeSession);
    }

    /**
     * Completes when the server has ended and let go of its port and files: normally after {@link #close}, with {@link BookieException.Stopped} when it
     * ended by itself.
     */
    public CompletableFuture<Void> ended() {
        return ended;
    }

    /** Stops the server; clients see their connections close. */
    @Override
    public void close() {
        closing = true;
        connections.stop();
        ended.handle((over, failure) -> over).join();
    }

    /** The server's threads end together, whichever of them was the first. */
    private void untilEnded() {
        try {
            connections.join();
            shutDown();
        } catch (InterruptedException interrupted) {
            LOG.warn("interrupted while waiting for the ZooKeeper server at {}", address);
        } finally {
            if (closing) {
                ended.complete(null);
            } else {
                ended.completeExceptionally(new BookieException.Stopped(
                        "the ZooKeeper server at %s has ended by itself; its log says why, and the disk of %s has room for %s: see to that and start it again"
                                .formatted(address, directory, room())));
            }
        }
    }

    private void shutDown() {
        old.close();
        server.stopContainers();
        connections.shutdown();
        server.shutdown(true);
        try {
            files.close();
        } catch (IOException e) {
            LOG.warn("the files of the ZooKeeper server on {} were not closed: {}", directory, FileReason.of(e));
        }
        lock.close();
    }

    private String room() {
        try {
            return DataSize.bytes(Files.getFileStore(directory).getUsableSpace())
                    .toString();
        } catch (IOException e) {
            return "nobody knows how much (" + FileReason.of(e) + ")";
        }
    }

    /** Finds out before anything is made: ZooKeeper's own start would only time out. */
    static void checkFree(String who, int port) {
        if (!free(port)) {
            throw new BookieException.Refused(
                    "%s cannot listen on %s:%s: the port is in use; choose another one, or 0 for any free one"
                            .formatted(who, LOOPBACK, port));
        }
    }

    /** Whether {@code port} could be listened on just now. */
    static boolean free(int port) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(LOOPBACK, port));
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }

    /** How many clients may be connected: each takes a file, and without one for its log and snapshots the server ends. */
    private static int connections(long files) {
        return (int) Math.min(CONNECTIONS_MAX, Math.max(CONNECTIONS_MIN, files - FILES_OWN));
    }

    /** ZooKeeper's server, which tells when it cannot go on. */
    private static final class Server extends ZooKeeperServer {
        private final Runnable broken;
        private @Nullable ContainerManager containers;

        Server(FileTxnSnapLog files, Runnable broken) {
            super(files, TICK_MILLIS, SESSION_MILLIS_MIN, SESSION_MILLIS_MAX, -1, new ZKDatabase(files), "");
            this.broken = broken;
        }

        /** Removes the container nodes that clients have left empty. */
        void startContainers() {
            containers = new ContainerManager(
                    getZKDatabase(), firstProcessor, CONTAINER_CHECK_MILLIS, CONTAINERS_PER_MINUTE);
            containers.start();
        }

        void stopContainers() {
            if (containers != null) {
                containers.stop();
            }
        }

        /** Called with ERROR by whichever of its threads ends because of a failure. */
        @Override
        protected void setState(State state) {
            super.setState(state);
            if (state == State.ERROR) {
                broken.run();
            }
        }

        /** ZooKeeper would end the process when a snapshot fails. */
        @Override
        public File takeSnapshot(boolean synced, boolean severe) throws IOException {
            try {
                return super.takeSnapshot(synced, false);
            } catch (IOException e) {
                LOG.error("the ZooKeeper server cannot write a snapshot: {}", FileReason.of(e));
                setState(State.ERROR);
                throw e;
            }
        }
    }
}
