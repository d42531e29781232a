package io.daybook.proxy.kafka.fetch;

/**
 * Decides how long a response that could be sent waits for the existing records of one partition.
 *
 * <p>A consumer that fetches again immediately loses nothing if those records come with a later response. One that pauses
 * would fall behind. The wait is therefore as long as the consumer's last pause, within limits. A partition whose read
 * has outlasted a wait is not awaited again until it delivers records.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class ReadWait {
    static final long MIN_NANOS = 100_000_000;
    static final long MAX_NANOS = 2_000_000_000;

    /** How long the minimum does not apply to a partition that was late. */
    static final long PROBATION_NANOS = 10_000_000_000L;

    private boolean first = true;
    private boolean stuck;
    private long probationEndNanos;
    private long deadlineNanos;

    /** @param stuck whether the partition is already known to be unavailable */
    ReadWait(long nowNanos, boolean stuck) {
        this.probationEndNanos = nowNanos;
        this.deadlineNanos = nowNanos;
        this.stuck = stuck;
    }

    /** Starts the wait of a fetch that has arrived {@code pauseNanos} after the connection's last response. */
    void start(long nowNanos, long pauseNanos) {
        long minimum = nowNanos - probationEndNanos < 0 ? 0 : MIN_NANOS;
        long wait = first ? MAX_NANOS : Math.min(MAX_NANOS, Math.max(minimum, pauseNanos));
        first = false;
        deadlineNanos = nowNanos + (stuck ? 0 : wait);
    }

    long remainingNanos(long nowNanos) {
        return Math.max(0, deadlineNanos - nowNanos);
    }

    /**
     * Reports that a response is sent without some existing records.
     *
     * @param reading whether a read of them is in flight
     */
    void onIncomplete(long nowNanos, boolean reading) {
        if (remainingNanos(nowNanos) == 0) {
            probationEndNanos = nowNanos + PROBATION_NANOS;
            stuck |= reading;
        }
    }

    /** Reports that the read in flight has delivered records, or was abandoned. */
    void onReadEnded() {
        stuck = false;
    }
}
