package io.daybook.backup.reconcile;

import io.daybook.backup.reconcile.ChainPlan.Link;
import io.daybook.backup.reconcile.FoundSegment.End;
import io.daybook.backup.reconcile.LedgerRebuild.Label;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.LedgerIdGenerator;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.record.proto.SegmentOrigin;
import io.daybook.stream.writer.SegmentLedgers;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles one stream with the bookies and the archive: examines its ledgers, fences those that {@link ChainPlan}
 * chooses, examines them again, and closes them. The last write gives the stream its new segments and releases it. The
 * stream stays held if a step is interrupted, and all steps can be repeated.
 */
final class StreamReconciliation {
    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(30);
    private static final int PARALLELISM = 8;
    private static final int SEGMENTS_PER_WRITE = 1_000;

    private final ReconciliationContext context;
    private final BookieProbe probe;
    private final Loop loop;
    private final NamespaceLayout layout;
    private final StreamMetadata stream;
    private final boolean held;
    private final List<Label> unlisted;
    private final SortedMap<LedgerId, LedgerRebuild> ledgers = new TreeMap<>();
    private final SortedMap<LedgerId, FoundSegment> found = new TreeMap<>();
    private final StreamCopies copies;
    private final Findings findings;
    private final Overtaking overtaking;
    private final RestoredCursors cursors;
    private long consumedEnd;

    /** Creates the reconciliation of {@code stream}, whose segments do not include the {@code unlisted} ledgers. */
    StreamReconciliation(
            ReconciliationContext context,
            NamespaceLayout layout,
            StreamMetadata stream,
            List<Label> unlisted,
            StreamCopies copies,
            Findings findings) {
        this.copies = copies;
        this.context = context;
        this.probe = context.probe();
        this.loop = context.loop();
        this.layout = layout;
        this.stream = stream;
        this.held = RestoreMutations.isHeld(stream);
        this.unlisted = unlisted;
        this.findings = findings;
        this.overtaking = new Overtaking(held && context.inPlace() ? stream.segments() : List.of());
        this.cursors = new RestoredCursors(context, layout, stream.id());
        for (SegmentInfo segment : stream.segments()) {
            add(
                    new Label(
                            segment.ledger(),
                            stream.id().value(),
                            segment.seq(),
                            segment.epoch(),
                            SegmentOrigin.getDefaultInstance()),
                    segment);
        }
        unlisted.stream().filter(label -> overtaking.overtaker(label) == null).forEach(label -> add(label, null));
    }

    /**
     * Finds out whether {@code segments} have no records, apart from any whose loss is accepted. Fences them unless
     * this is a dry run.
     */
    private Promise<Boolean> areEmpty(List<SegmentInfo> segments) {
        if (segments.isEmpty()
                || segments.stream().anyMatch(segment -> segment.ended() || copies.hasCopy(segment.ledger()))) {
            return loop.completed(false);
        }
        return Async.map(loop, segments, 1, segment -> {
                    LedgerRebuild ledger = ledger(segment.ledger());
                    return (context.options().dryRun() ? loop.<Void>completed(null) : ledger.fence())
                            .thenCompose(done -> ledger.examine());
                })
                .thenApply(all -> (probe.doubt() == null || context.options().acceptDataLoss())
                        && all.stream()
                                .allMatch(each -> each.defect() == null && each.endOffset() == each.startOffset()));
    }

    /** Records from which offset on a writer has given the offsets of ledgers that are left out to other records. */
    private Promise<Void> markReusedOffsets(ChainPlan plan) {
        long end = plan.endOffset(stream.endOfEnded());
        OptionalLong reused = LongStream.concat(
                        overtaking.lateSegments(unlisted).stream()
                                .limit(1)
                                .mapToLong(
                                        first -> first.state() == SegmentInfo.State.NEXT ? end : first.startOffset()),
                        plan.kept().keySet().stream()
                                .map(id -> Objects.requireNonNull(found.get(id)))
                                .filter(each -> each.endOffset() > Math.max(each.startOffset(), plan.head()))
                                .mapToLong(each -> Math.min(end, each.startOffset())))
                .min();
        return context.inPlace() && reused.isPresent()
                ? change(RestoreMutations.markShortened(reused.getAsLong())).thenRun(() -> {})
                : loop.completed(null);
    }

