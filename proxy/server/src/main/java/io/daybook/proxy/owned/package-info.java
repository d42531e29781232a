/**
 * The ownership of streams by a proxy, independent of any protocol.
 *
 * <ul>
 *   <li>{@link io.daybook.proxy.owned.OwnedStreams} passes each request to the {@code StreamShard} of its stream's
 *       loop, which applies quotas and calls the writer.
 *   <li>{@code OwnershipTable} acquires and releases streams, whose states are described in {@code OwnedStream}.
 *       {@code Placement} decides which proxy should own a stream.
 *   <li>{@link io.daybook.proxy.owned.StreamTransfers} hands streams to other proxies, for a drain or the
 *       {@code Balancer}.
 * </ul>
 *
 * <p>The package also runs in the simulator, so it uses only the clock and timers of its loops.
 */
@NullMarked
package io.daybook.proxy.owned;

import org.jspecify.annotations.NullMarked;
