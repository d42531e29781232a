/**
 * Reads a stream in offset order and follows its tail. Readers never write or fence, and do not depend on the stream's
 * owner. All state of a reader is confined to one loop.
 *
 * <p>Start with {@link io.daybook.stream.reader.TailingReader}. It finds the segment for its next offset with
 * {@code SegmentLocator}, reads it with a {@code SegmentCursor}, and buffers batches in {@code ReadAhead}.
 * {@code TailQuery} finds the committed end of a stream.
 */
@NullMarked
package io.daybook.stream.reader;

import org.jspecify.annotations.NullMarked;
