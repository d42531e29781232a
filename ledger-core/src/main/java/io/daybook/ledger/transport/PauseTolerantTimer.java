package io.daybook.ledger.transport;

import io.daybook.base.exec.Loop;
import java.util.concurrent.TimeUnit;

/**
 * A timer for request timeouts that does not blame a peer for a pause of this process. A timer that runs late shows that
 * the loop was paused or overloaded, so requests may be unsent and responses unread. The task is then postponed. An
 * additional check shortly before the deadline detects a pause that ends just in time.
 *
 * <p>Thread safety: confined to its loop.
 */
final class PauseTolerantTimer implements Loop.Timer {
    /** A timer that is later than this indicates a pause. */
    private static final long LATENESS_MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** How long the loop runs between a pause and the task. */
    private static final long CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Requests must also time out on a loop that is always late. */
    private static final int POSTPONEMENTS_MAX = 4;

    private final Loop loop;
    private final long deadlineNanos;
    private final Runnable task;
    private Loop.Timer timer;
    private long dueNanos;
    private int postponements;

    PauseTolerantTimer(Loop loop, long deadlineNanos, Runnable task) {
        this.loop = loop;
        this.deadlineNanos = deadlineNanos;
        this.task = task;
        boolean distant = deadlineNanos - loop.clock().nanos() > CATCH_UP_NANOS;
        this.timer = checkAt(distant ? deadlineNanos - CATCH_UP_NANOS : deadlineNanos);
    }

    private Loop.Timer checkAt(long nanos) {
        dueNanos = nanos;
        return loop.schedule(Math.max(0, dueNanos - loop.clock().nanos()), this::check);
    }

    private void check() {
        if (isLate() && postponements < POSTPONEMENTS_MAX) {
            postponements++;
            timer = checkAt(loop.clock().nanos() + CATCH_UP_NANOS);
        } else if (deadlineNanos - dueNanos > 0) {
            timer = checkAt(deadlineNanos);
        } else {
            task.run();
        }
    }

    /** Returns whether the loop is known to have paused since this timer was started. */
    boolean hasSeenPause() {
        return postponements > 0 || isLate();
    }

    private boolean isLate() {
        return loop.clock().nanos() - dueNanos > LATENESS_MAX_NANOS;
    }

    @Override
    public void cancel() {
        timer.cancel();
    }
}
