package io.daybook.differential;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** What Kafka has acknowledged for a partition. The steps use it to choose offsets and to check partial reads. */
final class PartitionModel {
    // More than the key, the headers and a batch header of the record's own.
    private static final int RECORD_OVERHEAD_BYTES = 120;

    final TopicPartition id;
    final boolean appendTime;
    final boolean compacted;
    final int batchBytesMax;
    int start;
    int nextSequence;
    short producerEpoch;
    /** The batches of the idempotent producer, oldest first. */
    final List<ProduceSteps.SentBatch> retriable = new ArrayList<>();

    private final List<SimpleRecord> records = new ArrayList<>();
    // By how much a codec has enlarged an incompressible batch beyond its estimate, by the last offset of the batch.
    private final NavigableMap<Integer, Long> excessBytes = new TreeMap<>();
    private long largestBatchBytes;

    PartitionModel(String topic, int index, Map<String, String> configs) {
        this.id = new TopicPartition(topic, index);
        this.appendTime = configs.containsValue("LogAppendTime");
        this.batchBytesMax = Integer.parseInt(configs.getOrDefault("max.message.bytes", "1048588"));
        this.compacted = configs.containsValue("compact");
    }

    int end() {
        return records.size();
    }

    void append(List<SimpleRecord> batch, int encodedBytes) {
        int base = end();
        records.addAll(batch);
        excessBytes.put(end() - 1, Math.max(0, encodedBytes - bytesFrom(base)));
        largestBatchBytes = Math.max(largestBatchBytes, bytesFrom(base));
    }

    long largestBatchBytes() {
        return largestBatchBytes;
    }

    /** Returns an upper bound on the encoded size of the records from {@code offset} on. */
    long bytesFrom(int offset) {
        long excess = excessBytes.tailMap(offset).values().stream()
                .mapToLong(Long::longValue)
                .sum();
        return excess
                + records.stream()
                        .skip(Math.max(0, offset))
                        .mapToLong(sent -> RECORD_OVERHEAD_BYTES
                                + (sent.value() == null ? 0 : sent.value().remaining()))
                        .sum();
    }

    /** Returns whether {@code fetched} is the record that was acknowledged at {@code offset}. */
    boolean holds(int offset, SimpleRecord fetched) {
        if (offset >= end()) {
            return false;
        }
        SimpleRecord sent = records.get(offset);
        long timestamp = appendTime ? fetched.timestamp() : sent.timestamp();
        return fetched.equals(new SimpleRecord(timestamp, sent.key(), sent.value(), sent.headers()));
    }

    @Override
    public String toString() {
        return "%s[%s,%s)".formatted(id, start, end());
    }
}
