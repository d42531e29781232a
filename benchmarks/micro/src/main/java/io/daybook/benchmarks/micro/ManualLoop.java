package io.daybook.benchmarks.micro;

import io.daybook.base.exec.Loop;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.PriorityQueue;

/**
 * A loop that runs its tasks on the calling thread when {@link #runPending} is called. Timers never fire, unless the
 * loop was created by {@link #withTimers}.
 */
final class ManualLoop implements Loop {
    private final boolean timersEnabled;
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final ArrayDeque<Runnable> afterPass = new ArrayDeque<>();
    private final PriorityQueue<ScheduledTask> timers =
            new PriorityQueue<>(Comparator.comparingLong(ScheduledTask::nanos));

    private record ScheduledTask(long nanos, Runnable task) {}

    ManualLoop() {
        this(false);
    }

    private ManualLoop(boolean timersEnabled) {
        this.timersEnabled = timersEnabled;
    }

    /**
     * Returns a loop whose timers fire in the first {@link #runPending} call after they are due. The journal needs
     * timers to prepare its files.
     */
    static ManualLoop withTimers() {
        return new ManualLoop(true);
    }

    /** Runs all due timers and queued tasks, including any tasks that they queue. */
    void runPending() {
        for (ScheduledTask due = timers.peek(); due != null && due.nanos() <= clock().nanos(); due = timers.peek()) {
            timers.remove();
            tasks.add(due.task());
        }
        while (!tasks.isEmpty() || !afterPass.isEmpty()) {
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
            for (Runnable task = afterPass.poll(); task != null; task = afterPass.poll()) {
                task.run();
            }
        }
    }

    @Override
    public String name() {
        return "manual";
    }

    @Override
    public boolean inLoop() {
        return true;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public Timer schedule(long delayNanos, Runnable task) {
        if (!timersEnabled) {
            return () -> {};
        }
        ScheduledTask due = new ScheduledTask(clock().nanos() + delayNanos, task);
        timers.add(due);
        return () -> timers.remove(due);
    }

    @Override
    public void afterPass(Runnable task) {
        afterPass.add(task);
    }

    @Override
    public boolean mayBlock() {
        return true;
    }

    @Override
    public Clock clock() {
        return SystemClock.INSTANCE;
    }
}
