/**
 * Applies retention, deletes unused ledgers, and purges deleted streams.
 *
 * <p>{@link io.daybook.namespace.retention.Janitor} runs the periodic rounds over a namespace. It calls
 * {@code StreamMaintenance} for each stream, and {@code OrphanAudit} for ledgers that no stream references. All three belong
 * to the same loop.
 *
 * <p>{@code RetentionPlan} decides which records expire, {@code SegmentTimes} corrects times from wrong clocks,
 * {@code AbandonedSegments} detects dead writers, and {@code LedgerCollector} deletes ledgers.
 * {@link io.daybook.namespace.retention.RecordDeletion} executes the truncate and force-close commands, and fills the
 * {@code TruncationQueue}.
 *
 * <p>Every step is idempotent, so any process may repeat it at any time. The delays before a ledger is deleted are
 * described in docs/internals/formats/stream-metadata.md.
 */
@NullMarked
package io.daybook.namespace.retention;

import org.jspecify.annotations.NullMarked;
