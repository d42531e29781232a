package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.Clock;
import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.PreparedBatches;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.stream.LogStream;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Serves the fetches of one connection, at most one at a time, and keeps the fetch session and the partition readers
 * between them. A partition that is behind needs a <em>turn</em> from {@link CatchUpTurns} to be read.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class FetchConnection implements ConnectionState.Attachment, PendingFetch.Readers {
    private static final long SWEEP_INTERVAL_MILLIS = 250;
    private static final long SUSPEND_AFTER_NANOS = 1_000_000_000;
    private static final long CLOSE_AFTER_NANOS = 60_000_000_000L;
    // Idle partitions drop their read-ahead once a quarter of the response budget is used, long before it is scarce.
    private static final int IDLE_MEMORY_DIVISOR = 4;
    private static final int TURNS_MIN = 16;
    private static final int TURNS_MAX = 64;
    private static final long BUDGET_BYTES_PER_TURN = 8 << 20;

    private final FetchComponents components;
    private final EventExecutor executor;
    private final Clock clock;
    private final CatchUpTurns turns;
    private final Map<FetchTarget, PartitionReader> readers = new LinkedHashMap<>();
    private @Nullable PendingFetch current;
    private @Nullable ScheduledFuture<?> sweep;
    private final FetchSession session;
    private final ServingOrder order = new ServingOrder();
    private final UnavailablePartitions unavailable = new UnavailablePartitions();
    private final RackRedirects redirects = new RackRedirects();
    private final PreparedBatches prepared = new PreparedBatches(ByteBufAllocator.DEFAULT);
    private long respondedNanos;

    FetchConnection(FetchComponents components, FetchSession session, EventExecutor executor) {
        this.components = components;
        this.session = session;
        this.executor = executor;
        this.clock = components.clock();
        this.turns = new CatchUpTurns(clock, () -> turnsMax(components));
        this.respondedNanos = clock.nanos();
    }

    private static int turnsMax(FetchComponents components) {
        long affordable =
                components.readers().isScarce() ? 0 : components.responses().capacity() / BUDGET_BYTES_PER_TURN;
        return Math.clamp(affordable, TURNS_MIN, TURNS_MAX);
    }

    CompletableFuture<FetchResponse> fetch(KafkaRequest request) {
        FetchRequestData message = request.message(FetchRequest.class).data();
        Map<FetchTarget, FetchTarget.Position> wanted;
        try {
            wanted = session.apply(message, request.version());
        } catch (ApiException refused) {
            return CompletableFuture.completedFuture(FetchResponse.of(new FetchResponseData()
                    .setErrorCode(Errors.forException(refused).code())));
        }
        prepared.releaseUnsent();
        PendingFetch fetch = new PendingFetch(
                request, wanted, this, order, redirects, prepared, components, clock.nanos() - respondedNanos);
        current = fetch;
        fetch.start();
        return fetch.results().thenApply(results -> {
            unavailable.adapt(
                    results.values(),
                    request.version(),
                    components.ends().outages().isShared(),
                    clock.nanos());
            return FetchResponse.of(session.respond(message, results));
        });
    }

    @Override
    public void onFinished() {
        current = null;
        respondedNanos = clock.nanos();
    }

    @Override
    public @Nullable PartitionReader find(FetchTarget target, long offset) {
        PartitionReader reader = readers.get(target);
        return reader == null || reader.buffer().position() != offset || reader.needsReplacement() ? null : reader;
    }

    @Override
    public PartitionReader open(FetchTarget target, TopicPartition partition, LogStream stream, long offset) {
        PartitionReader old = readers.get(target);
        boolean afterOutage = old != null && old.error() == Errors.KAFKA_STORAGE_ERROR;
        PartitionReader reader = new PartitionReader(
                partition, stream, offset, afterOutage, components, executor, turns, this::onChange);
        // Close the old reader last, or the shared watermark is dropped and an outage could prevent reloading it.
        discard(target);
        if (old != null && old.stream().equals(stream.id()) && old.wasLeader()) {
            reader.onLeading();
        }
        readers.put(target, reader);
        if (sweep == null) {
            sweep = executor.scheduleWithFixedDelay(
                    this::sweep, SWEEP_INTERVAL_MILLIS, SWEEP_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        }
        return reader;
    }

    @Override
    public void discard(FetchTarget target) {
        PartitionReader old = readers.remove(target);
        if (old != null) {
            old.close();
        }
    }

    @Override
    public boolean areTakingTurns() {
        return turns.hasWaiters();
    }

    @Override
    public void passTurns() {
        if (turns.hasWaiters()) {
            readers.values().forEach(PartitionReader::offerTurn);
        }
    }

    /**
     * A consumer that waits for a hung read replica sends no other request, so it would not learn that the proxy has
     * been evicted.
     */
    @Override
    public boolean isOutdated() {
        return redirects.hasSentToAny(replica -> !components.streams().isBroker(replica));
    }

    private void onChange() {
        if (current != null) {
            current.checkSoon();
        }
    }

    private void sweep() {
        long now = clock.nanos();
        MemoryBudget budget = components.responses();
        for (FetchTarget target : List.copyOf(readers.keySet())) {
            PartitionReader reader = readers.get(target);
            if (reader == null || (current != null && current.includes(target))) {
                continue;
            }
            long idleNanos = now - reader.usedNanos();
            if (idleNanos > CLOSE_AFTER_NANOS) {
                discard(target);
            } else if (idleNanos > SUSPEND_AFTER_NANOS && budget.used() > budget.capacity() / IDLE_MEMORY_DIVISOR) {
                reader.suspend();
            } else if (idleNanos > SUSPEND_AFTER_NANOS
                    && (current != null || now - respondedNanos < SUSPEND_AFTER_NANOS)) {
                // The consumer is fetching only other partitions, which may be waiting for this reader's turn.
                reader.offerTurn();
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
        prepared.releaseUnsent();
        session.close();
        turns.clear();
        readers.values().forEach(PartitionReader::close);
        readers.clear();
    }
}
