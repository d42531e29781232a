package io.daybook.proxy.ends;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.MetadataCache;
import io.daybook.stream.LogStream;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Caches the metadata of all segments of the partitions that are being fetched, so that another consumer can read them
 * from the beginning during an outage of the metadata store. Prefetching starts for one partition at a time, so that
 * the consumers that arrive after a failover cause no burst of reads.
 *
 * <p>Thread safety: thread-safe. The state is confined to the loop.
 */
final class HistoryPrefetcher {
    private static final long START_INTERVAL_NANOS = 200_000_000;

    private final Loop loop;
    private final Map<Object, MetadataCache.Prefetching> waiting = new LinkedHashMap<>();
    private final Map<Object, Runnable> started = new LinkedHashMap<>();
    private boolean scheduled;

    HistoryPrefetcher(Loop loop) {
        this.loop = loop;
    }

    /** Queues a stream for prefetching, and returns a callback that stops the prefetching. */
    Runnable add(LogStream stream) {
        Object key = new Object();
        if (stream instanceof MetadataCache.Prefetching cached) {
            loop.execute(() -> {
                waiting.put(key, cached);
                scheduleNext();
            });
        }
        return () -> loop.execute(() -> {
            waiting.remove(key);
            Runnable stop = started.remove(key);
            if (stop != null) {
                stop.run();
            }
        });
    }

    private void scheduleNext() {
        if (scheduled || waiting.isEmpty()) {
            return;
        }
        scheduled = true;
        loop.schedule(START_INTERVAL_NANOS, () -> {
            scheduled = false;
            waiting.entrySet().stream().findFirst().ifPresent(next -> {
                started.put(next.getKey(), next.getValue().prefetchMetadata(() -> 0));
                waiting.remove(next.getKey());
            });
            scheduleNext();
        });
    }
}
