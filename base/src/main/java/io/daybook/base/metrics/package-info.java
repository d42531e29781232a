/**
 * Metrics. A {@link io.daybook.base.metrics.Counter}, {@link io.daybook.base.metrics.Gauge} or
 * {@link io.daybook.base.metrics.Timer} is held in a field by the code that updates it, and is registered by name in
 * {@link io.daybook.base.metrics.Metrics}.
 *
 * <p>Each metric has a single writer and any number of readers, so updates need no locks or atomic read-modify-write
 * instructions. If several loops count the same thing, each has its own metric with the same name, and reads sum them.
 * This package does not depend on any exporter.
 */
@NullMarked
package io.daybook.base.metrics;

import org.jspecify.annotations.NullMarked;
