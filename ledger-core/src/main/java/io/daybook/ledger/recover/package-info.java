/**
 * Ledger recovery, which fences a ledger's writer and closes the ledger. {@code LedgerRecovery} is the state machine,
 * and {@code FenceQuorum}, {@code RecoveryScan} and {@code WriteBack} implement its fence, read and write-back steps.
 * {@code RecoveryRun} turns its effects into requests, metadata writes and timers. Numbers such as (R48) refer to the
 * rules in docs/internals/protocol.md.
 */
@NullMarked
package io.daybook.ledger.recover;

import org.jspecify.annotations.NullMarked;
