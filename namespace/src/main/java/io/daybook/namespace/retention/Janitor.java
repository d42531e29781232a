package io.daybook.namespace.retention;

import io.daybook.base.Internal;
import io.daybook.base.audit.Deletions;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.ledger.metadata.LastBackup;
import io.daybook.ledger.metadata.LeaderElection;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.NodeContent;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.metadata.StreamTrash;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.metadata.proto.Duty;
import io.daybook.stream.metadata.proto.TrashRecord;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the background maintenance of a namespace. It maintains streams, whichever process owns them, purges deleted
 * streams, and deletes orphaned ledgers. A failure for one stream is logged and {@linkplain DutyReporter reported},
 * does not affect the others, and is retried.
 *
 * <p>Streams are maintained at the times of the {@link MaintenanceSchedule}, which change events keep current. A
 * <em>sweep</em> over all streams builds that schedule after an election or a lost connection, and otherwise runs
 * slowly, as a safety net. If the store does not report changes, every sweep runs at full speed. A frequent task
 * maintains the streams in the {@link TruncationQueue} and those whose writer seems dead.
 *
 * <p>Several processes may run a janitor, but only the winner of a {@link LeaderElection} starts any work. The election
 * merely avoids duplicate work: several janitors can safely work at the same time.
 *
 * <p>Thread safety: {@link #start} and {@link #close} may be called from any thread. All state is confined to the loop.
 */
public final class Janitor implements AutoCloseable {
    /** The default of the setting {@code janitor.rewrite.rate}, per second. */
    public static final DataSize REWRITE_RATE = RewriteLimits.DEFAULT.rate();

    private static final Logger LOG = LoggerFactory.getLogger(Janitor.class);
    private static final Duration URGENT_INTERVAL_MAX = Duration.ofSeconds(10);
    private static final Duration OVERDUE_AFTER = Duration.ofHours(1);
    private static final int PARTITION_PARALLELISM = 16;

    /** A purge takes a dozen requests, so serial purges would fall behind clients that delete streams concurrently. */
    private static final int PURGE_PARALLELISM = 16;

    /** The pause between two sweeps while events report all changes, as a multiple of the janitor's interval. */
    private static final int SAFETY_SWEEP_INTERVALS = 15;

    /** Rewrites read one segment at a time at a limited rate, so they get only 1/8 of the readers' archive memory. */
    private static final int ARCHIVE_MEMORY_DIVISOR = 8;

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final JanitorContext context;
    private final StreamMaintenance maintenance;
    private final StreamTrash trash;
    private final OrphanAudit orphans;

    private final Loop loop;
    private final Pacer pacer;
    private final PeriodicTask sweeps;
    private final PeriodicTask dueWork;
    private final PeriodicTask rounds;
    private final TruncationQueue truncationQueue;
    private final PeriodicTask urgentWork;
    private final LeaderElection election;
    private final RewriteWorker worker;
    private final DutyProblems problems;
    private final DutyReporter reporter;
    private final NamespaceArchiver namespaceArchiver;

    private final PeriodicTask audits;
    private @Nullable NamespaceEvents events;

    // Whether changes may have been missed since the running or last sweep began.
    private boolean scheduleIncomplete = true;

    private volatile long lastBackupSeconds;

    /**
     * Creates a janitor that does nothing until it is started.
     *
     * @param streams the stream metadata of the namespace, in {@code store}
     * @param name identifies this process to operators, in the leader node
     */
    public Janitor(
            MetaStore store,
            NamespaceLayout layout,
            StreamNodes streams,
            LedgerClient ledgers,
            JanitorConfig config,
            String name,
            Loop loop) {
        this(store, layout, streams, ledgers, config, name, new SecureEntropy(), loop);
    }

    /** Creates a janitor whose compaction passes take their salts from {@code entropy}. */
    public Janitor(
            MetaStore store,
            NamespaceLayout layout,
            StreamNodes streams,
            LedgerClient ledgers,
            JanitorConfig config,
            String name,
            Entropy entropy,
            Loop loop) {
        this(store, layout, streams, ledgers, config, ArchiveConfig.DEFAULT, name, entropy, loop);
    }

    /** Creates a janitor with settings for the archive. */
    public Janitor(
            MetaStore store,
            NamespaceLayout layout,
            StreamNodes nodes,
            LedgerClient ledgers,
            JanitorConfig config,
            ArchiveConfig archive,
            String name,
            Entropy entropy,
            Loop loop) {
        List<Loop> loops = ledgers.loops().all();
        Loop workerLoop = loops.getLast();
        Duration interval = config.interval();
        this.store = store;
        this.layout = layout;
        StreamNodes streams = nodes.withArchive(
                archive.withMemory(DataSize.bytes(archive.memoryBytes() / ARCHIVE_MEMORY_DIVISOR)),
                ledgers.metrics(),
                workerLoop);
        ClusterClock clock =
                ClusterClock.create(store, layout.root(), "janitor", loop.clock(), loop, ledgers.metrics());
        this.problems = new DutyProblems(name, clock);
        this.context = new JanitorContext(store, layout, streams, ledgers, config, clock, problems, entropy, loop);
        this.maintenance = new StreamMaintenance(context);
        this.trash = new StreamTrash(store, layout, streams, ledgers, loop);
        this.orphans = new OrphanAudit(context);
        this.loop = loop;
        this.pacer = new Pacer(loop);
        this.audits =
                new PeriodicTask(loop, "the audit of " + layout.root(), config.auditInterval(), this::auditOrphans);
        this.sweeps = new PeriodicTask(
                loop,
                "the sweep of " + layout.root(),
                () -> followsChanges() && !scheduleIncomplete
                        ? interval.multipliedBy(SAFETY_SWEEP_INTERVALS)
                        : interval,
                this::sweep);
        Duration frequent = interval.compareTo(URGENT_INTERVAL_MAX) < 0 ? interval : URGENT_INTERVAL_MAX;
        this.dueWork = new PeriodicTask(loop, "scheduled maintenance of " + layout.root(), frequent, this::runDueWork);
        this.rounds = new PeriodicTask(loop, "maintenance of " + layout.root(), interval, this::runRoundIfLeader);
        this.truncationQueue = new TruncationQueue(store, layout, loop);
        this.urgentWork =
                new PeriodicTask(loop, "urgent maintenance of " + layout.root(), frequent, this::runUrgentWork);
        this.election = LeaderElection.singleNode(
                store, layout.leader(), name.getBytes(StandardCharsets.UTF_8), loop, this::onLeadershipChange);

        ledgers.metrics().gauge("daybook.janitor.last.backup.seconds", () -> lastBackupSeconds);
        this.namespaceArchiver = new NamespaceArchiver(context.on(workerLoop), election::isLeader);
        this.worker = new RewriteWorker(context.on(workerLoop), name);
        this.reporter = new DutyReporter(context, worker.id(), this::retryFailed);
    }

    /** Joins the election, and maintains the namespace whenever this process is the leader. */
    public void start() {
        start(REWRITE_RATE);
    }

    /**
     * Starts as {@link #start()} does.
     *
     * @param rewriteRate how much merging and compaction may read per second
     */
    public void start(DataSize rewriteRate) {
        start(new RewriteLimits(rewriteRate, RewriteLimits.DEFAULT.compactionMemory()));
    }

    /** Starts as {@link #start()} does, with other limits for merging and compaction. */
    public void start(RewriteLimits limits) {
        Async.run(loop, () -> {
            if (isOpen()) {
                events = new NamespaceEvents(store, layout, false, loop);
                events.subscribe(new Changes());
                worker.start(limits, events);
            }
        });
        election.start();
        sweeps.start(Duration.ZERO);
        dueWork.start(Duration.ZERO);
        audits.start(context.config().auditInterval());
        rounds.start(Duration.ZERO);
        urgentWork.start(Duration.ZERO);
        reporter.start();
    }

    /**
     * Starts to copy the namespace's defaults, access rules and group offsets to its archive periodically, while this
     * janitor is the leader.
     *
     * @hidden
     */
    @Internal
    public void archiveNamespace(GroupSource groups) {
        namespaceArchiver.start(groups, null);
    }

    /**
     * Starts as {@link #archiveNamespace(GroupSource)} does, and also stores the archive's location on the bookies if
     * {@code archive init} could not.
     *
     * @param namespace a direct connection, which the caller closes after this janitor
     * @hidden
     */
    @Internal
    public void archiveNamespace(GroupSource groups, Namespace namespace) {
        namespaceArchiver.start(groups, namespace);
    }

    /** Returns whether this janitor has won the election. May be called from any thread. */
    public boolean isActive() {
        return election.isLeader();
    }

    /** Stops after the step in flight, and releases the leader node so that another janitor can take over. */
    @Override
    public void close() {
        reporter.close();
        namespaceArchiver.close();
        worker.close();
        rounds.close();
        urgentWork.close();
        sweeps.close();
        dueWork.close();
        audits.close();
        Async.run(loop, () -> {
            if (events != null) {
                events.close();
            }
        });
        context.clock().close();
        election.close()
                .onComplete(
                        done -> {},
                        failure ->
                                LOG.debug("cannot delete the leader node; it will expire with its session", failure));
    }

    private void onLeadershipChange(boolean elected) {
        if (elected) {
            LOG.info("this process now maintains the streams of {}", layout.root());
            rounds.trigger();
            rebuildSchedule();
        } else {
            maintenance.schedule().clear();
        }
    }

    private void retryFailed() {
        worker.retryFailed();
        if (election.isLeader()) {
            maintenance.retryFailed();
            dueWork.trigger();
        }
    }

    private void rebuildSchedule() {
        scheduleIncomplete = true;
        sweeps.trigger();
    }

    private final class Changes implements MetadataCache.Listener {
        @Override
        public void onStreamChanged(StreamId id) {
            if (election.isLeader()) {
                maintenance.schedule().visitSoon(id);
            }
        }

        @Override
        public void onUnknownChanges() {
            rebuildSchedule();
        }
    }

    private boolean followsChanges() {
        return events != null && events.isComplete();
    }

    private Promise<Void> runDueWork() {
        if (!election.isLeader()) {
            return loop.completed(null);
        }
        MaintenanceSchedule schedule = maintenance.schedule();
        List<String> due = schedule.takeDue().stream().map(StreamId::toString).toList();
        problems.onWaiting(Duty.DUTY_RETENTION, null, "", 0, OVERDUE_AFTER);
        return forEachStream(due, "maintain", this::maintain)
                .whenComplete((done, failure) -> problems.onCaughtUp(Duty.DUTY_RETENTION, null))
                .thenCompose(done -> schedule.hasOpenSegments()
                        ? store.childrenOrEmpty(layout.instances(), loop)
                                .thenAccept(live -> schedule.checkOwners(Set.copyOf(live)))
                        : loop.completed(null));
    }

    private Promise<Void> runRoundIfLeader() {
        // Read the leadership before the clock check. Winning the election during the check triggers another round, so
        // this call need not run one too.
        boolean leader = election.isLeader();
        // A standby checks its clock too, so that skew is reported before it takes over.
        return context.clock().ready().thenCompose(ready -> leader ? runRound() : loop.completed(null));
    }

    private Promise<Void> runUrgentWork() {
        if (!election.isLeader()) {
            // Repeated on every call, because maintenance that was in flight when leadership ended can fail later.
            maintenance.forgetFailures();
            forgetPurgesExcept(List.of());
            return loop.completed(null);
        }
        List<String> suspects =
                maintenance.dueSuspects().stream().map(StreamId::toString).toList();
        return forEachStream(suspects, "maintain", this::maintain)
                .thenCompose(done -> truncationQueue.list())
                .thenCompose(streams -> forEachStream(streams, "maintain", this::maintainTruncated));
    }

    private Promise<Void> maintainTruncated(StreamId stream) {
        return truncationQueue.process(stream, () -> maintenance.maintain(stream));
    }

    private Promise<Void> readLastBackup() {
        return store instanceof SameClusterStore bound
                ? LastBackup.read(bound, bound.cluster(), loop)
                        .thenAccept(started -> lastBackupSeconds = started.getEpochSecond())
                : loop.completed(null);
    }

    /**
     * Purges the deleted streams in the trash. The round stops if the session or connection changes, because a restore
     * may then have brought back what a purge has deleted so far.
     */
    private Promise<Void> runRound() {
        long session = context.streams().sessionId();
        long connection = store.connectionId();
        MetaStore pinned = store.inSession(store.sessionId());
        BooleanSupplier wanted =
                () -> isOpen() && context.streams().sessionId() == session && store.connectionId() == connection;
        return store.childrenOrEmpty(layout.trashDirectory(), loop)
                .thenApply(deleted -> {
                    forgetPurgesExcept(deleted);
                    return deleted;
                })
                .thenCompose(deleted -> deleted.isEmpty()
                        ? loop.<Void>completed(null)
                        : context.restore()
                                .unlessRestoring(
                                        () -> forEachStream(
                                                deleted,
                                                "purge",
                                                stream -> purge(stream, pinned, wanted),
                                                PURGE_PARALLELISM,
                                                pacer,
                                                wanted),
                                        loop))
                .thenCompose(done -> readLastBackup());
    }

    private void forgetPurgesExcept(List<String> deleted) {
        Set<String> remaining = Set.copyOf(deleted);
        problems.failing(Duty.DUTY_PURGE).stream()
                .filter(stream -> !remaining.contains(stream.toString()))
                .forEach(stream -> problems.forget(Duty.DUTY_PURGE, stream));
    }

    /** Maintains every stream. A slow sweep stops early if the schedule must be rebuilt by a sweep at full speed. */
    private Promise<Void> sweep() {
        if (!election.isLeader()) {
            return loop.completed(null);
        }
        boolean slow = followsChanges() && !scheduleIncomplete;
        scheduleIncomplete = false;
        Pacer pace = new Pacer(loop, slow);
        BooleanSupplier wanted = () -> isOpen() && election.isLeader() && !(slow && scheduleIncomplete);
        return store.childrenOrEmpty(layout.streams(), loop)
                .whenComplete((buckets, failure) -> scheduleIncomplete |= failure != null && !slow)
                .thenCompose(buckets -> Async.forEachWhile(
                        loop,
                        buckets,
                        1,
                        wanted,
                        bucket -> store.childrenOrEmpty(layout.streams() + "/" + bucket, loop)
                                .recover(MetaException.class, failure -> {
                                    LOG.warn(
                                            "cannot list the streams in bucket {}, retrying in the next round: {}",
                                            bucket,
                                            failure.getMessage());
                                    scheduleIncomplete |= !slow;
                                    return List.of();
                                })
                                .thenCompose(ids -> forEachStream(ids, "maintain", this::maintain, 1, pace, wanted))));
    }

    private Promise<Void> forEachStream(List<String> ids, String verb, Function<StreamId, Promise<Void>> step) {
        return forEachStream(ids, verb, step, 1, pacer, this::isOpen);
    }

    /** Runs {@code step} for each stream. A malformed id or a failed step is logged and skipped. */
    private Promise<Void> forEachStream(
            List<String> ids,
            String verb,
            Function<StreamId, Promise<Void>> step,
            int parallelism,
            Pacer pace,
            BooleanSupplier wanted) {
        return Async.forEachWhile(
                loop,
                ids,
                parallelism,
                wanted,
                id -> loop.<String>completed(id)
                        .thenApply(StreamId::parse)
                        .thenCompose(step)
                        .recoverWith(Exception.class, failure -> {
                            LOG.warn(
                                    "cannot {} a stream, retrying in the next round: {} stream={}",
                                    verb,
                                    failure.toString(),
                                    id);
                            return loop.completed(null);
                        })
                        .thenCompose(done -> pace.afterStep()));
    }

    private Promise<Void> maintain(StreamId stream) {
        return maintenance.maintain(stream).thenAccept(settled -> {});
    }

    /** Deletes the ledgers of a deleted stream that are due and, once none is left, its metadata. */
    private Promise<Void> purge(StreamId stream, MetaStore pinned, BooleanSupplier wanted) {
        List<Throwable> failures = new ArrayList<>();
        return store.get(layout.trash(stream), loop)
                .thenCompose(node -> node == null ? loop.completed(false) : purgeLedgers(stream, node, failures::add))
                .thenCompose(purged -> purged
                        ? deleteMetadata(stream, pinned)
                                .thenCompose(done ->
                                        wanted.getAsBoolean() ? deleteTrashNode(stream, pinned) : loop.completed(null))
                        : loop.<Void>completed(null))
                .whenComplete((done, failure) -> {
                    if (failure == null && failures.isEmpty()) {
                        problems.onSuccess(Duty.DUTY_PURGE, stream);
                    } else {
                        problems.onFailure(Duty.DUTY_PURGE, stream, "", failure == null ? failures.get(0) : failure);
                    }
                });
    }

    /** Finishes the deletion of the stream's topic, which may have been interrupted, and then purges its ledgers. */
    private Promise<Boolean> purgeLedgers(StreamId stream, Node node, Consumer<Exception> onFailure) {
        TrashRecord deleted = NodeContent.parse(TrashRecord.parser(), node, "the trash node " + layout.trash(stream));
        // The node has two timestamps: one from the deleting process and one from the metadata store. The later one is
        // used, so that a slow clock cannot shorten the deletion delay.
        long deletedMillis = Math.max(deleted.getDeletedMs(), node.createdMillis());
        if (deleted.getPartitionIdsCount() == 0) {
            return maintenance.purgeLedgers(stream, deletedMillis, onFailure);
        }
        return Async.forEach(
                        loop,
                        deleted.getPartitionIdsList(),
                        PARTITION_PARALLELISM,
                        id -> trash.addPartition(new StreamId(id)))
                .thenCompose(done -> maintenance.purgeLedgers(stream, deletedMillis, onFailure));
    }

    /** Deletes the cursors, the lease and the metadata of a stream. */
    private Promise<Void> deleteMetadata(StreamId stream, MetaStore pinned) {
        return deleteWithChildren(stream, layout.cursors(stream), pinned)
                .thenCompose(done -> deleteWithChildren(stream, layout.leases(stream), pinned))
                .thenCompose(done -> deleteWithPages(stream, pinned));
    }

    private Promise<Void> deleteWithChildren(StreamId stream, String parent, MetaStore pinned) {
        return store.childrenOrEmpty(parent, loop)
                .thenCompose(names -> Async.forEach(
                        loop, names, 1, child -> deleteIfInTrash(stream, List.of(parent + "/" + child), pinned)))
                .thenCompose(done -> deleteIfInTrash(stream, List.of(parent), pinned));
    }

    /** Ends a purge. As long as the trash node exists, the next round resumes the purge. */
    private Promise<Void> deleteTrashNode(StreamId stream, MetaStore pinned) {
        return ignoreMissingNode(pinned.delete(layout.trash(stream), MetaStore.ANY_VERSION, loop)
                .thenRun(() -> Deletions.LOG.info(
                        "purged the metadata and cursors of a deleted stream from the trash stream={}", stream)));
    }

    private Promise<Void> auditOrphans() {
        return election.isLeader()
                ? context.restore().unlessRestoring(() -> orphans.audit(this::isOpen), loop)
                : loop.completed(null);
    }

    private boolean isOpen() {
        return !rounds.isClosed();
    }

    // ---- metadata operations that tolerate a missing node

    /** Deletes nodes only while the stream's trash node exists, because a restore can bring the stream back. */
    private Promise<Void> deleteIfInTrash(StreamId stream, List<String> paths, MetaStore pinned) {
        List<Op> all = new ArrayList<>();
        all.add(new Op.CheckVersion(layout.trash(stream), MetaStore.ANY_VERSION));
        paths.forEach(path -> all.add(new Op.Delete(path, MetaStore.ANY_VERSION)));
        return ignoreMissingNode(pinned.multi(all, loop));
    }

    /** Deletes a stream's node and its pages atomically, because the node cannot be read without them. */
    private Promise<Void> deleteWithPages(StreamId stream, MetaStore pinned) {
        String path = layout.stream(stream);
        return store.childrenOrEmpty(path, loop).thenCompose(pages -> {
            List<String> paths = new ArrayList<>();
            pages.forEach(page -> paths.add(path + "/" + page));
            paths.add(path);
            return deleteIfInTrash(stream, paths, pinned);
        });
    }

    private Promise<Void> ignoreMissingNode(Promise<Void> deletion) {
        return deletion.recoverIf(Kind.NO_NODE::matches, failure -> loop.completed(null));
    }
}
