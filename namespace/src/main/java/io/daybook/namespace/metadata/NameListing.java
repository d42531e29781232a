package io.daybook.namespace.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.SharedRequest;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.StreamName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lists stream names in order. Every page reflects all changes that were acknowledged before it was requested.
 *
 * <p>Names are spread over up to 256 buckets, and each page needs all of them. While a client is paging, the names stay
 * cached, and only the buckets whose children have changed are listed again. Concurrent calls share their reads.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class NameListing {
    private static final Duration CACHE_LIFETIME = Duration.ofSeconds(30);
    private static final int PARALLELISM = 32;
    private static final Snapshot EMPTY = new Snapshot(Map.of(), List.of());

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final Loop loop;
    private final SharedRequest<Snapshot> firstPages;
    private final SharedRequest<Snapshot> laterPages;
    private Snapshot cached = EMPTY;
    private Loop.@Nullable Timer eviction;

    private record Bucket(String id, int childrenVersion, List<String> names) {}

    private record Snapshot(Map<String, Bucket> buckets, List<String> sortedNames) {}

    public NameListing(MetaStore store, NamespaceLayout layout, Loop loop) {
        this.store = store;
        this.layout = layout;
        this.loop = loop;
        this.firstPages = new SharedRequest<>(() -> read(EMPTY), loop);
        this.laterPages = new SharedRequest<>(() -> read(cached), loop);
    }

    /**
     * Lists the first {@code limit} names that start with {@code prefix} and sort after {@code after}. Fails with
     * Unavailable if the metadata store does not respond to this call, or to a concurrent one that it waits for.
     */
    public Promise<List<String>> page(String prefix, String after, int limit) {
        return (after.isEmpty() ? firstPages : laterPages).next().thenApply(snapshot -> {
            List<String> page = slice(snapshot.sortedNames(), prefix, after, limit);
            if (page.size() == limit) {
                cache(snapshot);
            }
            return page;
        });
    }

    private Promise<Snapshot> read(Snapshot previous) {
        // Start with a linearizable read. The plain reads that follow then see at least the state that it saw.
        return retrying(() -> store.getLinearizable(layout.names(), loop)
                        .thenCompose(current -> store.childrenOrEmpty(layout.names(), loop)))
                .thenCompose(ids -> Async.map(
                        loop,
                        ids,
                        PARALLELISM,
                        id -> retrying(() -> readBucket(id, previous.buckets().get(id)))))
                .thenApply(buckets -> merge(buckets, previous));
    }

    private Promise<Bucket> readBucket(String id, @Nullable Bucket previous) {
        String path = layout.nameBucket(id);
        return store.get(path, loop).thenCompose(node -> {
            int version = node == null ? -1 : node.childrenVersion();
            if (previous != null && previous.childrenVersion() == version) {
                return loop.completed(previous);
            }
            return store.childrenOrEmpty(path, loop).thenApply(nodes -> new Bucket(id, version, unescape(nodes)));
        });
    }

    private static List<String> unescape(List<String> nodes) {
        return nodes.stream().map(node -> StreamName.unescape(node).value()).toList();
    }

    private static Snapshot merge(List<Bucket> buckets, Snapshot previous) {
        Map<String, Bucket> byId = new TreeMap<>();
        buckets.forEach(bucket -> byId.put(bucket.id(), bucket));
        return byId.equals(previous.buckets())
                ? previous
                : new Snapshot(
                        byId,
                        buckets.stream()
                                .flatMap(bucket -> bucket.names().stream())
                                .sorted()
                                .toList());
    }

    private <T extends @Nullable Object> Promise<T> retrying(Supplier<Promise<T>> attempt) {
        return MetadataRetry.read(loop, "list streams", attempt);
    }

    private void cache(Snapshot snapshot) {
        cached = snapshot;
        if (eviction != null) {
            eviction.cancel();
        }
        eviction = loop.schedule(CACHE_LIFETIME.toNanos(), () -> cached = EMPTY);
    }

    private static List<String> slice(List<String> names, String prefix, String after, int limit) {
        String from = after.compareTo(prefix) > 0 ? after : prefix;
        int index = Collections.binarySearch(names, from);
        index = index < 0 ? -index - 1 : from.equals(after) ? index + 1 : index;
        int end = index;
        while (end < names.size() && end - index < limit && names.get(end).startsWith(prefix)) {
            end++;
        }
        return List.copyOf(names.subList(index, end));
    }

    /** Calls {@code changed} soon after names have been added or removed. Spurious calls are possible. */
    public MetaStore.Watch watch(Runnable changed) {
        List<MetaStore.Watch> watches = new ArrayList<>();
        for (int bucket = 0; bucket < 256; bucket++) {
            watches.add(store.watch(layout.nameBucket(HexFormat.of().toHexDigits((byte) bucket)), changed, loop));
        }
        return () -> watches.forEach(MetaStore.Watch::close);
    }
}
