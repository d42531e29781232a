/**
 * Connections to bookies. Writers, readers and recoveries send requests through
 * {@link io.daybook.ledger.transport.Bookies}, which {@code ConnectionPool} and {@code BookieConnection} implement on
 * top of the {@code Transport} interface. In production, {@code NettyTransport} implements {@code Transport} on the
 * threads of {@code NettyLoops}. No other code uses Netty channels.
 *
 * <p>A pool and its connections are confined to the same loop as their users.
 */
@NullMarked
package io.daybook.ledger.transport;

import org.jspecify.annotations.NullMarked;
