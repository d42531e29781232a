package io.daybook.backup.reconcile;

import io.daybook.backup.Reporter;
import io.daybook.backup.TreeReader;
import io.daybook.backup.reconcile.BookieProbe.Batch;
import io.daybook.backup.reconcile.LedgerRebuild.Label;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.RestoreReport.Reason;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.RestoreState;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.repair.LedgerSet;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.RestoreGuard;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.metadata.ContestedName;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.proto.SegmentOrigin;
import io.daybook.stream.writer.SegmentLedgers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles a restored cluster with its bookies and archives. It finds the ledgers that no stream refers to, learns
 * their streams from their entries, runs a {@link StreamReconciliation} for each stream, and accounts for all other
 * ledgers.
 *
 * <p>Thread safety: the public methods may be called from any thread. An instance runs once, on the loop of its
 * {@link RepairAccess}.
 */
public final class Reconciliation {
    /**
     * Starts the reason for keeping a ledger whose entries may have been deleted, or may be on bookies that are down.
     */
    public static final String UNANSWERED = "no bookie has returned an entry of it, but ";

    private static final int PARALLELISM = 64;
    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(30);

    private final SameClusterStore store;
    private final LedgerMetadataStore ledgers;
    private final BookieReports reports;
    private final UpkeepMutations upkeep;
    private final ArchiveConfig archiveConfig;
    private final CheckedClock clock;
    private final Reporter reporter;
    private final Loop loop;
    private final SortedSet<String> namespaces = new TreeSet<>();
    private final SortedMap<Long, List<Label>> byStream = new TreeMap<>();
    private final Map<Long, BatchHeader> samples = new HashMap<>();
    private final LedgerSet referenced = new LedgerSet();
    private final Findings findings = new Findings();
    private final NameClaims claims = new NameClaims();
    private final Map<String, RestoredArchive> archives = new TreeMap<>();
    private long streams;

    /** @param namespaces the paths of the namespaces to reconcile, in addition to all that a ledger names */
    public Reconciliation(
            RepairAccess access,
            List<String> namespaces,
            UpkeepMutations upkeep,
            ArchiveConfig archiveConfig,
            CheckedClock clock,
            Reporter reporter) {
        this.archiveConfig = archiveConfig;
        this.store = access.store();
        this.ledgers = access.clientLoop().metadata();
        this.reports = new BookieReports(access, reporter);
        this.upkeep = upkeep;
        this.clock = clock;
        this.reporter = reporter;
        this.loop = access.clientLoop().loop();
        this.namespaces.addAll(namespaces);
    }

    /**
     * Holds all streams of a cluster whose ZooKeeper was started from a copy of its own files, unless this restore has
     * done so before and a bookie can rule out another rollback. Another instance can then {@link #run}. Fails if no
     * rollback is pending and the restore of a backup is unfinished.
     *
     * @param acceptDataLoss whether to proceed although no bookie has detected a restore, which bookies without their
     *     disks cannot do
     */
    public Promise<Void> holdInPlace(boolean acceptDataLoss) {
        return mustHoldInPlace(acceptDataLoss).thenCompose(due -> due ? holdAll() : loop.completed(null));
    }

    /**
     * Holds all streams even if this restore has done so before. A rollback to files that contain the last heartbeat of
     * every bookie looks like a repetition of the command, so only the operator knows of it.
     */
    public Promise<Void> forceHoldInPlace() {
        return checkForcedHoldInPlace().thenCompose(checked -> holdAll());
    }

    /**
     * Fails if {@link #forceHoldInPlace} would, because no rollback is pending and the restore of a backup is
     * unfinished.
     */
    public Promise<Void> checkForcedHoldInPlace() {
        return Async.on(loop, () -> new InPlaceRestore(store, loop).checkForcedHold());
    }

    private Promise<Void> holdAll() {
        return ledgers.list(loop)
                .thenCompose(all -> addUnreferenced(all, new TreeSet<>()))
                .thenCompose(done -> new InPlaceRestore(store, loop).begin(namespaces));
    }

    /** Finds out whether {@link #holdInPlace} would hold the streams, and fails if that call would. */
    public Promise<Boolean> mustHoldInPlace(boolean acceptDataLoss) {
        return Async.on(loop, () -> new InPlaceRestore(store, loop).mustHold(acceptDataLoss));
    }

