package io.daybook.differential;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * Compares single Fetch responses, with and without a session.
 *
 * <p>If the existing records fit the limits, both brokers must return them all. Otherwise they cut the response at
 * different records, because they encode batches differently; both must then make progress and use the limits.
 */
final class FetchSteps {
    private static final int LARGE_LIMIT = 50 << 20;
    private static final int RESPONSE_BYTES_MAX = 8 << 20;
    private static final int FIRST_VERSION_WITH_SESSIONS = 7;
    // See ListedDifference.NEWEST_RECORDS.
    private static final int PAUSE_MILLIS = 6;

    private final BrokerPair pair;
    private final Draws draws;
    private final TopicSteps topics;

    FetchSteps(BrokerPair pair, Draws draws, TopicSteps topics) {
        this.pair = pair;
        this.draws = draws;
        this.topics = topics;
    }

    void fetch() throws Exception {
        Map<PartitionModel, Integer> offsets = new LinkedHashMap<>();
        for (PartitionModel partition : topics.somePartitions(24)) {
            offsets.put(
                    partition,
                    draws.oneIn(25)
                            ? draws.of(List.of(partition.start - 1, partition.end() + 1))
                            : draws.between(partition.start, partition.end()));
        }
        fetch(
                offsets,
                draws.of(List.of(1, 5_000, 300_000, 1 << 20, LARGE_LIMIT)),
                draws.of(List.of(1, 400_000, LARGE_LIMIT, LARGE_LIMIT)));
    }

    void fetchEverything() throws Exception {
        for (PartitionModel partition : topics.partitions()) {
            int version = pair.version(ApiKeys.FETCH);
            pair.read("Fetch v%s to the high watermark of %s".formatted(version, partition), (broker, seen) -> {
                int offset = partition.start;
                int count;
                PartitionData result;
                do {
                    var request = request(broker, Map.of(partition, offset), LARGE_LIMIT);
                    result = broker.call(request, version, FetchResponseData.class)
                            .responses()
                            .get(0)
                            .partitions()
                            .get(0);
                    count = checkRecords(partition, offset, result, seen);
                    broker.onFetched(partition, offset, count);
                    offset += count;
                } while (count > 0 && offset < result.highWatermark());
                seen.status(partition.id, result.errorCode());
                seen.put("high watermark", result.highWatermark());
                seen.put("end", offset);
            });
        }
    }

    private void fetch(Map<PartitionModel, Integer> offsets, int partitionLimit, int limit) throws Exception {
        int version = pair.version(ApiKeys.FETCH);
        int waitMillis = draws.of(List.of(0, 10, 50));
        byte isolation = (byte) draws.between(0, 1);
        String step =
                "Fetch v%s wait=%s limits=%s/%s %s".formatted(version, waitMillis, partitionLimit, limit, offsets);
        pair.think(PAUSE_MILLIS);
        pair.read(step, (broker, seen) -> {
            var request = request(broker, offsets, partitionLimit)
                    .setMaxBytes(limit)
                    .setMaxWaitMs(waitMillis)
                    .setIsolationLevel(isolation);
            var response = broker.call(request, version, FetchResponseData.class);
            observe(broker, response, offsets, partitionLimit, limit, seen);
        });
    }

    private static Map<TopicPartition, PartitionData> byPartition(ComparedBroker broker, FetchResponseData response) {
        Map<TopicPartition, PartitionData> results = new HashMap<>();
        for (var topic : response.responses()) {
            String name = broker.topicName(topic.topic(), topic.topicId());
            topic.partitions()
                    .forEach(result -> results.put(new TopicPartition(name, result.partitionIndex()), result));
        }
        return results;
    }

    /** Follows partitions in a session, while {@code between} produces or thinks, and then misuses the session. */
    void follow(CallSequence.Action between) throws Exception {
        int version = Math.max(FIRST_VERSION_WITH_SESSIONS, pair.version(ApiKeys.FETCH));
        Map<PartitionModel, Integer> offsets = new LinkedHashMap<>();
        draws.some(topics.partitions(), 24).forEach(partition -> offsets.put(partition, partition.end()));
        Map<PartitionModel, Integer> moved = new LinkedHashMap<>(offsets);
        Map<ComparedBroker, Integer> sessions = Collections.synchronizedMap(new HashMap<>());
        AtomicBoolean abandoned = new AtomicBoolean();
        for (int round = 0; round < 4; round++) {
            int epoch = round;
            List<PartitionModel> forgotten = round == 2 ? draws.some(List.copyOf(offsets.keySet()), 1) : List.of();
            forgotten.forEach(offsets::remove);
            forgotten.forEach(moved::remove);
            pair.think(PAUSE_MILLIS);
            pair.read(
                    "Fetch v%s epoch=%s %s forget=%s".formatted(version, epoch, offsets, forgotten), (broker, seen) -> {
                        var request = request(broker, moved, LARGE_LIMIT)
                                .setSessionId(sessions.getOrDefault(broker, 0))
                                .setSessionEpoch(epoch);
                        forgotten.forEach(partition -> request.forgottenTopicsData()
                                .add(new ForgottenTopic()
                                        .setTopic(partition.id.topic())
                                        .setTopicId(broker.topicId(partition.id.topic()))
                                        .setPartitions(List.of(partition.id.partition()))));
                        var attempt = (FetchResponse) broker.callOnce(request, version);
                        if (broker.needsRetry(attempt)) {
                            // After a retry, the sessions would differ. The error itself still has to be listed.
                            seen.abandon();
                            abandoned.set(true);
                        }
                        var response = attempt.data();
                        sessions.putIfAbsent(broker, response.sessionId());
                        observe(broker, response, offsets, LARGE_LIMIT, LARGE_LIMIT, seen);
                    });
            if (abandoned.get()) {
                return;
            }
            moved.clear();
            offsets.forEach((partition, offset) -> {
                if (offset != partition.end()) {
                    moved.put(partition, partition.end());
                }
            });
            offsets.putAll(moved);
            between.run();
        }
        // A wrong epoch, the end of the session, and a request after its end.
        for (int epoch : List.of(99, -1, 4)) {
            pair.read("Fetch v%s epoch=%s".formatted(version, epoch), (broker, seen) -> {
                var request = new FetchRequestData()
                        .setSessionId(sessions.get(broker))
                        .setSessionEpoch(epoch);
                seen.status(
                        "session",
                        broker.call(request, version, FetchResponseData.class).errorCode());
            });
        }
    }

