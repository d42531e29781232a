package io.daybook.proxy.service;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Clock;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Lets only a few clients read a page of history at the same time. More would not be served any faster, but their reads would
 * queue in the loops and at the bookies, in front of the requests of all other clients.
 *
 * <p>Thread safety: thread-safe.
 */
final class ReplayTurns {
    /** A read that takes longer is waiting for a disk or a bookie, and must not hold up the others. */
    static final Duration TURN_MAX = Duration.ofMillis(100);

    /** After this wait, a read starts without a turn, and only the memory budgets limit it. */
    static final Duration WAIT_MAX = Duration.ofSeconds(5);

    private final MemoryBudget turns;

    ReplayTurns(int count, Clock clock) {

        // A budget admits a request for more than half of its capacity early, so it needs at least two.
        this.turns = new MemoryBudget("turns", Math.max(2, count), clock);
    }

    /** Returns whether some read waits for its turn. */
    boolean isContended() {
        return turns.waiting() > 0;
    }

    /** Starts {@code read} when it is its turn. */
    <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> read, Cleanup cleanup, Loop loop) {
        Reservation turn = turns.newReservation();
        cleanup.add(turn::close);
        return Async.on(
                loop,
                () -> loop.adopt(turn.reserve(1, WAIT_MAX, loop)).thenCompose(granted -> {
                    if (cleanup.isAbandoned()) {
                        return loop.<T>failed(new CancellationException());
                    }
                    Loop.Timer end = loop.schedule(TURN_MAX.toNanos(), turn::close);
                    return loop.<T>adopt(read.get()).whenComplete((result, failure) -> {
                        end.cancel();
                        turn.close();
                    });
                }));
    }
}
