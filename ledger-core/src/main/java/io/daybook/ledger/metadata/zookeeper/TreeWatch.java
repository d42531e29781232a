package io.daybook.ledger.metadata.zookeeper;

import static io.daybook.ledger.metadata.zookeeper.ZooKeeperSession.ANY_SESSION;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.TreeListener;
import io.daybook.base.seam.MetaStore.Watch;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperSession.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One persistent recursive watch, which all listeners of a tree share. ZooKeeper does not replay its events after a
 * reconnection, so each connection is an epoch of its own. Servers before 3.6 and some watch managers reject such a watch.
 *
 * <p>Thread safety: guarded by the lock of {@link ZooKeeperWatches}, except {@link #epoch}.
 */
final class TreeWatch implements Watcher {
    private static final Logger LOG = LoggerFactory.getLogger(TreeWatch.class);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(500);

    /** An old server closes the connection, and its response may be lost with it. */
    private static final int FIRST_ATTEMPTS_MAX = 3;

    private final String root;
    private final ZooKeeperSession session;
    private final ZooKeeperWatches watches;
    private final List<Subscriber> subscribers = new ArrayList<>();
    private volatile long epoch = MetaStore.NO_EVENTS;
    private int attempt;
    private int lostResponses;
    private boolean rejected;

    private record Subscriber(TreeListener listener, Loop loop, AtomicBoolean closed) {
        void post(Consumer<TreeListener> call) {
            ZooKeeperSession.post(loop, () -> {
                if (!closed.get()) {
                    call.accept(listener);
                }
            });
        }
    }

    TreeWatch(String root, ZooKeeperSession session, ZooKeeperWatches watches) {
        this.root = root;
        this.session = session;
        this.watches = watches;
    }

    String root() {
        return root;
    }

    /** Returns the {@link MetaStore#eventEpoch} of the paths below the root. */
    long epoch() {
        return epoch;
    }

    Watch subscribe(TreeListener listener, Loop loop) {
        Subscriber subscriber = new Subscriber(listener, loop, new AtomicBoolean());
        subscribers.add(subscriber);
        if (epoch > 0) {
            subscriber.post(TreeListener::onResumed);
        }
        return () -> {
            synchronized (watches) {
                if (!subscriber.closed().getAndSet(true) && subscribers.remove(subscriber) && subscribers.isEmpty()) {
                    attempt++;
                    epoch = MetaStore.NO_EVENTS;
                    watches.removeTree(this);
                }
            }
        };
    }

    /** Sets the watch. Must be called again after each reconnection. */
    void arm() {
        if (rejected || subscribers.isEmpty()) {
            return;
        }
        interrupt();
        int started = attempt;
        Request add = (curator, callback) -> curator.watchers()
                .add()
                .withMode(AddWatchMode.PERSISTENT_RECURSIVE)
                .inBackground(callback)
                .usingWatcher(this)
                .forPath(root);
        session.send(ANY_SESSION, Code.OK, add).whenComplete((response, failure) -> {
            synchronized (watches) {
                if (failure != null) {
                    onFailed(ResultCodes.of(failure), started);
                } else if (started == attempt) {
                    lostResponses = 0;
                    epoch = watches.nextEpoch();
                    watches.notifyBelow(root);
                    subscribers.forEach(subscriber -> subscriber.post(TreeListener::onResumed));
                }
            }
        });
    }

    private void onFailed(@Nullable Code code, int failedAttempt) {
        if (code != null
                && code != Code.THROTTLEDOP
                && (!ResultCodes.isResponseLost(code)
                        || (epoch == MetaStore.NO_EVENTS && ++lostResponses == FIRST_ATTEMPTS_MAX))) {
            LOG.warn(
                    "ZooKeeper has rejected a recursive watch of {} ({}), so this process polls instead; many streams need ZooKeeper 3.6 or later with its default watch manager",
                    root,
                    code);
            rejected = true;
            epoch = MetaStore.NO_EVENTS;
            watches.armBelow(root);
            return;
        }
        Async.delay(session.loop(), RETRY_BACKOFF).thenRun(() -> {
            synchronized (watches) {
                if (attempt == failedAttempt) {
                    arm();
                }
            }
        });
    }

    private void interrupt() {
        attempt++;
        epoch = Math.min(epoch, MetaStore.EVENTS_INTERRUPTED);
    }

    @Override
    public void process(WatchedEvent event) {
        synchronized (watches) {
            switch (event.getType()) {
                case NodeCreated, NodeDeleted, NodeDataChanged -> {
                    String path = event.getPath();
                    watches.notifyListeners(path);
                    if (event.getType() != Event.EventType.NodeDataChanged) {
                        watches.notifyListeners(path.substring(0, path.lastIndexOf('/')));
                    }
                    subscribers.forEach(subscriber -> subscriber.post(listener -> listener.onChanged(path)));
                }
                case None -> {
                    // Curator reports this too, but possibly after a response of the next connection.
                    if (event.getState() == Event.KeeperState.Disconnected
                            || event.getState() == Event.KeeperState.Expired) {
                        interrupt();
                    }
                }
                default -> {}
            }
        }
    }
}
