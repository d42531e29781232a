package io.daybook.sim.ledger;

import io.daybook.sim.SimWorld;
import java.time.Duration;

/** Schedules the actions of a run's fault phase, and discards those that have not run when the phase ends. */
final class FaultScheduler {
    private final SimWorld world;
    private boolean finished;

    FaultScheduler(SimWorld world) {
        this.world = world;
    }

    /** Schedules {@code step} to run after {@code nanos} of virtual time. */
    void schedule(long nanos, Runnable step) {
        if (!finished) {
            world.later(nanos, () -> {
                if (!finished) {
                    step.run();
                }
            });
        }
    }

    /**
     * Runs the simulation until the virtual time {@code end}, in nanoseconds, and then discards the remaining actions.
     */
    void runUntil(long end) {
        world.runFor(Duration.ofNanos(Math.max(0, end - world.now())));
        finished = true;
    }
}
