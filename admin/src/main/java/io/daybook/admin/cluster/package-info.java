/**
 * The read-only API for the whole cluster, which every bookie and proxy serves and the console displays.
 *
 * <p>{@link io.daybook.admin.cluster.ClusterApi} handles the requests below {@code /api/v2}. {@code ClusterView} builds
 * a snapshot from the metadata store and from the responses of bookies, proxies and ZooKeeper servers.
 * {@code ClusterHealth} derives findings from the snapshot, and {@code ClusterResponses} turns both into JSON records.
 *
 * <p>All state is confined to one loop, and nothing is polled while there are no requests. The console's pages are in
 * {@code resources/console}.
 */
@NullMarked
package io.daybook.admin.cluster;

import org.jspecify.annotations.NullMarked;
