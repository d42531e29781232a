/**
 * Applies retention, deletes unused ledgers, and purges deleted streams.
 *
 * <p>{@link io.daybook.namespace.retention.Janitor} runs the periodic rounds over a namespace. It calls {@link
 * io.daybook.namespace.retention.StreamUpkeep} for each stream, and {@link io.daybook.namespace.retention.OrphanAudit}
 * for ledgers that no stream references. All three belong to the same loop.
 *
 * <p>{@code RetentionPlan} decides what expires, {@code SegmentTimes} corrects times from wrong clocks, {@code
 * AbandonedSegments} detects dead writers, and {@code LedgerCollector} deletes ledgers. {@link
 * io.daybook.namespace.retention.RecordDeletion} executes the commands of users, and fills the {@code TruncationQueue}.
 *
 * <p>Every step is idempotent, so any process may repeat it at any time. The delays before a ledger is deleted are
 * described in docs/formats/stream-metadata.md.
 */
@NullMarked
package io.daybook.namespace.retention;

import org.jspecify.annotations.NullMarked;
