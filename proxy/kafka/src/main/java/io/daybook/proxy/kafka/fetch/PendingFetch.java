package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.Clock;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.service.Action;
import io.daybook.stream.LogStream;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * One Fetch request, from its arrival until its response. The response is sent when {@code min_bytes} are buffered,
 * when a partition has an error that a retry would not clear, or after {@code max_wait_ms}.
 *
 * <p>Two things can delay the response beyond that, each by at most {@link #LOAD_TIMEOUT_NANOS}: a partition whose high
 * watermark is not known yet, and records that exist but have not been read, if the response would be empty.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class PendingFetch {
    private static final long LOAD_TIMEOUT_NANOS = 5_000_000_000L;
    private static final long OVERDUE_CHECK_NANOS = 100_000_000;
    private static final int RESPONSE_BYTES_MAX = 8 << 20;
    // Upper bounds for the fields around the records.
    private static final int RESPONSE_OVERHEAD_BYTES = 64;
    private static final int TOPIC_OVERHEAD_BYTES = 8;
    private static final int PARTITION_OVERHEAD_BYTES = 48;
    private static final short STORAGE_ERROR_VERSION_MIN = 6;

    /** The readers of the connection. */
    interface Readers {
        /** Returns the reader that can continue a partition at {@code offset}, or null. */
        @Nullable
        PartitionReader find(TopicPartition partition, long offset);

        /** Opens a reader in place of the partition's current one. */
        PartitionReader open(TopicPartition partition, LogStream stream, long offset);

        /** Closes the reader of a partition, if it has one. */
        void discard(TopicPartition partition);

        /** Returns whether some partitions cannot be read until the records of others have been sent. */
        boolean areTakingTurns();

        /** Reports that the fetch is about to respond. */
        void onFinished();
    }

    /** A requested partition. It has neither a reader nor an error while its topic is being looked up. */
    private static final class Slot {
        private final TopicPartition partition;
        private final long offset;
        private final int bytesMax;
        private @Nullable PartitionReader reader;
        private Errors refusal = Errors.NONE;
        private MemoryRecords records = MemoryRecords.EMPTY;

        Slot(TopicPartition partition, FetchPartition wanted) {
            this.partition = partition;
            this.offset = wanted.fetchOffset();
            this.bytesMax = Math.max(0, Math.min(wanted.partitionMaxBytes(), RESPONSE_BYTES_MAX));
        }

        Errors error() {
            return reader == null ? refusal : reader.poll();
        }

        long availableBytes() {
            return reader == null ? 0 : Math.min(reader.buffer().availableBytes(), Math.max(1, bytesMax));
        }
    }

    private final KafkaRequest request;
    private final FetchRequestData message;
    private final Readers readers;
    private final FetchComponents components;
    private final EventExecutor executor;
    private final int rotation;
    private final Clock clock;
    private final long startedNanos;
    private final long deadlineNanos;
    private final Map<TopicPartition, Slot> slots = new LinkedHashMap<>();
    private final Map<String, List<Slot>> topics = new LinkedHashMap<>();
    private final CompletableFuture<FetchResponse> response = new CompletableFuture<>();
    private @Nullable ScheduledFuture<?> timer;

    private boolean checkScheduled;
    private boolean finished;

    /** @param rotation determines which partition is served first */
    PendingFetch(KafkaRequest request, Readers readers, FetchComponents components, int rotation) {
        this.request = request;
        this.message = request.message(FetchRequest.class).data();
        this.readers = readers;
        this.components = components;
        this.executor = request.connection().executor();
        this.rotation = rotation;
        this.clock = components.clock();
        this.startedNanos = clock.nanos();
        this.deadlineNanos = startedNanos + TimeUnit.MILLISECONDS.toNanos(Math.max(0, message.maxWaitMs()));
        for (FetchTopic topic : message.topics()) {
            for (FetchPartition wanted : topic.partitions()) {
                TopicPartition partition = new TopicPartition(topic.topic(), wanted.partition());
                slots.put(partition, new Slot(partition, wanted));
            }
        }
        for (Slot slot : slots.values()) {
            topics.computeIfAbsent(slot.partition.topic(), name -> new ArrayList<>())
                    .add(slot);
        }
    }

    CompletableFuture<FetchResponse> response() {
        return response;
    }

    boolean includes(TopicPartition partition) {
        return slots.containsKey(partition);
    }

    void start() {
        step(() -> {
            topics.forEach(this::lookUp);
            check();
        });
    }

    /**
     * Finds the readers for the partitions of a topic. Open readers do not wait for a lookup that is not cached, so that
     * a slow metadata store does not delay them.
     */
    private void lookUp(String name, List<Slot> partitions) {
        CompletableFuture<Topic> lookup = components.streams().topic(request.caller(), Action.READ, name);
        for (Slot slot : partitions) {
            slot.reader = readers.find(slot.partition, slot.offset);
        }
        if (lookup.isDone()) {
            partitions.forEach(slot -> assign(slot, lookup));
            return;
        }
        partitions.forEach(this::requestRecords);
        lookup.whenComplete((topic, failure) -> executor.execute(() -> step(() -> {
            partitions.forEach(slot -> assign(slot, lookup));
            checkSoon();
        })));
    }

    private void assign(Slot slot, CompletableFuture<Topic> completedLookup) {
        PartitionReader current = slot.reader;
        try {
            LogStream stream = components.streams().stream(completedLookup.join(), slot.partition.partition());
            if (current == null || !current.stream().equals(stream.id())) {
                slot.reader = readers.open(slot.partition, stream, slot.offset);
            }
        } catch (CompletionException | ApiException failure) {
            Errors error = components.streams().report(slot.partition, failure);
            if (current == null || error != Errors.KAFKA_STORAGE_ERROR) {
                refuse(slot, error);
            }
        }
        requestRecords(slot);
    }

    private void refuse(Slot slot, Errors error) {
        readers.discard(slot.partition);
        slot.reader = null;
        slot.refusal = error;
    }

    private void requestRecords(Slot slot) {
        if (slot.reader != null) {
            slot.reader.request(Math.min(slot.bytesMax, message.maxBytes()));
        }
    }

    /** Checks in a later task whether the response is due, so that the response includes the results already queued. */
    void checkSoon() {
        if (!checkScheduled) {
            checkScheduled = true;
            executor.execute(() -> step(() -> {
                checkScheduled = false;
                check();
            }));
        }
    }

    private void check() {
        long now = clock.nanos();
        if (isDue(now)) {
            finish();
        } else if (timer == null) {
            long delay = deadlineNanos - now > 0 ? deadlineNanos - now : OVERDUE_CHECK_NANOS;
            timer = executor.schedule(
                    () -> step(() -> {
                        timer = null;
                        check();
                    }),
                    delay,
                    TimeUnit.NANOSECONDS);
        }
    }

    private boolean isDue(long now) {
        long bytes = 0;
        boolean hasError = false;
        boolean hasUnread = false;
        for (Slot slot : slots.values()) {
            Errors error = slot.error();
            PartitionReader reader = slot.reader;
            if (error != Errors.NONE) {
                // Consumers repeat a fetch immediately, so reporting an outage early would cause a busy loop.
                hasError |= error != Errors.KAFKA_STORAGE_ERROR;
            } else if (reader == null || reader.tail() < 0) {
                if (reader == null ? now - startedNanos < LOAD_TIMEOUT_NANOS : reader.isAwaited(LOAD_TIMEOUT_NANOS)) {
                    return false;
                }
            } else {
                bytes += slot.availableBytes();
                hasUnread |= slot.offset < reader.tail();
            }
        }
        if (hasError || slots.isEmpty()) {
            return true;
        }
        if (bytes == 0 && hasUnread && now - startedNanos < LOAD_TIMEOUT_NANOS) {
            return false;
        }
        return now - deadlineNanos >= 0
                || bytes >= Math.min(message.minBytes(), recordBytesMax())
                || (bytes > 0 && readers.areTakingTurns());
    }

    private int recordBytesMax() {
        long overhead = RESPONSE_OVERHEAD_BYTES + (long) PARTITION_OVERHEAD_BYTES * slots.size();
        for (String topic : topics.keySet()) {
            overhead += TOPIC_OVERHEAD_BYTES + topic.length();
        }
        return (int) Math.max(1, Math.min(message.maxBytes(), RESPONSE_BYTES_MAX - overhead));
    }

    // ---- the response

    private void finish() {
        topics.forEach(this::recheckPermission);
        try (Reservation memory = components.responses().newReservation()) {
            takeRecords(reserve(memory));
            FetchResponseData data = new FetchResponseData();
            topics.forEach((name, partitions) -> data.responses()
                    .add(new FetchableTopicResponse()
                            .setTopic(name)
                            .setPartitions(partitions.stream().map(this::result).toList())));
            stop();
            readers.onFinished();
            response.complete(FetchResponse.of(data));
        }
    }

    /** Refuses a topic whose permission was revoked while this fetch was waiting. */
    private void recheckPermission(String topic, List<Slot> partitions) {
        if (!request.caller().permits(Action.READ, topic)) {
            partitions.forEach(slot -> refuse(slot, Errors.TOPIC_AUTHORIZATION_FAILED));
        }
    }

    /** Returns the limit for the records. Without free memory, it is what the buffers have already reserved. */
    private int reserve(Reservation memory) {
        long available = 0;
        long reserved = 0;
        for (Slot slot : slots.values()) {
            available += slot.availableBytes();
            reserved += slot.reader == null ? 0 : slot.reader.buffer().reservedBytes();
        }
        int limit = recordBytesMax();
        return memory.tryResize(Math.min(available, limit)) ? limit : (int) Math.min(reserved, limit);
    }

    private void takeRecords(int bytesMax) {
        List<Slot> order = new ArrayList<>(slots.values());
        order.removeIf(slot -> slot.availableBytes() == 0);
        Collections.rotate(order, -rotation);
        int used = 0;
        for (Slot slot : order) {
            int free = Math.max(0, bytesMax - used);
            slot.records = Objects.requireNonNull(slot.reader)
                    .take(Math.min(slot.bytesMax, free), used == 0, slot.bytesMax <= free);
            used += slot.records.sizeInBytes();
        }
    }

    private PartitionData result(Slot slot) {
        PartitionReader reader = slot.reader;
        PartitionData result = new PartitionData()
                .setPartitionIndex(slot.partition.partition())
                .setRecords(slot.records);
        Errors error = slot.records.sizeInBytes() > 0 ? Errors.NONE : slot.error();
        if (reader != null) {
            reader.onResponse();
        }
        if (error == Errors.NONE && reader != null && reader.tail() >= 0) {
            return result.setHighWatermark(reader.tail())
                    .setLastStableOffset(reader.tail())
                    .setLogStartOffset(reader.head());
        }
        if (error == Errors.NONE || error == Errors.KAFKA_STORAGE_ERROR) {
            error = request.version() >= STORAGE_ERROR_VERSION_MIN
                    ? Errors.KAFKA_STORAGE_ERROR
                    : Errors.NOT_LEADER_OR_FOLLOWER;
        }
        return result.setErrorCode(error.code())
                .setHighWatermark(FetchResponse.INVALID_HIGH_WATERMARK)
                .setLastStableOffset(FetchResponse.INVALID_LAST_STABLE_OFFSET)
                .setLogStartOffset(FetchResponse.INVALID_LOG_START_OFFSET);
    }

    /** Runs a step unless the fetch has finished. An unexpected exception closes the connection. */
    private void step(Runnable step) {
        if (finished) {
            return;
        }
        try {
            step.run();
        } catch (RuntimeException failure) {
            stop();
            response.completeExceptionally(failure);
        }
    }

    void cancel() {
        stop();
        response.cancel(false);
    }

    private void stop() {
        finished = true;
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
