package io.daybook.proxy.kafka.fetch;

import io.daybook.stream.StoredBatch;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the most recently converted batches of shared tails, so that a batch is converted once for all consumers
 * at the tail of a partition. A shared tail gives all its followers the same {@link StoredBatch}, which is the key.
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
        private @Nullable KafkaBatchEncoder result;

        Conversion(StoredBatch batch, int estimate) {
            this.batch = batch;
            this.estimate = estimate;
        }

        long weight() {
            return (long) ENTRY_OVERHEAD_BYTES + batch.bytes().length + estimate;
        }

        synchronized KafkaBatchEncoder result() {
            if (result == null) {
                KafkaBatchEncoder encoder = new KafkaBatchEncoder(estimate);
                encoder.append(batch, batch.firstOffset(), Integer.MAX_VALUE, true);
                result = encoder;
            }
            return result;
        }
    }

    ConvertedBatches(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /**
     * Returns an encoder that contains the whole batch, and that the caller must not change.
     *
     * @param estimate the result of {@link KafkaBatchEncoder#estimate}
     */
    KafkaBatchEncoder convert(StoredBatch batch, int estimate) {
        return entry(batch, estimate).result();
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
