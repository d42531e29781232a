package io.daybook.sim.stream;

import io.daybook.stream.Gap;
import io.daybook.stream.ReadRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the users of one stream did and saw, and whether a stream can have done that: {@link #check} compares it with a full read at the end. The numbers are those of
 * docs/protocol.md, "Streams". One thread.
 */
final class StreamHistory {
    private final List<Append> appends = new ArrayList<>();
    private final List<Reading> readings = new ArrayList<>();
    private final List<Long> heads = new ArrayList<>();

    /** One append request; a numbered one may be handed in several times. */
    static final class Append {
        private final List<String> payloads;
        private final long invoked;
        private final @Nullable String producer;
        private final long sequence;

        private long returned = Long.MAX_VALUE; // with success
        private long offset = -1;
        private long epoch;
        private boolean refusedOnly = true; // whoever failed it said that it is not in
        private int open;
        private @Nullable Boolean resolved; // what a later writer said
        private long doubtful; // where it is, if it is in

        private Append(List<String> payloads, long invoked, @Nullable String producer, long sequence) {
            this.payloads = List.copyOf(payloads);
            this.invoked = invoked;
            this.producer = producer;
            this.sequence = sequence;
        }

        List<String> payloads() {
            return payloads;
        }

        boolean acknowledged() {
            return returned != Long.MAX_VALUE;
        }

        /** It is handed to a writer. */
        void sent() {
            open++;
        }

        /** Its writer says that it is at {@code first}, or nothing about where if that is −1. */
        void acknowledged(long now, long first, long writerEpoch) {
            open--;
            if (!acknowledged()) {
                returned = now;
                epoch = writerEpoch;
            }
            if (first >= 0) {
                require(offset < 0 || offset == first, "SI1", "an append is at offset %d, and at %d", offset, first);
                offset = first;
            }
        }

        void failed(boolean certainlyNotIn) {
            open--;
            refusedOnly &= certainlyNotIn;
        }

        /** A later writer says whether it is in, at {@code place} if so. */
        void resolved(boolean in, long place) {
            resolved = in;
            doubtful = place;
        }

        private boolean truncatedBefore(long head) {
            return doubtful < head;
        }

        /** It was handed to a process that is gone. */
        void abandoned() {
            refusedOnly = false;
        }

        private boolean certainlyNotIn() {
            return !acknowledged() && refusedOnly && open == 0;
        }
    }

    /** What one reader was given, from one start on. */
    static final class Reading {
        private final List<ReadRecord> records = new ArrayList<>();
        private long next;

        private Reading(long from) {
            this.next = from;
        }

        void gaps(List<Gap> gaps) {
            for (Gap gap : gaps) {
                require(gap.from() == next, "SI3", "a gap begins at offset %d, behind %d", gap.from(), next);
                require(gap.reason() == Gap.Reason.TRUNCATED, "SI1", "records are missing: %s", gap);
                next = gap.to();
            }
        }

        void record(ReadRecord record) {
            require(record.offset() == next, "SI3", "offset %d was read where %d was due", record.offset(), next);
            next++;
            records.add(record);
        }
    }

    Append append(List<String> payloads, long now, @Nullable String producer, long sequence) {
        Append append = new Append(payloads, now, producer, sequence);
        appends.add(append);
        return append;
    }

    Reading reading(long from) {
        Reading reading = new Reading(from);
        readings.add(reading);
        return reading;
    }

    /** The head as somebody saw it. */
    void head(long offset) {
        require(
                heads.isEmpty() || offset >= heads.get(heads.size() - 1),
                "SI26",
                "the head went back to %d from %s",
                offset,
                heads);
        heads.add(offset);
    }

    // ---- the end

    /** Compares everything with {@code truth}, which is all that can be read in the end. */
    void check(List<ReadRecord> truth) {
        Map<Long, ReadRecord> known = new HashMap<>();
        readings.forEach(reading -> agree(known, reading.records));
        agree(known, truth);
        long end = truth.isEmpty() ? 0 : truth.get(truth.size() - 1).offset() + 1;
        long head = truth.isEmpty() ? 0 : truth.get(0).offset();
        Map<String, Long> places = new TreeMap<>(); // payloads are long, and differ at their beginning
        known.forEach((offset, record) -> {
            require(offset < end, "SI5", "offset %d was read, but the stream ends at %d", offset, end);
            Long other = places.put(record.text(), offset);
            require(other == null, "SI8", "%s is at offset %d and at %s", name(record.text()), offset, other);
        });
        ascending(truth);
        Map<String, Append> owners = new TreeMap<>();
        appends.forEach(append -> append.payloads.forEach(payload -> owners.put(payload, append)));
        places.forEach((payload, offset) -> {
            Append append = owners.get(payload);
            require(append != null, "SI2", "nobody appended %s at offset %d", name(payload), offset);
            require(!append.certainlyNotIn(), "SI9", "%s was refused and is at offset %d", name(payload), offset);
        });
        for (Append append : appends) {
            check(append, places, head);
        }
        order(places);
        times();
    }

    /** SI2, SI5: whoever reads an offset reads the same. */
    private static void agree(Map<Long, ReadRecord> known, List<ReadRecord> records) {
        for (ReadRecord record : records) {
            ReadRecord other = known.putIfAbsent(record.offset(), record);
            require(
                    other == null || other.equals(record),
                    "SI2",
                    "offset %d is %s, and was %s",
                    record.offset(),
                    name(record.text()),
                    other == null ? "" : name(other.text()));
        }
    }

    private static void ascending(List<ReadRecord> truth) {
        for (int i = 1; i < truth.size(); i++) {
            ReadRecord before = truth.get(i - 1);
            ReadRecord record = truth.get(i);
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

    private static void check(Append append, Map<String, Long> places, long head) {
        Long first = append.acknowledged() && append.offset >= 0 ? append.offset : null;
        for (int i = 0; i < append.payloads.size() && first == null; i++) {
            Long place = places.get(append.payloads.get(i));
            first = place == null ? null : place - i;
        }
        for (int i = 0; i < append.payloads.size() && first != null; i++) {
            Long place = places.get(append.payloads.get(i));
            long due = first + i;
            require(
                    place == null ? due < head : place == due, // what is truncated may have been seen by nobody
                    append.acknowledged() ? "SI1" : "SI4",
                    "%s is at %s, and should be at %d; the head is %d",
                    name(append.payloads.get(i)),
                    place,
                    due,
                    head);
        }
        Boolean told = append.resolved;
        if (told != null) {
            require(told || first == null, "SI9", "%s is in, but a writer said no", name(append.payloads.get(0)));
            require(
                    !told || first != null || append.truncatedBefore(head),
                    "SI9",
                    "%s is not in, but a writer said so",
                    name(append.payloads.get(0)));
        }
    }

    private static String name(String payload) {
        return payload.substring(0, Math.min(12, payload.length()));
    }

    /** SI8: the appends of a producer are in their order, without a hole. */
    private void order(Map<String, Long> places) {
        Map<String, Append> last = new HashMap<>();
        for (Append append : appends) {
            Long place = places.get(append.payloads.get(0));
            if (append.producer == null || place == null) {
                continue;
            }
            Append before = last.put(append.producer, append);
            if (before != null) {
                require(
                        append.sequence > before.sequence && place > places.get(before.payloads.get(0)),
                        "SI8",
                        "%s of producer %s is before its predecessor",
                        name(append.payloads.get(0)),
                        append.producer);
            }
        }
    }

    /** SI14 and real time: what began after something else was acknowledged has a larger offset, and no smaller epoch. */
    private void times() {
        List<Append> sorted = new ArrayList<>(appends.stream()
                .filter(append -> append.acknowledged() && append.offset >= 0)
                .toList());
        sorted.sort((a, b) -> Long.compare(b.offset, a.offset));
        long returned = Long.MAX_VALUE;
        long epoch = Long.MAX_VALUE;
        for (Append append : sorted) { // from the end to the beginning
            require(
                    append.invoked <= returned,
                    "SI18",
                    "%s was handed in after a record behind it was acknowledged",
                    name(append.payloads.get(0)));
            if (append.producer == null) { // others may be acknowledged by a later owner than stored them
                require(append.epoch <= epoch, "SI14", "epoch %d acknowledged behind epoch %d", epoch, append.epoch);
                epoch = append.epoch;
            }
            returned = Math.min(returned, append.returned);
        }
    }

    static void require(boolean ok, String invariant, String what, @Nullable Object... values) {
        if (!ok) {
            throw new AssertionError(invariant + " is broken: " + what.formatted(values));
        }
    }
}
