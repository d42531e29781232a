package io.daybook.base.exec;

import io.daybook.base.error.Check;
import io.daybook.base.time.Clock;
import java.util.ArrayList;
import java.util.List;

/**
 * The base class of the production loops. It provides the queue of tasks from other threads, the tasks to run at the
 * end of a pass (one iteration of the loop), and the tracking of incomplete promises. Subclasses provide the thread and
 * decide when a pass starts.
 */
public abstract class TaskLoop implements Loop {
    private final String name;
    private final Clock clock;
    protected final HandOver<Runnable> submitted = new HandOver<>(this);
    protected final OpenPromises promises = new OpenPromises(this);

    // This list and the spare list are used only on the loop.
    private List<Runnable> afterPass = new ArrayList<>();
    private List<Runnable> afterPassSpare = new ArrayList<>();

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
