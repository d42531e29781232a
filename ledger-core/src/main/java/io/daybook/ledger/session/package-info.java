/**
 * Code that the writers, readers and recoveries of a client share: per-loop state, add batching, replica selection,
 * ensembles and decision traces.
 *
 * <p>Each writer, reader or recovery is confined to one event loop, together with the connections that it uses; see
 * {@code ClientLoop}. Numbers such as (R46) refer to the rules in docs/internals/protocol.md.
 */
@NullMarked
package io.daybook.ledger.session;

import org.jspecify.annotations.NullMarked;
