/**
 * The hot paths one by one, measured with JMH: what one entry costs in time and in bytes allocated.
 *
 * <p>{@code ./daybook bench micro} runs them; see docs/benchmarks.md. They drive production
 * classes through their public surface, and where there is none through a "door" that stands beside the class among the tests of its module. {@link
 * io.daybook.benchmarks.micro.HotPathTest} bounds their allocations in each build, and {@link
 * io.daybook.benchmarks.micro.HotPathSpeedTest} their times with {@code --all}.
 */
@NullMarked
package io.daybook.benchmarks.micro;

import org.jspecify.annotations.NullMarked;
