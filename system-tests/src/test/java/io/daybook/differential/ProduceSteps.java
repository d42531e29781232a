package io.daybook.differential;

import io.daybook.base.exec.Awaiting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceResponse;

/** Sends single Produce requests: plain and idempotent batches, retries, and batches that a broker must refuse. */
final class ProduceSteps {
    private static final int NO_SEQUENCE = -1;
    // The most that a stock client has in flight; see ListedDifference.OLDER_RETRIES.
    private static final int RETRIED_BATCHES = 5;
    private static final int FIRST_VERSION_WITH_IDS = 13;

    /** A batch, which each broker receives with its own producer id. */
    record SentBatch(
            PartitionModel partition,
            List<SimpleRecord> records,
            String codec,
            int epoch,
            int sequence,
            boolean corrupt) {
        MemoryRecords encode(long producerId) {
            Compression compression = Compression.of(codec).build();
            SimpleRecord[] array = records.toArray(SimpleRecord[]::new);
            MemoryRecords encoded = sequence == NO_SEQUENCE
                    ? MemoryRecords.withRecords(compression, array)
                    : MemoryRecords.withIdempotentRecords(compression, producerId, (short) epoch, sequence, array);
            if (corrupt) {
                int last = encoded.sizeInBytes() - 1;
                encoded.buffer().put(last, (byte) ~encoded.buffer().get(last));
            }
            return encoded;
        }

        /** Returns whether {@link ListedDifference#LARGE_BATCH} may apply. */
        boolean isTooLargeOnlyForKafka() {
            return records.size() > 1 && encode(0).sizeInBytes() > partition.batchBytesMax;
        }

        /** Returns whether {@link ListedDifference#UNKNOWN_PRODUCER} may apply. */
        boolean continuesUnknownProducer() {
            return sequence > 0 && partition.retriable.isEmpty();
        }

        @Override
        public String toString() {
            return "%s: %s records, %s bytes, %s, keyed=%s epoch=%s sequence=%s corrupt=%s"
                    .formatted(
                            partition,
                            records.size(),
                            encode(0).sizeInBytes(),
                            codec,
                            records.get(0).key() != null,
                            epoch,
                            sequence,
                            corrupt);
        }
    }

    private final BrokerPair pair;
    private final Draws draws;
    private final TopicSteps topics;

    ProduceSteps(BrokerPair pair, Draws draws, TopicSteps topics) {
        this.pair = pair;
        this.draws = draws;
        this.topics = topics;
    }

    void produce() throws Exception {
        send(topics.somePartitions(6).stream().map(this::nextBatch).toList());
    }

    /** Sends batches on either side of the default limit, in a request of up to 20 MB. */
    void produceLarge() throws Exception {
        List<SentBatch> batches = new ArrayList<>();
        for (PartitionModel partition : topics.somePartitions(10)) {
            int count = draws.of(List.of(1, 40));
            int bytes = draws.of(List.of(300_000, 1_000_000, 1_800_000));
            batches.add(new SentBatch(
                    partition,
                    draws.records(partition, count, bytes / count, true),
                    draws.codec(),
                    0,
                    NO_SEQUENCE,
                    false));
        }
        send(batches);
    }

    private SentBatch nextBatch(PartitionModel partition) {
        if (!partition.retriable.isEmpty() && draws.oneIn(5)) {
            int sent = partition.retriable.size();
            return draws.of(partition.retriable.subList(Math.max(0, sent - RETRIED_BATCHES), sent));
        }
        var records = draws.records(
                partition, draws.of(List.of(1, 2, 7, 60)), draws.of(List.of(0, 10, 200, 2_000)), !draws.oneIn(5));
        if (draws.oneIn(3)) {
            return new SentBatch(partition, records, draws.codec(), 0, NO_SEQUENCE, draws.oneIn(10));
        }
        int epoch = Math.max(0, partition.producerEpoch + (draws.oneIn(6) ? draws.between(-1, 1) : 0));
        int sequence = epoch > partition.producerEpoch ? 0 : partition.nextSequence;
        int gap = draws.oneIn(10) ? 3 : 0;
        return new SentBatch(partition, records, draws.codec(), epoch, sequence + gap, false);
    }

