package io.daybook.bookie.storage;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.SlowCalls;
import io.daybook.base.metrics.Timer;
import java.util.function.LongSupplier;

/** The metrics of an entry store. The fields are updated on the flush loop, and other loops get their own instances. */
final class StorageMetrics {
    final Timer flush;
    final Timer write;
    final Timer sync;
    final Timer publish;
    final Counter written;
    final Counter adopted;
    final Counter freed;
    final Gauge files;
    final Gauge fileBytes;
    final Gauge liveBytes;
    final Gauge blocked;
    final SlowCalls slow;
    private final Metrics metrics;

    StorageMetrics(Metrics metrics) {
        this.metrics = metrics;
        flush = metrics.timer("daybook.flush.seconds");
        write = metrics.timer("daybook.entrylog.write.seconds");
        sync = metrics.timer("daybook.entrylog.sync.seconds");
        publish = metrics.timer("daybook.index.publish.seconds");
        written = metrics.counter("daybook.entrylog.written.bytes");
        adopted = metrics.counter("daybook.entrylog.adopted.bytes");
        freed = metrics.counter("daybook.compaction.freed.bytes");
        files = metrics.gauge("daybook.entrylog.files");
        fileBytes = metrics.gauge("daybook.entrylog.bytes");
        liveBytes = metrics.gauge("daybook.entrylog.live.bytes");
        blocked = metrics.gauge("daybook.flush.blocked");
        slow = new SlowCalls(metrics.gauge("daybook.entrylog.slow"), "writes to entry logs");
    }

    /** Creates the cache metrics for one owner loop. */
    Caches caches(long writeBytesMax) {
        return new Caches(metrics, writeBytesMax);
    }

    /** Creates the read timer for one read loop. */
    Timer diskReads() {
        return metrics.timer("daybook.disk.read.seconds");
    }

    /** The cache metrics of one owner loop, which are updated on that loop. */
    static final class Caches {
        final Gauge writeBytes;
        final Gauge readBytes;
        final Counter refused;
        final Counter writeCacheHits;
        final Counter readCacheHits;
        final Counter misses;
        final Counter copied;

        private Caches(Metrics metrics, long writeBytesMax) {
            writeBytes = metrics.gauge("daybook.cache.write.bytes");
            metrics.gauge("daybook.cache.write.max.bytes").set(writeBytesMax);
            readBytes = metrics.gauge("daybook.cache.read.bytes");
            refused = metrics.counter("daybook.cache.write.refused.entries");
            writeCacheHits = metrics.counter("daybook.cache.lookups", "found", "write-cache");
            readCacheHits = metrics.counter("daybook.cache.lookups", "found", "read-cache");
            misses = metrics.counter("daybook.cache.lookups", "found", "no");
            copied = metrics.counter("daybook.compaction.copied.bytes");
        }
    }

    void reportSpareBytes(LongSupplier bytes) {
        metrics.gauge("daybook.entrylog.spare.bytes", bytes);
    }
}
