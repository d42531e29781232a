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
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore;
import io.daybook.ledger.session.RecoveryLimits;
import io.daybook.ledger.transport.NettyLoops;
import io.daybook.ledger.transport.NettyTransport;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * One program's way to a cluster: a thread, sockets and a session with the metadata store, opened and closed together. Ledger clients are opened over it
 * and closed before it. Safe from any thread.
 *
 * @hidden
 */
@Internal
public final class Cluster implements AutoCloseable {
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);

    private final MetadataUri uri;
    private final ClientConfig config;
    private final Loops loops;
    private final NettyTransport transport;
    private final MetaStore store;
    private final Closing closing;

    private Cluster(
            MetadataUri uri,
            ClientConfig config,
            Loops loops,
            NettyTransport transport,
            MetaStore store,
            Closing closing) {
        this.uri = uri;
        this.config = config;
        this.loops = loops;
        this.transport = transport;
        this.store = store;
        this.closing = closing;
    }

    /**
     * Connects to the metadata store at {@code uri}; whether a cluster was ever made there is not looked at. Throws TlsException, having read the files, if they cannot
     * be used.
     *
     * @return completes on a thread of the cluster's; fails with MetaException, leaving nothing behind, if no store answers
     */
    public static Promise<Cluster> open(MetadataUri uri, ClientConfig config) {
        NettyVersion.check();
        Objects.requireNonNull(uri, "which cluster? Its metadata URI is null");
        Objects.requireNonNull(config, "a ledger client needs a configuration, such as ClientConfig.DEFAULT");
        NettyLoops threads = NettyLoops.start("db-client", 1, SystemClock.INSTANCE);
        NettyTransport transport;
        try {
            transport = NettyTransport.open(threads, config.frameSizeMax(), config.tls());
        } catch (IllegalArgumentException | TlsException unusable) {
            threads.shutDown();
            throw unusable;
        }
        Loop loop = threads.loops().all().get(0);
        Promise<Cluster> opened = loop.promise();
        Futures.whenDone(ZooKeeperMetaStore.open(uri, SESSION_TIMEOUT, loop), loop, (store, unreachable) -> {
            if (store == null) {
                opened.completeExceptionally(unreachable);
                new Closing("a cluster that does not answer", List.of(transport::close, threads::close)).close();
                return;
            }
            Closing closing = new Closing("a cluster", List.of(transport::close, store::close, threads::close));
            if (!opened.complete(new Cluster(uri, config, threads.loops(), transport, store, closing))) {
                closing.close(); // the caller gave up waiting
            }
        });
        return opened;
    }

    /** Where the cluster is rooted in {@link #store}. */
    public MetadataUri uri() {
        return uri;
    }

    public MetaStore store() {
        return store;
    }

    /** The threads that its ledger clients use. */
    public Loops loops() {
        return loops;
    }

    /** Opens a ledger client as {@link LedgerClientFactory#open} does, to be closed before the cluster. */
    public Promise<LedgerClient> openLedgers() {
        return openLedgers(() -> {});
    }

    /** @param onClosed the last step of the client's close */
    Promise<LedgerClient> openLedgers(Runnable onClosed) {
        return LedgerClientFactory.open(
                config, uri, store, transport, loops, new SecureEntropy(), RecoveryLimits.DEFAULT, onClosed);
    }

    /** Opens what repairs and audits need, to be closed before the cluster. */
    public Promise<RepairAccess> openRepairs() {
        return RepairAccess.open(config, uri, store, transport, loops.of(0), new SecureEntropy());
    }

    /** Ends sockets, session and threads. */
    @Override
    public void close() {
        closing.close();
    }
}
