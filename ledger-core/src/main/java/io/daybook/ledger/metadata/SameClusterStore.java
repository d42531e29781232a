package io.daybook.ledger.metadata;

import io.daybook.base.Internal;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.MetadataMetrics.Call;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata of one cluster: takes no other cluster for it that came to stand at the same place, where ledger ids begin at 0 again.
 *
 * <p>The instance id is read before anything else is asked in a new session, and again after each change of its node; a request reaches the session in which
 * the id was found to be right, or none. While another id stands there, all requests fail with REFUSED; while none does, as during a restoration, with
 * UNAVAILABLE, so that nothing is made in an empty tree. Once the old id is back, all goes on. A cluster that never had an id is the same as long as it has none.
 *
 * <p><b>Threads.</b> As {@link MetaStore}.
 *
 * @hidden
 */
@Internal
public final class SameClusterStore implements MetaStore {
    private static final Logger LOG = LoggerFactory.getLogger(SameClusterStore.class);

    private final MetaStore store;
    private final MetadataUri uri;
    private final ClusterLayout cluster;
    private final String idPath;
    private final Watch idWatch;
    private final MetadataMetrics metrics;

    private final AtomicLong idChanges = new AtomicLong();
    private volatile @Nullable Proof proof; // the last one; counts only for its session, and until the next change
    private volatile @Nullable Kind trouble; // why the cluster was not found when last looked for

    /** The session in which the cluster was found, and the store for requests in it. */
    private record Proof(long session, long idChanges, MetaStore store) {}

    /**
     * @param store stays its owner's: {@link #close} does not close it
     * @param uri where {@code cluster} was opened
     * @param loop told of changes
     */
    public SameClusterStore(MetaStore store, MetadataUri uri, ClusterLayout cluster, Loop loop) {
        this(store, uri, cluster, loop, new Metrics());
    }

    private SameClusterStore(MetaStore store, MetadataUri uri, ClusterLayout cluster, Loop loop, Metrics metrics) {
        this.store = store instanceof SameClusterStore same ? same.store : store;
        this.uri = uri;
        this.cluster = cluster;
        this.metrics = new MetadataMetrics(metrics, uri);
        this.idPath = cluster.root() + "/INSTANCEID";
        this.idWatch = this.store.watch(idPath, idChanges::incrementAndGet, loop);
    }

    /** Opens the cluster as {@link ClusterLayout#open} does, and keeps to it. */
    public static Promise<SameClusterStore> open(MetaStore store, MetadataUri uri, Loop loop) {
        return open(store, uri, loop, new Metrics());
    }

    /** As the other; counts in {@code metrics}. */
    public static Promise<SameClusterStore> open(MetaStore store, MetadataUri uri, Loop loop, Metrics metrics) {
        return ClusterLayout.open(store, uri, loop)
                .thenApply(cluster -> new SameClusterStore(store, uri, cluster, loop, metrics));
    }

    /** What was there when the cluster was opened. */
    public ClusterLayout cluster() {
        return cluster;
    }

    /** Whether another cluster stood in the place of this one when last looked for. */
    public boolean replaced() {
        return trouble == Kind.REFUSED;
    }

    @Override
    public Promise<@Nullable Node> get(String path, Loop loop) {
        return ask(loop, Call.READ, proven -> proven.get(path, loop));
    }

    @Override
    public Promise<@Nullable Node> getLinearizable(String path, Loop loop) {
        return ask(loop, Call.READ, proven -> proven.getLinearizable(path, loop));
    }

    @Override
    public Promise<String> create(String path, byte[] data, Mode mode, Loop loop) {
        return ask(loop, Call.WRITE, proven -> proven.create(path, data, mode, loop));
    }

    @Override
    public Promise<Void> ensure(String path, Loop loop) {
        return ask(loop, Call.WRITE, proven -> proven.ensure(path, loop));
    }

    @Override
    public Promise<Integer> cas(String path, byte[] data, int expectedVersion, Loop loop) {
        return ask(loop, Call.WRITE, proven -> proven.cas(path, data, expectedVersion, loop));
    }

