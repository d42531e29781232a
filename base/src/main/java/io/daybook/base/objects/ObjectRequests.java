package io.daybook.base.objects;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Threads;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the pending requests of a store, and fails those that make no progress or are pending when it closes.
 *
 * <p>Idle time is counted in ticks of a timer thread, so a pause of the whole process times out no request.
 * Thread-safe.
 */
public final class ObjectRequests implements AutoCloseable {
    private static final int TICKS_PER_TIMEOUT = 10;

    private final String store;
    private final Duration idleTimeout;
    private final Set<Pending<?>> pending = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService timer = Threads.scheduledPool("db-objects-timer", 1);

    /** Starts the timer. {@code store} names the store in messages. */
    public ObjectRequests(String store, Duration idleTimeout) {
        this.store = store;
        this.idleTimeout = idleTimeout;
        long tickNanos = idleTimeout.toNanos() / TICKS_PER_TIMEOUT;
        timer.scheduleWithFixedDelay(() -> pending.forEach(Pending::tick), tickNanos, tickNanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Runs {@code work} on {@code pool}, which may only be shut down after this object is closed.
     *
     * @param action a verb and its object, for messages
     * @param work completes the request, now or later
     */
    public <T> Promise<T> submit(String action, ThreadPoolExecutor pool, Loop loop, Consumer<Pending<T>> work) {
        Pending<T> request = new Pending<>(action);
        Promise<T> result = loop.adopt(request.outcome);
        Runnable task = () -> {
            try {
                work.accept(request);
            } catch (RuntimeException | Error unexpected) {
                request.fail(Kind.UNAVAILABLE, unexpected.toString(), unexpected);
            }
        };
        pending.add(request);
        request.outcome.whenComplete((value, failure) -> pending.remove(request));
        if (timer.isShutdown()) {
            request.failAsClosed();
            return result;
        }
        try {
            pool.execute(task);
        } catch (RejectedExecutionException closed) {
            request.failAsClosed();
        }
        // Otherwise the queue of a pool whose threads hang would retain every request and its data.
        request.onFailure(() -> pool.remove(task));
        return result;
    }

    @Override
    public void close() {
        timer.shutdownNow();
        pending.forEach(Pending::failAsClosed);
    }

    /** A request. Only its first outcome counts. Thread-safe. */
    public final class Pending<T> {
        private final String action;
        private final CompletableFuture<T> outcome = new CompletableFuture<>();
        private final AtomicInteger idleTicks = new AtomicInteger();
        private volatile String route = "";

        private Pending(String action) {
            this.action = action;
        }

        /** Restarts the timeout. */
        public void reportProgress() {
            idleTicks.set(0);
        }

        /** Sets the words that follow the store's name in a failure, such as {@code through the web proxy HOST}. */
        public void setRoute(String route) {
            this.route = route;
        }

        public boolean isDone() {
            return outcome.isDone();
        }

        public void complete(@Nullable T value) {
            outcome.complete(value);
        }

        /** Fails the request with a message that names the action, the store and the reason. */
        public void fail(Kind kind, String reason, @Nullable Throwable cause) {
            String place = route.isEmpty() ? store : store + " " + route;
            outcome.completeExceptionally(
                    new ObjectStoreException(kind, "cannot %s in %s: %s".formatted(action, place, reason), cause));
        }

        /** Runs {@code abort}, which must not block, once the request has failed or timed out. */
        public void onFailure(Runnable abort) {
            outcome.whenComplete((value, failure) -> {
                if (failure != null) {
                    abort.run();
                }
            });
        }

        private void failAsClosed() {
            fail(Kind.UNAVAILABLE, "the client is closed", null);
        }

        private void tick() {
            if (idleTicks.incrementAndGet() > TICKS_PER_TIMEOUT) {
                fail(
                        Kind.UNAVAILABLE,
                        "the request timed out after %s without progress; check that the store is reachable"
                                .formatted(Durations.format(idleTimeout)),
                        null);
            }
        }
    }
}