    private void add(Label label, @Nullable SegmentInfo listed) {
        ledgers.put(
                label.ledger(),
                new LedgerRebuild(
                        context,
                        label,
                        listed,
                        SegmentLedgers.options(
                                layout.root(), stream.id(), stream.config(), label.seq(), label.epoch())));
    }

    Promise<Void> run() {
        probe.clearDoubts();
        List<SegmentInfo> late = overtaking.lateSegments(unlisted);
        return areEmpty(late).thenCompose(empty -> {
            if (!empty) {
                return reconcile();
            }
            // A writer that has appended nothing must not displace acknowledged records.
            Mutation drop = RestoreMutations.dropEmpty(late, garbageNotBefore());
            return (context.options().dryRun() ? loop.completed(drop.apply(stream)) : change(drop))
                    .thenCompose(shorter ->
                            new StreamReconciliation(context, layout, shorter, unlisted, copies, findings).run());
        });
    }

    private long garbageNotBefore() {
        return context.clock().latestMillis() + context.upkeep().fencedDeleteDelayMillis();
    }

    private Promise<Void> reconcile() {
        unlisted.stream()
                .filter(label -> overtaking.overtaker(label) != null)
                .forEach(label -> report(label.ledger(), LedgerOutcome.KEPT, 0, "the stream has continued without it"));

        List<LedgerId> inUse = held
                ? List.of()
                : stream.unended().stream().map(SegmentInfo::ledger).toList();
        inUse.stream()
                .filter(copies::hasCopy)
                .forEach(id -> findings.needed()
                        .add(row(
                                id,
                                LedgerOutcome.KEPT,
                                0,
                                "it is listed as open, but has been closed and archived since")));
        return cursors.highestOffset()
                .thenAccept(offset -> consumedEnd = offset)
                .thenCompose(done -> Async.forEach(loop, inUse, 1, this::closeIfOutdated))
                .thenCompose(done -> examine(ledgers.keySet().stream()
                        .filter(id -> !inUse.contains(id))
                        .toList()))
                .thenCompose(done -> finalPlan())
                .thenCompose(plan -> held ? finishHeld(plan) : finishContinued(plan));
    }

    /**
     * ZooKeeper's own files can lack an ensemble change. The next writer would then recover the ledger without its
     * newest entries.
     */
    private Promise<Void> closeIfOutdated(LedgerId id) {
        LedgerRebuild ledger = ledger(id);
        return ledger.examine().thenCompose(before -> {
            // The end stays, because a writer may have stored the later entries again in the next segment.
            End closed = ledger.misplacedEnd();
            if (closed != null && !context.options().dryRun()) {
                return ledger.close(closed);
            }
            if (!before.isPresent()
                    || !ledger.hasOutdatedEnsemble()
                    || context.options().dryRun()) {
                return loop.completed(null);
            }
            return ledger.fence().thenCompose(done -> ledger.examine()).thenCompose(fenced -> {
                String doubt = probe.doubt();
                // Closing replaces the ensembles, which may name missing bookies that have entries.
                if (!fenced.isPresent()
                        || (!context.options().acceptDataLoss() && (doubt != null || !fenced.isIntact()))) {
                    report(
                            id,
                            LedgerOutcome.KEPT,
                            0,
                            "its ensemble is outdated, and %s; repeat the command before a writer opens the stream"
                                    .formatted(Objects.requireNonNullElse(doubt, "its entries are unreadable")));
                    return loop.completed(null);
                }
                report(
                        id,
                        LedgerOutcome.RESTORED,
                        fenced.endOffset() - fenced.startOffset(),
                        "segment %d, whose ensemble was outdated".formatted(fenced.seq()));
                if (fenced.defect() != null) {
                    report(null, LedgerOutcome.LOST, 0, fenced.defect());
                }
                if (probe.unreliableBookies() >= ledger.ackQuorum()) {
                    report(
                            null,
                            LedgerOutcome.LOST,
                            0,
                            "any records from offset %d on may have been only on bookies that are missing or have lost data"
                                    .formatted(fenced.endOffset()));
                }
                return ledger.close(fenced.lastEnd());
            });
        });
    }

