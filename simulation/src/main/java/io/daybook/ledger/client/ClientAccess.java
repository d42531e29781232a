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

/** Gives simulations in other packages access to the package-private recovery limits of the ledger client. */
public final class ClientAccess {
    private ClientAccess() {}

    /**
     * Opens a ledger client with custom recovery limits.
     *
     * @param skipGracePeriods whether a recovery continues without waiting for slow bookies
     * @param entriesAhead the maximum number of entries that a recovery reads ahead, or 0 for the default
     */
    public static Promise<LedgerClient> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Transport transport,
            Loops loops,
            Entropy entropy,
            boolean skipGracePeriods,
            int entriesAhead) {
        RecoveryLimits defaults = RecoveryLimits.DEFAULT;
        Duration minimal = Duration.ofNanos(1);
        RecoveryLimits limits = new RecoveryLimits(
                skipGracePeriods ? minimal : defaults.fenceGrace(),
                skipGracePeriods ? minimal : defaults.absenceGrace(),
                entriesAhead == 0 ? defaults.windowEntries() : entriesAhead);
        return LedgerClients.open(config, cluster, store, transport, loops, entropy, limits, () -> {});
    }
}
