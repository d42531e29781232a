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
    private long latestDeadlineNanos;

    AddProgress(Loop loop) {
        this.idleTimer = new ReceiveIdleTimer(loop);
        this.latestDeadlineNanos = loop.clock().nanos();
    }

    /** Records a response to {@code add}. */
    void onResponse(Pending add) {
        idleTimer.onFrame();
        if (add.deadlineNanos - latestDeadlineNanos > 0) {
            latestDeadlineNanos = add.deadlineNanos;
        }
    }

    /**
     * Returns whether an overdue request may still get a response. All of these must hold:
     *
     * <ul>
     *   <li>The request is an add.
     *   <li>The bookie has responded to other adds within the timeout.
     *   <li>None of those adds was sent more than half a timeout after the overdue one. This tolerance is needed
     *       because the journals of one bookie run at different speeds.
     * </ul>
     */
    boolean mayStillComplete(Pending overdue, long nowNanos) {
        return overdue.addBytes() > 0
                && !idleTimer.idleFor(overdue.timeoutNanos, nowNanos)
                && latestDeadlineNanos - overdue.deadlineNanos < overdue.timeoutNanos / 2;
    }
}
