/**
 * The client process of a peer in {@code daybook bench compare}.
 *
 * <p>{@link io.daybook.benchmarks.peer.PeerClient} runs the load generator of {@code daybook bench write} on a
 * {@link io.daybook.benchmarks.peer.PeerTarget}. The targets for BookKeeper, DistributedLog and Kafka are source files in
 * the resource directory {@code adapters}. They are compiled at run time, so no peer is a dependency of this module.
 */
@NullMarked
package io.daybook.benchmarks.peer;

import org.jspecify.annotations.NullMarked;
