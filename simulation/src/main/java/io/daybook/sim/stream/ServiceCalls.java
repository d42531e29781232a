package io.daybook.sim.stream;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerException;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Carries the calls between simulated processes and the in-memory ledger service. Every message has a random delay, and
 * messages to a dead process are dropped.
 */
final class ServiceCalls {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final SimWorld world;
    private final SimRandom random;
    private final Loop service;
    private int requestCount;

    // Whether the process of a loop is cut off from the service.
    private Predicate<Loop> cutOff = loop -> false;

    ServiceCalls(SimWorld world) {
        this.world = world;
        this.random = world.random("ledgers");
        this.service = world.node("storage").loop("ledgers");
    }

    /** Returns the number of requests so far. */
    int requestCount() {
        return requestCount;
    }

    /** Makes the requests of the selected loops time out. */
    void cutOff(Predicate<Loop> loops) {
        cutOff = loops;
    }

    boolean isCutOff(Loop loop) {
        return cutOff.test(loop);
    }

    SimRandom random() {
        return random;
    }

    private long delay() {
        return random.between(20_000, 2_000_000);
    }

    /** Runs {@code task} at the service after a random delay. */
    void runAtService(Runnable task) {
        service.schedule(delay(), task);
    }

    /** Runs {@code task} at the service after {@code wait}. */
    void runAtServiceAfter(Duration wait, Runnable task) {
        service.schedule(wait.toNanos(), task);
    }

    /**
     * Runs {@code request} at the service and completes the result on {@code caller}, with a random delay in each
     * direction.
     */
    <T> CompletableFuture<T> call(Loop caller, Supplier<T> request) {
        Promise<T> response = caller.promise();
        if (!alive(caller)) {
            return response;
        }
        requestCount++;
        if (isCutOff(caller)) {
            caller.schedule(
                    TIMEOUT.toNanos(),
                    () -> response.completeExceptionally(new LedgerException.TimedOut(
                            LedgerException.Outcome.UNKNOWN, "the bookies do not respond")));
            return response;
        }
        runAtService(() -> {
            try {
                T value = request.get();
                runAtClient(caller, () -> response.complete(value));
            } catch (LedgerException refused) {
                runAtClient(caller, () -> response.completeExceptionally(refused));
            }
        });
        return response;
    }

    /** Runs {@code task} on a process's loop after a random delay, unless the process is dead. */
    void runAtClient(Loop loop, Runnable task) {
        try {
            loop.schedule(delay(), task);
        } catch (RejectedExecutionException gone) {
            world.note("ledgers", "reply to the dead", 0, 0);
        }
    }

    /**
     * Returns whether the loop's process is running. A process that was killed in the middle of a task must not send
     * further requests.
     */
    static boolean alive(Loop loop) {
        try {
            loop.execute(() -> {});
            return true;
        } catch (RejectedExecutionException gone) {
            return false;
        }
    }
}
