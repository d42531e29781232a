package io.daybook.sim.stream;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerException;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/** What goes between processes and the ledger service in memory: everything takes its time, and nothing reaches a process that is gone. */
final class ServiceCalls {
    private final SimWorld world;
    private final SimRandom random;
    private final Loop service;
    private int asked;

    ServiceCalls(SimWorld world) {
        this.world = world;
        this.random = world.random("ledgers");
        this.service = world.node("storage").loop("ledgers");
    }

    /** How many questions there were so far. */
    int asked() {
        return asked;
    }

    SimRandom random() {
        return random;
    }

    private long delay() {
        return random.between(20_000, 2_000_000);
    }

    /** Does something at the service after a delay. */
    void there(Runnable task) {
        service.schedule(delay(), task);
    }

    /** Does something at the service when {@code wait} has passed. */
    void thereAfter(Duration wait, Runnable task) {
        service.schedule(wait.toNanos(), task);
    }

    /** Asks the service and brings the answer back, each way with a delay. */
    <T> CompletableFuture<T> ask(Loop caller, Supplier<T> question) {
        Promise<T> answer = caller.promise();
        if (!alive(caller)) {
            return answer;
        }
        asked++;
        there(() -> {
            try {
                T value = question.get();
                back(caller, () -> answer.complete(value));
            } catch (LedgerException refused) {
                back(caller, () -> answer.completeExceptionally(refused));
            }
        });
        return answer;
    }

    /** Does something at a process after a delay, unless it is gone. */
    void back(Loop loop, Runnable task) {
        try {
            loop.schedule(delay(), task);
        } catch (RejectedExecutionException gone) {
            world.note("ledgers", "reply to the dead", 0, 0);
        }
    }

    /** A process that was stopped in the middle of a task asks nothing any more. */
    static boolean alive(Loop loop) {
        try {
            loop.execute(() -> {});
            return true;
        } catch (RejectedExecutionException gone) {
            return false;
        }
    }
}
