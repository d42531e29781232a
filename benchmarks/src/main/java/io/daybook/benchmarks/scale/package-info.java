/**
 * Implements {@code daybook bench scale}, which measures a cluster with many streams, clients and partitions.
 *
 * <p>{@link io.daybook.benchmarks.scale.ScaleBenchmark} is the entry point. The benchmark uses only what clients and
 * operators can see. Its method is described in docs/internals/benchmarking.md.
 */
@NullMarked
package io.daybook.benchmarks.scale;

import org.jspecify.annotations.NullMarked;
