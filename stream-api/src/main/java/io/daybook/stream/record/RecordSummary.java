package io.daybook.stream.record;

/** Accumulates what a writer must know about encoded records, so that it need not decode them. Not thread-safe. */
final class RecordSummary {
    private final EventTimes eventTimes = new EventTimes();
    private long contentBytes;
    private long recordBytesMax;
    private boolean nullHeaderValues;
    private boolean allKeyed = true;

    /** Adds one record, whose key, headers and value have {@code bytes} in total. */
    void add(boolean keyed, long bytes, long eventTime, boolean nullHeaderValue) {
        allKeyed &= keyed;
        contentBytes += bytes;
        recordBytesMax = Math.max(recordBytesMax, bytes);
        eventTimes.add(eventTime);
        nullHeaderValues |= nullHeaderValue;
    }

    boolean allKeyed() {
        return allKeyed;
    }

    long contentBytes() {
        return contentBytes;
    }

    int recordBytesMax() {
        return (int) recordBytesMax;
    }

    EventTimes eventTimes() {
        return eventTimes;
    }

    /** Returns whether the records need a batch of format version 2. */
    boolean needsEventTimes() {
        return nullHeaderValues || eventTimes.any();
    }
}
