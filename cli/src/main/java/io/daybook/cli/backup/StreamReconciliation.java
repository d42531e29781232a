package io.daybook.cli.backup;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.cli.backup.ChainPlan.Link;
import io.daybook.cli.backup.FoundSegment.End;
import io.daybook.cli.backup.LedgerRebuild.Label;
import io.daybook.ledger.LedgerId;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.writer.OwnerlessRecovery;
import io.daybook.stream.writer.SegmentLedgers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles one stream with the bookies: examines its ledgers, fences those that {@link ChainPlan} chooses, examines
 * them again, closes them, adds them to the stream, and releases the stream. The stream stays held if a step is
 * interrupted, and all steps can be repeated.
 */
final class StreamReconciliation {
    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(30);

    private final ReconciliationContext context;
    private final BookieProbe probe;
    private final Loop loop;
    private final NamespaceLayout layout;
    private final StreamMetadataHandle handle;
    private final List<Label> unlisted;
    private final SortedMap<LedgerId, LedgerRebuild> ledgers = new TreeMap<>();
    private final List<LedgerOutcome> outcomes = new ArrayList<>();
    private StreamMetadata stream;

    /** Creates the reconciliation of {@code stream}, whose metadata does not refer to the {@code unlisted} ledgers. */
    StreamReconciliation(
            ReconciliationContext context, NamespaceLayout layout, StreamMetadata stream, List<Label> unlisted) {
        this.context = context;
        this.probe = context.probe();
        this.loop = context.loop();
        this.layout = layout;
        this.handle = new StreamMetadataHandle(new StreamNodes(context.store(), layout), stream.id(), loop);
        this.stream = stream;
        this.unlisted = unlisted;
    }

    List<LedgerOutcome> run() {
        probe.clearDoubts();
        List<SegmentInfo> gone = goneSegments();
        if (RestoreMutations.isHeld(stream)) {
            reconcile(gone);
        } else {
            reportGone(gone);
            unlisted.forEach(label ->
                    report(label.ledger(), LedgerOutcome.KEPT, 0, "the stream is sealed, or has continued without it"));
        }
        return outcomes;
    }

    private void reconcile(List<SegmentInfo> gone) {
        stream.unended()
                .forEach(segment ->
                        add(new Label(segment.ledger(), stream.id().value(), segment.seq(), segment.epoch())));
        unlisted.forEach(this::add);
        boolean endedAreGone =
                probe.doubt() == null && gone.size() == segmentsWithEntries().size();

        // The plan is final when all its ledgers were fenced before they were examined.
        ChainPlan plan = plan(endedAreGone);
        while (!context.dryRun() && obstacle(plan) == null && fence(plan)) {
            plan = plan(endedAreGone);
        }
        String obstacle = obstacle(plan);
        if (obstacle != null) {
            report(null, LedgerOutcome.HELD, 0, obstacle);
            for (Link link : plan.links()) {
                if (link.end() != null) {
                    report(link.segment().ledger(), LedgerOutcome.KEPT, 0, "the stream is held");
                }
            }
        } else if (probe.doubt() != null && plan.links().stream().allMatch(link -> link.end() == null)) {
            // The missing bookies may have all entries. The next writer's recovery needs enough of them to respond.
            if (!context.dryRun()) {
                release();
            }
        } else {
            if (!plan.restarts()) {
                reportGone(gone);
            }
            plan.links().forEach(this::report);
            if (!context.dryRun()) {
                apply(plan);
            }
        }
        plan.kept().forEach((ledger, reason) -> report(ledger, LedgerOutcome.KEPT, 0, reason));
    }

    private void add(Label label) {
        ledgers.put(
                label.ledger(),
                new LedgerRebuild(
                        context.store(),
                        probe,
                        loop,
                        label,
                        SegmentLedgers.options(
                                layout.root(), stream.id(), stream.config(), label.seq(), label.epoch())));
    }

    private ChainPlan plan(boolean endedAreGone) {
        List<FoundSegment> found =
                ledgers.values().stream().map(LedgerRebuild::examine).toList();
        return ChainPlan.of(stream, found, endedAreGone && probe.doubt() == null);
    }

    /** Returns why the stream must stay held, or null. */
    private @Nullable String obstacle(ChainPlan plan) {
        return context.acceptDataLoss() ? null : probe.doubt() != null ? probe.doubt() : plan.loss();
    }