    private Promise<Void> examine(List<LedgerId> ids) {
        return Async.forEach(
                loop,
                ids,
                PARALLELISM,
                id -> copies.examine(stream, ledger(id), this::acceptsMissingBookies)
                        .thenAccept(segment -> found.put(id, segment)));
    }

    private boolean acceptsMissingBookies() {
        return probe.doubt() != null && context.options().acceptDataLoss();
    }

    /** A plan is final when all ledgers that a writer could still append to were fenced before they were examined. */
    private Promise<ChainPlan> finalPlan() {
        ChainPlan plan = ChainPlan.of(stream, List.copyOf(found.values()), evidence());
        List<LedgerId> open = found.values().stream()
                .filter(each -> !each.isFinal() && !plan.kept().containsKey(each.ledger()))
                .filter(each -> each.listed() != null
                        || (each.isPresent() && !each.isReplacement() && each.endOffset() >= plan.head()))
                .map(FoundSegment::ledger)
                .filter(id -> !ledger(id).isFenced() && !copies.isEvicted(id))
                .toList();
        return !held
                        || open.isEmpty()
                        || context.options().dryRun()
                        || obstacle(plan) != null
                        || isLeftToNextWriter(plan)
                ? loop.completed(plan)
                : Async.forEach(loop, open, PARALLELISM, id -> ledger(id).fence())
                        .thenCompose(done -> examine(open))
                        .thenCompose(done -> finalPlan());
    }

    private ChainPlan.Evidence evidence() {
        int ackQuorum = ledgers.values().stream()
                .mapToInt(LedgerRebuild::ackQuorum)
                .reduce(stream.config().replication().ackQuorum(), Math::min);
        // No command can abandon a segment of a system stream later, so it does not wait for bookies to return.
        boolean complete = probe.doubt() == null
                || (context.options().acceptDataLoss() && SystemStreams.isSystemName(stream.name()));
        return new ChainPlan.Evidence(
                complete,
                probe.unreliableBookies() >= ackQuorum,
                consumedEnd,
                context.inPlace(),
                copies.evidence(stream));
    }

    /** Returns why the stream must stay held, or null. */
    private @Nullable String obstacle(ChainPlan plan) {
        return context.options().acceptDataLoss()
                ? null
                : probe.doubt() != null
                        ? probe.doubt()
                        : plan.losses().isEmpty() ? null : plan.losses().get(0);
    }

    /**
     * The missing bookies may have all entries of the open segment. The next writer's recovery needs enough of them to
     * respond.
     */
    private boolean isLeftToNextWriter(ChainPlan plan) {
        return !evidence().complete()
                && evidence().mayLackRecords()
                && plan.kept().isEmpty()
                && found.values().stream().allMatch(each -> each.isFinal() || !each.isPresent())
                && evidence().archived().sealedOffset() < 0;
    }

    private Promise<Void> finishHeld(ChainPlan plan) {
        String obstacle = obstacle(plan);
        if (obstacle != null) {
            report(null, LedgerOutcome.HELD, 0, obstacle);
            newLinks(plan)
                    .forEach(link -> keep(Objects.requireNonNull(link.segment()).ledger(), "the stream is held"));
            plan.kept().forEach(this::keep);
            return loop.completed(null);
        }
        plan.losses().forEach(loss -> report(null, LedgerOutcome.LOST, 0, loss));
        if (isLeftToNextWriter(plan)) {
            return context.options().dryRun()
                    ? loop.completed(null)
                    : closeEndedLedgers(plan)
                            .thenCompose(done -> lowerCursors(Long.MAX_VALUE))
                            .thenCompose(done -> relocate(plan))
                            .thenCompose(done ->
                                    change(RestoreMutations.release(highest(Label::epoch), highest(Label::seq), true)))
                            .thenRun(() -> {});
        }
        return apply(plan);
    }

