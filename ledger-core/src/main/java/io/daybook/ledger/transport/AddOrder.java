package io.daybook.ledger.transport;

import io.daybook.base.exec.Loop;

/**
 * Decides whether an add that has passed its deadline is lost or only queued at an overloaded bookie. An overloaded
 * bookie responds late but steadily, roughly in request order. Replacing it would only move the load to another bookie,
 * so such adds get more time.
 *
 * <p>Thread safety: confined to the connection's loop.
 */
final class AddOrder {
    private final Silence silence;
    // The latest deadline among the adds that have received a response.
    private long newestNanos;

    AddOrder(Loop loop) {
        this.silence = new Silence(loop);
        this.newestNanos = loop.clock().nanos();
    }

    /** Records a response to {@code add}. */
    void answered(Pending add) {
        silence.heard();
        if (add.deadlineNanos - newestNanos > 0) {
            newestNanos = add.deadlineNanos;
        }
    }

    /**
     * Returns whether an overdue request may still get a response. That requires that it is an add, that the bookie has
     * responded to other adds within the timeout, and that none of those was sent more than half a timeout after it.
     * The tolerance is needed because the journals of one bookie run at different speeds.
     */
    boolean stillToCome(Pending late, long nowNanos) {
        return late.addBytes() > 0
                && !silence.lasted(late.timeoutNanos, nowNanos)
                && newestNanos - late.deadlineNanos < late.timeoutNanos / 2;
    }
}
