package io.daybook.cli.backup;

import io.daybook.base.exec.Loop;
import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.stream.metadata.UpkeepMutations;

/**
 * What the reconciliations of all streams share.
 *
 * @param dryRun whether to change nothing
 * @param acceptDataLoss whether to release a stream although acknowledged records may be missing from it
 */
record ReconciliationContext(
        SameClusterStore store,
        BookieProbe probe,
        LedgerClient ledgers,
        UpkeepMutations upkeep,
        CheckedClock clock,
        Loop loop,
        boolean dryRun,
        boolean acceptDataLoss) {}
