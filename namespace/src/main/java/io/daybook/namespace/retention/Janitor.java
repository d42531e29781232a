package io.daybook.namespace.retention;

import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.base.audit.Deletions;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.LastBackup;
import io.daybook.ledger.metadata.LeaderElection;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.RestoreGuard;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.metadata.StreamTrash;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.TrashRecord;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the background maintenance of a namespace in periodic rounds. A round maintains every stream, whichever process
 * owns it, purges deleted streams, and deletes orphaned ledgers if an audit is due. A failure for one stream is logged
 * and does not affect the others; the next round tries again.
 *
 * <p>A round over many streams takes minutes. A second, frequent task therefore maintains only the streams in the
 * {@link TruncationQueue} and those whose writer seems dead.
 *
 * <p>Several processes may run a janitor, but only the winner of a {@link LeaderElection} starts any work. The election
 * merely avoids duplicate work: concurrent rounds are safe.
 *
 * <p>Thread safety: {@link #start} and {@link #close} may be called from any thread. All state is confined to the loop.
 */
public final class Janitor implements AutoCloseable {
    /** The default of the setting {@code janitor.rewrite.rate}, per second. */
    public static final DataSize REWRITE_RATE = DataSize.mebibytes(16);

    private static final Logger LOG = LoggerFactory.getLogger(Janitor.class);
    private static final Duration URGENT_INTERVAL_MAX = Duration.ofSeconds(10);
    private static final int PARTITION_PARALLELISM = 16;

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final StreamMaintenance maintenance;
    private final StreamTrash trash;
    private final OrphanAudit orphans;
    private final Duration auditInterval;

    private final Loop loop;
    private final Pacer pacer;
    private final PeriodicTask rounds;
    private final TruncationQueue truncationQueue;
    private final PeriodicTask urgentWork;
    private final LeaderElection election;
    private final RewriteWorker worker;
    private final RestoreGuard restore;

    private Deadline nextAudit;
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
        Duration interval = config.interval();
        this.store = store;
        this.layout = layout;
        this.maintenance = new StreamMaintenance(store, layout, streams, ledgers, config, loop);
        this.trash = new StreamTrash(store, layout, streams, loop);
        this.orphans = new OrphanAudit(layout.root(), streams, ledgers, loop);
        this.auditInterval = config.auditInterval();
        this.loop = loop;
        this.pacer = new Pacer(loop);
        this.nextAudit = Deadline.after(loop.clock(), auditInterval);
        this.rounds = new PeriodicTask(loop, "maintenance of " + layout.root(), interval, this::runRoundIfLeader);
        this.truncationQueue = new TruncationQueue(store, layout, loop);
        this.urgentWork = new PeriodicTask(
                loop,
                "urgent maintenance of " + layout.root(),
                interval.compareTo(URGENT_INTERVAL_MAX) < 0 ? interval : URGENT_INTERVAL_MAX,
                this::runUrgentWork);
        this.election = LeaderElection.singleNode(
                store, layout.leader(), name.getBytes(StandardCharsets.UTF_8), loop, this::onLeadershipChange);
        this.restore = new RestoreGuard(store);
        ledgers.metrics().gauge("daybook.janitor.last.backup.seconds", () -> lastBackupSeconds);
        List<Loop> loops = ledgers.loops().all();
        this.worker = new RewriteWorker(
                store, layout, streams, ledgers, config, name, maintenance.clock(), loops.get(loops.size() - 1));
    }

    /** Joins the election, and runs rounds whenever this process is the leader. */
    public void start() {
        start(REWRITE_RATE);
    }

    /**
     * Starts as {@link #start()} does.
     *
     * @param rewriteRate how much the merging of segments may read per second
     */
    public void start(DataSize rewriteRate) {
        worker.start(rewriteRate);
        election.start();
        rounds.start(Duration.ZERO);
        urgentWork.start(Duration.ZERO);
    }

    /** Returns whether this janitor has won the election. May be called from any thread. */
    public boolean isActive() {
        return election.isLeader();
    }

    /** Stops after the step in flight, and releases the leader node so that another janitor can take over. */
    @Override
    public void close() {
        worker.close();
        rounds.close();
        urgentWork.close();
        maintenance.clock().close();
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
        }
    }

    private Promise<Void> runRoundIfLeader() {
        // Read the leadership before the clock check. Winning the election during the check triggers another round, so
        // this call need not run one too.
        boolean leader = election.isLeader();
        // A standby checks its clock too, so that skew is reported before it takes over.
        return maintenance.clock().ready().thenCompose(ready -> leader ? runRound() : loop.completed(null));
    }

    private Promise<Void> runUrgentWork() {
        if (!election.isLeader()) {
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

    private Promise<Void> runRound() {
        return listStreams()
                .thenCompose(streams -> forEachStream(streams, "maintain", this::maintain))
                .thenCompose(done -> children(layout.trashDirectory()))
                .thenCompose(deleted -> deleted.isEmpty()
                        ? loop.<Void>completed(null)
                        : restore.unlessRestoring(() -> forEachStream(deleted, "purge", this::purge), loop))
                .thenCompose(done -> readLastBackup())
                .thenCompose(done -> auditOrphansIfDue());
    }

    // ---- the steps of a round

    /** Lists the node names of all streams, which are their ids. */
    private Promise<List<String>> listStreams() {
        List<String> ids = new ArrayList<>();
        return children(layout.streams())
                .thenCompose(buckets -> Async.forEachWhile(
                        loop,
                        buckets,
                        1,
                        this::isOpen,
                        bucket -> children(layout.streams() + "/" + bucket)
                                .thenAccept(ids::addAll)
                                .recoverWith(MetaException.class, failure -> {
                                    LOG.warn(
                                            "cannot list the streams in bucket {}, retrying in the next round: {}",
                                            bucket,
                                            failure.getMessage());
                                    return loop.completed(null);
                                })))
                .thenApply(done -> ids);
    }

    /** Runs {@code step} for one stream after another. A malformed id or a failed step is logged and skipped. */
    private Promise<Void> forEachStream(List<String> ids, String verb, Function<StreamId, Promise<Void>> step) {
        return Async.forEachWhile(
                loop,
                ids,
                1,
                this::isOpen,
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
                        .thenCompose(done -> pacer.afterStep()));
    }

    private Promise<Void> maintain(StreamId stream) {
        return maintenance.maintain(stream).thenAccept(settled -> {});
    }

    /** Deletes the ledgers of a deleted stream that are due and, once none is left, its metadata. */
    private Promise<Void> purge(StreamId stream) {
        return store.get(layout.trash(stream), loop)
                .thenCompose(node -> node == null ? loop.completed(false) : purgeLedgers(stream, node))
                .thenCompose(purged -> purged ? deleteMetadata(stream) : loop.completed(null));
    }

    /** Finishes the deletion of the stream's topic, which may have been interrupted, and then purges its ledgers. */
    private Promise<Boolean> purgeLedgers(StreamId stream, Node node) {
        TrashRecord deleted = parseTrash(stream, node);
        // The node has two timestamps: one from the deleting process and one from the metadata store. The later one is
        // used, so that a slow clock cannot shorten the deletion delay.
        long deletedMillis = Math.max(deleted.getDeletedMs(), node.createdMillis());
        if (deleted.getPartitionIdsCount() == 0) {
            return maintenance.purgeLedgers(stream, deletedMillis);
        }
        return Async.forEach(
                        loop,
                        deleted.getPartitionIdsList(),
                        PARTITION_PARALLELISM,
                        id -> trash.addPartition(new StreamId(id)))
                .thenCompose(done -> maintenance.purgeLedgers(stream, deletedMillis));
    }

    private TrashRecord parseTrash(StreamId stream, Node node) {
        try {
            return TrashRecord.parseFrom(node.data());
        } catch (InvalidProtocolBufferException malformed) {
            throw new IllegalStateException("trash node " + layout.trash(stream) + " is malformed", malformed);
        }
    }

    /**
     * Deletes the cursors and the metadata of a stream. The trash node is deleted last, so that the next round resumes
     * an interrupted purge.
     */
    private Promise<Void> deleteMetadata(StreamId stream) {
        String cursors = layout.cursors(stream);
        return children(cursors)
                .thenCompose(names -> Async.forEach(loop, names, 1, cursor -> delete(cursors + "/" + cursor)))
                .thenCompose(done -> delete(cursors))
                .thenCompose(done -> deleteWithPages(layout.stream(stream)))
                .thenCompose(done -> delete(layout.trash(stream)))
                .thenRun(() -> Deletions.LOG.info(
                        "purged the metadata and cursors of a deleted stream from the trash stream={}", stream));
    }

    private Promise<Void> auditOrphansIfDue() {
        if (rounds.isClosed() || !nextAudit.expired(loop.clock())) {
            return loop.completed(null);
        }
        nextAudit = Deadline.after(loop.clock(), auditInterval);
        return restore.unlessRestoring(() -> orphans.audit(this::isOpen), loop);
    }

    private boolean isOpen() {
        return !rounds.isClosed();
    }

    // ---- metadata operations that tolerate a missing node

    private Promise<List<String>> children(String path) {
        return store.children(path, loop).thenApply(names -> names == null ? List.of() : names);
    }

    private Promise<Void> delete(String path) {
        return ignoreMissingNode(store.delete(path, MetaStore.ANY_VERSION, loop));
    }

    /** Deletes a stream's node and its pages atomically, because the node cannot be read without them. */
    private Promise<Void> deleteWithPages(String path) {
        return children(path).thenCompose(pages -> {
            List<Op> deletions = new ArrayList<>();
            pages.forEach(page -> deletions.add(new Op.Delete(path + "/" + page, MetaStore.ANY_VERSION)));
            deletions.add(new Op.Delete(path, MetaStore.ANY_VERSION));
            return ignoreMissingNode(store.multi(deletions, loop));
        });
    }

    private Promise<Void> ignoreMissingNode(Promise<Void> deletion) {
        return deletion.recoverWith(
                MetaException.class,
                failure -> failure.kind() == Kind.NO_NODE ? loop.completed(null) : loop.failed(failure));
    }
}
