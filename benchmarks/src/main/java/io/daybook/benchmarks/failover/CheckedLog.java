package io.daybook.benchmarks.failover;

import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.load.VerificationException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * Tracks and verifies one stream or partition with one writer and at most one consumer. A record's content is derived
 * from its offset, so a lost, duplicated or reordered record causes a {@link VerificationException}.
 *
 * <p>Thread safety: the writer, the reader and the committer may each have a thread, and any thread may read the state.
 */
public final class CheckedLog {
    private static final int RECORD_BYTES = 100;

    final PauseMeter appends;
    final PauseMeter deliveries;
    final PauseMeter commits;

    private final String name;
    private final boolean consumed;
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong retries = new AtomicLong();
    private volatile long acknowledged;
    private volatile long delivered;
    private volatile long committed;

    CheckedLog(String name, boolean consumed, Clock clock) {
        this.name = name;
        this.consumed = consumed;
        this.appends = new PauseMeter(clock);
        this.deliveries = new PauseMeter(clock);
        this.commits = new PauseMeter(clock);
    }

    /** Returns logs with the names {@code prefix-0}, {@code prefix-1}, etc. */
    static List<CheckedLog> numbered(String prefix, int count, boolean consumed) {
        return IntStream.range(0, count)
                .mapToObj(number -> new CheckedLog(prefix + "-" + number, consumed, SystemClock.INSTANCE))
                .toList();
    }

    public String name() {
        return name;
    }

    public boolean isConsumed() {
        return consumed;
    }

    /** Returns the record that belongs at an offset. */
    public String record(long offset) {
        String header = name + ":" + offset;
        return header + ".".repeat(RECORD_BYTES - header.length());
    }

    /** Returns the offset of the next record, and counts that record as sent. */
    long nextToSend() {
        return sent.getAndIncrement();
    }

    long sent() {
        return sent.get();
    }

    /** Notes that all sent records are acknowledged. */
    void onAcknowledged() {
        appends.onCompletion();
        acknowledged = sent();
    }

    /** Verifies the next record that the consumer has received. */
    public void onDelivered(long offset, String value) {
        checkRecord(delivered, offset, value);
        deliveries.onCompletion();
        delivered = offset + 1;
    }

    /** Returns the offset after the last delivered record. */
    public long delivered() {
        return delivered;
    }

    /** Notes an acknowledged commit. Only a commit that advances the offset ends the measured commit pause. */
    public void onCommitted(long offset) {
        if (offset > committed) {
            commits.onCompletion();
            committed = offset;
        }
    }

    public long committed() {
        return committed;
    }

    /** Counts a retriable error that reached the application. */
    public void onRetry() {
        retries.incrementAndGet();
    }

    long retries() {
        return retries.get();
    }

    /** Returns the offset before which all records are acknowledged, and committed if there is a consumer. */
    long completed() {
        return consumed ? Math.min(acknowledged, committed) : acknowledged;
    }

    void resetMeasurements() {
        appends.reset();
        deliveries.reset();
        commits.reset();
        retries.set(0);
    }

    /** Verifies that a record is the one that belongs at {@code expectedOffset}. */
    public void checkRecord(long expectedOffset, long offset, String value) {
        check("the offset of the next record", offset, expectedOffset);
        if (!value.equals(record(offset))) {
            throw new VerificationException("record %d of %s is '%s'".formatted(offset, name, value));
        }
    }

    /** Verifies the number of stored records. No append may be in flight. */
    public void checkStored(long records) {
        check("the number of stored records", records, acknowledged);
    }

    /** Verifies the offset that the cluster has stored for the consumer. No commit may be in flight. */
    public void checkCommitted(long offset) {
        check("the committed offset", offset, committed);
    }

    void check(String what, long actual, long expected) {
        if (actual != expected) {
            throw new VerificationException("%s of %s is %d instead of %d".formatted(what, name, actual, expected));
        }
    }

    @Override
    public String toString() {
        return "%s (%d sent, %d acknowledged, %d delivered, %d committed)"
                .formatted(name, sent(), acknowledged, delivered, committed);
    }
}
