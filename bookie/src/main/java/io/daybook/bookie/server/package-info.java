/**
 * The bookie's request path, from a connection's frames to the ledgers, and the code that assembles, starts and stops a
 * bookie.
 *
 * <p>Start with {@link io.daybook.bookie.server.BookieServer} for the life cycle. A request goes through
 * {@code Session} and {@link io.daybook.bookie.server.RequestDispatcher} to {@code GroupRequest}, {@code AppendHandler}
 * or {@code ReadHandler}.
 *
 * <p>A session is confined to its connection's loop, and a ledger to the loop that its id hashes to. If these are the
 * same loop, a request never changes threads. Otherwise the requests of one loop pass are handed over as a batch, and
 * so are the responses.
 *
 * <p>Memory is bounded in bytes: per connection, for all connections together, and for responses that wait for a slow
 * client. This package does not use sockets; connections come from a {@link io.daybook.base.seam.Transport}.
 */
@NullMarked
package io.daybook.bookie.server;

import org.jspecify.annotations.NullMarked;
