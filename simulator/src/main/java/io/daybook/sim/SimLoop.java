package io.daybook.sim;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/**
 * An event loop without a thread. Each pass of the loop is a simulation event that runs a random number of the queued
 * tasks.
 *
 * <p>The loop belongs to one process. When the process dies, the loop's tasks and timers are discarded, and
 * {@link #execute} rejects new tasks.
 */
public final class SimLoop implements Loop {
    private final SimWorld world;
    private final SimNode node;
    private final SimProcess process;
    private final String name;
    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
    private final Pass pass = new Pass();
    private List<Runnable> afterPass = new ArrayList<>();
    private boolean closed;
    // The maximum delay before a pass. In SimMode.PRIORITY, it is drawn again from time to time.
    private long lagMaxNanos;

    SimLoop(SimWorld world, SimNode node, SimProcess process, String name) {
        this.world = world;
        this.node = node;
        this.process = process;
        this.name = name;
        this.lagMaxNanos = world.drawLag(node);
    }

    @Override
    public String name() {
        return name;
    }

    /** Returns the node that this loop runs on. */
    public SimNode node() {
        return node;
    }

    @Override
    public boolean inLoop() {
        return world.current() == this;
    }

    @Override
    public boolean mayBlock() {
        return false;
    }

    @Override
    public Clock clock() {
        return node.clock();
    }

    /**
     * Runs the simulation until {@code done} completes or the timeout expires. Inside a task it returns immediately,
     * because events cannot be nested.
     */
    @Override
    public void await(CompletableFuture<?> done, Duration timeout) {
        if (world.current() == null) {
            world.runUntil(done::isDone, timeout);
        }
    }

    @Override
    public void execute(Runnable task) {
        if (closed || !process.alive()) {
            throw new RejectedExecutionException(name + " is closed");
        }
        queue.add(task);
        if (!pass.isScheduled() && world.current() != this) {
            world.add(pass, delay());
        }
    }

    @Override
    public Timer schedule(long delayNanos, Runnable task) {
        Check.argument(delayNanos >= 0, "the delay must not be negative, but is %d ns", delayNanos);
        if (closed || !process.alive()) {
            throw new RejectedExecutionException(name + " is closed");
        }
        SimTimer timer = new SimTimer(task);
        world.add(timer, node.clock().virtual(delayNanos));
        return timer;
    }

    @Override
    public void afterPass(Runnable task) {
        Check.state(inLoop(), "afterPass must be called on %s", name);
        afterPass.add(task);
    }

    @Override
    public void reportBug(Throwable bug) {
        world.reportBug(name, bug);
    }

    /** Runs {@code task} immediately, as a separate pass of this loop. Tests call this between simulation steps. */
    public void enter(Runnable task) {
        call(() -> {
            task.run();
            return true;
        });
    }

    /** Runs {@code task} immediately, as a separate pass of this loop, and returns its result. */
    public <T> T call(Supplier<T> task) {
        Check.state(world.current() == null, "enter() and call() must not be called from a task (loop %s)", name);
        Check.state(!closed && process.alive(), "%s is closed", name);
        world.enterLoop(this);
        try {
            T result = task.get();
            runAfterPass();
            world.throwIfFailed();
            return result;
        } finally {
            world.leaveLoop();
            scheduleNextPass();
        }
    }

    /** Rejects new tasks. Tasks that are already queued still run. */
    public void close() {
        closed = true;
    }

    @Override
    public String toString() {
        return name;
    }

    /** Discards all queued tasks, because the process died. */
    void drop() {
        queue.clear();
        afterPass.clear();
        world.remove(pass);
    }

    void redrawLag() {
        lagMaxNanos = world.drawLag(node);
    }

    /** Queues a task on behalf of the simulator, or does nothing if the loop is closed or its process is dead. */
    void executeIfAlive(Runnable task) {
        if (!closed && process.alive()) {
            execute(task);
        }
    }

    private long delay() {
        return world.schedule().below((int) lagMaxNanos) + world.stall();
    }

    private void scheduleNextPass() {
        if (!queue.isEmpty() && process.alive() && !pass.isScheduled()) {
            world.add(pass, delay());
        }
    }

    private void runAfterPass() {
        while (!afterPass.isEmpty() && process.alive()) {
            List<Runnable> tasks = afterPass;
            afterPass = new ArrayList<>(tasks.size());
            for (int i = 0; i < tasks.size(); i++) {
                tasks.get(i).run();
            }
        }
    }

    private final class Pass extends SimEvent {
        @Override
        void fire() {
            long pausedUntil = node.pausedUntil();
            if (pausedUntil > world.now()) {
                world.add(this, pausedUntil - world.now());
                return;
            }
            int n = drawBatchSize();
            world.note(name, "pass", n, queue.size());
            world.enterLoop(SimLoop.this);
            try {
                for (int i = 0; i < n && process.alive(); i++) {
                    queue.poll().run();
                }
                runAfterPass();
            } catch (Throwable failure) {
                // An exception that escapes from a task fails the run.
                world.fail("an exception left a task of " + name, failure);
            } finally {
                world.leaveLoop();
                scheduleNextPass();
            }
        }

        private int drawBatchSize() {
            int queued = queue.size();
            return queued == 1 || world.schedule().flip()
                    ? queued
                    : 1 + world.schedule().below(queued);
        }
    }

    final class SimTimer extends SimEvent implements Timer {
        private final Runnable task;
        private boolean cancelled;

        SimTimer(Runnable task) {
            this.task = task;
            this.background = true;
        }

        SimNode node() {
            return node;
        }

        @Override
        void fire() {
            if (closed || !process.alive()) {
                return;
            }
            world.note(name, "timer", 0, 0);
            execute(() -> {
                if (!cancelled) {
                    task.run();
                }
            });
        }

        @Override
        public void cancel() {
            cancelled = true;
            world.remove(this);
        }
    }
}
