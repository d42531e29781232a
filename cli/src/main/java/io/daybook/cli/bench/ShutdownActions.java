package io.daybook.cli.bench;

import java.util.ArrayDeque;
import java.util.List;

/**
 * Actions that must run when this process shuts down, such as stopping child processes that would outlive it.
 * Thread-safe.
 */
final class ShutdownActions {
    // Both fields are guarded by this.
    private final ArrayDeque<Runnable> stops = new ArrayDeque<>();
    private boolean told;

    /**
     * Registers an action, or runs it immediately if the shutdown has begun. Actions run in reverse order of
     * registration.
     */
    void add(Runnable stop) {
        synchronized (this) {
            if (!told) {
                stops.push(stop);
                return;
            }
        }
        stop.run();
    }

    /** Removes all actions without running them. */
    synchronized void clear() {
        stops.clear();
    }

    /** Returns whether the shutdown has begun. */
    synchronized boolean told() {
        return told;
    }

    /** Runs all registered actions. Called by the shutdown hook. */
    void run() {
        List<Runnable> all;
        synchronized (this) {
            told = true;
            all = List.copyOf(stops);
            stops.clear();
        }
        all.forEach(Runnable::run);
    }
}
