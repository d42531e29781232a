/**
 * Implements {@code daybook bench failover}, which measures how long clients pause when servers fail.
 *
 * <p>{@link io.daybook.benchmarks.failover.FailoverBenchmark} is the entry point. Its method is described in
 * docs/internals/benchmarking.md.
 */
@NullMarked
package io.daybook.benchmarks.failover;

import org.jspecify.annotations.NullMarked;