    /** Reconciles all streams. The caller then calls {@link #finish}, unless this is a dry run. */
    public Promise<Findings> run(RestoreOptions options) {
        return reconcile(options, true).thenApply(done -> findings);
    }

    /** Returns the paths of the namespaces that {@link #run} has reconciled. */
    public List<String> namespaces() {
        return Stream.concat(namespaces.stream(), findings.outcomes().stream().map(LedgerOutcome::namespace))
                .filter(path -> !path.isEmpty())
                .distinct()
                .toList();
    }

    /** Finds what garbage collection would delete, and changes nothing. */
    public Promise<Findings> check() {
        return reconcile(RestoreOptions.immediate(true), false).thenApply(done -> findings);
    }

    /**
     * Adds the unreferenced ledgers that {@link #check} has found to the garbage of their streams. The bookies
     * themselves delete only those without metadata.
     */
    public Promise<Void> discardUnreferenced() {
        return Async.on(
                loop,
                () -> Async.forEach(
                        loop,
                        findings.unreferenced(),
                        1,
                        each -> ledgers.readLinearizable(each.label().ledger(), loop)
                                .thenCompose(metadata ->
                                        metadata == null ? loop.completed(null) : discard(each, metadata.version()))));
    }

    /** Lets the streams that {@link #check} has reported as contested keep their names, and admits their clients. */
    public Promise<Void> confirmNames() {
        return Async.on(
                loop,
                () -> findings.count(LedgerOutcome.CONTESTED) == 0
                        ? loop.<Void>completed(null)
                        : forEachStream((layout, stream) -> ContestedName.isMarked(stream)
                                ? change(layout, stream.id(), RestoreMutations.confirmName())
                                : loop.completed(null)));
    }

    private Promise<Void> change(NamespaceLayout layout, StreamId id, Mutation mutation) {
        return new StreamMetadataHandle(new StreamNodes(store, layout), id, loop)
                .change(mutation, Deadline.after(clock, METADATA_TIMEOUT), () -> true)
                .thenRun(() -> {});
    }

    private Promise<Void> discard(Findings.Unreferenced ledger, int version) {
        return change(
                        ledger.namespace(),
                        new StreamId(ledger.label().stream()),
                        upkeep.discard(ledger.label().ledger(), clock.latestMillis()))
                .recoverWith(
                        StreamException.Deleted.class,
                        purged -> ledgers.delete(ledger.label().ledger(), version, loop)
                                .thenRun(() -> {}));
    }

    /**
     * Finds the streams that may have lost their newest records in this restore, each with the offset from which it may
     * have got other records. There are none after {@link #finish} has ended the restore.
     */
    public Promise<Map<StreamId, Long>> shortenedStreams() {
        Map<StreamId, Long> ends = new HashMap<>();
        return Async.on(loop, () -> RestoreState.read(store, store.cluster(), loop))
                .thenCompose(state -> state == null || state.reconciled()
                        ? loop.<Void>completed(null)
                        : forEachStream((layout, stream) -> {
                            RestoreMutations.shortenedEnd(stream).ifPresent(end -> ends.put(stream.id(), end));
                            return loop.completed(null);
                        }))
                .thenApply(done -> ends);
    }

    /** @param all whether to examine also the streams that refer to all their ledgers */
    private Promise<Void> reconcile(RestoreOptions options, boolean all) {
        return Async.on(loop, () -> reports.await(options))
                .thenCompose(probe -> reports.changedBookies(options.incarnations())
                        .thenAccept(probe::suspectAll)
                        .thenCompose(done -> RestoreState.read(store, store.cluster(), loop))
                        .thenApply(state -> new ReconciliationContext(
                                store,
                                probe,
                                upkeep,
                                clock,
                                loop,
                                options,
                                state != null && state.isInPlace() && !state.reconciled())))
                .thenCompose(context -> unreferencedLedgers(context.probe())
                        .thenCompose(ids -> identify(ids, context.probe()))
                        .thenCompose(done -> holdFurtherNamespaces(context))
                        .thenCompose(done -> openArchives(context))
                        .thenCompose(done -> all ? contestNames(options) : loop.completed(null))
                        .thenCompose(done -> all ? endRollback(options) : loop.completed(null))
                        .thenCompose(done -> reconcileKnown(context, all))
                        .thenCompose(done -> Async.forEach(
                                loop, List.copyOf(byStream.keySet()), 1, id -> reconcileNewer(context, id))))
                .thenRun(this::accountForReports)
                .whenComplete((done, failure) -> archives.values().forEach(RestoredArchive::close));
    }

