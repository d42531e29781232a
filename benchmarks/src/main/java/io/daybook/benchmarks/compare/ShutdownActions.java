package io.daybook.benchmarks.compare;

import java.util.ArrayDeque;
import java.util.List;

/**
 * Actions that must run when this process shuts down, such as stopping child processes that would outlive it.
 * Thread-safe.
 */
final class ShutdownActions {
    // Both fields are guarded by this.
    private final ArrayDeque<Runnable> actions = new ArrayDeque<>();
    private boolean shuttingDown;

    /**
     * Registers an action, or runs it immediately if the shutdown has begun. Actions run in reverse order of
     * registration.
     */
    void add(Runnable action) {
        synchronized (this) {
            if (!shuttingDown) {
                actions.push(action);
                return;
            }
        }
        action.run();
    }

    /** Removes all actions without running them. */
    synchronized void clear() {
        actions.clear();
    }

    /** Returns whether the shutdown has begun. */
    synchronized boolean shuttingDown() {
        return shuttingDown;
    }

    /** Runs all registered actions. Called by the shutdown hook. */
    void run() {
        List<Runnable> all;
        synchronized (this) {
            shuttingDown = true;
            all = List.copyOf(actions);
            actions.clear();
        }
        all.forEach(Runnable::run);
    }
}
