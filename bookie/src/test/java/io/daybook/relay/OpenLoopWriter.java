package io.daybook.relay;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.LedgerWriter;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Appends entries at a fixed rate without waiting for acknowledgements, and records their latencies. Each latency is
 * measured from the scheduled time of the append, which avoids coordinated omission.
 */
final class OpenLoopWriter implements AutoCloseable {
    private static final long TICK_NANOS = 1_000_000;

    private final ThreadLoop loop;
    private final LedgerWriter writer;
    private final int payloadSize;
    private final double perNano;
    // Latency in nanoseconds by entry id, or 0 until the entry is acknowledged. Written by the writer's loop.
    private final long[] latencies;
    // The first append failure.
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final Promise<Long> stopped;

    // This field and the following ones are confined to the loop.
    private long startNanos;
    private int appended;
    private CompletableFuture<Long> last = CompletableFuture.completedFuture(-1L);
    private boolean stopping;
    private boolean paused;
    // The time at which the current pause began.
    private long pausedNanos;

    /**
     * Starts appending.
     *
     * @param entriesMax the maximum number of entries to append
     */
    OpenLoopWriter(LedgerWriter writer, int perSecond, int payloadSize, int entriesMax) {
        this.loop = ThreadLoop.start("load", SystemClock.INSTANCE);
        this.writer = writer;
        this.payloadSize = payloadSize;
        this.perNano = perSecond / 1e9;
        this.latencies = new long[entriesMax];
        this.stopped = loop.promise();
        loop.execute(() -> {
            startNanos = loop.clock().nanos();
            tick();
        });
    }

    private void tick() {
        if (stopping) {
            stopped.complete((long) appended);
            return;
        }
        long now = loop.clock().nanos();
        long due = (long) ((now - startNanos) * perNano);
        while (!paused && appended < due && appended < latencies.length) {
            append(appended++);
        }
        loop.schedule(TICK_NANOS, this::tick);
    }

    private void append(int number) {
        long dueNanos = startNanos + (long) (number / perNano);
        last = writer.append(RelayPayloads.of(number, payloadSize));
        last.whenComplete((entry, failed) -> {
            latencies[number] = System.nanoTime() - dueNanos;
            if (failed != null) {
                failure.compareAndSet(null, Futures.cause(failed));
            } else if (entry != number) {
                failure.compareAndSet(null, new AssertionError("append %s became entry %s".formatted(number, entry)));
            }
        });
    }

    /** Returns the number of entries appended so far. */
    int appended() {
        Promise<Integer> now = loop.promise();
        loop.execute(() -> now.complete(appended));
        return Awaiting.real(now);
    }

    /** Suspends appending, and waits until all earlier appends are acknowledged. */
    void pause() {
        Promise<CompletableFuture<Long>> newest = loop.promise();
        loop.execute(() -> {
            paused = true;
            pausedNanos = loop.clock().nanos();
            newest.complete(last);
        });
        Awaiting.real(Awaiting.real(newest));
    }

    /** Resumes appending, and shifts the schedule by the length of the pause. */
    void resume() {
        loop.execute(() -> {
            paused = false;
            startNanos += loop.clock().nanos() - pausedNanos;
        });
    }

    /** Stops appending, and returns the number of appended entries. */
    int stop() {
        loop.execute(() -> stopping = true);
        return Math.toIntExact(Awaiting.real(stopped));
    }

    /** Returns the first append failure, or null if no append has failed. */
    @Nullable
    Throwable failure() {
        return failure.get();
    }

    /** Returns a latency quantile of the entries from {@code first} (inclusive) to {@code end} (exclusive). */
    Duration quantile(int first, int end, double fraction) {
        long[] sorted = Arrays.copyOfRange(latencies, first, end);
        Arrays.sort(sorted);
        if (sorted[0] == 0) {
            throw new IllegalStateException("entries from %s to %s are not all acknowledged".formatted(first, end - 1));
        }
        return Duration.ofNanos(sorted[(int) Math.ceil(fraction * sorted.length) - 1]);
    }

    @Override
    public void close() {
        loop.close();
    }
}
