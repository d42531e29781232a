package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Elects one leader among processes that share a {@link MetaStore}. The leader is the owner of the oldest ephemeral
 * candidate node. There are two layouts:
 *
 * <ul>
 *   <li>{@link #queued}: every candidate creates a sequential node, and watches the node before its own.
 *   <li>{@link #singleNode}: all candidates compete for one path, and the losers watch that node.
 * </ul>
 *
 * <p>A candidate checks the nodes whenever its watch fires or the state of its session changes. A leader steps down if
 * a check fails. It can learn late that its session has expired, so two processes may briefly both act as the leader.
 * The leader's work must therefore be safe to do twice.
 *
 * <p>Thread safety: all methods may be called from any thread. Promises complete and the listener runs on the loop.
 */
public final class LeaderElection {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderElection.class);
    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);
    private static final Duration RECHECK_INTERVAL = Duration.ofMinutes(10);
    private static final int READ_PARALLELISM = 16;

    private final MetaStore store;
    private final String directory;
    /** The name of the single node, or the prefix of the sequential nodes. */
    private final String name;

    private final Mode mode;
    private final byte[] data;
    private final Loop loop;
    private final Consumer<Boolean> onChange;
    private final PeriodicTask checks;

    private volatile boolean leader;
    private @Nullable MetaException lastFailure;
    /**
     * The name of this candidate's node at the last check. It is cached so that a check need not read the nodes of all
     * other candidates.
     */
    private @Nullable String ownNode;

    private MetaStore.@Nullable Watch sessionWatch;
    private @Nullable String watchedPath;
    private MetaStore.Watch nodeWatch = () -> {};

    private LeaderElection(
            MetaStore store, String path, Mode mode, byte[] data, Loop loop, Consumer<Boolean> onChange) {
        int slash = path.lastIndexOf('/');
        this.store = store;
        this.directory = path.substring(0, slash);
        this.name = path.substring(slash + 1);
        this.mode = mode;
        this.data = data.clone();
        this.loop = loop;
        this.onChange = onChange;
        this.checks = new PeriodicTask(
                loop,
                "election at " + path,
                () -> lastFailure == null ? RECHECK_INTERVAL : RETRY_BACKOFF,
                this::runCheck);
    }

    /**
     * Creates a candidate that queues with a sequential node in {@code directory}. The candidate does nothing until
     * {@link #start} or {@link #check} is called, and cannot become the leader before the directory exists.
     *
     * @param prefix the start of the names of all candidate nodes
     * @param data the content of this candidate's node
     * @param onChange called with true when this candidate becomes the leader, and with false when it steps down; not
     *     called by {@link #close}
     */
    public static LeaderElection queued(
            MetaStore store, String directory, String prefix, byte[] data, Loop loop, Consumer<Boolean> onChange) {
        return new LeaderElection(store, directory + "/" + prefix, Mode.EPHEMERAL_SEQUENTIAL, data, loop, onChange);
    }

    /**
     * Creates a candidate that competes for the ephemeral node at {@code path}. The candidate does nothing until
     * {@link #start} or {@link #check} is called, and cannot become the leader before the parent of that node exists.
     *
     * @param data the content of the node while this candidate owns it
     * @param onChange called with true when this candidate becomes the leader, and with false when it steps down; not
     *     called by {@link #close}
     */
    public static LeaderElection singleNode(
            MetaStore store, String path, byte[] data, Loop loop, Consumer<Boolean> onChange) {
        return new LeaderElection(store, path, Mode.EPHEMERAL, data, loop, onChange);
    }

    /** Reads the leader's node of a {@link #queued} election. Completes with null if there is no leader. */
    public static Promise<@Nullable Node> readLeader(MetaStore store, String directory, String prefix, Loop loop) {
        return Async.on(loop, () -> store.getLinearizable(directory, loop))
                .thenCompose(parent -> store.children(directory, loop))
                .thenApply(names -> inSequence(names, prefix))
                .thenCompose(queue -> queue.isEmpty()
                        ? loop.<@Nullable Node>completed(null)
                        : store.get(directory + "/" + queue.get(0), loop));
    }

    /** Joins the election. */
    public void start() {
        checks.start(Duration.ZERO);
    }

    /** Returns whether this candidate was the leader at its last check. */
    public boolean isLeader() {
        return leader && !checks.isClosed();
    }

    /**
     * Joins the election if necessary, and checks with a linearizable read whether this candidate is the leader.
     *
     * @return a promise that completes with false after {@link #close}, and fails with {@link MetaException} if the
     *     store is unavailable
     */
    public Promise<Boolean> check() {
        return checks.runNow()
                .thenCompose(
                        done -> lastFailure == null ? loop.completed(isLeader()) : loop.<Boolean>failed(lastFailure))
                .recoverWith(
                        Exception.class, failure -> checks.isClosed() ? loop.completed(false) : loop.failed(failure));
    }

    /**
     * Leaves the election.
     *
     * @return a promise that completes when this candidate's node is deleted. If the deletion fails, the node expires
     *     with the session.
     */
    public Promise<Void> close() {
        checks.close();
        return checks.stopped().thenCompose(stopped -> {
            if (sessionWatch == null) {
                // No check has run, so there is no node to delete.
                return loop.completed(null);
            }
            sessionWatch.close();
            nodeWatch.close();
            return resign(store.sessionId());
        });
    }

    private Promise<Void> runCheck() {
        if (sessionWatch == null) {
            sessionWatch = store.watchSession(state -> checks.trigger(), loop);
        }
        lastFailure = null;
        return campaign(store.sessionId())
                .recover(MetaException.class, failure -> {
                    LOG.debug("cannot check the election at {}, retrying: {}", directory, failure.getMessage());
                    lastFailure = failure;
                    return false;
                })
                .thenAccept(elected -> {
                    if (elected != leader && !checks.isClosed()) {
                        leader = elected;
                        onChange.accept(elected);
                    }
                });
    }

    /**
     * Creates this candidate's node if it is missing and can be created. Completes with true if this candidate is the
     * leader.
     */
    private Promise<Boolean> campaign(long session) {
        return listCandidates().thenCompose(candidates -> {
            if (candidates == null) {
                watch(directory);
                return loop.completed(false);
            }
            return findOwnNode(candidates, session).thenCompose(own -> {
                ownNode = own;
                if (checks.isClosed()) {
                    return loop.completed(false);
                }
                if (own == null && (mode == Mode.EPHEMERAL_SEQUENTIAL || candidates.isEmpty())) {
                    return createOwnNode(session).thenCompose(done -> campaign(store.sessionId()));
                }
                int position = own == null ? candidates.size() : candidates.indexOf(own);
                // The leader watches its own node, which an operator may delete.
                watch(directory + "/" + candidates.get(Math.max(0, position - 1)));
                return loop.completed(position == 0);
            });
        });
    }

    /** Lists the candidate nodes linearizably, oldest first. Completes with null if the directory does not exist. */
    private Promise<@Nullable List<String>> listCandidates() {
        return store.getLinearizable(directory, loop)
                .thenCompose(parent -> store.children(directory, loop))
                .<@Nullable List<String>>thenApply(names -> {
                    if (names == null) {
                        return null;
                    }
                    return mode == Mode.EPHEMERAL
                            ? names.stream().filter(name::equals).toList()
                            : inSequence(names, name);
                });
    }

    /**
     * Finds the candidate node that {@code session} owns, or null. Searching by owner also finds the node if the
     * response to its creation was lost.
     */
    private Promise<@Nullable String> findOwnNode(List<String> candidates, long session) {
        List<String> names = ownNode != null && candidates.contains(ownNode) ? List.of(ownNode) : candidates;
        return Async.map(
                        loop,
                        names,
                        READ_PARALLELISM,
                        each -> store.get(directory + "/" + each, loop)
                                .thenApply(node -> node != null && node.ephemeralOwner() == session))
                .<@Nullable String>thenApply(owned -> owned.contains(true) ? names.get(owned.indexOf(true)) : null);
    }

    private Promise<Void> createOwnNode(long session) {
        Promise<Void> created = store.inSession(session)
                .create(directory + "/" + name, data, mode, loop)
                .thenAccept(path -> ownNode = path.substring(directory.length() + 1));
        return MetaFailures.recover(created, Kind.NODE_EXISTS, () -> loop.completed(null));
    }

    /**
     * Deletes this candidate's node. The request is bound to {@code session}, because after that session has ended the
     * same path may belong to another candidate.
     */
    private Promise<Void> resign(long session) {
        Promise<Void> deleted = listCandidates()
                .thenCompose(candidates -> findOwnNode(candidates == null ? List.of() : candidates, session))
                .thenCompose(own -> own == null
                        ? loop.<Void>completed(null)
                        : store.inSession(session).delete(directory + "/" + own, MetaStore.ANY_VERSION, loop));
        return MetaFailures.recover(deleted, Kind.NO_NODE, () -> loop.completed(null));
    }

    private void watch(String path) {
        if (!path.equals(watchedPath)) {
            nodeWatch.close();
            watchedPath = path;
            nodeWatch = store.watch(path, checks::trigger, loop);
            // The node may have changed between the last read and the registration of the watch.
            checks.trigger();
        }
    }

    private static List<String> inSequence(@Nullable List<String> names, String prefix) {
        return (names == null ? List.<String>of() : names)
                .stream()
                        .filter(each -> each.startsWith(prefix))
                        .sorted(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
                        .toList();
    }
}
