package io.daybook.ledger.transport;

import io.daybook.base.exec.Loop;

/**
 * Decides whether a request that has passed its deadline is lost or only queued behind others. An overloaded bookie
 * responds late but steadily, roughly in request order, and an overloaded client takes responses from its socket in the
 * same way. Replacing the bookie or repeating the request would only add load, so such requests get more time.
 *
 * <p>Thread safety: confined to the connection's loop.
 */
final class ResponseProgress {
    private final ReceiveIdleTimer idleTimer;
    // When the latest of the requests that have received a response was started.
    private long latestStartNanos;
    private boolean responded;

    ResponseProgress(Loop loop) {
        this.idleTimer = new ReceiveIdleTimer(loop);
        this.latestStartNanos = loop.clock().nanos();
    }

    /** Records a response to {@code request}. */
    void onResponse(Pending request) {
        responded = true;
        idleTimer.onFrame();
        if (request.startNanos() - latestStartNanos > 0) {
            latestStartNanos = request.startNanos();
        }
    }

    /**
     * Returns whether an overdue request may still get a response. Both of these must hold:
     *
     * <ul>
     *   <li>A response was recorded within the timeout.
     *   <li>No recorded request was sent more than half a timeout after the overdue one. This tolerance is needed
     *       because the journals and disks of one bookie run at different speeds.
     * </ul>
     */
    boolean mayStillComplete(Pending overdue, long nowNanos) {
        return responded
                && !idleTimer.idleFor(overdue.timeoutNanos, nowNanos)
                && latestStartNanos - overdue.startNanos() < overdue.timeoutNanos / 2;
    }
}
