package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.stream.LogStream;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * The fetches of one connection, and the readers that are kept between them. Fetches are served one at a time, because
 * each continues where the previous one ended.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class FetchConnection implements ConnectionState.Attachment, PendingFetch.Readers {
    private static final long SWEEP_INTERVAL_MILLIS = 250;
    private static final long SUSPEND_AFTER_NANOS = 1_000_000_000;
    private static final long CLOSE_AFTER_NANOS = 60_000_000_000L;
    // How long a failure is repeated before the partition is read again. Consumers retry without a backoff.
    private static final long RETRY_BACKOFF_NANOS = 500_000_000;

    private final FetchComponents components;
    private final EventExecutor executor;
    private final CatchUpTurns turns = new CatchUpTurns();
    private final Map<TopicPartition, PartitionReader> readers = new LinkedHashMap<>();
    private final ArrayDeque<PendingFetch> fetches = new ArrayDeque<>();
    private @Nullable ScheduledFuture<?> sweep;
    private int rotation;

    FetchConnection(FetchComponents components, EventExecutor executor) {
        this.components = components;
        this.executor = executor;
    }

    CompletableFuture<FetchResponse> fetch(KafkaRequest request) {
        // Epochs 0 and -1 mark a full fetch. Any other epoch continues a session, and this port never creates one.
        if (!request.message(FetchRequest.class).metadata().isFull()) {
            return CompletableFuture.completedFuture(
                    FetchResponse.of(new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code())));
        }
        PendingFetch fetch = new PendingFetch(request, this, components, rotation++);
        fetches.add(fetch);
        if (fetches.size() == 1) {
            fetch.start();
        }
        return fetch.response();
    }

    @Override
    public void onFinished(PendingFetch fetch) {
        fetches.remove(fetch);
        PendingFetch next = fetches.peek();
        if (next != null) {
            executor.execute(next::start);
        }
    }

    @Override
    public @Nullable PartitionReader find(TopicPartition partition, long offset) {
        PartitionReader reader = readers.get(partition);
        if (reader == null || reader.buffer().position() != offset) {
            return null;
        }
        return reader.hasFailed(isRepeatable(reader.poll()) ? RETRY_BACKOFF_NANOS : 0) ? null : reader;
    }

    /** Returns false for the errors that reset a consumer or that concern one incarnation of a topic. */
    private static boolean isRepeatable(Errors error) {
        return error != Errors.OFFSET_OUT_OF_RANGE && error != Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }

    @Override
    public PartitionReader open(TopicPartition partition, LogStream stream, long offset) {
        discard(partition);
        PartitionReader reader =
                new PartitionReader(partition, stream, offset, components, executor, turns, this::onChange);
        readers.put(partition, reader);
        if (sweep == null) {
            sweep = executor.scheduleWithFixedDelay(
                    this::sweep, SWEEP_INTERVAL_MILLIS, SWEEP_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        }
        return reader;
    }

    @Override
    public void discard(TopicPartition partition) {
        PartitionReader old = readers.remove(partition);
        if (old != null) {
            old.close();
        }
    }

    @Override
    public boolean areTakingTurns() {
        return turns.hasWaiters();
    }

    private void onChange() {
        PendingFetch current = fetches.peek();
        if (current != null) {
            current.checkSoon();
        }
    }

    private void sweep() {
        PendingFetch current = fetches.peek();
        long now = System.nanoTime();
        for (TopicPartition partition : List.copyOf(readers.keySet())) {
            PartitionReader reader = readers.get(partition);
            if (reader == null || (current != null && current.includes(partition))) {
                continue;
            }
            long idleNanos = now - reader.usedNanos();
            if (idleNanos > CLOSE_AFTER_NANOS) {
                discard(partition);
            } else if (idleNanos > SUSPEND_AFTER_NANOS) {
                reader.suspend();
            }
        }
        if (readers.isEmpty()) {
            stopSweep();
        }
    }

    private void stopSweep() {
        if (sweep != null) {
            sweep.cancel(false);
            sweep = null;
        }
    }

    @Override
    public void close() {
        stopSweep();
        fetches.forEach(PendingFetch::cancel);
        fetches.clear();
        turns.clear();
        readers.values().forEach(PartitionReader::close);
        readers.clear();
    }
}
