package io.daybook.zookeeper;

import io.daybook.base.error.FileReason;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.file.DirectoryLock;
import io.daybook.base.seam.HostPort;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsContexts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.server.ContainerManager;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.util.ServiceUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ZooKeeper server without an ensemble. If one of its threads fails, for example because the disk is full, the whole
 * server stops and {@link #ended} fails.
 *
 * <p>Thread safety: the server has its own threads. {@link #start} blocks until the server is running, and
 * {@link #close} blocks until the server has released its port.
 */
public final class StandaloneServer implements MetadataServer {
    private static final Logger LOG = LoggerFactory.getLogger(StandaloneServer.class);
    private static final int CONTAINER_CHECK_MILLIS = 60_000;
    private static final int CONTAINERS_PER_MINUTE = 10_000;

    private final MemberFiles directory;
    private final DirectoryLock lock;
    private final String host;
    private final FileTxnSnapLog files;
    private final ClientPort clients;
    private final Server server;
    private final SnapshotPurger purger;
    private final CompletableFuture<Void> stopRequested = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private volatile boolean closing;

    private StandaloneServer(
            MemberFiles directory, DirectoryLock lock, String host, FileTxnSnapLog files, ClientPort clients) {
        this.directory = directory;
        this.lock = lock;
        this.host = host;
        this.files = files;
        this.clients = clients;
        this.server = new Server(files, this::requestStop);
        this.purger = new SnapshotPurger(files);
    }

    /**
     * Starts a server.
     *
     * @param path the data directory, which is created if necessary
     * @param bind the address to listen on; port 0 selects a free port
     * @param tls the server's certificates, or null for plaintext; the caller closes them after the server
     * @param plaintextToo whether plaintext is accepted in addition to TLS
     * @param descriptors the number of file descriptors that the server may use, including its connections
     * @throws MetadataServerException.Refused if the server cannot start; nothing is left running then
     */
    public static StandaloneServer start(
            Path path, HostPort bind, @Nullable TlsContexts tls, boolean plaintextToo, long descriptors) {
        ClientPort.checkFree(bind);
        DirectoryLock lock =
                DirectoryLock.acquire(List.of(path), "ZooKeeper server", MetadataServerException.Refused::new);
        MemberFiles directory = new MemberFiles(path);
        // An embedded server must not terminate the JVM.
        ServiceUtils.setSystemExitProcedure(ServiceUtils.LOG_ONLY);
        StandaloneServer instance = null;
        try {
            directory.claimStandalone();
            File data = directory.prepareStorage();
            instance = new StandaloneServer(
                    directory,
                    lock,
                    bind.host(),
                    new FileTxnSnapLog(data, data),
                    new ClientPort(bind, tls, plaintextToo, descriptors));
            instance.run();
            return instance;
        } catch (Exception failure) {
            // ZooKeeper declares several checked exceptions.
            if (instance == null) {
                lock.close();
            } else {
                instance.shutDown();
            }
            throw directory.cannotStart(failure);
        }
    }

    private void run() throws IOException, InterruptedException {
        clients.factory().startup(server);
        server.startContainers();
        purger.start();
        ThreadLoop monitor = ThreadLoop.start("db-zookeeper-end", SystemClock.INSTANCE);
        monitor.execute(() -> {
            awaitTermination();
            monitor.close();
        });
    }

    @Override
    public int port() {
        return clients.factory().getLocalPort();
    }

    @Override
    public ServerStatus status() {
        return server.isRunning()
                ? new ServerStatus(ServerStatus.STANDALONE, server, null, 0, 0)
                : ServerStatus.unavailable("the server has stopped", 0);
    }

    @Override
    public CompletableFuture<Void> serving() {
        return CompletableFuture.completedFuture(null);
    }

    /** Expires all sessions, as if they had timed out. */
    public void expireSessions() {
        server.getZKDatabase().getSessions().forEach(server::closeSession);
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        closing = true;
        requestStop();
        ended.handle((done, failure) -> done).join();
    }

    private void requestStop() {
        stopRequested.complete(null);
        if (clients.factory() instanceof NIOServerCnxnFactory connections) {
            connections.stop();
        }
    }

    /** Waits for a close or a failure, and then stops the rest of the server. */
    private void awaitTermination() {
        HostPort address = new HostPort(host, port());
        try {
            // The threads of the NIO factory also end when one of them fails. Netty's threads survive failures.
            if (clients.factory() instanceof NIOServerCnxnFactory connections) {
                connections.join();
            } else {
                stopRequested.join();
            }
            shutDown();
        } catch (InterruptedException interrupted) {
            LOG.warn("interrupted while waiting for the ZooKeeper server at {}", address);
        } finally {
            if (closing) {
                ended.complete(null);
            } else {
                ended.completeExceptionally(directory.stopped(address, null));
            }
        }
    }

    private void shutDown() {
        purger.close();
        server.stopContainers();
        clients.close();
        server.shutdown(true);
        try {
            files.close();
        } catch (IOException e) {
            LOG.warn("cannot close the ZooKeeper files in {}: {}", files.getSnapDir(), FileReason.of(e));
        }
        lock.close();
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
