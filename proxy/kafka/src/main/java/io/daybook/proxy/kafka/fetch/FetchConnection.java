package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.Clock;
import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.stream.LogStream;
import io.netty.util.concurrent.EventExecutor;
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
 * The fetches of one connection, and the readers that are kept between them. A connection has at most one fetch
 * in flight.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class FetchConnection implements ConnectionState.Attachment, PendingFetch.Readers {
    private static final long SWEEP_INTERVAL_MILLIS = 250;
    private static final long SUSPEND_AFTER_NANOS = 1_000_000_000;
    private static final long CLOSE_AFTER_NANOS = 60_000_000_000L;

    private final FetchComponents components;
    private final EventExecutor executor;
    private final Clock clock;
    private final CatchUpTurns turns;
    private final Map<TopicPartition, PartitionReader> readers = new LinkedHashMap<>();
    private @Nullable PendingFetch current;
    private @Nullable ScheduledFuture<?> sweep;
    private int rotation;

    FetchConnection(FetchComponents components, EventExecutor executor) {
        this.components = components;
        this.executor = executor;
        this.clock = components.clock();
        this.turns = new CatchUpTurns(clock);
    }

    CompletableFuture<FetchResponse> fetch(KafkaRequest request) {
        // Epochs 0 and -1 mark a full fetch. Any other epoch continues a session, and this port never creates one.
        if (!request.message(FetchRequest.class).metadata().isFull()) {
            return CompletableFuture.completedFuture(
                    FetchResponse.of(new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code())));
        }
        PendingFetch fetch = new PendingFetch(request, this, components, rotation++);
        current = fetch;
        fetch.start();
        return fetch.response();
    }

    @Override
    public void onFinished() {
        current = null;
    }

    @Override
    public @Nullable PartitionReader find(TopicPartition partition, long offset) {
        PartitionReader reader = readers.get(partition);
        return reader == null || reader.buffer().position() != offset || reader.needsReplacement() ? null : reader;
    }

    @Override
    public PartitionReader open(TopicPartition partition, LogStream stream, long offset) {
        PartitionReader old = readers.get(partition);
        boolean afterOutage = old != null && old.poll() == Errors.KAFKA_STORAGE_ERROR;
        discard(partition);
        PartitionReader reader = new PartitionReader(
                partition, stream, offset, afterOutage, components, executor, turns, this::onChange);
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
        if (current != null) {
            current.checkSoon();
        }
    }

    private void sweep() {
        long now = clock.nanos();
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
        if (current != null) {
            current.cancel();
        }
        turns.clear();
        readers.values().forEach(PartitionReader::close);
        readers.clear();
    }
}
