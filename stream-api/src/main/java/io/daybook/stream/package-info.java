/**
 * The types of the stream API. A stream is a named, ordered and durable sequence of records.
 *
 * <p>Applications connect with {@code io.daybook.namespace.Daybook}. They append {@link io.daybook.stream.LogRecord}s
 * and read {@link io.daybook.stream.ReadRecord}s. {@link io.daybook.stream.StreamWriter} and
 * {@link io.daybook.stream.StreamReader} are the asynchronous writer and reader, {@link io.daybook.stream.StreamConfig}
 * configures a stream, and operations fail with a {@link io.daybook.stream.StreamException}.
 */
@NullMarked
package io.daybook.stream;

import org.jspecify.annotations.NullMarked;
