package io.daybook.namespace.ownership;

import com.github.benmanes.caffeine.cache.Cache;
import io.daybook.base.cache.Caches;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamOwner;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows the registrations of selected processes. The node of any other process is read only once, because direct
 * clients can be numerous and short-lived.
 *
 * <p>Thread safety: confined to the loop, except {@link #start}, {@link #hasEnded}, {@link #onMissing} and {@link
 * #close}.
 */
final class InstanceSubscription implements ProcessRegistry.Subscription {
    /** Watches report the changes. The interval only matters after a failed read. */
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(5);

    private static final int READ_PARALLELISM = 32;
    private static final int ENDED_MAX = 1_000;

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final Predicate<String> addresses;
    private final Consumer<List<Registration>> listener;
    private final SettlingTime renewal;
    private final Loop loop;
    private final PeriodicTask refreshes;
    // The watches of the selected processes, by instance id.
    private final TreeMap<String, MetaStore.Watch> watches = new TreeMap<>();
    private final TreeSet<String> ignoredIds = new TreeSet<>();
    // The selected processes whose registration has ended and not returned. Any thread may read it.
    private final Cache<String, Boolean> ended =
            Caches.builder().maximumSize(ENDED_MAX).build();
    // The connection id at the last refresh. After a reconnection, 'ended' is not trusted until the next refresh,
    // because a process may have registered again in the meantime.
    private volatile long refreshedConnection = -1;
    private @Nullable List<Registration> reported;
    private boolean waitsForMissing;

    InstanceSubscription(
            MetaStore store,
            NamespaceLayout layout,
            Predicate<String> addresses,
            Consumer<List<Registration>> listener,
            SettlingTime renewal,
            Loop loop) {
        this.renewal = renewal;
        this.store = store;
        this.layout = layout;
        this.addresses = addresses;
        this.listener = listener;
        this.loop = loop;
        this.refreshes = new PeriodicTask(loop, "the refresh of the registered proxies", this::interval, this::refresh);
    }

    private Duration interval() {
        return waitsForMissing ? renewal.remaining() : REFRESH_INTERVAL;
    }

    void start() {
        MetaStore.Watch members = store.watch(layout.instances(), refreshes::trigger, loop);
        refreshes.stopped().whenComplete((stopped, loopEnded) -> {
            members.close();
            watches.values().forEach(MetaStore.Watch::close);
        });
        refreshes.start(Duration.ZERO);
    }

    /** Returns whether a process is known to have ended. This saves a read for each stream of a failed proxy. */
    boolean hasEnded(String id) {
        return !refreshes.isClosed() && refreshedConnection == store.connectionId() && ended.getIfPresent(id) != null;
    }

    /** Notes that a read has not found a process, which may have ended before this subscription began. */
    void onMissing(StreamOwner owner) {
        loop.run(() -> {
            // The process may have registered again, and been reported, since that read.
            if (addresses.test(owner.address())
                    && reported != null
                    && reported.stream().noneMatch(each -> each.instanceId().equals(owner.instanceId()))) {
                ended.put(owner.instanceId(), true);
            }
        });
    }

    private Promise<Void> refresh() {
        waitsForMissing = false;
        long connection = store.connectionId();
        return store.childrenOrEmpty(layout.instances(), loop)
                .thenCompose(listed -> {
                    TreeSet<String> ids = new TreeSet<>(listed);
                    forgetAllExcept(ids);
                    ids.removeAll(ignoredIds);
                    return Async.<String, @Nullable Registration>map(
                            loop, List.copyOf(ids), READ_PARALLELISM, this::read);
                })
                .thenAccept(found -> {
                    List<Registration> current = withReturning(
                            found.stream().filter(Objects::nonNull).toList());
                    if (!current.equals(reported) && !refreshes.isClosed()) {
                        List<String> ids =
                                current.stream().map(Registration::instanceId).toList();
                        Objects.requireNonNullElse(reported, current).stream()
                                .filter(before -> !ids.contains(before.instanceId()))
                                .forEach(before -> ended.put(before.instanceId(), true));
                        ended.invalidateAll(ids);
                        reported = current;
                        listener.accept(current);
                    }
                    refreshedConnection = connection;
                });
    }

    /** Keeps reporting missing processes briefly after a session expiry, because theirs may have expired too. */
    private List<Registration> withReturning(List<Registration> found) {
        renewal.onResponse();
        if (reported == null || renewal.remaining().isZero()) {
            return found;
        }
        Map<String, Registration> all = new TreeMap<>();
        Stream.concat(reported.stream(), found.stream()).forEach(each -> all.put(each.instanceId(), each));
        waitsForMissing = all.size() > found.size();
        return List.copyOf(all.values());
    }

    private void forgetAllExcept(Set<String> ids) {
        ignoredIds.retainAll(ids);
        for (String id : List.copyOf(watches.keySet())) {
            if (!ids.contains(id)) {
                Objects.requireNonNull(watches.remove(id)).close();
            }
        }
    }

    /** Completes with null if the process has ended or is not selected. */
    private Promise<@Nullable Registration> read(String id) {
        return store.get(layout.instance(id), loop).thenApply(node -> {
            if (node == null) {
                return null;
            }
            Registration found = Instances.registration(id, node);
            if (!addresses.test(found.address())) {
                ignoredIds.add(id);
                return null;
            }
            if (!watches.containsKey(id) && !refreshes.isClosed()) {
                watches.put(id, store.watch(layout.instance(id), refreshes::trigger, loop));
                // The node may have changed between the read and the start of the watch.
                refreshes.trigger();
            }
            return found;
        });
    }

    @Override
    public void close() {
        refreshes.close();
    }
}
