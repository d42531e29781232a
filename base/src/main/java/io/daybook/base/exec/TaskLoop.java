package io.daybook.base.exec;

import io.daybook.base.error.Check;
import io.daybook.base.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the production loops. It provides the queue of tasks from other threads, the tasks to run at the
 * end of a pass (one iteration of the loop), and the tracking of incomplete promises. Subclasses provide the thread and
 * decide when a pass starts.
 */
public abstract class TaskLoop implements Loop {
    private static final long SLICE_NANOS = 5_000_000;
    private static final int TASKS_PER_CLOCK_CHECK = 8;

    private final String name;
    private final Clock clock;
    protected final HandOver<Runnable> submitted = new HandOver<>(this);
    protected final OpenPromises promises = new OpenPromises(this);

    // This list and the spare list are used only on the loop.
    private List<Runnable> afterPass = new ArrayList<>();
    private List<Runnable> afterPassSpare = new ArrayList<>();

    // The tasks that the last slice has taken but not run, and whether another slice is queued. Used only on the loop.
    private HandOver.@Nullable Link<Runnable> unfinished;
    private boolean sliceQueued;

    protected TaskLoop(String name, Clock clock) {
        this.name = name;
        this.clock = clock;
    }

    /** Runs one task. An exception from the task is a bug, and must stop the loop. */
    protected abstract void perform(Runnable task);

    /** Runs all submitted tasks. Tasks that are submitted meanwhile run in the next pass. */
    protected final void runSubmitted() {
        for (HandOver.Link<Runnable> task = submitted.takeAll(); task != null; task = task.next()) {
            perform(task.item());
        }
    }

    /**
     * Runs a pass for a loop that shares its thread with sockets. A long pass is divided into slices, because responses
     * would otherwise wait unread until their requests time out.
     *
     * @param thread runs the next slice on this loop's thread
     * @param stopping returns whether {@code thread} may reject tasks, so that the pass must finish now
     */
    protected final void runPassInSlices(Executor thread, BooleanSupplier stopping) {
        if (sliceQueued) {
            return;
        }
        boolean more = runSlice();
        while (more && stopping.getAsBoolean()) {
            more = runSlice();
        }
        runAfterPass();
        // A callback may have left the interrupt flag set, which must not affect later tasks.
        Threads.clearInterrupt();
        if (more) {
            sliceQueued = true;
            thread.execute(() -> {
                sliceQueued = false;
                runPassInSlices(thread, stopping);
            });
        }
    }

    /** Returns whether tasks remain for which no wake-up is pending. */
    private boolean runSlice() {
        boolean resumed = unfinished != null;
        HandOver.Link<Runnable> task = resumed ? unfinished : submitted.takeAll();
        unfinished = null;
        long startNanos = 0;
        for (int count = 1; task != null; count++) {
            perform(task.item());
            task = task.next();
            if (count == TASKS_PER_CLOCK_CHECK) {
                startNanos = clock.nanos();
            } else if (count % TASKS_PER_CLOCK_CHECK == 0 && clock.nanos() - startNanos > SLICE_NANOS) {
                break;
            }
        }
        unfinished = task;
        return task != null || (resumed && !submitted.isEmpty());
    }

    /** Runs the tasks that were registered with {@link #afterPass}, including any that they register. */
    protected final void runAfterPass() {
        while (!afterPass.isEmpty()) {
            List<Runnable> tasks = afterPass;
            afterPass = afterPassSpare;
            for (int i = 0; i < tasks.size(); i++) {
                perform(tasks.get(i));
            }
            tasks.clear();
            afterPassSpare = tasks;
        }
    }

    @Override
    public final String name() {
        return name;
    }

    @Override
    public final Clock clock() {
        return clock;
    }

    @Override
    public void afterPass(Runnable task) {
        Check.state(inLoop(), "afterPass of %s was called from another thread", name);
        afterPass.add(task);
    }

    @Override
    public final void keep(Promise<?> promise) {
        promises.add(promise);
    }

    @Override
    public final void forget(Promise<?> promise) {
        promises.remove(promise);
    }

    @Override
    public final String toString() {
        return name;
    }
}
