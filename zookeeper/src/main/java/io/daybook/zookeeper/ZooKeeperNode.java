package io.daybook.zookeeper;

import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.JvmHost;
import io.daybook.base.tls.TlsContexts;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.ledger.metadata.MetadataUri;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The ZooKeeper server that a {@link ZooKeeperConfig} describes, with its certificates and metrics.
 *
 * <p>Thread safety: all methods may be called from any thread. Futures complete on the server's threads.
 */
public final class ZooKeeperNode implements AutoCloseable {
    private final ZooKeeperConfig config;
    private final Path directory;
    private final MetadataServer server;
    private final @Nullable TlsContexts tls;

    private ZooKeeperNode(ZooKeeperConfig config, Path directory, MetadataServer server, @Nullable TlsContexts tls) {
        this.config = config;
        this.directory = directory;
        this.server = server;
        this.tls = tls;
    }

    /**
     * Starts the server. This method blocks until the data is loaded, but does not wait for a quorum.
     *
     * @param config valid settings that include a data directory
     * @throws MetadataServerException.Refused if the server cannot start; nothing is left running then
     * @throws io.daybook.base.tls.TlsException if a TLS file is unreadable or invalid
     */
    public static ZooKeeperNode start(ZooKeeperConfig config) {
        Path directory = Objects.requireNonNull(config.data(), "zookeeper.data");
        TlsContexts tls = config.tls() == null ? null : TlsContexts.open(config.tls(), "db-zookeeper");
        try {
            MetadataServer server = config.isEnsemble()
                    ? EnsembleMember.start(directory, config, tls)
                    : StandaloneServer.start(
                            directory, config.bind(), tls, config.migration() != TlsMigration.OFF, JvmHost.filesLeft());
            return new ZooKeeperNode(config, directory, server, tls);
        } catch (RuntimeException failure) {
            if (tls != null) {
                tls.close();
            }
            throw failure;
        }
    }

    /** Returns the address at which clients reach this server. */
    public HostPort address() {
        return new HostPort(config.advertisedHost(), server.port());
    }

    /** Returns the metadata URI of a cluster with the default layout and root path. It names only this server. */
    public MetadataUri uri() {
        return new MetadataUri(List.of(address()), LedgerTree.HIERARCHICAL, "/ledgers");
    }

    /** Returns {@code standalone}, {@code leader}, {@code follower}, or {@code none} while there is no quorum. */
    public String role() {
        return server.status().role();
    }

    /** Returns why the server does not serve clients, or null if it does. This method does not block. */
    public @Nullable String problem() {
        return server.status().problem();
    }

    /** Returns a future that completes when the server serves clients for the first time. */
    public CompletableFuture<Void> serving() {
        return server.serving();
    }

    /** Returns a future that completes after {@link #close}, or fails with a {@link MetadataServerException}. */
    public CompletableFuture<Void> ended() {
        return server.ended();
    }

    /**
     * Registers the server's metrics.
     *
     * @param metrics the registry
     */
    public void register(Metrics metrics) {
        ZooKeeperMetrics.register(metrics, server, Math.max(1, config.servers().size()), directory);
    }

    /** Stops the server, and blocks until it has released its ports and files. */
    @Override
    public void close() {
        server.close();
        if (tls != null) {
            tls.close();
        }
    }
}