    /** A stream that has continued takes only the replacements and copies that it lacks. */
    private Promise<Void> finishContinued(ChainPlan plan) {
        stream.segments().stream()
                .filter(segment -> copies.isEvicted(segment.ledger())
                        && !Objects.equals(
                                segment.copy(), copies.stored(segment).copy())
                        && segment.endOffset() > plan.head())
                .forEach(segment -> findings.needed()
                        .add(row(
                                segment.ledger(),
                                LedgerOutcome.KEPT,
                                0,
                                "the stream does not list the copy of segment %d in the archive"
                                        .formatted(segment.seq()))));
        long end = stream.lastEnded() == null ? -1 : stream.lastEnded().endOffset();
        if (!newLinks(plan).isEmpty() && plan.endOffset(-1) == end) {
            newLinks(plan)
                    .forEach(link -> findings.needed()
                            .add(row(
                                    Objects.requireNonNull(link.segment()).ledger(),
                                    LedgerOutcome.KEPT,
                                    0,
                                    "it replaces segment " + link.seq())));
            return apply(plan);
        }
        plan.kept().forEach(this::keep);
        unlisted.forEach(label -> findings.unreferenced().add(new Findings.Unreferenced(layout, label)));
        return context.options().dryRun()
                ? loop.completed(null)
                : closeEndedLedgers(plan).thenCompose(done -> relocate(plan));
    }

    /** Gives the listed segments their copies, without the other changes of {@code plan}. */
    private Promise<Void> relocate(ChainPlan plan) {
        return probe.doubt() != null && !context.options().acceptDataLoss()
                ? loop.completed(null)
                : relocate(stream, copies.changes(stream, plan), 0).thenRun(() -> {});
    }

    /** Stores the places of the listed segments, until at most {@code restMax} of them are left to a later write. */
    private Promise<StreamMetadata> relocate(StreamMetadata before, RestoreMutations.Archiving archiving, int restMax) {
        List<SegmentInfo> moved = before.segments().stream()
                .filter(segment -> found.containsKey(segment.ledger())
                        && !copies.stored(segment).equals(segment))
                .map(copies::stored)
                .toList();
        return moved.size() <= restMax
                ? loop.completed(before)
                : change(RestoreMutations.relocate(
                                moved.subList(0, Math.min(moved.size(), SEGMENTS_PER_WRITE)),
                                archiving,
                                garbageNotBefore()))
                        .thenCompose(after -> relocate(after, archiving, restMax));
    }

    private Promise<Void> closeEndedLedgers(ChainPlan plan) {
        return closeLedgers(plan.links().stream()
                .filter(link -> link.segment() != null && link.segment().isFinal())
                .toList());
    }

    private static List<Link> newLinks(ChainPlan plan) {
        return plan.links().stream()
                .filter(link -> link.segment() != null && !link.segment().isFinal() && link.end() != null)
                .toList();
    }

    private Promise<Void> apply(ChainPlan plan) {
        newLinks(plan).forEach(this::report);
        plan.unused().forEach((ledger, reason) -> {
            FoundSegment segment = Objects.requireNonNull(found.get(ledger));
            if (segment.startOffset() < segment.endOffset() && segment.endOffset() > stream.head()) {
                report(ledger, LedgerOutcome.GONE, 0, reason);
            }
        });
        plan.links().stream()
                .filter(link -> link.end() == null
                        && link.segment() != null
                        && link.endOffset() <= plan.head()
                        && link.endOffset() > stream.head())
                .forEach(link -> report(
                        Objects.requireNonNull(link.segment()).ledger(),
                        LedgerOutcome.GONE,
                        0,
                        "the offsets before %d were deleted after the backup".formatted(link.endOffset())));
        plan.kept().forEach(this::keep);
        if (context.options().dryRun()) {
            return loop.completed(null);
        }
        return closeLedgers(plan.links())
                .thenCompose(done -> held ? markReusedOffsets(plan) : loop.completed(null))
                .thenCompose(done -> lowerCursors(plan.endOffset(stream.endOfEnded())))
                .thenCompose(done -> Async.map(loop, plan.links(), 1, this::segmentOf))
                .thenCompose(segments -> store(new RestoreMutations.Rebuilt(
                        segments,
                        plan.head(),
                        plan.tail(),
                        plan.seals(),
                        ledgers.keySet().stream()
                                .filter(id -> plan.unused().containsKey(id)
                                        || (copies.isEvicted(id) && !plan.kept().containsKey(id)))
                                .filter(id -> ledger(id).hasMetadata())
                                .toList(),
                        highest(Label::epoch),
                        highest(Label::seq),
                        found.values().stream()
                                .mapToLong(each -> each.lineage().version())
                                .max()
                                .orElse(0),
                        evidence().mayLackRecords(),
                        copies.changes(stream, plan))));
    }

