package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.stream.record.proto.ReplacementLabel;

/**
 * Which content a segment has.
 *
 * @param version the version of a replacement, or 0 for the ledger of a writer
 * @param firstSeq the number of the first segment that a merge has replaced, or 0 if there was no merge
 * @param firstEpoch the epoch of that segment, or 0 if there was no merge
 * @param compacted whether the segment can have sparse batches
 * @param firstTombstone the offset of the first tombstone that a compaction pass has kept, or {@link #NO_TOMBSTONE}
 * @param ledgerCreatedMillis when the writer's ledger was created if that shows that the writer had a slow clock,
 *     otherwise 0
 * @hidden
 */
@Internal
public record Lineage(
        long version,
        long firstSeq,
        long firstEpoch,
        boolean compacted,
        long firstTombstone,
        long ledgerCreatedMillis) {
    public static final long NO_TOMBSTONE = Long.MAX_VALUE;
    public static final Lineage ORIGINAL = new Lineage(0, 0, 0, false, NO_TOMBSTONE, 0);

    /** Returns the lineage of the content that a segment start describes. */
    public static Lineage of(ReplacementLabel label, long seq) {
        boolean merged = label.getVersion() > 0 && label.getFirstSeq() < seq;
        return new Lineage(
                label.getVersion(),
                merged ? label.getFirstSeq() : 0,
                merged ? label.getFirstEpoch() : 0,
                label.getCompacted(),
                NO_TOMBSTONE,
                0);
    }

    Lineage withFirstTombstone(long offset) {
        return new Lineage(version, firstSeq, firstEpoch, compacted, offset, ledgerCreatedMillis);
    }

    public Lineage withLedgerCreatedMillis(long millis) {
        return new Lineage(version, firstSeq, firstEpoch, compacted, firstTombstone, millis);
    }

    public boolean isMerged() {
        return firstSeq != 0;
    }
}
