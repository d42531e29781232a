/**
 * The ZooKeeper implementation of {@code MetaStore}, built on Apache Curator.
 *
 * <p>{@link io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore} maps operations to Curator's background requests,
 * and repeats only those that are safe to repeat. {@code ZooKeeperSession} owns the Curator client, and
 * {@code ZooKeeperWatches} keeps watches registered across events and sessions. Responses arrive on ZooKeeper's event
 * thread and are passed to the caller's loop.
 *
 * <p>The servers must support persistent, ephemeral and sequential nodes, versions, multi, sync and one-time watches.
 * Curator's recipes are not used, because code above {@code MetaStore} must also run in the simulator.
 */
@NullMarked
package io.daybook.ledger.metadata.zookeeper;

import org.jspecify.annotations.NullMarked;
