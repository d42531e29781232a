package io.daybook.benchmarks.scale;

import org.jspecify.annotations.Nullable;

/**
 * The resources that a cluster holds at one moment.
 *
 * @param proxyHeapBytes the live heap of all proxies, or null if this Java installation has no {@code jcmd}
 * @param nodes the nodes in ZooKeeper
 * @param watches the watches in ZooKeeper
 * @param ownedStreams the streams that the proxies own
 */
record ClusterFootprint(@Nullable Long proxyHeapBytes, long nodes, long watches, long ownedStreams) {}