    static FetchRequestData request(ComparedBroker broker, Map<PartitionModel, Integer> offsets, int partitionLimit) {
        Map<String, FetchTopic> byTopic = new LinkedHashMap<>();
        offsets.forEach((partition, offset) -> byTopic.computeIfAbsent(
                        partition.id.topic(),
                        name -> new FetchTopic().setTopic(name).setTopicId(broker.topicId(name)))
                .partitions()
                .add(new FetchPartition()
                        .setPartition(partition.id.partition())
                        .setFetchOffset(offset)
                        .setPartitionMaxBytes(partitionLimit)));
        return new FetchRequestData().setMinBytes(1).setMaxBytes(LARGE_LIMIT).setTopics(List.copyOf(byTopic.values()));
    }

    private static void observe(
            ComparedBroker broker,
            FetchResponseData response,
            Map<PartitionModel, Integer> offsets,
            int partitionLimit,
            int limit,
            Observations seen) {
        seen.status("fetch", response.errorCode());
        seen.put("has a session", response.sessionId() != 0);
        Map<TopicPartition, PartitionData> results = byPartition(broker, response);
        results.forEach((id, result) -> {
            if (seen.status(id, result.errorCode())) {
                seen.put(id + " high watermark", result.highWatermark());
                seen.put(id + " last stable offset", result.lastStableOffset());
                seen.put(id + " log start", result.logStartOffset());
            }
        });
        long wanted = offsets.entrySet().stream()
                .mapToLong(entry -> bytesNeeded(entry.getKey(), entry.getValue()))
                .sum();
        boolean responseFits = wanted <= Math.min(limit, RESPONSE_BYTES_MAX);
        int records = 0;
        long bytes = 0;
        long largestBatch = 0;
        int oversized = 0;
        for (var entry : offsets.entrySet()) {
            PartitionModel partition = entry.getKey();
            PartitionData result = results.get(partition.id);
            if (result == null || result.errorCode() != 0) {
                continue;
            }
            int offset = entry.getValue();
            int count = checkRecords(partition, offset, result, seen);
            broker.onFetched(partition, offset, count);
            int size = FetchResponse.recordsSize(result);
            if (responseFits) {
                boolean fits = bytesNeeded(partition, offset) <= partitionLimit;
                boolean filled = !fits && size + partition.largestBatchBytes() >= partitionLimit / 2;
                seen.put(
                        partition.id + " records",
                        filled || offset + count == partition.end() ? "enough" : shortfall(broker, partition, count));
            }
            records += count;
            bytes += size;
            largestBatch = Math.max(largestBatch, partition.largestBatchBytes());
            oversized += size > partitionLimit ? 1 : 0;
        }
        seen.put("has records", records > 0);
        seen.put("exceeds the limits by at most one batch", oversized <= 1 && bytes <= limit + largestBatch);
    }

    private static String shortfall(ComparedBroker broker, PartitionModel partition, int records) {
        return "only " + records + (broker.readsSlowly(partition) ? " after a slow read" : "");
    }

    private static long bytesNeeded(PartitionModel partition, int offset) {
        // Kafka starts with the whole batch that contains the offset.
        return partition.bytesFrom(offset) + (offset < partition.end() ? partition.largestBatchBytes() : 0);
    }

    /** Returns the number of records from {@code offset} on. Fails unless they are the acknowledged ones, in order. */
    private static int checkRecords(PartitionModel partition, int offset, PartitionData result, Observations seen) {
        int next = offset;
        for (var batch : FetchResponse.recordsOrFail(result).batches()) {
            batch.ensureValid();
            if (partition.appendTime != (batch.timestampType() == TimestampType.LOG_APPEND_TIME)) {
                seen.put(partition.id + " unexpected timestamp type", batch.timestampType());
            }
            for (var fetched : batch) {
                if (fetched.offset() < offset) {
                    continue;
                }
                if (fetched.offset() != next || !partition.holds(next, new SimpleRecord(fetched))) {
                    throw new AssertionError("%s has the wrong record at %s: %s".formatted(partition, next, fetched));
                }
                next++;
            }
        }
        return next - offset;
    }
}
