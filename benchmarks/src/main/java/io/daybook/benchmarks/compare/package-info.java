/**
 * Implements {@code daybook bench compare}, which runs the same load alternately on Daybook and on its peers.
 *
 * <p>{@link io.daybook.benchmarks.compare.ComparisonRunner} and {@link io.daybook.benchmarks.compare.TopicComparison}
 * are the entry points.
 *
 * <p>{@link io.daybook.benchmarks.compare.Peer} lists the peers and their settings.
 * {@link io.daybook.benchmarks.compare.StockCluster}, {@link io.daybook.benchmarks.compare.KafkaCluster} and
 * {@link io.daybook.benchmarks.compare.FloorCluster} run the servers, {@link io.daybook.benchmarks.compare.PeerRun} runs
 * the client, and {@link io.daybook.benchmarks.compare.Comparison} computes the statistics. The classes of other systems
 * are never on Daybook's class path: they run in child JVMs, from the jars of a
 * {@link io.daybook.benchmarks.compare.StockRelease}.
 */
@NullMarked
package io.daybook.benchmarks.compare;

import org.jspecify.annotations.NullMarked;
