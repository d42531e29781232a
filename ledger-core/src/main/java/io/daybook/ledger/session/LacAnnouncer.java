package io.daybook.ledger.session;

import io.daybook.base.exec.Loop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a writer sends an explicit LAC (last add confirmed) to its bookies. Each entry normally carries the LAC,
 * so an explicit LAC is needed only when no further entry follows (R63b).
 *
 * <p>The LAC is sent at the end of a loop pass in which the writer became idle, and at most once per 200 µs. If many
 * writers on the loop want to send at the same time, {@link RateLimiter} delays some of them.
 *
 * <p>Thread safety: confined to the writer's loop.
 */
public final class LacAnnouncer {
    private static final long MIN_INTERVAL_NANOS = 200_000;

    private final Loop loop;
    private final RateLimiter limiter;
    private final LongConsumer send;
    private final Runnable passEnd = this::onPassEnd;
    private final Runnable deferredSend = this::onDeferredSend;

    private long announced = -1;
    private long lastSentNanos;
    private boolean everSent;
    private Loop.@Nullable Timer timer;
    // Whether a callback is scheduled for the end of the pass or with the rate limiter.
    private boolean scheduled;
    private long latest = -1;
    private boolean idle;
    private boolean stopped;

    public LacAnnouncer(Loop loop, RateLimiter limiter, LongConsumer send) {
        this.loop = loop;
        this.limiter = limiter;
        this.send = send;
    }

    /** Records the writer's state after an event: its LAC, and whether no append is queued or in flight. */
    public void update(long lastAddConfirmed, boolean nothingInFlight) {
        latest = lastAddConfirmed;
        idle = nothingInFlight;
        if (timer == null && !scheduled && isDue()) {
            scheduled = true;
            loop.afterPass(passEnd);
        }
    }

    /** Returns the LAC that was sent last, or -1 if there is none. */
    public long announced() {
        return announced;
    }

    /** Checks again before sending, because a callback in this pass may have appended an entry that carries the LAC. */
    private void onPassEnd() {
        scheduled = false;
        if (!isDue()) {
            return;
        }
        long wait = everSent ? lastSentNanos + MIN_INTERVAL_NANOS - loop.clock().nanos() : 0;
        if (wait > 0) {
            timer = loop.schedule(wait, this::onIntervalElapsed);
        } else if (limiter.tryAcquire()) {
            announce();
        } else {
            scheduled = true;
            limiter.defer(deferredSend);
        }
    }

    private boolean isDue() {
        return idle && latest > announced && !stopped;
    }

    /** Sends the LAC now if it has advanced, even if the writer is not idle. The first call also sends a LAC of -1. */
    public void announceNow() {
        if ((latest > announced || !everSent) && !stopped) {
            announce();
        }
    }

    public void stop() {
        stopped = true;
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    private void onIntervalElapsed() {
        timer = null;
        update(latest, idle);
    }

    private void onDeferredSend() {
        scheduled = false;
        if (isDue()) {
            announce();
        }
    }

    private void announce() {
        announced = latest;
        everSent = true;
        lastSentNanos = loop.clock().nanos();
        send.accept(latest);
    }

    /**
     * Limits the explicit LAC updates of all writers on one loop (R63b). A few are sent immediately. When many writers
     * become idle at the same time, the rest wait for a millisecond, because most will have appended an entry that
     * carries the LAC by then. Confined to the loop.
     */
    public static final class RateLimiter {
        /**
         * The number of updates that are sent immediately in each period. A single writer never reaches this limit
         * (R63b).
         */
        public static final int IMMEDIATE_PER_PERIOD = 4;

        private static final long PERIOD_NANOS = 200_000;

        /**
         * The delay of the updates above that limit. This delay plus a writer's minimum interval stays below 2 ms,
         * which is the target time for making the last entry visible to readers.
         */
        static final long WAIT_NANOS = 1_000_000;

        private final Loop loop;
        // The delayed updates, at most one per writer.
        private List<Runnable> waiting = new ArrayList<>();
        private long periodStartNanos;
        // The number of updates sent in the current period.
        private int sent;

        public RateLimiter(Loop loop) {
            this.loop = loop;
        }

        /** Takes a permit to send an update now. If this returns false, the caller must use {@link #defer}. */
        boolean tryAcquire() {
            long nowNanos = loop.clock().nanos();
            if (sent == 0 || nowNanos - periodStartNanos >= PERIOD_NANOS) {
                periodStartNanos = nowNanos;
                sent = 0;
            }
            if (sent == IMMEDIATE_PER_PERIOD) {
                return false;
            }
            sent++;
            return true;
        }

        /** Runs {@code update} within a millisecond. */
        void defer(Runnable update) {
            waiting.add(update);
            if (waiting.size() == 1) {
                loop.schedule(WAIT_NANOS, this::runDeferred);
            }
        }

        private void runDeferred() {
            List<Runnable> due = waiting;
            waiting = new ArrayList<>(due.size());
            due.forEach(Runnable::run);
        }
    }
}
