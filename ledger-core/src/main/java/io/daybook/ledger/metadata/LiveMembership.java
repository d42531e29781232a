package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the list of registered bookies up to date. Whenever a watch fires, the whole list is read again.
 *
 * <p>If a read fails, the last list stays in use, marked as not current, and the read is retried. Writers therefore
 * keep their bookies during an outage of the metadata store.
 *
 * <p>A bookie is removed only after two consecutive reads have missed it. The writable and the read-only bookies are
 * listed separately, so one read can miss a bookie that is moving between the two lists.
 *
 * <p>Thread safety: all methods may be called from any thread. The refreshes run on the loop.
 */
final class LiveMembership {
    private static final Logger LOG = LoggerFactory.getLogger(LiveMembership.class);
    private static final int READ_PARALLELISM = 32;
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(500);
    private static final Duration IDLE_INTERVAL = Duration.ofHours(1);

    private final MetaStore store;
    private final String root;
    private final String readOnlyRoot;
    private final Loop loop;
    private final Promise<Membership> firstRead;
    private final PeriodicTask refreshes;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final SortedMap<String, MetaStore.Watch> watchesByPath = new TreeMap<>();

    private volatile Membership members = Membership.UNKNOWN;
    /** The bookies that are still listed although the last read has missed them. */
    private Set<BookieId> missedOnce = Set.of();

    private volatile @Nullable Exception replacement;

    LiveMembership(MetaStore store, String root, Loop loop) {
        this.store = store;
        this.root = root;
        this.readOnlyRoot = root + "/readonly";
        this.loop = loop;
        this.firstRead = loop.promise();
        this.refreshes = new PeriodicTask(
                loop,
                "refresh of the bookie list",
                () -> members.current() ? IDLE_INTERVAL : RETRY_BACKOFF,
                this::refresh);
    }

    /** Starts tracking. Completes with the outcome of the first read. */
    Promise<Membership> start() {
        refreshes.trigger();
        return firstRead;
    }

    Membership members() {
        return members;
    }

    @Nullable
    Exception replacement() {
        return replacement;
    }

    MetaStore.Watch watch(Runnable changed, Loop listenerLoop) {
        Runnable listener = () -> listenerLoop.execute(changed);
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    void close() {
        refreshes.close();
        loop.run(() -> {
            watchesByPath.values().forEach(MetaStore.Watch::close);
            watchesByPath.clear();
            firstRead.completeExceptionally(new MetaException(Kind.REFUSED, "the bookie registry was closed"));
        });
    }

    private Promise<Void> refresh() {
        Set<String> paths = new TreeSet<>();
        SortedMap<BookieId, RegisteredBookie> writable = new TreeMap<>();
        SortedMap<BookieId, RegisteredBookie> readOnly = new TreeMap<>();
        watchPath(root);
        watchPath(readOnlyRoot);
        // A stale read could miss the change that has fired the watch.
        return store.getLinearizable(root, loop)
                .thenCompose(parent -> listRegistrations(root, paths))
                .thenCompose(done -> listRegistrations(readOnlyRoot, paths))
                .thenCompose(done -> Async.forEach(
                        loop, paths, READ_PARALLELISM, path -> readRegistration(path, writable, readOnly)))
                .thenRun(() -> {
                    readOnly.keySet().forEach(writable::remove);
                    onRead(new Membership(writable, readOnly, true), paths);
                })
                .recoverWith(Exception.class, this::onFailure);
    }

    private Promise<Void> listRegistrations(String parent, Set<String> into) {
        return store.children(parent, loop).thenAccept(names -> {
            if (names != null) {
                names.stream().filter(BookieId::valid).forEach(name -> into.add(parent + "/" + name));
            } else if (parent.equals(root)) {
                throw new MetaException(Kind.NO_NODE, "there is no cluster: node " + root + " is missing");
            }
        });
    }

    private Promise<Void> readRegistration(
            String path,
            SortedMap<BookieId, RegisteredBookie> writable,
            SortedMap<BookieId, RegisteredBookie> readOnly) {
        boolean isReadOnly = path.startsWith(readOnlyRoot + "/");
        BookieId id = new BookieId(path.substring(path.lastIndexOf('/') + 1));
        // The watch comes first, so that no change is missed between the read and the watch.
        watchPath(path);
        return store.get(path, loop).thenAccept(node -> {
            try {
                if (node != null) {
                    (isReadOnly ? readOnly : writable).put(id, RegisteredBookie.of(id, isReadOnly, node));
                }
            } catch (MalformedMetadataException unreadable) {
                LOG.warn("ignoring bookie {}: {}", id, unreadable.getMessage());
            }
        });
    }

    private void watchPath(String path) {
        if (!refreshes.isClosed()) {
            watchesByPath.computeIfAbsent(path, absent -> store.watch(path, refreshes::trigger, loop));
        }
    }

    private void onRead(Membership read, Set<String> paths) {
        for (String path : List.copyOf(watchesByPath.keySet())) {
            if (!path.equals(root) && !path.equals(readOnlyRoot) && !paths.contains(path)) {
                Objects.requireNonNull(watchesByPath.remove(path)).close();
            }
        }
        Set<BookieId> missed = members.without(read);
        boolean confirmed = missedOnce.containsAll(missed);
        Membership next = confirmed ? read : read.keeping(missed, members);
        missedOnce = confirmed ? Set.of() : missed;
        publish(next);
        replacement = null;
        firstRead.complete(next);
        if (!confirmed) {
            refreshes.trigger();
        }
    }

    private Promise<Void> onFailure(Exception failure) {
        if (members.current() && !refreshes.isClosed()) {
            LOG.warn("cannot read the bookie list at {}, continuing with the last one: {}", root, failure.getMessage());
        }
        // If another cluster has replaced this one, drop the list. The bookies at the listed addresses may now hold
        // different ledgers under the same ledger ids.
        boolean replaced = store instanceof SameClusterStore same && same.replaced();
        replacement = replaced ? failure : null;
        publish(replaced ? Membership.UNKNOWN : members.asStale());
        firstRead.completeExceptionally(failure);
        return loop.completed(null);
    }

    private void publish(Membership next) {
        if (!next.equals(members) && !refreshes.isClosed()) {
            members = next;
            listeners.forEach(Runnable::run);
        }
    }
}