    /** Fences the ledgers of the plan, and returns whether any of them was not fenced before. */
    private boolean fence(ChainPlan plan) {
        boolean any = false;
        for (Link link : plan.links()) {
            any |= ledgerOf(link).fence();
        }
        return any;
    }

    private void apply(ChainPlan plan) {
        plan.links().forEach(link -> ledgerOf(link).close(link.end()));
        if (plan.restarts()) {
            FoundSegment first = plan.links().get(0).segment();
            change(RestoreMutations.restartAt(first.seq(), first.ledger(), first.epoch(), first.startOffset(), now()));
        }
        List<LedgerId> linked =
                plan.links().stream().map(link -> link.segment().ledger()).toList();
        boolean recoverable = true;
        for (SegmentInfo segment : stream.unended()) {
            if (!linked.contains(segment.ledger())) {
                if (segment.state() == SegmentInfo.State.NEXT) {
                    change(RestoreMutations.detach(segment));
                } else {
                    // The open segment is damaged. The next writer reports that, and advises to force-close it.
                    recoverable = false;
                }
            }
        }
        if (recoverable) {
            endSegments();
            for (Link link : plan.links()) {
                FoundSegment segment = link.segment();
                if (segment.seq() >= stream.nextSeq()) {
                    change(RestoreMutations.append(segment.seq(), segment.ledger(), segment.epoch(), now()));
                    endSegments();
                }
            }
        }
        release();
    }

    private void release() {
        change(RestoreMutations.release(
                unlisted.stream().mapToLong(Label::epoch).max().orElse(0),
                unlisted.stream().mapToLong(Label::seq).max().orElse(0)));
    }

    /** Ends the unended segments with the ordinary recovery, which verifies their closed ledgers once more. */
    private void endSegments() {
        StreamMetadata open = stream;
        if (!open.unended().isEmpty()) {
            change(Async.on(
                            loop,
                            () -> OwnerlessRecovery.run(
                                    open, context.ledgers(), context.upkeep(), context.clock(), loop))
                    .join());
        }
    }

    private void change(Mutation mutation) {
        stream = Async.on(
                        loop, () -> handle.change(mutation, Deadline.after(loop.clock(), METADATA_TIMEOUT), () -> true))
                .join();
    }

    /** Returns the oldest closed segments of which no bookie has an entry, because they were truncated or deleted. */
    private List<SegmentInfo> goneSegments() {
        List<SegmentInfo> gone = segmentsWithEntries().stream()
                .takeWhile(segment -> !probe.mayExist(segment.ledger()))
                .toList();
        return probe.doubt() == null ? gone : List.of();
    }

    private List<SegmentInfo> segmentsWithEntries() {
        return stream.segments().stream()
                .filter(segment -> segment.state() == SegmentInfo.State.CLOSED && segment.lastEntry() >= 0)
                .toList();
    }

    private void reportGone(List<SegmentInfo> gone) {
        for (SegmentInfo segment : gone) {
            String reason = "the offsets before %d were deleted after the backup; truncate or delete the stream again";
            report(segment.ledger(), LedgerOutcome.GONE, 0, reason.formatted(segment.endOffset()));
        }
    }

    private void report(Link link) {
        FoundSegment segment = link.segment();
        End end = link.end();
        SegmentInfo listed = stream.segment(segment.seq());
        if (end != null) {
            String reason = "segment %d, from offset %d%s"
                    .formatted(
                            segment.seq(),
                            segment.startOffset(),
                            segment.defect() == null ? "" : "; cut short, because " + segment.defect());
            report(segment.ledger(), LedgerOutcome.RESTORED, end.offset() - segment.startOffset(), reason);
        } else if (listed != null && listed.state() == SegmentInfo.State.OPEN) {
            report(
                    segment.ledger(),
                    LedgerOutcome.GONE,
                    0,
                    "the open segment was never written, or was deleted after the backup");
        }
    }

    private void report(@Nullable LedgerId ledger, String outcome, long records, String reason) {
        outcomes.add(new LedgerOutcome(
                Objects.toString(ledger, ""), layout.root(), stream.name(), outcome, records, reason));
    }

    private LedgerRebuild ledgerOf(Link link) {
        return Objects.requireNonNull(ledgers.get(link.segment().ledger()));
    }

    private long now() {
        return context.clock().latestMillis();
    }
}
