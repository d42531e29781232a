package io.daybook.backup.reconcile;

import io.daybook.backup.reconcile.LedgerRebuild.Label;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.metadata.SegmentInfo;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the segments with which a writer has continued a stream although the metadata lacked earlier ones. A writer of an earlier release does that after
 * a rollback, until the stream is held. Its records keep their offsets.
 */
final class Overtaking {
    private final List<SegmentInfo> listed;

    /** The segments whose ledger is newer than those of all segments before them. */
    private final NavigableMap<LedgerId, SegmentInfo> newest = new TreeMap<>();

    Overtaking(List<SegmentInfo> listed) {
        this.listed = listed;
        for (SegmentInfo segment : listed) {
            if (segment.lineage().version() == 0
                    && segment.state() != SegmentInfo.State.LOST
                    && newest.ceilingKey(segment.ledger()) == null) {
                newest.put(segment.ledger(), segment);
            }
        }
    }

    /** Returns the first segment that was created after an unlisted ledger but does not follow it, or null. */
    @Nullable
    SegmentInfo overtaker(Label unlisted) {
        Map.Entry<LedgerId, SegmentInfo> first = newest.higherEntry(unlisted.ledger());
        return first != null && first.getValue().seq() <= unlisted.seq() ? first.getValue() : null;
    }

    /** Returns the first segment that has overtaken one of the ledgers, and all later segments. */
    List<SegmentInfo> lateSegments(List<Label> unlisted) {
        long first = unlisted.stream()
                .map(this::overtaker)
                .filter(Objects::nonNull)
                .mapToLong(SegmentInfo::seq)
                .min()
                .orElse(Long.MAX_VALUE);
        return listed.stream().filter(segment -> segment.seq() >= first).toList();
    }
}
