package io.daybook.ledger.client;

import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.Transport;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.session.RecoveryLimits;
import java.time.Duration;

/** Ledger clients with other limits, for simulations in other packages. */
public final class ClientAccess {
    private ClientAccess() {}

    /**
     * As {@code LedgerClients.open}, with other limits.
     *
     * @param hasty whether recoveries wait for no slow bookie
     * @param entriesAhead that recoveries read at most; 0 for as many as in production
     */
    public static Promise<LedgerClient> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Transport transport,
            Loops loops,
            Entropy entropy,
            boolean hasty,
            int entriesAhead) {
        RecoveryLimits usual = RecoveryLimits.DEFAULT;
        Duration hardly = Duration.ofNanos(1);
        RecoveryLimits limits = new RecoveryLimits(
                hasty ? hardly : usual.fenceGrace(),
                hasty ? hardly : usual.absenceGrace(),
                entriesAhead == 0 ? usual.windowEntries() : entriesAhead);
        return LedgerClients.open(config, cluster, store, transport, loops, entropy, limits, () -> {});
    }
}
