package io.daybook.sim.stream;

import io.daybook.stream.Gap;
import io.daybook.stream.ReadRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records the operations of all clients of one stream and their results. At the end of a run, {@link #check} compares
 * this history with a full read of the stream. The invariant numbers refer to "Streams" in docs/internals/protocol.md.
 *
 * <p>This class is not thread-safe.
 */
final class StreamHistory {
    private final List<Append> appends = new ArrayList<>();
    private final List<ReaderHistory> readings = new ArrayList<>();
    private final List<Long> heads = new ArrayList<>();

    /** One append request. An append with a producer sequence may be sent several times. */
    static final class Append {
        private final List<String> payloads;
        private final long startedAt;
        private final @Nullable String producer;
        private final long sequence;

        // The time of the first successful response.
        private long acknowledgedAt = Long.MAX_VALUE;
        private long offset = -1;
        private long epoch;
        // True as long as every failure has reported that the append was not stored.
        private boolean alwaysRejected = true;
        private int inFlight;
        // Whether a later writer reported the append as stored, or null if none was asked.
        private @Nullable Boolean reportedStored;
        // For an append with an unknown outcome: its offset, if it was stored.
        private long offsetIfStored;

        private Append(List<String> payloads, long startedAt, @Nullable String producer, long sequence) {
            this.payloads = List.copyOf(payloads);
            this.startedAt = startedAt;
            this.producer = producer;
            this.sequence = sequence;
        }

        List<String> payloads() {
            return payloads;
        }

        boolean acknowledged() {
            return acknowledgedAt != Long.MAX_VALUE;
        }

        /** Records that the append was passed to a writer. */
        void sent() {
            inFlight++;
        }

        /** Records an acknowledgement with the offset {@code first}, which is -1 if the writer did not report one. */
        void acknowledged(long now, long first, long writerEpoch) {
            inFlight--;
            if (!acknowledged()) {
                acknowledgedAt = now;
                epoch = writerEpoch;
            }
            if (first >= 0) {
                require(offset < 0 || offset == first, "SI1", "an append is at offset %d, and at %d", offset, first);
                offset = first;
            }
        }

        void failed(boolean certainlyNotStored) {
            inFlight--;
            alwaysRejected &= certainlyNotStored;
        }

        /** Records a later writer's verdict on whether the append was stored at {@code attemptOffset}. */
        void resolved(boolean stored, long attemptOffset) {
            reportedStored = stored;
            offsetIfStored = attemptOffset;
        }

        private boolean truncatedBefore(long head) {
            return offsetIfStored < head;
        }

        /** Records that the appending process died, so the outcome is unknown. */
        void abandoned() {
            alwaysRejected = false;
        }

        private boolean certainlyNotStored() {
            return !acknowledged() && alwaysRejected && inFlight == 0;
        }
    }

    /** The records that one reader received. */
    static final class ReaderHistory {
        private final List<ReadRecord> records = new ArrayList<>();
        private long next;

        private ReaderHistory(long from) {
            this.next = from;
        }

        void gaps(List<Gap> gaps) {
            for (Gap gap : gaps) {
                require(gap.from() == next, "SI3", "a gap begins at offset %d instead of %d", gap.from(), next);
                require(gap.reason() == Gap.Reason.TRUNCATED, "SI1", "records are missing: %s", gap);
                next = gap.to();
            }
        }

        void record(ReadRecord record) {
            require(record.offset() == next, "SI3", "offset %d was read where %d was expected", record.offset(), next);
            next++;
            records.add(record);
        }
    }

    Append append(List<String> payloads, long now, @Nullable String producer, long sequence) {
        Append append = new Append(payloads, now, producer, sequence);
        appends.add(append);
        return append;
    }

    ReaderHistory reading(long from) {
        ReaderHistory reading = new ReaderHistory(from);
        readings.add(reading);
        return reading;
    }

    /** Records an observed head offset, and checks that the head never moves backwards. */
    void head(long offset) {
        require(
                heads.isEmpty() || offset >= heads.getLast(),
                "SI26",
                "the head went back to %d from %s",
                offset,
                heads);
        heads.add(offset);
    }

    // ---- final checks

    /** Checks the whole history against {@code finalRecords}, the result of a full read at the end of the run. */
    void check(List<ReadRecord> finalRecords) {
        Map<Long, ReadRecord> known = new HashMap<>();
        readings.forEach(reading -> checkAgreement(known, reading.records));
        checkAgreement(known, finalRecords);
        long end = finalRecords.isEmpty() ? 0 : finalRecords.getLast().offset() + 1;
        long head = finalRecords.isEmpty() ? 0 : finalRecords.get(0).offset();
        // A TreeMap is faster than hashing here, because the payloads are long and differ in their first characters.
        Map<String, Long> offsets = new TreeMap<>();
        known.forEach((offset, record) -> {
            require(offset < end, "SI5", "offset %d was read, but the stream ends at %d", offset, end);
            Long other = offsets.put(record.text(), offset);
            require(other == null, "SI8", "%s is at offset %d and at %s", abbreviate(record.text()), offset, other);
        });
        checkAscending(finalRecords);
        Map<String, Append> appendByPayload = new TreeMap<>();
        appends.forEach(append -> append.payloads.forEach(payload -> appendByPayload.put(payload, append)));
        offsets.forEach((payload, offset) -> {
            Append append = appendByPayload.get(payload);
            if (append == null) {
                throw violation("SI2", "no client appended %s, which is at offset %d", abbreviate(payload), offset);
            }
            require(
                    !append.certainlyNotStored(),
                    "SI9",
                    "%s was rejected but is at offset %d",
                    abbreviate(payload),
                    offset);
        });
        for (Append append : appends) {
            check(append, offsets, head);
        }
        checkProducerOrder(offsets);
        checkRealTimeOrder();
    }

    /** Checks that all readers see the same record at each offset (SI2, SI5). */
    private static void checkAgreement(Map<Long, ReadRecord> known, List<ReadRecord> records) {
        for (ReadRecord record : records) {
            ReadRecord other = known.putIfAbsent(record.offset(), record);
            require(
                    other == null || other.equals(record),
                    "SI2",
                    "offset %d was read as both %s and %s",
                    record.offset(),
                    abbreviate(record.text()),
                    other == null ? "" : abbreviate(other.text()));
        }
    }

    private static void checkAscending(List<ReadRecord> finalRecords) {
        for (int i = 1; i < finalRecords.size(); i++) {
            ReadRecord before = finalRecords.get(i - 1);
            ReadRecord record = finalRecords.get(i);
            require(
                    record.offset() == before.offset() + 1,
                    "SI3",
                    "offset %d follows %d",
                    record.offset(),
                    before.offset());
            require(
                    record.timestamp() >= before.timestamp() && record.txid() >= before.txid(),
                    "SI6",
                    "time or txid goes back at offset %d",
                    record.offset());
        }
    }

    private static void check(Append append, Map<String, Long> offsets, long head) {
        Long first = append.acknowledged() && append.offset >= 0 ? append.offset : null;
        for (int i = 0; i < append.payloads.size() && first == null; i++) {
            Long foundOffset = offsets.get(append.payloads.get(i));
            first = foundOffset == null ? null : foundOffset - i;
        }
        for (int i = 0; i < append.payloads.size() && first != null; i++) {
            Long foundOffset = offsets.get(append.payloads.get(i));
            long expectedOffset = first + i;
            // A truncated record may never have been read.
            require(
                    foundOffset == null ? expectedOffset < head : foundOffset == expectedOffset,
                    append.acknowledged() ? "SI1" : "SI4",
                    "%s is at %s, and should be at %d; the head is %d",
                    abbreviate(append.payloads.get(i)),
                    foundOffset,
                    expectedOffset,
                    head);
        }
        Boolean reportedStored = append.reportedStored;
        if (reportedStored != null) {
            require(
                    reportedStored || first == null,
                    "SI9",
                    "%s is stored, but a writer reported that it is not",
                    abbreviate(append.payloads.get(0)));
            require(
                    !reportedStored || first != null || append.truncatedBefore(head),
                    "SI9",
                    "%s is not stored, but a writer reported that it is",
                    abbreviate(append.payloads.get(0)));
        }
    }

    private static String abbreviate(String payload) {
        return payload.substring(0, Math.min(12, payload.length()));
    }

    /** Checks that the appends of each producer are stored in sequence order (SI8). */
    private void checkProducerOrder(Map<String, Long> offsets) {
        Map<String, Append> last = new HashMap<>();
        for (Append append : appends) {
            Long foundOffset = offsets.get(append.payloads.get(0));
            if (append.producer == null || foundOffset == null) {
                continue;
            }
            Append before = last.put(append.producer, append);
            if (before != null) {
                require(
                        append.sequence > before.sequence
                                && foundOffset > Objects.requireNonNull(offsets.get(before.payloads.get(0))),
                        "SI8",
                        "%s of producer %s is before its predecessor",
                        abbreviate(append.payloads.get(0)),
                        append.producer);
            }
        }
    }

    /**
     * Checks real-time order: an append that starts after another was acknowledged has a larger offset (SI18). Also
     * checks that epochs do not decrease with the offset (SI14).
     */
    private void checkRealTimeOrder() {
        List<Append> sorted = new ArrayList<>(appends.stream()
                .filter(append -> append.acknowledged() && append.offset >= 0)
                .toList());
        sorted.sort((a, b) -> Long.compare(b.offset, a.offset));
        long acknowledgedAt = Long.MAX_VALUE;
        long epoch = Long.MAX_VALUE;
        for (Append append : sorted) {
            // The appends are visited in descending offset order.
            require(
                    append.startedAt <= acknowledgedAt,
                    "SI18",
                    "%s was sent after a record with a larger offset was acknowledged",
                    abbreviate(append.payloads.get(0)));
            if (append.producer == null) {
                // A retry with a producer sequence may be acknowledged by a later owner than the one that stored it.
                require(
                        append.epoch <= epoch,
                        "SI14",
                        "epoch %d was acknowledged at a larger offset than epoch %d",
                        epoch,
                        append.epoch);
                epoch = append.epoch;
            }
            acknowledgedAt = Math.min(acknowledgedAt, append.acknowledgedAt);
        }
    }

    static void require(boolean ok, String invariant, String message, @Nullable Object... values) {
        if (!ok) {
            throw violation(invariant, message, values);
        }
    }

    private static AssertionError violation(String invariant, String message, @Nullable Object... values) {
        return new AssertionError(invariant + " is broken: " + message.formatted(values));
    }
}