    /** Also adds the streams that only an archive has to {@link #byStream}. */
    private Promise<Void> openArchives(ReconciliationContext context) {
        List<Label> unlisted = byStream.values().stream().flatMap(List::stream).toList();
        SortedSet<String> paths = new TreeSet<>(namespaces);
        unlisted.stream()
                .map(label -> label.origin().getNamespace())
                .filter(path -> !path.isEmpty())
                .forEach(paths::add);
        return new RestoreGuard(store)
                .isReconciling(loop)
                .thenCompose(reconciling -> Async.forEach(loop, paths, 1, path -> {
                    RestoredArchive archive =
                            new RestoredArchive(context, new NamespaceLayout(path), reconciling, findings);
                    archives.put(path, archive);
                    return archive.open(archiveConfig, unlisted, reporter)
                            .thenCompose(done -> archive.findNewerStreams(byStream.keySet(), this::addUnlisted));
                }));
    }

    private RestoredArchive archive(NamespaceLayout layout) {
        return Objects.requireNonNull(archives.get(layout.root()));
    }

    /** A namespace is unknown when the streams are held if the restored files have none of its ledgers. */
    private Promise<Void> holdFurtherNamespaces(ReconciliationContext context) {
        if (!context.inPlace() || context.options().dryRun()) {
            return loop.completed(null);
        }
        List<String> further = byStream.values().stream()
                .map(labels -> NewerStreams.origin(labels).getNamespace())
                .filter(path -> !path.isEmpty() && !namespaces.contains(path))
                .distinct()
                .toList();
        namespaces.addAll(further);
        return Async.forEach(loop, further, 1, path -> new InPlaceRestore(store, loop).hold(path));
    }

    /**
     * This precedes the release of any stream, because a repeated run finds only the ledgers that are still unlisted.
     */
    private Promise<Void> contestNames(RestoreOptions options) {
        return Async.forEach(loop, List.copyOf(byStream.values()), PARALLELISM, this::addClaims)
                .thenCompose(done -> forEachStream((layout, stream) -> {
                    claims.compare(layout, stream);
                    return loop.completed(null);
                }))
                .thenCompose(done -> options.dryRun() || !claims.hasContests()
                        ? loop.completed(null)
                        : forEachStream((layout, stream) -> claims.isContested(stream)
                                ? change(layout, stream.id(), RestoreMutations.contestName(stream.name()))
                                : loop.completed(null)));
    }

    /** A stream that was deleted before the backup cannot have taken a name since. */
    private Promise<Void> addClaims(List<Label> labels) {
        String namespace = NewerStreams.origin(labels).getNamespace();
        return namespace.isEmpty()
                ? loop.completed(null)
                : store.getLinearizable(
                                new NamespaceLayout(namespace).trash(new StreamId(labels.get(0).stream())), loop)
                        .thenAccept(trash -> {
                            if (trash == null) {
                                labels.forEach(claims::add);
                            }
                        });
    }

    /** Admits the clients, which is safe only if all streams have been held since the rollback. */
    private Promise<Void> endRollback(RestoreOptions options) {
        RestoreReports state = new RestoreReports(store, store.cluster());
        return state.rollback(loop).thenCompose(rollback -> {
            if (rollback == Rollback.DETECTED || rollback == Rollback.HOLDING) {
                throw new StreamException.Invalid(
                        "ZooKeeper was started from older files, and the streams are not held yet; run 'daybook cluster restore --in-place --yes'");
            }
            return options.dryRun() ? loop.completed(null) : state.endRollback(loop);
        });
    }

