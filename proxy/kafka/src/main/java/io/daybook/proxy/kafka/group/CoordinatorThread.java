package io.daybook.proxy.kafka.group;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A thread that drives the coordinator: it replays logs or passes on changes of topics, which may block. The thread
 * starts with its first task.
 *
 * <p>Tasks that arrive after {@link #close} are discarded. They are callbacks of logs and of the catalog, and have
 * nothing left to do.
 *
 * <p>Thread safety: thread-safe.
 */
final class CoordinatorThread implements Executor, AutoCloseable {
    private final String name;
    private @Nullable ThreadLoop loop;
    private boolean closed;

    CoordinatorThread(String name) {
        this.name = name;
    }

    @Override
    public void execute(Runnable task) {
        submit(running -> running.execute(task));
    }

    /** Runs a task once, after a delay. */
    void schedule(Duration delay, Runnable task) {
        submit(running -> running.schedule(delay.toNanos(), task));
    }

    /** Runs a task after each interval. */
    void repeat(Duration interval, Runnable task) {
        schedule(interval, () -> {
            task.run();
            repeat(interval, task);
        });
    }

    private synchronized void submit(Consumer<Loop> submission) {
        if (closed) {
            return;
        }
        if (loop == null) {
            loop = ThreadLoop.start(name, SystemClock.INSTANCE);
        }
        submission.accept(loop);
    }

    /** Runs the queued tasks, and blocks until the thread has ended. */
    @Override
    public void close() {
        ThreadLoop running;
        synchronized (this) {
            closed = true;
            running = loop;
        }
        if (running != null) {
            running.close();
        }
    }
}
