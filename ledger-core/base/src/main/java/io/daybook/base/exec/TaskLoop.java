package io.daybook.base.exec;

import io.daybook.base.error.Check;
import io.daybook.base.time.Clock;
import java.util.ArrayList;
import java.util.List;

/**
 * What the loops of a running process have in common: tasks that other threads hand over and that are taken all at once, tasks for the end of a pass, and
 * promises that fail when the loop ends. Whoever extends it has the thread, and decides when a pass begins.
 */
public abstract class TaskLoop implements Loop {
    private final String name;
    private final Clock clock;
    protected final HandOver<Runnable> submitted = new HandOver<>(this);
    protected final OpenPromises promises = new OpenPromises(this);

    private List<Runnable> afterPass = new ArrayList<>(); // this and below: the loop only
    private List<Runnable> afterPassSpare = new ArrayList<>();

    protected TaskLoop(String name, Clock clock) {
        this.name = name;
        this.clock = clock;
    }

    /** Runs one task. What leaves it is a bug, and ends the loop. */
    protected abstract void perform(Runnable task);

    /** Runs what has been handed over; what comes meanwhile is for the next pass. */
    protected final void runSubmitted() {
        for (HandOver.Link<Runnable> task = submitted.takeAll(); task != null; task = task.next()) {
            perform(task.item());
        }
    }

    /** Ends a pass. */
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
