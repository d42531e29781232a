package io.daybook.ledger.client;

import io.daybook.base.Internal;
import io.daybook.base.exec.Closing;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.net.NettyVersion;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsException;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.MetadataSecurity;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore;
import io.daybook.ledger.session.RecoveryLimits;
import io.daybook.ledger.transport.NettyLoops;
import io.daybook.ledger.transport.NettyTransport;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * The resources that one process needs to reach a cluster: event loops, a network transport and a ZooKeeper session.
 * They are opened and closed together. Ledger clients that use them must be closed first.
 *
 * <p>Thread safety: safe from any thread.
 *
 * @hidden
 */
@Internal
public final class Cluster implements AutoCloseable {
    private final MetadataUri uri;
    private final ClientConfig config;
    private final NettyLoops threads;
    private final NettyTransport transport;
    private final MetaStore store;
    private final Closing closing;

    private Cluster(
            MetadataUri uri,
            ClientConfig config,
            NettyLoops threads,
            NettyTransport transport,
            MetaStore store,
            Closing closing) {
        this.uri = uri;
        this.config = config;
        this.threads = threads;
        this.transport = transport;
        this.store = store;
        this.closing = closing;
    }

    /**
     * Connects to the metadata store at {@code uri}. Does not check that a cluster has been initialized there. The
     * TLS and SASL settings are those of {@code config}, or those of {@code uri} if {@code config} has none.
     *
     * @return a promise that completes on the first event loop; if the store does not respond, it fails with
     *     {@code MetaException} and all resources are released
     * @throws TlsException if the TLS files cannot be used
     */
    public static Promise<Cluster> open(MetadataUri uri, ClientConfig config) {
        return open(uri, config, opened -> opened);
    }

    /**
     * Connects to the metadata store, and passes the promise of the cluster to {@code sequel} before the attempt starts.
     * A failed attempt stops the event loops, after which they accept no further promises or callbacks.
     *
     * @return the result of {@code sequel}
     * @throws TlsException if the TLS files cannot be used
     */
    public static <T> Promise<T> open(
            MetadataUri uri, ClientConfig config, Function<Promise<Cluster>, Promise<T>> sequel) {
        NettyVersion.check();
        Objects.requireNonNull(uri, "the metadata URI must not be null");
        Objects.requireNonNull(config, "config must not be null; use ClientConfig.DEFAULT");
        MetadataUri secured = config.metadataSecurity().equals(MetadataSecurity.NONE)
                ? uri
                : uri.withSecurity(config.metadataSecurity());
        NettyLoops threads = NettyLoops.start("db-client", config.loops(), SystemClock.INSTANCE);
        NettyTransport transport;
        try {
            transport = NettyTransport.open(threads, config.frameSizeMax(), config.tls());
        } catch (IllegalArgumentException | TlsException unusable) {
            threads.shutDown();
            throw unusable;
        }
        Loop loop = threads.loops().all().get(0);
        Promise<Cluster> opened = loop.promise();
        Promise<T> result = sequel.apply(opened);
        Futures.whenDone(
                ZooKeeperMetaStore.open(secured, config.sessionTimeout(), loop), loop, (store, unreachable) -> {
                    if (store == null) {
                        opened.completeExceptionally(unreachable);
                        new Closing("an unreachable cluster", List.of(transport::close, threads::close)).close();
                        return;
                    }
                    Closing closing = new Closing("a cluster", List.of(transport::close, store::close, threads::close));
                    if (!opened.complete(new Cluster(secured, config, threads, transport, store, closing))) {
                        // The caller cancelled the promise.
                        closing.close();
                    }
                });
        return result;
    }

    /** Returns the URI, which includes the cluster's root path in {@link #store}. */
    public MetadataUri uri() {
        return uri;
    }

    public MetaStore store() {
        return store;
    }

    /** Returns the event loops that the ledger clients use. */
    public Loops loops() {
        return threads.loops();
    }

    /** Opens a ledger client, which must be closed before this object. */
    public Promise<LedgerClient> openLedgers() {
        return openLedgers(() -> {});
    }

    /** Opens a ledger client that runs {@code onClosed} as the last step of closing. */
    Promise<LedgerClient> openLedgers(Runnable onClosed) {
        return LedgerClientFactory.open(
                        config, uri, store, transport, loops(), new SecureEntropy(), RecoveryLimits.DEFAULT, onClosed)
                .thenApply(client -> {
                    threads.registerCpuTime(client.metrics(), "daybook.client.loop.cpu.milliseconds");
                    return client;
                });
    }

    /** Opens the low-level access that repairs and audits need, which must be closed before this object. */
    public Promise<RepairAccess> openRepairs() {
        return openRepairs(store);
    }

    /** Opens the access for repairs on {@code through}, which must forward to this cluster's metadata store. */
    public Promise<RepairAccess> openRepairs(MetaStore through) {
        return RepairAccess.open(config, uri, through, transport, loops().of(0), new SecureEntropy());
    }

    /** Closes the connections and the ZooKeeper session, and stops the event loops. */
    @Override
    public void close() {
        closing.close();
    }
}
