package io.daybook.proxy.wire;

import java.util.concurrent.Executor;

/**
 * Runs tasks from any thread in order on one event loop. A single thread is required: a message that is sent from the
 * thread of its connection overtakes those that other threads sent before it.
 */
public final class Turns {
    private final Executor loop;

    /** @param loop runs tasks in their order, on one thread */
    public Turns(Executor loop) {
        this.loop = loop;
    }

    /** Runs {@code task} behind those before. */
    public void run(Runnable task) {
        loop.execute(task);
    }
}
