/**
 * The entry point of the stream API.
 *
 * <p>{@link io.daybook.namespace.Daybook#connect} returns a connection with blocking calls, whose writers and readers
 * are {@link io.daybook.namespace.LogWriter} and {@link io.daybook.namespace.LogReader}.
 * {@link io.daybook.namespace.Daybook#connectAsync} returns a {@link io.daybook.namespace.Namespace}, which has the
 * same calls with futures. Records, options and exceptions are in {@link io.daybook.stream}.
 */
@NullMarked
package io.daybook.namespace;

import org.jspecify.annotations.NullMarked;
