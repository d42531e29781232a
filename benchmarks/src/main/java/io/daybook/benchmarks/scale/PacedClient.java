package io.daybook.benchmarks.scale;

import io.daybook.base.time.Clock;
import io.daybook.benchmarks.load.Latencies;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;

/**
 * Repeats an operation on a fixed schedule, with at most one in flight. An operation that has to wait for its
 * predecessor is timed from when it was due, so a stall affects all the samples that it delays.
 *
 * <p>Thread safety: all state belongs to the loop of the clients.
 */
final class PacedClient {
    /** How long after the end of a run a client may still start operations that were due before the end. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Runs a task on the loop after a delay in nanoseconds. */
    interface Scheduler {
        void schedule(long delayNanos, Runnable task);
    }

    private final long intervalNanos;
    private final Supplier<CompletableFuture<?>> operation;
    private final LongFunction<Histogram> latencies;
    private long missed;

    /**
     * Creates a client.
     *
     * @param interval the time between two operations; with zero, each starts when its predecessor has completed
     * @param latencies receives the latency of each operation, and may be shared with other clients
     */
    PacedClient(Duration interval, Histogram latencies, Supplier<CompletableFuture<?>> operation) {
        this(interval, dueAfterNanos -> latencies, operation);
    }

    /**
     * Creates a client that separates the periods of a run.
     *
     * @param latencies returns the histogram for an operation that is due the given nanoseconds after the run's start
     */
    PacedClient(Duration interval, LongFunction<Histogram> latencies, Supplier<CompletableFuture<?>> operation) {
        this.intervalNanos = interval.toNanos();
        this.operation = operation;
        this.latencies = latencies;
    }

    /** Returns the number of operations that were due, but that the client was too far behind to start. */
    long missed() {
        return missed;
    }

    /**
     * Runs the operations that are due within {@code duration}, and fails with the first one that fails.
     *
     * @param phase the fraction of the interval that passes before the first operation
     */
    CompletableFuture<?> run(Clock clock, Scheduler scheduler, double phase, Duration duration) {
        long now = clock.nanos();
        Schedule schedule = new Schedule(clock, scheduler, now, now + duration.toNanos());
        schedule.next(now + (long) (phase * intervalNanos));
        return schedule.done;
    }

    private final class Schedule {
        private final Clock clock;
        private final Scheduler scheduler;
        private final long startNanos;
        private final long endNanos;
        private final CompletableFuture<Boolean> done = new CompletableFuture<>();

        Schedule(Clock clock, Scheduler scheduler, long startNanos, long endNanos) {
            this.clock = clock;
            this.scheduler = scheduler;
            this.startNanos = startNanos;
            this.endNanos = endNanos;
        }

        void next(long dueNanos) {
            long now = clock.nanos();
            if (dueNanos - endNanos >= 0) {
                done.complete(true);
            } else if (intervalNanos > 0 && now - endNanos > GRACE_NANOS) {
                for (long due = dueNanos; due - endNanos < 0; due += intervalNanos) {
                    missed++;
                    latencies.apply(due - startNanos).recordValue(Latencies.clamp(now - due));
                }
                done.complete(true);
            } else if (dueNanos - now > 0) {
                // The delay of the timer is the load generator's, so it is not part of the latency.
                scheduler.schedule(dueNanos - now, () -> start(dueNanos, clock.nanos()));
            } else {
                start(dueNanos, dueNanos);
            }
        }

        private void start(long dueNanos, long timedFromNanos) {
            CompletableFuture<?> unused = operation.get().whenComplete((result, failure) -> {
                if (failure != null) {
                    done.completeExceptionally(failure);
                    return;
                }
                long now = clock.nanos();
                latencies.apply(dueNanos - startNanos).recordValue(Latencies.clamp(now - timedFromNanos));
                next(intervalNanos == 0 ? now : dueNanos + intervalNanos);
            });
        }
    }
}
