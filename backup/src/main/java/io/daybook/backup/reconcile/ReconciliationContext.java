package io.daybook.backup.reconcile;

import io.daybook.base.exec.Loop;
import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.stream.metadata.UpkeepMutations;

/**
 * What the reconciliations of all streams share.
 *
 * @param inPlace whether an unfinished restore has started from ZooKeeper's own files
 */
record ReconciliationContext(
        SameClusterStore store,
        BookieProbe probe,
        UpkeepMutations upkeep,
        CheckedClock clock,
        Loop loop,
        RestoreOptions options,
        boolean inPlace) {}
