package io.daybook.ledger.transport;

import io.daybook.base.exec.Loop;

/**
 * Measures how long a connection has received nothing while it expects a response. The timer restarts when a frame
 * arrives, and when a request is sent on an idle connection. For received frames, the timer reads the clock at most
 * once per event-loop iteration.
 *
 * <p>Thread safety: confined to the connection's loop.
 */
final class ReceiveIdleTimer {
    private final Loop loop;
    private final Runnable onPassEnd = this::onPassEnd;
    private long sinceNanos;
    // Whether a frame was received in the current pass.
    private boolean received;

    ReceiveIdleTimer(Loop loop) {
        this.loop = loop;
    }

    /**
     * Restarts the timer. Called when the connection is opened, and when a request is sent while no other is in flight.
     */
    void restart() {
        sinceNanos = loop.clock().nanos();
    }

    /** Records that a frame was received. */
    void onFrame() {
        if (!received) {
            received = true;
            loop.afterPass(onPassEnd);
        }
    }

    private void onPassEnd() {
        received = false;
        restart();
    }

    /** Returns whether nothing has been received for at least {@code nanos} at time {@code nowNanos}. */
    boolean idleFor(long nanos, long nowNanos) {
        return !received && nowNanos - sinceNanos >= nanos;
    }
}
