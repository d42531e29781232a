/**
 * Connections to bookies. Writers, readers and recoveries send requests through
 * {@link io.daybook.ledger.transport.Bookies}, which {@code ConnectionPool} and {@code BookieConnection} implement on
 * top of the {@code Transport} interface. {@code NettyTransport} and {@code NettyLoops} are the production
 * implementation of that interface, and the only code that uses Netty channels.
 *
 * <p>A pool and its connections are confined to the same loop as their users.
 */
@NullMarked
package io.daybook.ledger.transport;

import org.jspecify.annotations.NullMarked;
