/**
 * The write path of the direct client: acquiring a stream and appending to it. All state of one stream is confined to
 * one event loop.
 *
 * <p>{@link io.daybook.stream.writer.StreamWriters} opens a writer, after {@code SegmentAcquisition} has claimed the
 * stream and recovered the previous owner's segments. {@code BatchingWriter} combines appends into batches.
 * {@code SegmentChain} is the state machine that sends the batches to the current segment, and rolls or repairs
 * segments. It uses {@code SegmentRoller} to decide when to roll, {@code SegmentWriter} to write one segment,
 * {@code SegmentLedgers} to create and close ledgers, and {@code OwnerMetadataUpdates} to update the stream's metadata.
 *
 * <p>docs/internals/formats/stream-metadata.md describes the states that a crash can leave behind.
 */
@NullMarked
package io.daybook.stream.writer;

import org.jspecify.annotations.NullMarked;
