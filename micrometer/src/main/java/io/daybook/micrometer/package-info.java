/**
 * Connects Daybook's {@link io.daybook.base.metrics.Metrics} to Micrometer, and through it to an application's
 * monitoring system. The entry point is {@link io.daybook.micrometer.MetricsBinder}.
 *
 * <p>The module is optional for clients. Bookies and proxies use it to serve {@code /metrics}.
 */
@NullMarked
package io.daybook.micrometer;

import org.jspecify.annotations.NullMarked;
