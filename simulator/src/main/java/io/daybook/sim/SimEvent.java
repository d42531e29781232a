package io.daybook.sim;

/** An action that is scheduled for a point in virtual time. */
abstract class SimEvent {
    // When the event is due, in virtual nanoseconds. Set by SimWorld.
    long at;
    // A random number that orders events that are due at the same time.
    long tieBreaker;
    // The index in the event queue's heap, or -1 if the event is not scheduled.
    int heapIndex = -1;
    // True for timers and timeouts. The simulation counts as idle when only such events are scheduled.
    boolean background;

    /** Runs the action. The virtual time equals {@link #at} during the call. */
    abstract void fire();

    final boolean isScheduled() {
        return heapIndex >= 0;
    }
}
