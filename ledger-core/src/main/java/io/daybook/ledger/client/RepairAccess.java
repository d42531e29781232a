package io.daybook.ledger.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.Transport;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.placement.WidestPlacement;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.EntryLimit;
import io.daybook.ledger.session.RecoveryLimits;

/**
 * Low-level access to a cluster for repairs and audits: bookie connections, the bookie registry and ledger metadata.
 * Unlike the ledger client, it exposes individual bookies and replicas.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class RepairAccess implements AutoCloseable {
    private final SameClusterStore store;
    private final BookieRegistry registry;
    private final ClientLoop clientLoop;
    private final MetaStore.Watch membership;

    private RepairAccess(SameClusterStore store, BookieRegistry registry, ClientLoop clientLoop) {
        this.store = store;
        this.registry = registry;
        this.clientLoop = clientLoop;
        this.membership = registry.watch(clientLoop::onMembership, clientLoop.loop());
    }

    /**
     * Opens an existing cluster, and fails if its metadata cannot be read. The caller keeps ownership of the store and
     * the transport.
     */
    public static Promise<RepairAccess> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Transport transport,
            Loop loop,
            Entropy entropy) {
        Promise<RepairAccess> opened = loop.promise();
        Metrics metrics = new Metrics();
        Futures.whenDone(SameClusterStore.open(store, cluster, loop, metrics), loop, (clusterStore, failure) -> {
            if (clusterStore == null) {
                opened.completeExceptionally(failure);
                return;
            }
            BookieRegistry registry = new BookieRegistry(clusterStore, clusterStore.cluster());
            Futures.whenDone(registry.follow(loop), loop, (members, registryFailure) -> {
                if (members == null) {
                    registry.close();
                    clusterStore.close();
                    opened.completeExceptionally(registryFailure);
                    return;
                }
                ClientLoop clientLoop = LedgerClientFactory.newClientLoop(
                        loop,
                        LedgerClientFactory.connections(config, transport, metrics)
                                .apply(registry, loop),
                        new LedgerMetadataStore(clusterStore, clusterStore.cluster(), entropy),
                        registry,
                        config,
                        new EntryLimit(config, registry::members),
                        new WidestPlacement(entropy),
                        ClientLoop.newQuarantine(loop.clock(), config),
                        metrics,
                        RecoveryLimits.DEFAULT);
                opened.complete(new RepairAccess(clusterStore, registry, clientLoop));
            });
        });
        return opened;
    }

    /** Returns the metadata store, together with the cluster's layout in it. */
    public SameClusterStore store() {
        return store;
    }

    /** Returns the registry of available bookies. */
    public BookieRegistry registry() {
        return registry;
    }

    /** Returns the bookie connections, the ledger metadata store and the placement policy. */
    public ClientLoop clientLoop() {
        return clientLoop;
    }

    @Override
    public void close() {
        membership.close();
        clientLoop.close();
        registry.close();
        store.close();
    }
}
