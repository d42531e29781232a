/**
 * Runs Apache ZooKeeper in this process, for {@code daybook zookeeper} and for embedded clusters.
 *
 * <p>{@link io.daybook.zookeeper.ZooKeeperNode} starts what a
 * {@link io.daybook.zookeeper.ZooKeeperConfig} describes: a {@code StandaloneServer} or an
 * {@code EnsembleMember}. {@code GuardedElection} and {@code MemberFiles} prevent the loss of data when members are
 * added or replaced. {@code ClientPort} and {@code QuorumTls} add TLS. The procedures for operators are in
 * docs/operate/zookeeper.md.
 */
@NullMarked
package io.daybook.zookeeper;

import org.jspecify.annotations.NullMarked;
