/**
 * The metadata through which bookies coordinate re-replication. The layout is that of BookKeeper's auto-recovery, so
 * both can run in one cluster.
 *
 * <p>{@link io.daybook.ledger.metadata.repair.RepairMarks} lists the under-replicated ledgers,
 * {@link io.daybook.ledger.metadata.repair.RepairLocks} assigns each of them to one replicator, and
 * {@link io.daybook.ledger.metadata.repair.AuditorElection} elects the auditor. The formats are described in
 * docs/internals/formats/metadata.md.
 */
@NullMarked
package io.daybook.ledger.metadata.repair;

import org.jspecify.annotations.NullMarked;
