package io.daybook.bookie.server;

import io.daybook.base.exec.Loop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;

/**
 * Sends tasks from one loop to another in batches: all tasks that are added during one pass of the sending loop are
 * handed over together. Confined to the sending loop.
 */
final class CrossLoopQueue {

    /** A task for the receiving loop. */
    interface Task {

        /** Runs on the receiving loop. */
        void run();

        /** Releases the task's resources because the receiving loop has ended. Runs on the sending loop. */
        void discard();
    }

    private final Loop from;
    private final Loop to;
    private List<Task> queued = new ArrayList<>();

    CrossLoopQueue(Loop from, Loop to) {
        this.from = from;
        this.to = to;
    }

    void add(Task task) {
        queued.add(task);
        if (queued.size() == 1) {
            from.afterPass(this::send);
        }
    }

    private void send() {
        List<Task> tasks = queued;
        queued = new ArrayList<>(tasks.size());
        try {
            to.execute(() -> {
                for (int i = 0; i < tasks.size(); i++) {
                    tasks.get(i).run();
                }
            });
        } catch (RejectedExecutionException ended) {
            tasks.forEach(Task::discard);
        }
    }
}
