/**
 * Auto-recovery: restores lost copies from the remaining ones, without an operator.
 *
 * <p>{@link io.daybook.bookie.repair.AutoRecovery} runs in each bookie. The elected {@code Auditor} marks the ledgers that
 * lack copies. Every bookie's {@code Replicator} takes marked ledgers in {@code MarkOrder}, and runs a
 * {@code LedgerRepair} for each. {@code RepairPlan} decides its steps, and {@code FragmentRepair} executes those that copy
 * entries. {@link io.daybook.bookie.repair.CopyAudit} checks copies for operators.
 *
 * <p>All of it belongs to one loop. It accesses bookies, including its own, as a ledger client does. Writers and readers
 * need nothing from this package. Formats: docs/formats/metadata.md, section 10.
 */
@NullMarked
package io.daybook.bookie.repair;

import org.jspecify.annotations.NullMarked;
