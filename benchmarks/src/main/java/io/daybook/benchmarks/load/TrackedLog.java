package io.daybook.benchmarks.load;

/** A log that a benchmark is writing, with the counts of its submitted and acknowledged appends. */
final class TrackedLog {
    /**
     * The limit on appends in flight until every log has been sent its first append. A bookie queries ZooKeeper on the
     * first append to a ledger. With a thousand such queries at once, newly started servers can exceed the client's
     * timeout.
     */
    static final int INITIAL_IN_FLIGHT_MAX = 64;

    private final LoadLog log;
    private final int number;

    // Written only by the appending thread.
    private long submitted;
    // Written only on the log's callback executor.
    private long acknowledged;

    TrackedLog(LoadLog log, int number) {
        this.log = log;
        this.number = number;
    }

    LoadLog log() {
        return log;
    }

    int number() {
        return number;
    }

    void append(Payloads payloads, long token, LoadLog.AppendCallback acks) {
        log.append(payloads, number, submitted++, token, acks);
    }

    /** Counts an acknowledgement, and returns false if it arrived out of order. */
    boolean acknowledge(long position) {
        return position == acknowledged++;
    }

    /** Returns the number of records submitted. Other threads may rely on it only after appending has stopped. */
    long submitted() {
        return submitted;
    }

    /**
     * Returns the number of records acknowledged. Other threads may rely on it only after all appends have completed.
     */
    long acknowledged() {
        return acknowledged;
    }
}
