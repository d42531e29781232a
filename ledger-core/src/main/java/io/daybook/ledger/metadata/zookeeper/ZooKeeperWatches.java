package io.daybook.ledger.metadata.zookeeper;

import static io.daybook.ledger.metadata.zookeeper.ZooKeeperSession.ANY_SESSION;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.TreeListener;
import io.daybook.base.seam.MetaStore.Watch;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperSession.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.common.PathUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides lasting watches on top of ZooKeeper's one-time watches. Each watched path has one data watch and one child
 * watch, which all its listeners share. Both are set again after every event and every reconnection. A path below a
 * {@link TreeWatch} needs no watches of its own.
 *
 * <p>Thread safety: may be called from any thread. The lock guards the table, and orders the requests for one path.
 */
final class ZooKeeperWatches implements Watcher {
    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperWatches.class);
    private static final Duration THROTTLE_BACKOFF = Duration.ofMillis(100);

    private final MetadataUri uri;
    private final ZooKeeperSession session;
    private final SortedMap<String, List<Registration>> byPath = new TreeMap<>();

    // The paths that may have one-time watches on the server.
    private final Set<String> armed = new HashSet<>();
    // The paths whose watches could not be removed, and which ZooKeeper's client therefore sets again when it
    // reconnects.
    private final Set<String> unremoved = new HashSet<>();

    private final List<TreeWatch> trees = new CopyOnWriteArrayList<>();
    private long lastEpoch;

    ZooKeeperWatches(MetadataUri uri, ZooKeeperSession session) {
        this.uri = uri;
        this.session = session;
    }

    /** Starts calling {@code changed}. Throws IllegalArgumentException if {@code path} is not a valid path. */
    synchronized Watch add(String path, Runnable changed, Loop loop) {
        PathUtils.validatePath(path);
        Registration registration = new Registration(path, changed, loop);
        List<Registration> all = byPath.computeIfAbsent(path, unwatched -> new ArrayList<>());
        all.add(registration);
        if (all.size() == 1 && !isCovered(path)) {
            arm(path);
        }
        return registration;
    }

    /** Sets all watches again. Must be called after each reconnection. */
    synchronized void armAll() {
        List<String> repeated = List.copyOf(unremoved);
        unremoved.clear();
        repeated.forEach(this::unwatch);
        trees.forEach(TreeWatch::arm);
        byPath.keySet().stream().filter(path -> !isCovered(path)).forEach(this::arm);
    }

    // ---- trees

    synchronized Watch addTree(String root, TreeListener listener, Loop loop) {
        PathUtils.validatePath(root);
        for (TreeWatch tree : trees) {
            if (tree.root().equals(root)) {
                return tree.subscribe(listener, loop);
            }
        }
        TreeWatch tree = new TreeWatch(root, session, this);
        trees.add(tree);
        Watch subscription = tree.subscribe(listener, loop);
        tree.arm();
        return subscription;
    }

    synchronized void removeTree(TreeWatch tree) {
        trees.remove(tree);
        unwatch(tree.root());
        arm(tree.root());
        armBelow(tree.root());
    }

    /** See {@link MetaStore#eventEpoch}. */
    long eventEpoch(String path) {
        for (TreeWatch tree : trees) {
            if (path.startsWith(tree.root()) && path.startsWith("/", tree.root().length())) {
                return tree.epoch();
            }
        }
        return MetaStore.NO_EVENTS;
    }

    private boolean isCovered(String path) {
        return eventEpoch(path) != MetaStore.NO_EVENTS;
    }

    synchronized long nextEpoch() {
        return ++lastEpoch;
    }

    synchronized void notifyBelow(String root) {
        below(root).forEach(this::notifyListeners);
    }

    synchronized void armBelow(String root) {
        below(root).forEach(this::arm);
    }

    private Set<String> below(String root) {
        // The character '0' follows the slash.
        return byPath.subMap(root + "/", root + "0").keySet();
    }

    // ---- single nodes

    @Override
    public void process(WatchedEvent event) {
        // Events without a node report the state of the connection, which Curator handles.
        switch (event.getType()) {
            case NodeCreated, NodeDeleted, NodeDataChanged, NodeChildrenChanged -> arm(event.getPath());
            default -> {}
        }
    }

    /**
     * Sets both watches and then notifies the listeners. The listeners read after the watches are set, so they miss no
     * change. If the connection is lost, {@link #armAll} repeats this later.
     */
    private synchronized void arm(String path) {
        if (!byPath.containsKey(path)) {
            return;
        }
        if (isCovered(path)) {
            notifyListeners(path);
            return;
        }
        armed.add(path);
        Request watchNode = Request.of(path, curator -> curator.checkExists().usingWatcher(this));
        Request watchChildren =
                Request.of(path, curator -> curator.getChildren().usingWatcher(this));
        session.send(ANY_SESSION, Code.NONODE, watchNode)
                .runAfterBoth(session.send(ANY_SESSION, Code.NONODE, watchChildren), () -> notifyListeners(path))
                .exceptionally(failure -> {
                    Code code = ResultCodes.of(failure);
                    if (code == Code.THROTTLEDOP) {
                        Async.delay(session.loop(), THROTTLE_BACKOFF).thenRun(() -> arm(path));
                    } else if (code != null && !ResultCodes.isResponseLost(code)) {
                        LOG.warn(
                                "{}",
                                ResultCodes.failure(code, "watching " + path, uri)
                                        .getMessage());
                        notifyListeners(path);
                    }
                    return null;
                });
    }

    synchronized void notifyListeners(String path) {
        byPath.getOrDefault(path, List.of()).forEach(Registration::notifyListener);
    }

    private synchronized void remove(Registration registration) {
        String path = registration.path;
        List<Registration> all = byPath.get(path);
        if (all != null && all.remove(registration) && all.isEmpty()) {
            byPath.remove(path);
            if (armed.remove(path)
                    && trees.stream().noneMatch(tree -> tree.root().equals(path))) {
                unwatch(path);
            }
        }
    }

    private void unwatch(String path) {
        // Removing a single watcher would leave the watch on the server, so all watchers of the path are removed.
        // They are not removed locally after a failure. If that happens at a connection loss, ZooKeeper's client omits
        // the event Disconnected, and the session would seem uninterrupted.
        Request unwatch =
                Request.of(path, curator -> curator.watchers().removeAll().ofType(WatcherType.Any));
        session.send(ANY_SESSION, Code.NOWATCHER, unwatch).exceptionally(failure -> {
            synchronized (this) {
                unremoved.add(path);
            }
            return null;
        });
    }

    /** One listener of one path. */
    private final class Registration implements Watch {
        private final String path;
        private final Runnable changed;
        private final Loop loop;
        private volatile boolean closed;

        Registration(String path, Runnable changed, Loop loop) {
            this.path = path;
            this.changed = changed;
            this.loop = loop;
        }

        void notifyListener() {
            ZooKeeperSession.post(loop, () -> {
                if (!closed) {
                    changed.run();
                }
            });
        }

        @Override
        public void close() {
            closed = true;
            remove(this);
        }
    }
}
