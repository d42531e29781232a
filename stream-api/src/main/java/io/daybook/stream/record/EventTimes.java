package io.daybook.stream.record;

import io.daybook.stream.LogRecord;

/** Accumulates the event times of records, to compute the largest event time of their batch. Not thread-safe. */
final class EventTimes {
    private long max = LogRecord.NO_EVENT_TIME;
    // Whether a record has no event time. Such a record counts with its timestamp, which is not known until it is sent.
    private boolean missing;

    /** Adds one record, whose event time may be {@link LogRecord#NO_EVENT_TIME}. */
    void add(long eventTime) {
        max = Math.max(max, eventTime);
        missing |= eventTime == LogRecord.NO_EVENT_TIME;
    }

    void add(EventTimes other) {
        max = Math.max(max, other.max);
        missing |= other.missing;
    }

    /** Returns whether any record has an event time. */
    boolean any() {
        return max != LogRecord.NO_EVENT_TIME;
    }

    /** Returns the largest event time of the stream after a batch that has these records and {@code stamp}. */
    long maxAfter(BatchStamp stamp) {
        return Math.max(stamp.maxEventTime(), missing ? Math.max(max, stamp.timestamp()) : max);
    }
}
