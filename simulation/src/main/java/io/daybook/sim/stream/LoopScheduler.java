package io.daybook.sim.stream;

import io.daybook.base.exec.Loop;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** Runs the tasks of a {@link Replica} on a simulated loop. It supports only the methods that a replica calls. */
final class LoopScheduler extends AbstractExecutorService implements ScheduledExecutorService {
    private final Loop loop;
    private final Runnable beforeTask;

    LoopScheduler(Loop loop, Runnable beforeTask) {
        this.loop = loop;
        this.beforeTask = beforeTask;
    }

    /** Drops the task if the process has been killed. */
    @Override
    public void execute(Runnable task) {
        if (ServiceCalls.alive(loop)) {
            beforeTask.run();
            loop.execute(task);
        }
    }

    @Override
    @SuppressWarnings("NullAway") // A replica does not cancel its timers.
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        loop.schedule(unit.toNanos(delay), task);
        return null;
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long delay, long period, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long delay, long period, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void shutdown() {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<Runnable> shutdownNow() {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean isShutdown() {
        return false;
    }

    @Override
    public boolean isTerminated() {
        return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }
}