    private void send(List<SentBatch> drawn) throws Exception {
        List<SentBatch> batches =
                drawn.stream().filter(batch -> !batch.isTooLargeOnlyForKafka()).toList();
        if (batches.isEmpty()) {
            return;
        }
        // No client sends Zstandard with a version before 7.
        int oldest = batches.stream().anyMatch(batch -> batch.codec().equals("zstd")) ? 7 : 0;
        int version = Math.max(oldest, pair.version(ApiKeys.PRODUCE));
        int acks = draws.of(List.of(-1, 1));
        Observations result = pair.change(
                "Produce v%s acks=%s %s".formatted(version, acks, batches),
                (broker, seen) -> deliver(broker, version, acks, batches, seen));
        for (SentBatch batch : batches) {
            PartitionModel partition = batch.partition();
            if (result.get(partition.id + " offset").equals(Integer.toString(partition.end()))) {
                partition.append(batch.records(), batch.encode(0).sizeInBytes());
                if (batch.sequence() != NO_SEQUENCE) {
                    partition.producerEpoch = (short) batch.epoch();
                    partition.nextSequence = batch.sequence() + batch.records().size();
                    partition.retriable.add(batch);
                }
            }
        }
    }

    static void deliver(ComparedBroker broker, int version, int acks, List<SentBatch> batches, Observations seen) {
        List<SentBatch> pending = new ArrayList<>(batches);
        Awaiting.until("a leader for each batch", () -> attempt(broker, version, acks, pending, seen));
    }

    /** Sends the pending batches, removes those with a final result, and returns whether none remains. */
    private static boolean attempt(
            ComparedBroker broker, int version, int acks, List<SentBatch> pending, Observations seen)
            throws IOException {
        var request = new ProduceRequestData().setAcks((short) acks).setTimeoutMs(TopicSteps.TIMEOUT_MILLIS);
        Map<String, TopicProduceData> byTopic = new LinkedHashMap<>();
        for (SentBatch batch : pending) {
            TopicPartition id = batch.partition().id;
            byTopic.computeIfAbsent(
                            id.topic(),
                            name -> new TopicProduceData().setName(name).setTopicId(broker.topicId(name)))
                    .partitionData()
                    .add(new PartitionProduceData()
                            .setIndex(id.partition())
                            .setRecords(batch.encode(broker.producerId())));
        }
        request.topicData().addAll(byTopic.values());
        Set<TopicPartition> again = new HashSet<>();
        for (var topic :
                ((ProduceResponse) broker.callOnce(request, version)).data().responses()) {
            String name = version < FIRST_VERSION_WITH_IDS ? topic.name() : broker.topicName("", topic.topicId());
            for (var result : topic.partitionResponses()) {
                TopicPartition id = new TopicPartition(name, result.index());
                boolean unknown = pending.stream()
                        .anyMatch(batch -> batch.partition().id.equals(id) && batch.continuesUnknownProducer());
                if (broker.needsRetry(
                        unknown ? "an unknown producer" : "PRODUCE", Errors.forCode(result.errorCode()))) {
                    again.add(id);
                } else if (seen.status(id, result.errorCode())) {
                    seen.put(id + " offset", result.baseOffset());
                    seen.put(id + " log start in Produce", result.logStartOffset());
                    boolean duplicate = pending.stream()
                            .anyMatch(batch -> batch.partition().id.equals(id)
                                    && result.baseOffset() < batch.partition().end());
                    seen.put(
                            id + (duplicate ? " duplicate" : "") + " has an append time",
                            result.logAppendTimeMs() >= 0);
                }
            }
        }
        pending.removeIf(batch -> !again.contains(batch.partition().id));
        return pending.isEmpty();
    }
}