    private Promise<Void> reconcileKnown(ReconciliationContext context, boolean all) {
        Reporter.Task task = reporter.begin("reconciling", "streams", streams);
        return forEachStream((layout, stream) -> {
                    task.step().run();
                    if (ContestedName.isMarked(stream) || (context.options().dryRun() && claims.isContested(stream))) {
                        findings.outcomes()
                                .add(new LedgerOutcome(
                                        "",
                                        layout.root(),
                                        stream.name(),
                                        LedgerOutcome.CONTESTED,
                                        0,
                                        "its name had passed to another stream"));
                    }
                    List<Label> labels = byStream.remove(stream.id().value());
                    if (labels != null
                            && StreamName.isRestored(stream.name())
                            && RestoreMutations.isHeld(stream)
                            && stream.segments().isEmpty()) {
                        // An earlier run has created the stream.
                        reportCreated(layout, stream, labels);
                    }
                    return labels == null && !all && !archive(layout).mayHaveCopies(stream)
                            ? loop.completed(null)
                            : reconcile(context, layout, stream, Objects.requireNonNullElse(labels, List.of()));
                })
                .whenComplete((done, failure) -> task.end().run());
    }

    private Promise<Void> reconcile(
            ReconciliationContext context, NamespaceLayout layout, StreamMetadata stream, List<Label> labels) {
        List<Label> unlisted = labels.stream()
                .filter(label ->
                        !stream.references(label.ledger()) || label.ledger().equals(stream.rewriteLedger()))
                .toList();
        if (stream.state() == LifeState.DELETING) {
            for (Label label : unlisted) {
                keep(label.ledger(), layout.root(), stream.name(), "the stream is deleted");
                findings.unreferenced().add(new Findings.Unreferenced(layout, label));
            }
            return loop.completed(null);
        }
        return archive(layout)
                .reconcile(
                        stream,
                        copies -> new StreamReconciliation(
                                        context, layout, stream, copies.unlisted(stream, unlisted), copies, findings)
                                .run())
                .recoverWith(StreamException.class, failure -> {
                    if (!RestoreMutations.isHeld(stream)
                            || !(failure instanceof StreamException.LimitExceeded
                                    || failure instanceof StreamException.Corrupt)) {
                        return loop.failed(failure);
                    }
                    // Repeating the command would not help, and the other streams must not wait.
                    findings.outcomes()
                            .add(new LedgerOutcome(
                                    "",
                                    layout.root(),
                                    stream.name(),
                                    LedgerOutcome.HELD,
                                    0,
                                    String.valueOf(failure.getMessage())));
                    return loop.completed(null);
                });
    }

    private Promise<Void> reconcileNewer(ReconciliationContext context, long id) {
        List<Label> labels = Objects.requireNonNull(byStream.get(id));
        NewerStreams newer = new NewerStreams(store, List.copyOf(namespaces), loop);
        SegmentOrigin origin = NewerStreams.origin(labels);
        NamespaceLayout layout = newer.namespace(origin);
        if (layout == null) {
            for (Label label : labels) {
                findings.needed()
                        .add(keep(
                                label.ledger(),
                                "",
                                new StreamId(id).toString(),
                                whyNewer(origin) + ", and its namespace is unknown"));
            }
            return loop.completed(null);
        }
        // The janitor deletes a stream's node before its trash node, and bookies delete the ledgers even later.
        return store.getLinearizable(layout.trash(new StreamId(id)), loop).thenCompose(trash -> {
            if (trash == null) {
                return createAndReconcile(context, newer, layout, id);
            }
            labels.forEach(
                    label -> keep(label.ledger(), layout.root(), new StreamId(id).toString(), "the stream is deleted"));
            return loop.completed(null);
        });
    }

    private Promise<Void> createAndReconcile(
            ReconciliationContext context, NewerStreams newer, NamespaceLayout layout, long id) {
        List<Label> labels = Objects.requireNonNull(byStream.get(id));
        SegmentOrigin origin = NewerStreams.origin(labels);
        return new StreamNodes(store, layout)
                .readLinearizable(new StreamId(id), loop)
                .thenCompose(existing -> existing != null
                        ? reconcile(context, layout, existing.value(), labels)
                        : newer.describe(layout, origin, Objects.requireNonNull(samples.get(id)), clock.latestMillis())
                                .thenCompose(stream -> {
                                    reportCreated(layout, stream, labels);
                                    return (context.options().dryRun()
                                                    ? loop.<Void>completed(null)
                                                    : newer.create(layout, stream))
                                            .thenCompose(done -> reconcile(context, layout, stream, labels));
                                }));
    }

