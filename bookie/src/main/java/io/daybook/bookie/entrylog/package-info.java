/**
 * Entry logs: the immutable files of checksummed blocks in which a bookie stores entries for the long term.
 *
 * <p>{@link io.daybook.bookie.entrylog.EntryLogFormat} defines the encoding.
 * {@link io.daybook.bookie.entrylog.EntryLogWriter} writes one file, and
 * {@link io.daybook.bookie.entrylog.EntryLogFile} reads its table of contents.
 * {@link io.daybook.bookie.entrylog.EntryLog} manages the set of files and their manifest.
 *
 * <p>Files are written on the flush loop, and read on the loop that opened them. This package does not depend on the
 * caches or the index. The format is described in docs/internals/formats/entry-log.md.
 */
@NullMarked
package io.daybook.bookie.entrylog;

import org.jspecify.annotations.NullMarked;
