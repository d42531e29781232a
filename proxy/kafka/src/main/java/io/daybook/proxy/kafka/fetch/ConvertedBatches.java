package io.daybook.proxy.kafka.fetch;

import io.daybook.stream.StoredBatch;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the most recently converted batches of shared tails, so that a batch is converted once for all consumers
 * at the tail of a partition. A shared tail gives all its followers the same {@link StoredBatch}, which is the key.
 * Its bytes are compared by identity, so a compacted batch never matches the one that it replaces.
 *
 * <p>Thread safety: thread-safe. The map is guarded by a lock, and a conversion holds only the lock of its entry.
 */
final class ConvertedBatches {
    private static final int ENTRY_OVERHEAD_BYTES = 160;

    private final long bytesMax;
    private final Map<StoredBatch, Conversion> entries = new LinkedHashMap<>();
    private long bytes;

    private static final class Conversion {
        private final StoredBatch batch;
        private final int estimate;
        private @Nullable EncodedBatch result;
        private boolean createTimeOnly;

        Conversion(StoredBatch batch, int estimate) {
            this.batch = batch;
            this.estimate = estimate;
        }

        long weight() {
            return (long) ENTRY_OVERHEAD_BYTES + batch.bytes().length + estimate;
        }

        synchronized EncodedBatch result(boolean wantsCreateTimeOnly) {
            if (result == null || createTimeOnly != wantsCreateTimeOnly) {
                result = new KafkaBatchEncoder(batch, batch.firstOffset(), Integer.MAX_VALUE, wantsCreateTimeOnly)
                        .encode();
                createTimeOnly = wantsCreateTimeOnly;
            }
            return result;
        }
    }

    ConvertedBatches(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /**
     * Returns the conversion of the whole batch.
     *
     * @param estimate the size from {@link KafkaBatchEncoder#measure}
     */
    EncodedBatch convert(StoredBatch batch, int estimate, boolean createTimeOnly) {
        return entry(batch, estimate).result(createTimeOnly);
    }

    private synchronized Conversion entry(StoredBatch batch, int estimate) {
        Conversion entry = entries.get(batch);
        if (entry == null) {
            entry = new Conversion(batch, estimate);
            entries.put(batch, entry);
            bytes += entry.weight();
            Iterator<Conversion> oldestFirst = entries.values().iterator();
            while (bytes > bytesMax) {
                bytes -= oldestFirst.next().weight();
                oldestFirst.remove();
            }
        }
        return entry;
    }
}
