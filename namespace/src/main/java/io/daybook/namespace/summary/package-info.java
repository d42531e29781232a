/**
 * Describes streams for operators. {@link io.daybook.namespace.summary.StreamSummary} computes the size of a stream and
 * the lag of its cursors for the command line, the console and the metrics.
 * {@link io.daybook.namespace.summary.NamespaceMetrics} exports these figures for a whole namespace. Nothing here opens
 * a writer or acquires a cursor.
 */
@NullMarked
package io.daybook.namespace.summary;

import org.jspecify.annotations.NullMarked;
