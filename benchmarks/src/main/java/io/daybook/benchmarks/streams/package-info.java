/**
 * Measures the time and memory that many open streams cost; see {@link io.daybook.benchmarks.streams.IdleStreams}.
 *
 * <p>The streams are used through the public API, as in an application.
 */
@NullMarked
package io.daybook.benchmarks.streams;

import org.jspecify.annotations.NullMarked;
