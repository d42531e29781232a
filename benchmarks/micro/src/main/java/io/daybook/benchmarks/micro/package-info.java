/**
 * JMH microbenchmarks, which measure the time and allocation per entry of each hot path.
 *
 * <p>Run them with {@code ./daybook bench micro}; see docs/internals/benchmarking.md. They call production classes
 * through their public methods. Package-private classes are reached through small helpers that this module places in
 * the same package, such as {@link io.daybook.bookie.storage.WriteCacheAccess}. {@code HotPathTest} limits the
 * allocations in every build, and {@code HotPathSpeedTest}, a benchmark test, limits the times.
 */
@NullMarked
package io.daybook.benchmarks.micro;

import org.jspecify.annotations.NullMarked;
