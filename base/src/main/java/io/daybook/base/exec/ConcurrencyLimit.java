package io.daybook.base.exec;

import io.daybook.base.Internal;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous semaphore that starts tasks in arrival order. It smooths load but is not a hard limit: a slow task,
 * such as one that waits for a failed server, loses its permit after {@code holdMax}, and a task that has been queued
 * for {@code waitMax} starts without a permit.
 *
 * <p>Thread safety: thread-safe. It has a lock because the tasks run on different loops. No task runs under the lock.
 *
 * @hidden
 */
@Internal
public final class ConcurrencyLimit {
    private final Duration holdMax;
    private final Duration waitMax;
    private final Set<Ticket> waiting = new LinkedHashSet<>();
    private int free;

    /** The state of a ticket. It changes only in the order below, and may skip states. */
    private enum State {
        NEW,
        WAITING,
        HOLDING,
        RELEASED
    }

    /**
     * @param holdMax how long a running task keeps its permit
     * @param waitMax how long a task waits for a permit
     */
    public ConcurrencyLimit(int permits, Duration holdMax, Duration waitMax) {
        this.free = permits;
        this.holdMax = holdMax;
        this.waitMax = waitMax;
    }

    public synchronized boolean hasWaiters() {
        return !waiting.isEmpty();
    }

    /** Returns a ticket for one task, which runs on {@code loop}. */
    public Ticket newTicket(Loop loop) {
        return new Ticket(loop);
    }

    /** One task's claim to a permit: first its position in the queue, and then the permit itself. */
    public final class Ticket {
        private final Loop loop;
        private final Promise<Void> admitted;
        private State state = State.NEW;

        private Ticket(Loop loop) {
            this.loop = loop;
            this.admitted = loop.promise();
        }

        /** Runs {@code task} once it is admitted. Must be called once, on the ticket's loop. */
        public <T extends @Nullable Object> Promise<T> run(Supplier<CompletableFuture<T>> task) {
            return acquire().thenCompose(start -> {
                Loop.Timer expiry = loop.schedule(holdMax.toNanos(), this::release);
                return Async.<T>on(loop, () -> loop.adopt(task.get())).whenComplete((result, failure) -> {
                    expiry.cancel();
                    release();
                });
            });
        }

        /** Gives the permit back. If the task has not been admitted, it fails with CancellationException instead. */
        public void cancel() {
            admitted.completeExceptionally(new CancellationException());
            release();
        }

        private Promise<Void> acquire() {
            if (takeOrEnqueue()) {
                admitted.complete(null);
                return admitted;
            }
            Loop.Timer timeout = loop.schedule(waitMax.toNanos(), () -> {
                release();
                admitted.complete(null);
            });
            // Start in a new loop task, or a chain of tasks that finish immediately would grow the stack.
            return admitted.whenComplete((start, cancelled) -> timeout.cancel())
                    .thenCompose(start -> Async.delay(loop, Duration.ZERO));
        }

        private boolean takeOrEnqueue() {
            synchronized (ConcurrencyLimit.this) {
                if (state == State.NEW && free > 0) {
                    free--;
                    state = State.HOLDING;
                } else if (state == State.NEW) {
                    waiting.add(this);
                    state = State.WAITING;
                }
                return state == State.HOLDING;
            }
        }

        private void release() {
            Ticket next = null;
            synchronized (ConcurrencyLimit.this) {
                waiting.remove(this);
                if (state == State.HOLDING && waiting.isEmpty()) {
                    free++;
                } else if (state == State.HOLDING) {
                    Iterator<Ticket> oldest = waiting.iterator();
                    next = oldest.next();
                    oldest.remove();
                    next.state = State.HOLDING;
                }
                state = State.RELEASED;
            }
            if (next != null) {
                next.admitted.complete(null);
            }
        }
    }
}
