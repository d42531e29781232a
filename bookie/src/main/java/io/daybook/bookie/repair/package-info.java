/**
 * Auto-recovery: re-replicates ledgers that have lost copies, without an operator.
 *
 * <p>{@link io.daybook.bookie.repair.AutoRecovery} runs in each bookie. The elected {@code Auditor} stores a
 * <em>mark</em> in the metadata for each under-replicated ledger. Every bookie's {@code Replicator} takes marked
 * ledgers in the order that {@code MarkOrder} chooses, and runs a {@code LedgerRepair} for each. {@code RepairPlan}
 * decides the steps of a repair, and {@code FragmentRepair} executes those that copy entries.
 * {@link io.daybook.bookie.repair.CopyAudit} checks copies for operators.
 *
 * <p>All classes are confined to one loop. They access bookies, including the local one, as a ledger client does.
 * Writers and readers do not depend on this package. The formats are described in docs/internals/formats/metadata.md,
 * section 10.
 */
@NullMarked
package io.daybook.bookie.repair;

import org.jspecify.annotations.NullMarked;