    @Override
    public Promise<Void> delete(String path, int expectedVersion, Loop loop) {
        return ask(loop, Call.WRITE, proven -> proven.delete(path, expectedVersion, loop));
    }

    @Override
    public Promise<Void> multi(List<Op> operations, Loop loop) {
        return ask(loop, Call.WRITE, proven -> proven.multi(operations, loop));
    }

    @Override
    public Promise<@Nullable List<String>> children(String path, Loop loop) {
        return ask(loop, Call.LIST, proven -> proven.children(path, loop));
    }

    @Override
    public Watch watch(String path, Runnable changed, Loop loop) {
        return store.watch(path, changed, loop);
    }

    @Override
    public long sessionId() {
        return store.sessionId();
    }

    @Override
    public Duration sessionTimeout(Duration asked) {
        return store.sessionTimeout(asked);
    }

    /** For requests that depend on a node of that session: where it stands is the cluster it was made in, so that nothing more needs to be proven. */
    @Override
    public MetaStore inSession(long id) {
        return store.inSession(id);
    }

    @Override
    public Watch watchSession(SessionListener listener, Loop loop) {
        return store.watchSession(listener, loop);
    }

    /** Stops watching; the store below stays open. */
    @Override
    public void close() {
        idWatch.close();
    }

    @Override
    public String toString() {
        return uri.toString();
    }

    // ---- one request

    private <T extends @Nullable Object> Promise<T> ask(Loop loop, Call call, Function<MetaStore, Promise<T>> request) {
        long startNanos = loop.clock().nanos();
        Promise<T> response = loop.adopt(send(request, loop));
        response.onComplete(
                value -> metrics.ended(call, loop, loop.clock().nanos() - startNanos, null),
                failure -> metrics.ended(call, loop, loop.clock().nanos() - startNanos, failure));
        return response;
    }

    /** A request that was not sent because its session has ended is repeated in the next session. */
    private <T extends @Nullable Object> Promise<T> send(Function<MetaStore, Promise<T>> request, Loop loop) {
        Proof last = proof;
        long session = store.sessionId();
        Promise<T> response = last != null && last.idChanges() == idChanges.get() && last.session() == session
                ? request.apply(last.store())
                : prove(session, loop).thenCompose(found -> request.apply(found.store()));
        return MetaFailures.recover(
                response, Kind.UNAVAILABLE, () -> session == store.sessionId() ? response : send(request, loop));
    }

    // ---- is it the same cluster?

    private Promise<Proof> prove(long session, Loop loop) {
        long changes = idChanges.get();
        MetaStore asked = store.inSession(session);
        return asked.getLinearizable(idPath, loop)
                .thenCompose(id -> id != null || cluster.instanceId() != null
                        ? loop.<@Nullable Node>completed(id)
                        : asked.get(cluster.root(), loop).thenApply(root -> {
                            if (root == null) {
                                throw gone();
                            }
                            return null;
                        }))
                .thenApply(node -> {
                    String id = node == null ? null : new String(node.data(), StandardCharsets.UTF_8);
                    if (!Objects.equals(id, cluster.instanceId())) {
                        throw id == null ? gone() : another(id);
                    }
                    if (trouble != null) {
                        trouble = null;
                        LOG.info("the metadata of the cluster at {} are back", uri);
                    }
                    Proof found = new Proof(session, changes, asked);
                    proof = found;
                    return found;
                });
    }

    private MetaException gone() {
        return troubled(
                Kind.UNAVAILABLE,
                "the metadata of the cluster at %s are gone: there is no instance id; bring them back from a backup, or from the disk on which ZooKeeper had them"
                        .formatted(uri));
    }

    private MetaException another(String id) {
        return troubled(
                Kind.REFUSED,
                "there is another cluster at %s now: its instance id is %s, not %s; bring the old metadata back, or start anew what shall use the new cluster, bookies with empty directories"
                        .formatted(uri, id, cluster.instanceId()));
    }

    private MetaException troubled(Kind kind, String sentence) {
        if (trouble != kind) {
            trouble = kind;
            LOG.error("{}", sentence);
        }
        return new MetaException(kind, sentence);
    }
}
