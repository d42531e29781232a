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
 * A ZooKeeper server that runs inside this JVM and listens on loopback. It is used by tests, tutorials,
 * {@code daybook dev} and {@code daybook zookeeper}.
 *
 * <p>Its data is durable: a server that is restarted on the same directory continues with the same state, even after a
 * crash.
 *
 * <p>If one of the server's threads fails, for example because the disk is full, the whole server stops and
 * {@link #ended} fails.
 *
 * <p>Thread safety: the server has its own threads. {@link #start} blocks until the server is running, and
 * {@link #close} blocks until the server has released its port.
 */
public final class EmbeddedZooKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedZooKeeper.class);
    private static final String LOOPBACK = "127.0.0.1";
    private static final String DEFAULT_ROOT = "/ledgers";
    // Sessions expire at multiples of the tick time.
    private static final int TICK_MILLIS = 500;
    private static final int SESSION_MILLIS_MIN = 1000;
    private static final int SESSION_MILLIS_MAX = 60_000;
    // The preallocation step of the transaction log. ZooKeeper's default is 64 MiB.
    private static final int LOG_STEP_BYTES = 1 << 20;
    private static final int CONTAINER_CHECK_MILLIS = 60_000;
    private static final int CONTAINERS_PER_MINUTE = 10_000;
    // File descriptors that the server needs for its logs, snapshots and selectors.
    private static final int FILES_RESERVED = 30;
    private static final int CONNECTIONS_MIN = 10;
    private static final int CONNECTIONS_MAX = 100_000;

    private final Path directory;
    private final DirectoryLock lock;
    private final FileTxnSnapLog files;
    private final NIOServerCnxnFactory connections;
    private final HostPort address;
    private final Server server;
    private final SnapshotPurger purger;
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
        this.purger = new SnapshotPurger(files);
    }

    /**
     * Starts a server.
     *
     * @param directory the data directory, which is created if necessary
     * @param port the port to listen on, or 0 for a free port
     * @throws BookieException.Refused if the server cannot start; nothing is left running then
     */
    public static EmbeddedZooKeeper start(Path directory, int port) {
        return start(directory, port, JvmHost.filesLeft());
    }

    /** Starts a server that may use at most {@code files} file descriptors, including its connections. */
    static EmbeddedZooKeeper start(Path directory, int port, long files) {
        checkFree("ZooKeeper", port);
        DirectoryLock lock = DirectoryLock.acquire(directory, "ZooKeeper server");
        // An embedded server must not terminate the JVM.
        ServiceUtils.setSystemExitProcedure(ServiceUtils.LOG_ONLY);
        FileTxnLog.setPreallocSize(LOG_STEP_BYTES);
        EmbeddedZooKeeper instance = null;
        try {
            instance = new EmbeddedZooKeeper(directory, lock, port, connections(files));
            instance.connections.startup(instance.server);
            instance.server.startContainers();
            instance.purger.start();
            ThreadLoop monitor = ThreadLoop.start("db-zookeeper-end", SystemClock.INSTANCE);
            EmbeddedZooKeeper running = instance;
            monitor.execute(() -> {
                running.awaitTermination();
                monitor.close();
            });
            return instance;
        } catch (Exception failure) {
            // ZooKeeper declares several checked exceptions.
            if (instance == null) {
                lock.close();
            } else {
                instance.shutDown();
            }
            throw new BookieException.Refused(
                    "ZooKeeper cannot start on %s: %s".formatted(directory, Futures.cause(failure)), failure);
        }
    }

    /** Returns the address that the server listens on. */
    public HostPort address() {
        return address;
    }

    /** Returns the metadata URI of a cluster on this server, with the default layout and root path. */
    public MetadataUri uri() {
        return new MetadataUri(List.of(address), LedgerTree.HIERARCHICAL, DEFAULT_ROOT);
    }

    /** Expires all sessions, as if they had timed out. */
    void expireSessions() {
        server.getZKDatabase().getSessions().forEach(server::closeSession);
    }

    /**
     * Returns a future that completes when the server has stopped and released its port and files. It completes
     * normally after {@link #close}, and fails with {@link BookieException.Stopped} if the server has failed.
     */
    public CompletableFuture<Void> ended() {
        return ended;
    }

    /** Stops the server and closes the connections of its clients. */
    @Override
    public void close() {
        closing = true;
        connections.stop();
        ended.handle((done, failure) -> done).join();
    }

    /**
     * Waits until the connection threads end, because of a close or a failure, and then stops the rest of the server.
     */
    private void awaitTermination() {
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
                        "the ZooKeeper server at %s has stopped unexpectedly; see its log, check the disk of %s (free space: %s), and restart it"
                                .formatted(address, directory, freeSpace())));
            }
        }
    }

    private void shutDown() {
        purger.close();
        server.stopContainers();
        connections.shutdown();
        server.shutdown(true);
        try {
            files.close();
        } catch (IOException e) {
            LOG.warn("cannot close the files of the ZooKeeper server in {}: {}", directory, FileReason.of(e));
        }
        lock.close();
    }

    private String freeSpace() {
        try {
            return DataSize.bytes(Files.getFileStore(directory).getUsableSpace())
                    .toString();
        } catch (IOException e) {
            return "unknown (" + FileReason.of(e) + ")";
        }
    }

    /** Fails early if a port is in use. ZooKeeper's own startup would only time out. */
    static void checkFree(String serverName, int port) {
        if (!isPortFree(port)) {
            throw new BookieException.Refused(
                    "%s cannot listen on %s:%s: the port is in use; choose another one, or 0 for any free one"
                            .formatted(serverName, LOOPBACK, port));
        }
    }

    /** Returns whether {@code port} is free at the moment. */
    static boolean isPortFree(int port) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(LOOPBACK, port));
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }

    /**
     * Returns the connection limit. Each connection uses a file descriptor, and the server would fail if none were left
     * for its log and snapshots.
     */
    private static int connections(long files) {
        return (int) Math.min(CONNECTIONS_MAX, Math.max(CONNECTIONS_MIN, files - FILES_RESERVED));
    }

    /** A ZooKeeper server that reports fatal errors to a callback. */
    private static final class Server extends ZooKeeperServer {
        private final Runnable onFatalError;
        private @Nullable ContainerManager containers;

        Server(FileTxnSnapLog files, Runnable onFatalError) {
            super(files, TICK_MILLIS, SESSION_MILLIS_MIN, SESSION_MILLIS_MAX, -1, new ZKDatabase(files), "");
            this.onFatalError = onFatalError;
        }

        /** Starts the background task that deletes empty container nodes. */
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

        /**
         * Detects fatal errors. When one of ZooKeeper's threads fails, that thread calls this method with
         * {@code ERROR}.
         */
        @Override
        protected void setState(State state) {
            super.setState(state);
            if (state == State.ERROR) {
                onFatalError.run();
            }
        }

        /** Stops the server if a snapshot fails. By default, ZooKeeper would terminate the whole JVM. */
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
