/**
 * The encoding of a stream's records into batches, each of which is one ledger entry. The format is described in
 * docs/internals/formats/batch.md.
 *
 * <p>{@link io.daybook.stream.record.OpenBatch} builds a batch, and {@link io.daybook.stream.record.RecordBatch} is a
 * finished one. {@link io.daybook.stream.record.RecordEncoder} encodes the records, and
 * {@link io.daybook.stream.record.RecordCursor} decodes them. {@link io.daybook.stream.record.RecordFormat} encodes the
 * header, and {@link io.daybook.stream.record.ControlRecord} defines the control batches. This package does no I/O and
 * does not depend on loops, ledgers or metadata.
 */
@NullMarked
package io.daybook.stream.record;

import org.jspecify.annotations.NullMarked;
