package io.daybook.bookie.embedded;

import io.daybook.base.exec.Futures;
import io.daybook.base.net.PortReservations;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.JvmHost;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsContexts;
import io.daybook.bookie.BookieException;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.zookeeper.MetadataServerException;
import io.daybook.zookeeper.StandaloneServer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A ZooKeeper server that runs inside this JVM and listens on loopback. It is used by tests, tutorials and
 * {@code daybook dev}.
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
    private static final String LOOPBACK = "127.0.0.1";
    private static final String DEFAULT_ROOT = "/ledgers";

    private final StandaloneServer server;
    private final HostPort address;
    private final CompletableFuture<Void> ended;

    private EmbeddedZooKeeper(StandaloneServer server, @Nullable TlsContexts tls) {
        this.server = server;
        this.address = new HostPort(LOOPBACK, server.port());
        this.ended = server.ended().handle((done, failure) -> {
            if (tls != null) {
                tls.close();
            }
            if (failure != null) {
                Throwable cause = Futures.cause(failure);
                throw new BookieException.Stopped(String.valueOf(cause.getMessage()), cause.getCause());
            }
            return done;
        });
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

    /**
     * Starts a server that accepts only mutual TLS.
     *
     * @param directory the data directory, which is created if necessary
     * @param port the port to listen on, or 0 for a free port
     * @param tls the server's certificate, and the authorities of its clients
     * @throws BookieException.Refused if the server cannot start; nothing is left running then
     * @throws io.daybook.base.tls.TlsException if a TLS file is unreadable or invalid
     */
    public static EmbeddedZooKeeper start(Path directory, int port, TlsConfig tls) {
        return startEncrypted(directory, port, tls, JvmHost.filesLeft());
    }

    /** Starts a server with mutual TLS that may use at most {@code files} file descriptors. */
    static EmbeddedZooKeeper startEncrypted(Path directory, int port, TlsConfig tls, long files) {
        TlsContexts contexts = TlsContexts.open(tls, "db-zookeeper");
        try {
            // This throws if there is no certificate.
            contexts.server();
            return start(directory, port, contexts, files);
        } catch (RuntimeException failure) {
            contexts.close();
            throw failure;
        }
    }

    /** Starts a server that may use at most {@code files} file descriptors, including its connections. */
    static EmbeddedZooKeeper start(Path directory, int port, long files) {
        return start(directory, port, null, files);
    }

    private static EmbeddedZooKeeper start(Path directory, int port, @Nullable TlsContexts tls, long files) {
        checkFree("ZooKeeper", port);
        try {
            return new EmbeddedZooKeeper(
                    StandaloneServer.start(directory, new HostPort(LOOPBACK, port), tls, false, files), tls);
        } catch (MetadataServerException.Refused refused) {
            // The API of an embedded cluster has one family of exceptions for all of its servers.
            throw new BookieException.Refused(String.valueOf(refused.getMessage()), refused.getCause());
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
        server.expireSessions();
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
        server.close();
        ended.handle((done, failure) -> done).join();
    }

    /** Fails early if a port is in use. ZooKeeper's own startup would only time out. */
    static void checkFree(String serverName, int port) {
        if (!PortReservations.isFree(port)) {
            throw new BookieException.Refused(
                    "%s cannot listen on %s:%s: the port is in use; choose another one, or 0 for any free one"
                            .formatted(serverName, LOOPBACK, port));
        }
    }
}