    private Promise<Void> store(RestoreMutations.Rebuilt rebuilt) {
        return relocate(stream, rebuilt.archiving(), SEGMENTS_PER_WRITE)
                .thenCompose(relocated -> store(relocated, rebuilt));
    }

    private Promise<Void> store(StreamMetadata before, RestoreMutations.Rebuilt rebuilt) {
        long listedSeq =
                before.segments().isEmpty() ? 0 : before.segments().getLast().seq();
        int count = (int) rebuilt.segments().stream()
                        .filter(segment -> segment.firstSeq() <= listedSeq)
                        .count()
                + SEGMENTS_PER_WRITE;
        long notBefore = garbageNotBefore();
        return held && count < rebuilt.segments().size()
                ? change(RestoreMutations.extend(before, rebuilt, count, notBefore))
                        .thenCompose(extended -> store(extended, rebuilt))
                : change(RestoreMutations.rebuild(before, rebuilt, notBefore)).thenRun(() -> {});
    }

    private Promise<Void> lowerCursors(long end) {
        return held ? cursors.lowerTo(end) : loop.completed(null);
    }

    private Promise<Void> closeLedgers(List<Link> links) {
        return Async.forEach(loop, links, PARALLELISM, link -> {
            FoundSegment segment = link.segment();
            End end = link.end();
            return segment == null
                            || end == null
                            || end.entry() < 0
                            || !segment.isPresent()
                            || copies.isEvicted(segment.ledger())
                    ? loop.completed(null)
                    : ledger(segment.ledger()).close(end);
        });
    }

    /** Lost offsets without a ledger get an id that no ledger will ever have. */
    private Promise<SegmentInfo> segmentOf(Link link) {
        FoundSegment segment = link.segment();
        return (segment != null
                        ? loop.completed(segment.ledger())
                        : new LedgerIdGenerator(context.store(), context.store().cluster()).next(loop))
                .thenApply(ledger -> RestoredSegments.describe(
                        stream, link, ledger, context.clock().latestMillis()))
                .thenApply(described ->
                        copies.stored(segment == null || segment.isFinal() ? described : copies.original(described)));
    }

    private long highest(ToLongFunction<Label> field) {
        return unlisted.stream().mapToLong(field).max().orElse(0);
    }

    private Promise<StreamMetadata> change(Mutation mutation) {
        return new StreamMetadataHandle(new StreamNodes(context.store(), layout), stream.id(), loop)
                .change(mutation, Deadline.after(loop.clock(), METADATA_TIMEOUT), () -> true);
    }

    private void keep(LedgerId ledger, String reason) {
        report(ledger, LedgerOutcome.KEPT, 0, reason);
        FoundSegment segment = Objects.requireNonNull(found.get(ledger));
        if (segment.endOffset() > Math.max(segment.startOffset(), stream.head())) {
            findings.needed()
                    .add(row(
                            ledger,
                            LedgerOutcome.KEPT,
                            0,
                            "it has the offsets %d to %d, and %s"
                                    .formatted(segment.startOffset(), segment.endOffset() - 1, reason)));
        }
    }

    private void report(Link link) {
        FoundSegment segment = Objects.requireNonNull(link.segment());
        String reason = "segment %d, from offset %d%s"
                .formatted(
                        segment.seq(),
                        segment.startOffset(),
                        copies.isEvicted(segment.ledger())
                                ? ", in the archive"
                                : segment.defect() == null ? "" : "; " + segment.defect());
        report(
                segment.ledger(),
                LedgerOutcome.RESTORED,
                Objects.requireNonNull(link.end()).offset() - segment.startOffset(),
                reason);
    }

    private void report(@Nullable LedgerId ledger, String outcome, long records, String reason) {
        findings.outcomes().add(row(ledger, outcome, records, reason));
    }

    private LedgerOutcome row(@Nullable LedgerId ledger, String outcome, long records, String reason) {
        return new LedgerOutcome(Objects.toString(ledger, ""), layout.root(), stream.name(), outcome, records, reason);
    }

    private LedgerRebuild ledger(LedgerId id) {
        return Objects.requireNonNull(ledgers.get(id));
    }
}
