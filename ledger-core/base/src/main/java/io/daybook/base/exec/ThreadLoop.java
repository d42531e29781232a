package io.daybook.base.exec;

import io.daybook.base.error.Check;
import io.daybook.base.time.Clock;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.LockSupport;

/**
 * A loop with a thread of its own, which may block: for journals, flushes and other disk work.
 *
 * <p><b>Threads.</b> Tasks are handed over through a lock-free stack that the loop takes whole, once per pass; it parks when
 * there is nothing to do and is woken by the first task that finds the stack empty. There is no polling and no waiting
 * timer.
 *
 * <p><b>Failure.</b> An exception that leaves a task ends the loop: what is queued is dropped, the failure handler is told, promises fail, and
 * everything later is refused.
 *
 * <p>The queue has no bound of its own: whoever submits work on behalf of others bounds that work in bytes.
 */
public final class ThreadLoop extends TaskLoop implements AutoCloseable {
    private final FailureHandler failures;
    private final Thread thread;

    private volatile boolean parked;
    private volatile boolean closing;

    private final TreeSet<LoopTimer> timers = new TreeSet<>(); // this and below: the loop only
    private long timersAdded;

    private ThreadLoop(String name, Clock clock, FailureHandler failures) {
        super(name, clock);
        this.failures = failures;
        this.thread = Threads.thread(name, this::work, failures);
    }

    /** A running loop whose failures are logged. */
    public static ThreadLoop start(String name, Clock clock) {
        return start(name, clock, FailureHandler.logging());
    }

    /** A running loop; {@code failures} is told of the exception that ended it, on its thread. */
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
     * Stops: runs what was queued before, forgets timers, and returns when the thread has ended (at once when called on the loop
     * itself). Closing twice is harmless.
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
                interrupted = true; // finish closing, then tell the caller
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    // ---- the loop's own steps

    private void work() {
        try {
            while (pass()) {
                parkIfIdle();
            }
            promises.end(closed());
        } catch (Throwable failure) { // the outermost place of this thread: nothing may go on after a bug
            submitted.close();
            timers.clear();
            try {
                failures.onFailure(name(), failure);
            } finally {
                promises.end(new RejectedExecutionException(name() + " ended because of a failure", failure));
            }
        }
    }

    /** Runs everything that is due; false when the loop has ended. */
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
        parked = true; // before the last look: a submitter that came too late for it sees the flag
        if (submitted.isEmpty() && !closing) {
            if (timers.isEmpty()) {
                LockSupport.park(this);
            } else {
                long wait = timers.first().atNanos - clock().nanos();
                if (wait > 0) {
                    LockSupport.parkNanos(this, wait);
                }
            }
            Thread.interrupted(); // somebody's mistake: with the mark left standing, no later park would wait
        }
        parked = false;
    }

    private RejectedExecutionException closed() {
        return new RejectedExecutionException(name() + " is closed");
    }

    /** One waiting task; the soonest comes first, equal times in the order they were asked for. */
    private final class LoopTimer implements Timer, Comparable<LoopTimer> {
        private final long atNanos;
        private final Runnable task;
        private long order; // from 1 once it waits
        private volatile boolean cancelled; // read by the task that adds it

        LoopTimer(long atNanos, Runnable task) {
            this.atNanos = atNanos;
            this.task = task;
        }

        @Override
        public int compareTo(LoopTimer other) {
            long later = atNanos - other.atNanos; // by difference: the clock's zero is arbitrary and may overflow
            return later != 0 ? Long.signum(later) : Long.compare(order, other.order);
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
                // a closed loop has forgotten its timers
            }
        }
    }
}
