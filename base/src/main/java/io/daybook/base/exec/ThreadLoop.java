package io.daybook.base.exec;

import io.daybook.base.error.Check;
import io.daybook.base.time.Clock;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.LockSupport;

/**
 * A loop with a dedicated thread that may block, for journals, flushes and other disk work.
 *
 * <p><b>Threads.</b> Tasks are submitted through a lock-free stack, which the loop drains once per pass. When idle, the
 * thread parks until a task is added to the empty stack or a timer is due. It never polls.
 *
 * <p><b>Failure.</b> An exception from a task stops the loop. Queued tasks are dropped, the failure handler is called,
 * incomplete promises fail, and later tasks are rejected.
 *
 * <p>The queue is unbounded. Code that submits work on behalf of clients must limit that work in bytes.
 */
public final class ThreadLoop extends TaskLoop implements AutoCloseable {
    private final FailureHandler failures;
    private final Thread thread;

    private volatile boolean parked;
    private volatile boolean closing;

    // The timers and their counter are used only on the loop.
    private final TreeSet<LoopTimer> timers = new TreeSet<>();
    private long timersAdded;

    private ThreadLoop(String name, Clock clock, FailureHandler failures) {
        super(name, clock);
        this.failures = failures;
        this.thread = Threads.thread(name, this::work, failures);
    }

    /** Starts a loop that logs the exception that stops it. */
    public static ThreadLoop start(String name, Clock clock) {
        return start(name, clock, FailureHandler.logging());
    }

    /** Starts a loop. If an exception stops it, {@code failures} is called on the loop's thread. */
    public static ThreadLoop start(String name, Clock clock, FailureHandler failures) {
        ThreadLoop loop = new ThreadLoop(name, clock, failures);
        loop.thread.start();
        return loop;
    }

    @Override
    public boolean inLoop() {
        return Thread.currentThread() == thread;
    }

    @Override
    public boolean mayBlock() {
        return true;
    }

    @Override
    public void execute(Runnable task) {
        if (closing && !inLoop()) {
            throw closed();
        }
        if (submitted.put(task) && parked) {
            LockSupport.unpark(thread);
        }
    }

    @Override
    public Timer schedule(long delayNanos, Runnable task) {
        Check.argument(delayNanos >= 0, "a delay is 0 ns or more, not %d", delayNanos);
        LoopTimer timer = new LoopTimer(clock().nanos() + delayNanos, task);
        if (inLoop()) {
            add(timer);
        } else {
            execute(() -> {
                if (!timer.cancelled) {
                    add(timer);
                }
            });
        }
        return timer;
    }

    private void add(LoopTimer timer) {
        timer.order = ++timersAdded;
        timers.add(timer);
    }

    /**
     * Runs the tasks that are already queued, discards the timers, and stops the loop. Waits for the thread to exit,
     * unless it is called on the loop itself. Idempotent.
     */
    @Override
    public void close() {
        closing = true;
        LockSupport.unpark(thread);
        if (inLoop()) {
            return;
        }
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                // Finish closing, and restore the interrupt flag afterwards.
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    // ---- the loop thread

    private void work() {
        try {
            while (pass()) {
                parkIfIdle();
            }
            promises.end(closed());
        } catch (Throwable failure) {
            // This is the thread's top-level handler. After a bug, no further task may run.
            submitted.close();
            timers.clear();
            try {
                failures.onFailure(name(), failure);
            } finally {
                promises.end(new RejectedExecutionException(name() + " ended because of a failure", failure));
            }
        }
    }

    /** Runs all due tasks and timers. Returns false if the loop has been closed and has no more tasks. */
    private boolean pass() {
        runSubmitted();
        runTimers();
        runAfterPass();
        return !(closing && submitted.closeIfEmpty());
    }

    @Override
    protected void perform(Runnable task) {
        task.run();
    }

    private void runTimers() {
        if (timers.isEmpty()) {
            return;
        }
        long now = clock().nanos();
        while (!timers.isEmpty() && timers.first().atNanos - now <= 0) {
            timers.pollFirst().task.run();
        }
    }

    private void parkIfIdle() {
        // Set the flag before checking the queue for the last time. If a task is submitted after that check, its
        // submitter sees the flag and unparks this thread.
        parked = true;
        if (submitted.isEmpty() && !closing) {
            if (timers.isEmpty()) {
                LockSupport.park(this);
            } else {
                long wait = timers.first().atNanos - clock().nanos();
                if (wait > 0) {
                    LockSupport.parkNanos(this, wait);
                }
            }
            // Clear any stray interrupt. Otherwise every later park would return immediately.
            Thread.interrupted();
        }
        parked = false;
    }

    private RejectedExecutionException closed() {
        return new RejectedExecutionException(name() + " is closed");
    }

    /** A scheduled task. Timers are ordered by due time, and then by the order in which they were added. */
    private final class LoopTimer implements Timer, Comparable<LoopTimer> {
        private final long atNanos;
        private final Runnable task;
        // The sequence number, starting at 1. It is 0 until the timer has been added.
        private long order;
        // Checked by the task that adds a timer scheduled from another thread.
        private volatile boolean cancelled;

        LoopTimer(long atNanos, Runnable task) {
            this.atNanos = atNanos;
            this.task = task;
        }

        @Override
        public int compareTo(LoopTimer other) {
            // Compare by difference, because the clock's origin is arbitrary and its value may overflow.
            long difference = atNanos - other.atNanos;
            return difference != 0 ? Long.signum(difference) : Long.compare(order, other.order);
        }

        @Override
        public void cancel() {
            cancelled = true;
            if (inLoop()) {
                timers.remove(this);
                return;
            }
            try {
                execute(() -> timers.remove(this));
            } catch (RejectedExecutionException alreadyClosed) {
                // A closed loop has already discarded its timers.
            }
        }
    }
}
