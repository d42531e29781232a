package io.daybook.sim.cluster;

import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The expected state of one stream: the appends that were acknowledged, and the deletions that were requested. All
 * times are the simulator's true time, which no simulated process can read.
 */
final class TrackedStream {
    /** An upper bound for the bytes that headers and control records add to one record. */
    private static final int OVERHEAD_BYTES = 400;

    /** The clock error that the product accepts without correction. */
    static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

    private final LogStream handle;
    private Retention retention;
    private final int recordBytes;
    private final boolean eventTimes;
    private final boolean compacted;
    private final SortedMap<String, List<Acknowledgement>> acknowledged = new TreeMap<>();
    private long truncatedBefore;
    private boolean deletionRequested;

    /**
     * The response to one append.
     *
     * @param offset the record's offset, or -1 for a duplicate whose offset the stream no longer knows
     * @param sentNanos the send time of the first request that may have stored the record
     */
    record Acknowledgement(
            String producer, long sequence, long offset, long sentNanos, long receivedNanos, boolean duplicate) {}

    TrackedStream(LogStream handle, StreamConfig config, int recordBytes) {
        this.handle = handle;
        this.retention = config.retention();
        this.eventTimes = config.eventTimes();
        this.compacted = config.compaction().enabled();
        this.recordBytes = recordBytes;
    }

    LogStream handle() {
        return handle;
    }

    Retention retention() {
        return retention;
    }

    /** Returns the content of a record. It depends only on the arguments, like a line of an imported file. */
    String payload(String producer, long sequence) {
        return producer + " " + sequence + " " + "x".repeat(recordBytes);
    }

    LogRecord record(String producer, long sequence) {
        LogRecord record = LogRecord.of(payload(producer, sequence));
        if (compacted) {
            byte[] key = (producer + " " + keyNumber(sequence)).getBytes(StandardCharsets.UTF_8);
            record = isTombstone(sequence)
                    ? LogRecord.tombstone(key).withHeader(RecordHeader.of("id", producer + " " + sequence))
                    : record.withKey(key);
        }
        return eventTimes ? record.withEventTime(eventTime(sequence)) : record;
    }

    boolean isCompacted() {
        return compacted;
    }

    /** Each producer has its own keys. It writes three of them in turn, four times each, and then the next three. */
    private static long keyNumber(long sequence) {
        return sequence / 12 * 3 + sequence % 3;
    }

    private static boolean isTombstone(long sequence) {
        return sequence % 5 == 4;
    }

    /** Returns whether the producer may have sent a later record with the same key. */
    boolean mayBeSuperseded(Acknowledgement record) {
        return sequencesOfKeyFrom(record).count() > 1;
    }

    /** Returns whether this record, or a later one that may have been sent, is a tombstone for its key. */
    boolean mayBeDeleted(Acknowledgement record) {
        return sequencesOfKeyFrom(record).anyMatch(TrackedStream::isTombstone);
    }

    private LongStream sequencesOfKeyFrom(Acknowledgement record) {
        return LongStream.rangeClosed(record.sequence(), nextSequence(record.producer()))
                .filter(sequence -> compacted && keyNumber(sequence) == keyNumber(record.sequence()));
    }

    /** Event times are not in order. */
    private static long eventTime(long sequence) {
        return 1 + sequence * 7_919 % 1_000;
    }

    /** Returns the offset before which a command may have truncated the stream. */
    long truncatedBefore() {
        return truncatedBefore;
    }

    long nextSequence(String producer) {
        return acknowledged.getOrDefault(producer, List.of()).size();
    }

    void add(Acknowledgement acknowledgement) {
        acknowledged
                .computeIfAbsent(acknowledgement.producer(), first -> new ArrayList<>())
                .add(acknowledgement);
    }

    List<Acknowledgement> acknowledgements() {
        return acknowledged.values().stream().flatMap(List::stream).toList();
    }

    /** Returns the offset after the last acknowledged record. */
    long acknowledgedTail() {
        return acknowledgements().stream()
                        .mapToLong(Acknowledgement::offset)
                        .max()
                        .orElse(-1)
                + 1;
    }

    /** Records the retention limit that is about to be set on a stream that had none. */
    void limit(Retention next) {
        retention = next;
    }

    void permitTruncation(long before) {
        truncatedBefore = Math.max(truncatedBefore, before);
    }

    void permitDeletion() {
        deletionRequested = true;
    }

    boolean isDeletionRequested() {
        return deletionRequested;
    }

    /**
     * Returns why the head offset in {@code info} is higher than truncation and retention permit at {@code nowNanos},
     * or null if the head is permitted.
     */
    @Nullable
    String whyHeadIsForbidden(StreamInfo info, long nowNanos) {
        if (info.head() <= truncatedBefore || sizePermits(info) || agePermits(info.head(), nowNanos)) {
            return null;
        }
        return "stream %s has the head %d and the tail %d, but its retention is %s and it was truncated before %d"
                .formatted(handle.id(), info.head(), info.tail(), retention, truncatedBefore);
    }

    private boolean sizePermits(StreamInfo info) {
        long limit = retention.sizeMax().bytes();
        long kept = Math.max(info.tail(), acknowledgedTail()) - info.head();
        // Each segment also has control records, and the reported tail may lag by one record.
        long upperBound = (kept + 1 + info.segments().size()) * OVERHEAD_BYTES + (kept + 1) * recordBytes;
        return limit > 0 && upperBound >= limit;
    }

    private boolean agePermits(long head, long nowNanos) {
        long cutoff = nowNanos - retention.ageMax().minus(CLOCK_TOLERANCE).toNanos();
        return !retention.ageMax().isZero()
                && acknowledgements().stream()
                        .filter(each -> each.offset() >= truncatedBefore && each.offset() < head)
                        .allMatch(each -> each.sentNanos() <= cutoff);
    }

    @Override
    public String toString() {
        return "stream " + handle.id();
    }
}
