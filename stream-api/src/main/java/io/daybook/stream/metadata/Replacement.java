package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.record.proto.ReplacementLabel;
import io.daybook.stream.record.proto.ReplacementUse;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The changes of a stream's metadata with which one ledger replaces a <em>run</em> of adjacent ended segments.
 * {@link #begin} registers the ledger in the rewrite slot, which admits one replacement at a time, and assigns its
 * version. {@link #commit} puts it in place of the run. Both turn the ledger into garbage instead if the run or the
 * retention or compaction settings have changed, or if the stream is {@linkplain RestoreMutations held} by a restore.
 *
 * @param before the metadata from which the run was chosen
 * @param worker the id of the worker, or null for the janitor
 * @hidden
 */
@Internal
public record Replacement(
        UpkeepMutations upkeep,
        StreamMetadata before,
        List<SegmentInfo> run,
        ReplacementUse use,
        @Nullable String worker) {

    public Replacement {
        run = List.copyOf(run);
    }

    /** Returns the last segment of the run. The replacement inherits its number, epoch and creation time. */
    public SegmentInfo last() {
        return run.getLast();
    }

    /** Returns the {@link Lineage#firstTombstone} of the run. */
    public long firstTombstone() {
        return run.stream()
                .mapToLong(segment -> segment.lineage().firstTombstone())
                .min()
                .orElseThrow();
    }

    /** Returns the label for the new ledger's first entry. {@code begun} is the metadata after {@link #begin}. */
    public ReplacementLabel label(StreamMetadata begun) {
        ReplacementLabel.Builder label = ReplacementLabel.newBuilder()
                .setVersion(begun.stored().getLastVersion())
                .setUse(use)
                .setCompacted(use == ReplacementUse.USE_COMPACT
                        || run.stream().anyMatch(segment -> segment.lineage().compacted()))
                .setFirstSeq(run.get(0).firstSeq())
                .setFirstEpoch(run.get(0).firstEpoch())
                .setEndOffset(last().endOffset())
                .setSourceVersion(last().lineage().version());
        return CleanVersions.addTo(label, begun, run.get(0).startOffset()).build();
    }

    /** Registers {@code copy}. The ledger of any earlier attempt becomes garbage. */
    public Mutation begin(LedgerId copy, long nowMillis) {
        return new MaintenanceMutation(
                "begin-rewrite", Operation.UPDATE, current -> current.references(copy), current -> {
                    if (indexOfRun(current) < 0) {
                        return current.with(next -> next.garbage.add(upkeep.unused(copy, nowMillis)));
                    }
                    return upkeep.withoutRewrite(current, nowMillis).with(next -> {
                        StreamRecord.Builder stored = next.stored.toBuilder()
                                .setRewriteLedgerId(copy.value())
                                .setLastVersion(next.stored.getLastVersion() + 1);
                        if (worker != null) {
                            stored.getRewriteBuilder().setLedgerId(copy.value()).setWorker(worker);
                        }
                        next.stored = stored.build();
                    });
                });
    }

    /** Replaces the run with {@code copy}. A trim also truncates the stream to the start of the copy. */
    public Mutation commit(LedgerId copy, ReplacementLabel label, SegmentEnding content, long nowMillis) {
        return commit(copy, label, content, firstTombstone(), nowMillis);
    }

    /** Replaces the run with {@code copy}, whose {@link Lineage#firstTombstone} may differ from that of the run. */
    public Mutation commit(
            LedgerId copy, ReplacementLabel label, SegmentEnding content, long firstTombstone, long nowMillis) {
        Predicate<StreamMetadata> done = current -> !copy.equals(current.rewriteLedger());
        return new MaintenanceMutation("finish-rewrite", Operation.UPDATE, done, current -> {
            int index = indexOfRun(current);
            if (index < 0) {
                return upkeep.withoutRewrite(current, nowMillis);
            }
            int first = use == ReplacementUse.USE_TRIM ? 0 : index;
            return current.with(next -> {
                for (SegmentInfo old : current.segments().subList(first, index + run.size())) {
                    next.drop(old, upkeep.notBefore(old, nowMillis), !old.hasFencedWriter());
                }
                next.segments.add(
                        first,
                        last().replaced(
                                        copy,
                                        content,
                                        Lineage.of(label, last().seq()).withFirstTombstone(firstTombstone)));
                next.stored = next.stored.toBuilder()
                        .clearRewriteLedgerId()
                        .clearRewrite()
                        .build();
                if (use == ReplacementUse.USE_TRIM) {
                    next.head = Math.max(current.head(), content.startOffset());
                } else {
                    StreamFeature.MERGE.setIn(next);
                }
            });
        });
    }

    /** Returns where the run starts in the stream's segments, or -1 if it may no longer be replaced. */
    private int indexOfRun(StreamMetadata current) {
        // The caller has checked that the owner in its metadata supports merging, but a later owner may not.
        boolean supported = use != ReplacementUse.USE_MERGE
                || StreamFeature.MERGE.isSetIn(current)
                || current.owner() == null
                || current.epoch() == before.epoch();
        boolean permitted = supported
                && !StreamAccess.isSkipped(current, Operation.MAINTAIN)
                && current.config().retention().equals(before.config().retention())
                && current.config().compaction().equals(before.config().compaction());
        return permitted ? Collections.indexOfSubList(content(current.segments()), content(run)) : -1;
    }

    /** Returns the segments without their archive state, because archiving continues during a replacement. */
    private static List<SegmentInfo> content(List<SegmentInfo> segments) {
        return segments.stream().map(segment -> segment.storedIn(null, false)).toList();
    }
}