    private void reportCreated(NamespaceLayout layout, StreamMetadata stream, List<Label> labels) {
        LedgerOutcome row = new LedgerOutcome(
                "", layout.root(), stream.name(), LedgerOutcome.CREATED, 0, whyNewer(NewerStreams.origin(labels)));
        findings.outcomes().add(row);
        findings.needed().add(row);
    }

    private static String whyNewer(SegmentOrigin origin) {
        return "the backup lacks the stream"
                + (origin.getName().isEmpty() ? "" : ", which was called " + origin.getName());
    }

    private void accountForReports() {
        Set<String> accounted =
                findings.outcomes().stream().map(LedgerOutcome::ledger).collect(Collectors.toSet());
        for (long ledger : reports.listed(Reason.UNASSIGNED)) {
            if (!accounted.contains(Long.toString(ledger)) && !referenced.contains(ledger)) {
                keep(
                        new LedgerId(ledger),
                        "",
                        "",
                        "a bookie outside its ensembles has copies; run 'daybook cluster restore-report --repair'");
            }
        }
    }

    /**
     * Updates the reports of the bookies. If no stream is held, also records that garbage collection can be resumed.
     */
    public Promise<Void> finish() {
        Set<Long> restored = findings.outcomes().stream()
                .filter(row -> row.outcome().equals(LedgerOutcome.RESTORED))
                .map(row -> Long.parseLong(row.ledger()))
                .collect(Collectors.toSet());
        return Async.on(loop, () -> reports.remove(restored))
                .thenCompose(done -> RestoreState.read(store, store.cluster(), loop))
                .thenCompose(state -> state == null || state.reconciled() || findings.count(LedgerOutcome.HELD) > 0
                        ? loop.completed(null)
                        : new ConditionalWrites(store)
                                .update(
                                        RestoreState.path(store.cluster()),
                                        node -> new RestoreState(state.checksum(), true).encode(),
                                        loop));
    }

    /**
     * Finds the ledgers without metadata, and those of streams that have metadata although no stream lists them.
     * The latter were created while the backup was taken, or were fenced by an interrupted reconciliation.
     */
    private Promise<SortedSet<Long>> unreferencedLedgers(BookieProbe probe) {
        return reports.missing(probe)
                .thenCompose(ids -> ledgers.list(loop)
                        .thenCompose(all -> addUnreferenced(all, ids))
                        .thenApply(done -> {
                            ids.removeIf(referenced::contains);
                            return ids;
                        }));
    }

    /**
     * Starts again if a ledger names another namespace, whose streams would otherwise count as newer than the backup.
     */
    private Promise<Void> addUnreferenced(long[] all, SortedSet<Long> into) {
        int known = namespaces.size();
        streams = 0;
        return forEachStream(this::noteReferences)
                .thenCompose(done -> Async.forEach(
                        loop,
                        Arrays.stream(all)
                                .filter(id -> !referenced.contains(id))
                                .mapToObj(LedgerId::new)
                                .toList(),
                        PARALLELISM,
                        id -> ledgers.read(id, loop).thenAccept(metadata -> {
                            String namespace = metadata == null ? null : SegmentLedgers.namespace(metadata.value());
                            if (namespace != null && namespace.startsWith("/")) {
                                into.add(id.value());
                                namespaces.add(namespace);
                            }
                        })))
                .thenCompose(done -> namespaces.size() == known ? loop.completed(null) : addUnreferenced(all, into));
    }

    private Promise<Void> noteReferences(NamespaceLayout layout, StreamMetadata stream) {
        streams++;
        stream.segments().forEach(segment -> referenced.add(segment.ledger().value()));
        stream.garbage().forEach(garbage -> referenced.add(garbage.ledger().value()));
        return loop.completed(null);
    }

