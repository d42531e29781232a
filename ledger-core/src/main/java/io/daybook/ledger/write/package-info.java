/**
 * The ledger writer. {@code AppendProtocol} is a state machine without I/O that decides when entries are confirmed and
 * when bookies are replaced. {@code QuorumWriter} turns its effects into requests, metadata writes and timers.
 * {@code DeferredSyncWriter} extends that writer with deferred sync, and {@code ExplicitIdWriter} wraps it to support
 * caller-chosen entry ids.
 *
 * <p>A <i>slot</i> is a position in the ensemble. A slot's <i>generation</i> is a number that changes whenever a bookie
 * takes the slot. Numbers such as (R46) refer to the rules in docs/internals/protocol.md.
 */
@NullMarked
package io.daybook.ledger.write;

import org.jspecify.annotations.NullMarked;
