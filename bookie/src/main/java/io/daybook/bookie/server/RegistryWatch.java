package io.daybook.bookie.server;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.bookie.ledger.LedgerLookup;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.SameClusterStore;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the registered bookies and the state of the metadata session to a {@link LedgerLookup}.
 *
 * <p>Thread safety: confined to the loop.
 */
final class RegistryWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RegistryWatch.class);

    private final BookieRegistry registry;
    private final MetaStore.Watch members;
    private final MetaStore.Watch session;

    RegistryWatch(SameClusterStore store, Duration requestedTimeout, LedgerLookup lookup, Loop loop) {
        this.registry = new BookieRegistry(store, store.cluster());
        this.session = store.watchSession(
                state -> {
                    // Each server can grant a different timeout.
                    lookup.onSessionTimeout(store.sessionTimeout(requestedTimeout));
                    lookup.onSession(state);
                },
                loop);
        lookup.onSessionTimeout(store.sessionTimeout(requestedTimeout));
        registry.follow(loop)
                .onComplete(
                        lookup::onMembership,
                        failure -> LOG.debug("cannot read the bookie list yet: {}", failure.getMessage()));
        this.members = registry.watch(() -> lookup.onMembership(registry.members()), loop);
    }

    @Override
    public void close() {
        session.close();
        members.close();
        registry.close();
    }
}