    /** Reads the first entry of each ledger, and groups the ledgers by the stream id in that entry. */
    private Promise<Void> identify(SortedSet<Long> ids, BookieProbe probe) {
        Reporter.Task task = reporter.begin("identifying", "ledgers", ids.size());
        return Async.forEach(loop, ids, 1, id -> {
                    task.step().run();
                    probe.clearDoubts();
                    LedgerId ledger = new LedgerId(id);
                    return probe.list(ledger).thenCompose(holders -> {
                        int first = holders.all().nextSetBit(0);
                        return (first < 0 ? loop.<@Nullable Batch>completed(null) : probe.read(ledger, first, holders))
                                .thenCompose(batch -> identify(ledger, first >= 0, batch, probe));
                    });
                })
                .whenComplete((done, failure) -> task.end().run());
    }

    private Promise<Void> identify(LedgerId ledger, boolean written, @Nullable Batch batch, BookieProbe probe) {
        if (batch != null) {
            addUnlisted(LedgerRebuild.labelOf(ledger, batch), batch.header());
            return loop.completed(null);
        }
        // If a bookie has not returned the entry, the ledger may belong to any stream.
        probe.keepDoubts();
        return ledgers.read(ledger, loop).thenAccept(metadata -> {
            if (written && !probe.entryReturned() && probe.doubt() != null) {
                findings.needed().add(keep(ledger, "", "", UNANSWERED + probe.doubt()));
            } else if (written) {
                keep(ledger, "", "", "its entries are not those of a stream, or are unreadable");
            } else if (metadata == null && probe.doubt() != null) {
                findings.needed().add(keep(ledger, "", "", UNANSWERED + probe.doubt()));
            } else if (metadata == null) {
                keep(ledger, "", "", "no running bookie has an entry of it");
            } else {
                noteIfDeleted(ledger, metadata.value(), probe.doubt());
            }
        });
    }

    private void addUnlisted(Label label, BatchHeader sample) {
        byStream.computeIfAbsent(label.stream(), stream -> new ArrayList<>()).add(label);
        samples.put(label.stream(), sample);
    }

    /**
     * Notes an unreferenced ledger that once had entries, and whose entries are gone. Nothing else would delete it,
     * because it cannot be recovered or repaired. An empty one may be the next segment of a running writer.
     *
     * @param doubt why a bookie may still have entries, or null
     */
    private void noteIfDeleted(LedgerId ledger, LedgerMetadata metadata, @Nullable String doubt) {
        String namespace = SegmentLedgers.namespace(metadata);
        SegmentLedgers.Creator creator = namespace == null ? null : SegmentLedgers.creator(metadata, namespace);
        boolean hadEntries =
                metadata.lastEntry() >= 0 || metadata.lastFragment().firstEntry() > 0;
        if (namespace != null && creator != null && hadEntries) {
            Label label =
                    new Label(ledger, creator.stream().value(), 0, creator.epoch(), SegmentOrigin.getDefaultInstance());
            findings.unreferenced().add(new Findings.Unreferenced(new NamespaceLayout(namespace), label));
            if (doubt != null) {
                findings.needed().add(keep(ledger, namespace, creator.stream().toString(), UNANSWERED + doubt));
            }
        }
    }

    private Promise<Void> forEachStream(BiFunction<NamespaceLayout, StreamMetadata, Promise<Void>> action) {
        return Async.forEach(loop, namespaces, 1, namespace -> {
            NamespaceLayout layout = new NamespaceLayout(namespace);
            StreamNodes nodes = new StreamNodes(store, layout);
            // The listing must not be older than the load, which may have used another session.
            return store.getLinearizable(layout.root(), loop)
                    .thenCompose(root -> new TreeReader(store, loop).streams(layout))
                    .thenCompose(ids -> Async.forEach(
                            loop,
                            ids,
                            1,
                            id -> nodes.readLinearizable(id, loop)
                                    .thenCompose(stream -> stream == null
                                            ? loop.completed(null)
                                            : action.apply(layout, stream.value()))));
        });
    }

    private LedgerOutcome keep(LedgerId ledger, String namespace, String stream, String reason) {
        LedgerOutcome row = new LedgerOutcome(ledger.toString(), namespace, stream, LedgerOutcome.KEPT, 0, reason);
        findings.outcomes().add(row);
        return row;
    }
}
