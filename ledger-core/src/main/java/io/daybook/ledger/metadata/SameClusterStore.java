package io.daybook.ledger.metadata;

import io.daybook.base.Internal;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.ForwardingMetaStore;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.MetadataMetrics.Call;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link MetaStore} that verifies the cluster's instance id. It protects a running process from a new cluster that
 * was initialized at the same path, where ledger ids start at 0 again.
 *
 * <p>The instance id is read before the first request of each session, and again after each change of its node. A
 * request is sent only in a session in which the id was verified.
 *
 * <ul>
 *   <li>While the id is different, all requests fail with REFUSED.
 *   <li>While the id is missing, for example during a restore, all requests fail with UNAVAILABLE, so that nothing is
 *       written to an empty tree.
 *   <li>While a {@link Rollback} is pending (ZooKeeper was started from older files), all requests of a store from
 *       {@link #openForStreams} fail with UNAVAILABLE.
 * </ul>
 *
 * <p>Requests succeed again once the original id is back. A cluster that never had an instance id passes the check as
 * long as its root exists and no instance id has appeared.
 *
 * <p>A write with an expected version fails with BAD_VERSION if it was requested before this store noticed a restore.
 *
 * <p>Thread safety: as for {@link MetaStore}.
 *
 * @hidden
 */
@Internal
public final class SameClusterStore extends ForwardingMetaStore {
    private static final Logger LOG = LoggerFactory.getLogger(SameClusterStore.class);

    private final MetaStore store;
    private final MetadataUri uri;
    private final ClusterLayout cluster;
    private final String idPath;
    private final Watch idWatch;
    private final MetadataMetrics metrics;
    private final @Nullable RollbackCheck rollbackCheck;

    private final AtomicLong idChanges = new AtomicLong();
    // The last successful check. It is valid only for its session and connection, and until idChanges is incremented.
    private volatile @Nullable Verification verification;
    // The creation time of the id's node in the last successful check. A restore creates the node again.
    private @Nullable Long idCreatedMillis;
    private volatile long generation;
    // Why the last check has failed, or null if it has succeeded.
    private volatile @Nullable Kind lastFailure;

    /** A successful check of the instance id, with the store that sends requests in the checked session. */
    private record Verification(long session, long connection, long idChanges, MetaStore store) {}

    /**
     * Wraps a store.
     *
     * @param store the underlying store, which {@link #close} does not close
     * @param uri the URI at which {@code cluster} was opened
     * @param loop the loop on which the watch of the instance id runs
     */
    public SameClusterStore(MetaStore store, MetadataUri uri, ClusterLayout cluster, Loop loop) {
        this(store, uri, cluster, loop, new Metrics(), false);
    }

    private SameClusterStore(
            MetaStore store, MetadataUri uri, ClusterLayout cluster, Loop loop, Metrics metrics, boolean forStreams) {
        super(unwrap(store));
        this.store = unwrap(store);
        this.uri = uri;
        this.cluster = cluster;
        this.metrics = new MetadataMetrics(metrics, uri);
        this.idPath = cluster.root() + "/INSTANCEID";
        this.idWatch = this.store.watch(idPath, idChanges::incrementAndGet, loop);
        this.rollbackCheck =
                forStreams ? new RollbackCheck(this.store, cluster, idChanges::incrementAndGet, loop) : null;
    }

    private static MetaStore unwrap(MetaStore store) {
        return store instanceof SameClusterStore same ? same.store : store;
    }

    /** Opens the cluster as {@link ClusterLayout#open} does, and returns a store that is bound to its instance id. */
    public static Promise<SameClusterStore> open(MetaStore store, MetadataUri uri, Loop loop) {
        return open(store, uri, loop, new Metrics());
    }

    /** Opens the cluster, and returns a store that is bound to its instance id and records to {@code metrics}. */
    public static Promise<SameClusterStore> open(MetaStore store, MetadataUri uri, Loop loop, Metrics metrics) {
        return ClusterLayout.open(store, uri, loop)
                .thenApply(cluster -> new SameClusterStore(store, uri, cluster, loop, metrics, false));
    }

    /**
     * Opens the cluster for a client of streams. The store also rejects requests while a {@link Rollback} is pending,
     * because a writer that acted on the older metadata would reuse acknowledged offsets.
     */
    public static Promise<SameClusterStore> openForStreams(
            MetaStore store, MetadataUri uri, Loop loop, Metrics metrics) {
        return ClusterLayout.open(store, uri, loop)
                .thenApply(cluster -> new SameClusterStore(store, uri, cluster, loop, metrics, true));
    }

    /** Returns the layout that was read when the cluster was opened. */
    public ClusterLayout cluster() {
        return cluster;
    }

    /** Returns the URI at which the cluster was opened. */
    public MetadataUri uri() {
        return uri;
    }

    /** Returns whether the last check found no instance id, the id of a different cluster, or a rollback. */
    public boolean lost() {
        return lastFailure != null;
    }

    /**
     * Completes with whether any bookie has checked the metadata for a {@link Rollback}. Call it before deleting data:
     * only bookies can detect a rollback, and requests succeed unchecked while all bookies are down. Always completes
     * with true unless this store is from {@link #openForStreams}.
     */
    public Promise<Boolean> isCheckedByBookies(Loop loop) {
        RollbackCheck check = rollbackCheck;
        return check == null ? loop.completed(true) : loop.adopt(send(verified -> check.isChecked(loop), loop));
    }

    /**
     * Runs {@code request} after waiting for every bookie to check for a {@link Rollback}. After a ZooKeeper election,
     * other requests proceed while one bookie has not checked yet. That is unsafe for data with an ack quorum of 1,
     * because that bookie may be the only one that could notice the rollback.
     */
    public <T extends @Nullable Object> Promise<T> afterEveryBookie(Supplier<Promise<T>> request, Loop loop) {
        RollbackCheck check = rollbackCheck;
        if (check == null) {
            return request.get();
        }
        return loop.adopt(send(
                verified -> {
                    long connection = store.connectionId();
                    return !check.isIncomplete()
                            ? request.get()
                            : check.complete(loop).thenCompose(current -> {
                                if (!current) {
                                    throw rolledBack();
                                }
                                return connection == store.connectionId()
                                        ? request.get()
                                        : afterEveryBookie(request, loop);
                            });
                },
                loop));
    }

    /** Returns whether the last check has found the instance id of a different cluster. */
    public boolean replaced() {
        return lastFailure == Kind.REFUSED;
    }

    @Override
    public Promise<@Nullable Node> get(String path, Loop loop) {
        return execute(loop, Call.READ, verified -> verified.get(path, loop));
    }

    @Override
    public Promise<@Nullable Node> getLinearizable(String path, Loop loop) {
        return execute(loop, Call.READ, verified -> verified.getLinearizable(path, loop));
    }

    @Override
    public Promise<String> create(String path, byte[] data, Mode mode, Loop loop) {
        return execute(loop, Call.WRITE, verified -> verified.create(path, data, mode, loop));
    }

    @Override
    public Promise<Void> ensure(String path, Loop loop) {
        return execute(loop, Call.WRITE, verified -> verified.ensure(path, loop));
    }

    @Override
    public Promise<Integer> cas(String path, byte[] data, int expectedVersion, Loop loop) {
        return write(loop, expectedVersion != ANY_VERSION, verified -> verified.cas(path, data, expectedVersion, loop));
    }

    @Override
    public Promise<Void> delete(String path, int expectedVersion, Loop loop) {
        return write(loop, expectedVersion != ANY_VERSION, verified -> verified.delete(path, expectedVersion, loop));
    }

    @Override
    public Promise<Void> multi(List<Op> operations, Loop loop) {
        return write(
                loop,
                operations.stream().anyMatch(SameClusterStore::expectsVersion),
                verified -> verified.multi(operations, loop));
    }

    @Override
    public Promise<@Nullable List<String>> children(String path, Loop loop) {
        return execute(loop, Call.LIST, verified -> verified.children(path, loop));
    }

    @Override
    public long generation() {
        return generation;
    }

    /**
     * Returns the underlying store for one session, without further checks. The caller depends on an ephemeral node of
     * that session, and such a node can only exist in the cluster in which it was created.
     */
    @Override
    public MetaStore inSession(long id) {
        return store.inSession(id);
    }

    /** Stops watching the instance id. Does not close the underlying store. */
    @Override
    public void close() {
        idWatch.close();
        if (rollbackCheck != null) {
            rollbackCheck.close();
        }
    }

    @Override
    public String toString() {
        return uri.toString();
    }

    // ---- executing one request

    private <T extends @Nullable Object> Promise<T> write(
            Loop loop, boolean expectsVersion, Function<MetaStore, Promise<T>> request) {
        long requestedIn = generation;
        return execute(
                loop,
                Call.WRITE,
                verified -> expectsVersion && generation != requestedIn
                        ? loop.failed(new MetaException(
                                Kind.BAD_VERSION,
                                "the metadata at %s was restored during a write; try again".formatted(uri)))
                        : request.apply(verified));
    }

    private static boolean expectsVersion(Op operation) {
        return operation instanceof Op.CheckVersion
                || (operation instanceof Op.Set set && set.expectedVersion() != ANY_VERSION)
                || (operation instanceof Op.Delete delete && delete.expectedVersion() != ANY_VERSION);
    }

    private <T extends @Nullable Object> Promise<T> execute(
            Loop loop, Call call, Function<MetaStore, Promise<T>> request) {
        long startNanos = loop.clock().nanos();
        Promise<T> response = loop.adopt(send(request, loop));
        response.onComplete(
                value -> metrics.record(call, loop, loop.clock().nanos() - startNanos, null),
                failure -> metrics.record(call, loop, loop.clock().nanos() - startNanos, failure));
        return response;
    }

    /**
     * Sends a request in a verified session. If that session ends before the request is sent, the request is repeated
     * in the next session.
     */
    private <T extends @Nullable Object> Promise<T> send(Function<MetaStore, Promise<T>> request, Loop loop) {
        Verification last = verification;
        long session = store.sessionId();
        Promise<T> response = last != null
                        && last.idChanges() == idChanges.get()
                        && last.session() == session
                        && last.connection() == store.connectionId()
                ? request.apply(last.store())
                : verify(session, loop).thenCompose(found -> request.apply(found.store()));
        return MetaFailures.recover(
                response, Kind.UNAVAILABLE, () -> session == store.sessionId() ? response : send(request, loop));
    }

    // ---- verifying the instance id

    private Promise<Verification> verify(long session, Loop loop) {
        long changes = idChanges.get();
        long connection = store.connectionId();
        MetaStore asked = store.inSession(session);
        return asked.getLinearizable(idPath, loop)
                .thenCompose(id -> id != null || cluster.instanceId() != null
                        ? loop.<@Nullable Node>completed(id)
                        : asked.get(cluster.root(), loop).thenApply(root -> {
                            if (root == null) {
                                throw missingCluster();
                            }
                            return null;
                        }))
                .thenCompose(node -> {
                    String id = node == null ? null : new String(node.data(), StandardCharsets.UTF_8);
                    if (!Objects.equals(id, cluster.instanceId())) {
                        throw id == null ? missingCluster() : differentCluster(id);
                    }
                    return isCurrent(node, asked, loop)
                            .thenCompose(current -> current && store.connectionId() == connection
                                    ? loop.completed(
                                            onVerified(node, new Verification(session, connection, changes, asked)))
                                    : verify(session, loop));
                });
    }

    /**
     * Fails if a rollback is pending. Completes with false if the node {@code id} is outdated, because a rollback has
     * ended since it was read and has created the node again.
     */
    private Promise<Boolean> isCurrent(@Nullable Node id, MetaStore asked, Loop loop) {
        if (rollbackCheck == null) {
            return loop.completed(true);
        }
        return rollbackCheck.isPending(loop).thenCompose(pending -> {
            if (pending) {
                throw rolledBack();
            }
            return asked.get(idPath, loop)
                    .thenApply(
                            latest -> id == null || (latest != null && latest.createdMillis() == id.createdMillis()));
        });
    }

    private Verification onVerified(@Nullable Node id, Verification found) {
        if (lastFailure != null) {
            lastFailure = null;
            LOG.info("the metadata of the cluster at {} is available again", uri);
        }
        if (id != null) {
            noteCreation(id.createdMillis());
        }
        verification = found;
        return found;
    }

    private synchronized void noteCreation(long createdMillis) {
        if (idCreatedMillis != null && idCreatedMillis != createdMillis) {
            generation = generation + 1;
        }
        idCreatedMillis = createdMillis;
    }

    private MetaException missingCluster() {
        return recordFailure(
                Kind.UNAVAILABLE,
                "the metadata of the cluster at %s is gone: there is no instance id; restore it from a backup, or from ZooKeeper's original data directory"
                        .formatted(uri));
    }

    private MetaException rolledBack() {
        return recordFailure(
                Kind.UNAVAILABLE,
                "the metadata of the cluster at %s has gone back to an earlier state, and may lack the newest records; streams are unavailable until you run 'daybook cluster restore --in-place --yes'"
                        .formatted(uri));
    }

    private MetaException differentCluster(String id) {
        return recordFailure(
                Kind.REFUSED,
                "there is another cluster at %s now: its instance id is %s, not %s; restore the old metadata, or restart the processes that should use the new cluster, and give bookies empty directories"
                        .formatted(uri, id, cluster.instanceId()));
    }

    private MetaException recordFailure(Kind kind, String message) {
        if (lastFailure != kind) {
            lastFailure = kind;
            LOG.error("{}", message);
        }
        return new MetaException(kind, message);
    }
}
