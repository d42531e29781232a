package io.daybook.ledger.transport;

import io.daybook.base.exec.Loop;

/**
 * Decides whether an add that has passed its deadline is lost or only queued at an overloaded bookie. An overloaded
 * bookie responds late but steadily, roughly in request order. Replacing it would only move the load to another bookie,
 * so such adds get more time.
 *
 * <p>Thread safety: confined to the connection's loop.
 */
final class AddProgress {
    private final ReceiveIdleTimer idleTimer;
    // The latest deadline among the adds that have received a response.
    private long newestNanos;

    AddProgress(Loop loop) {
        this.idleTimer = new ReceiveIdleTimer(loop);
        this.newestNanos = loop.clock().nanos();
    }

    /** Records a response to {@code add}. */
    void onResponse(Pending add) {
        idleTimer.onFrame();
        if (add.deadlineNanos - newestNanos > 0) {
            newestNanos = add.deadlineNanos;
        }
    }

    /**
     * Returns whether an overdue request may still get a response. That requires that it is an add, that the bookie has
     * responded to other adds within the timeout, and that none of those was sent more than half a timeout after it.
     * The tolerance is needed because the journals of one bookie run at different speeds.
     */
    boolean mayStillComplete(Pending overdue, long nowNanos) {
        return overdue.addBytes() > 0
                && !idleTimer.idleFor(overdue.timeoutNanos, nowNanos)
                && newestNanos - overdue.deadlineNanos < overdue.timeoutNanos / 2;
    }
}
