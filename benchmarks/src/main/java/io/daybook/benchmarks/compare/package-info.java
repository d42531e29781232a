/**
 * Implements {@code daybook bench compare}, which runs the same load alternately on Daybook and on a stock (unmodified)
 * Apache BookKeeper cluster.
 *
 * <p>{@link io.daybook.benchmarks.compare.StockCluster} runs the bookies,
 * {@link io.daybook.benchmarks.compare.StockRun} runs the client, and {@link io.daybook.benchmarks.compare.Comparison}
 * computes the statistics. BookKeeper's classes are never on Daybook's class path: they run in child JVMs, from the
 * jars of a {@link io.daybook.benchmarks.compare.StockRelease}. The client is driven by {@code StockLoad.java}, which
 * is shipped as a source file in the resources and compiled against that release.
 */
@NullMarked
package io.daybook.benchmarks.compare;

import org.jspecify.annotations.NullMarked;
