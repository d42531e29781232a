/**
 * A TCP relay that injects network faults between clients and a bookie in tests. The relay decodes both wire protocol
 * versions, and can hold, drop, delay, duplicate, modify and truncate individual frames.
 *
 * <p>Start with {@link io.daybook.relay.BookieRelay}. A {@link io.daybook.relay.Match} selects frames, and a
 * {@link io.daybook.relay.Rule} acts on them. Bookies register their real addresses, so a client needs a
 * {@link io.daybook.relay.RelayedTransport} to redirect its connections to the relays.
 *
 * <p>All state of a relay is confined to its single event loop. Its memory use is bounded: if a receiver does not read,
 * or the bandwidth is limited, the relay stops reading from the sender.
 */
@NullMarked
package io.daybook.relay;

import org.jspecify.annotations.NullMarked;
