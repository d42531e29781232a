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
 * What a repair needs of a cluster, on one loop: connections to its bookies, who is up, and the records of ledgers. It lies below the ledger client, whose users see
 * neither copies nor bookies. Belongs to its loop.
 */
public final class RepairAccess implements AutoCloseable {
    private final SameClusterStore store;
    private final BookieRegistry registry;
    private final ClientLoop home;
    private final MetaStore.Watch membership;

    private RepairAccess(SameClusterStore store, BookieRegistry registry, ClientLoop home) {
        this.store = store;
        this.registry = registry;
        this.home = home;
        this.membership = registry.watch(home::onMembership, home.loop());
    }

    /** Opens an existing cluster; fails if its metadata cannot be read. Store and transport stay the caller's. */
    public static Promise<RepairAccess> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Transport transport,
            Loop loop,
            Entropy entropy) {
        Promise<RepairAccess> opened = loop.promise();
        Metrics metrics = new Metrics();
        Futures.whenDone(SameClusterStore.open(store, cluster, loop, metrics), loop, (same, failure) -> {
            if (same == null) {
                opened.completeExceptionally(failure);
                return;
            }
            BookieRegistry registry = new BookieRegistry(same, same.cluster());
            Futures.whenDone(registry.follow(loop), loop, (members, unread) -> {
                if (members == null) {
                    registry.close();
                    same.close();
                    opened.completeExceptionally(unread);
                    return;
                }
                ClientLoop home = LedgerClientFactory.home(
                        loop,
                        LedgerClientFactory.connections(config, transport, metrics).apply(registry, loop),
                        new LedgerMetadataStore(same, same.cluster(), entropy),
                        registry,
                        config,
                        new EntryLimit(config, registry::members),
                        new WidestPlacement(entropy),
                        metrics,
                        RecoveryLimits.DEFAULT);
                opened.complete(new RepairAccess(same, registry, home));
            });
        });
        return opened;
    }

    /** The cluster's metadata, and where they are in it. */
    public SameClusterStore store() {
        return store;
    }

    /** Who is up. */
    public BookieRegistry registry() {
        return registry;
    }

    /** Connections, records of ledgers, and placement. */
    public ClientLoop home() {
        return home;
    }

    @Override
    public void close() {
        membership.close();
        home.close();
        registry.close();
        store.close();
    }
}
