package io.daybook.ledger.client;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.Transport;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.RecoveryLimits;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * The entry point of the ledger API.
 *
 * <pre>{@code
 * try (LedgerClient client = LedgerClients.connect("zk+hierarchical://127.0.0.1:2181/ledgers").join()) {
 *     LedgerWriter writer = client.create(LedgerOptions.ORDERED).join();
 *     writer.append("hello".getBytes(StandardCharsets.UTF_8)).join();
 *     writer.close().join();
 * }
 * }</pre>
 */
public final class LedgerClients {
    private LedgerClients() {}

    /**
     * Connects to a cluster with the default settings.
     *
     * @param uri the cluster's metadata URI, such as {@code zk+hierarchical://127.0.0.1:2181/ledgers}
     * @return a future of the client; see {@link #connect(String, ClientConfig)}
     * @throws IllegalArgumentException if the URI is malformed
     */
    public static CompletableFuture<LedgerClient> connect(String uri) {
        return connect(uri, ClientConfig.DEFAULT);
    }

    /**
     * Connects to a cluster with settings that are named as in the configuration file, such as
     * {@code Map.of("client.placement.policy", "rack-aware")}.
     *
     * @param uri the cluster's metadata URI
     * @param settings a map or {@link java.util.Properties}
     * @return a future of the client; see {@link #connect(String, ClientConfig)}
     * @throws IllegalArgumentException if the URI is malformed
     * @throws io.daybook.base.config.ConfigProblems if a setting is unknown or invalid
     */
    public static CompletableFuture<LedgerClient> connect(String uri, Map<?, ?> settings) {
        return connect(uri, ClientConfig.of(settings));
    }

    /**
     * Connects to a cluster. The client has its own I/O threads, connections and ZooKeeper session, which
     * {@link LedgerClient#close} releases.
     *
     * <p>The future completes on an I/O thread of the client. It fails with
     * {@link io.daybook.ledger.LedgerException.MetadataFailed} if ZooKeeper is unreachable or holds no cluster at that
     * path.
     *
     * @param uri the cluster's metadata URI, such as {@code zk+hierarchical://127.0.0.1:2181/ledgers}
     * @param config the client's settings
     * @return a future of the client
     * @throws IllegalArgumentException if the URI is malformed
     * @throws io.daybook.base.tls.TlsException if the TLS files cannot be used
     */
    public static CompletableFuture<LedgerClient> connect(String uri, ClientConfig config) {
        MetadataUri metadataUri = MetadataUri.parse(uri);
        return Cluster.open(metadataUri, config, opened -> openClient(metadataUri, opened));
    }

    private static Promise<LedgerClient> openClient(MetadataUri metadataUri, Promise<Cluster> opened) {
        Promise<LedgerClient> connected = opened.loop().promise();
        opened.onComplete(
                cluster -> cluster.openLedgers(cluster::close)
                        .onComplete(
                                client -> {
                                    // The caller may have cancelled the future.
                                    if (!connected.complete(client)) {
                                        client.close();
                                    }
                                },
                                failure -> {
                                    connected.completeExceptionally(failure);
                                    cluster.close();
                                }),
                failure -> connected.completeExceptionally(LedgerClientFactory.openFailure(metadataUri, failure)));
        return connected;
    }

    /**
     * Opens a client on internal components that the caller owns, and closes after the client.
     *
     * @deprecated use {@link #connect(String, ClientConfig)}
     */
    @Deprecated
    public static Promise<LedgerClient> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Transport transport,
            Loops loops,
            Entropy entropy) {
        return LedgerClientFactory.open(config, cluster, store, transport, loops, entropy);
    }

    /**
     * Opens a client on internal components that the caller owns, and closes after the client.
     *
     * @deprecated use {@link #connect(String, ClientConfig)}
     */
    @Deprecated
    public static Promise<LedgerClient> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Transport transport,
            Loops loops,
            Entropy entropy,
            RecoveryLimits recoveryLimits,
            Runnable onClosed) {
        return LedgerClientFactory.open(config, cluster, store, transport, loops, entropy, recoveryLimits, onClosed);
    }

    /**
     * Opens a client on internal components that the caller owns, and closes after the client.
     *
     * @deprecated use {@link #connect(String, ClientConfig)}
     */
    @Deprecated
    public static Promise<LedgerClient> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Loops loops,
            Entropy entropy,
            RecoveryLimits recoveryLimits,
            BiFunction<BookieRegistry, Loop, ClientLoop.Connections> connections,
            Runnable onClosed) {
        return LedgerClientFactory.open(config, cluster, store, loops, entropy, recoveryLimits, connections, onClosed);
    }
}
