package io.daybook.stream.writer;

import io.daybook.base.time.CheckedClock;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.BatchHeader.ProducerFrame;
import io.daybook.stream.record.proto.ProducerEntry;
import io.daybook.stream.record.proto.ProducerResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Which numbered appends the stream has, so that each is stored once. An append is <em>assigned</em> when it has its offsets, and <em>stored</em> when its batch is
 * committed; a later owner learns what was stored from a snapshot in the segment and the frames of the batches behind it. Belongs to the stream's loop.
 */
final class ProducerTable {
    private static final int PRODUCERS_MAX = 10_000;
    private static final long FORGET_MILLIS = Duration.ofDays(7).toMillis(); // after that long without an append
    private static final long SPARE_MILLIS = Duration.ofMinutes(5).toMillis(); // so long even if the table is full
    private static final int RESULTS = 8; // of which the offsets are kept

    private final Map<Long, Producer> producers = new LinkedHashMap<>();
    private final CheckedClock clock;
    private long latestId;
    private @Nullable Producer latest; // one of the producers: most appends are by the same as the last

    ProducerTable(CheckedClock clock) {
        this.clock = clock;
    }

    /** Consecutive appends of as many records each, at consecutive offsets. */
    private static final class Run {
        private final long sequence;
        private final long offset;
        private final int records; // of each
        private long appends = 1;

        Run(long sequence, long offset, int records) {
            this.sequence = sequence;
            this.offset = offset;
            this.records = records;
        }

        boolean goesOnWith(long nextSequence, long nextOffset, int count) {
            return count == records && nextSequence == sequence + appends && nextOffset == offset + appends * records;
        }
    }

    private static final class Producer {
        private final int epoch;
        private @Nullable Producer before; // the incarnation before, until something of this one is stored
        private long assigned = -1;
        private long stored = -1;
        private long usedMillis; // when something of it was last stored
        private final ArrayDeque<Run> runs = new ArrayDeque<>(2);

        Producer(int epoch, @Nullable Producer before) {
            this.epoch = epoch;
            this.before = before;
        }

        void assign(long sequence, long offset, int count) {
            assigned = sequence;
            Run last = runs.peekLast();
            if (last != null && last.goesOnWith(sequence, offset, count)) {
                last.appends++;
                return;
            }
            while (!runs.isEmpty() && runs.getFirst().sequence + runs.getFirst().appends <= stored - RESULTS) {
                runs.removeFirst();
            }
            runs.add(new Run(sequence, offset, count));
        }

        @Nullable
        AppendResult result(long sequence) {
            for (Run run : runs) {
                if (sequence >= run.sequence && sequence < run.sequence + run.appends) {
                    long first = run.offset + (sequence - run.sequence) * run.records;
                    return new AppendResult(first, first + run.records - 1, 0, true);
                }
            }
            return null;
        }
    }

    private @Nullable Producer find(long id) {
        if (latest == null || latestId != id) {
            latest = producers.get(id);
            latestId = id;
        }
        return latest;
    }

    // ---- appends

    /** Why an append with this number may not be taken, or null: it is the next one, or one of those that are known. */
    @Nullable
    StreamException refusal(ProducerSequence number, String stream) {
        Producer known = find(number.producer());
        if (known == null) {
            if (number.sequence() > 0) {
                return new StreamException.UnknownProducer(
                        "stream %s knows no producer %d, whose append %d should follow others; find out what the stream has, and begin a new epoch at sequence 0"
                                .formatted(stream, number.producer(), number.sequence()));
            }
            return producers.size() < PRODUCERS_MAX || forgetOne(clock.earliestMillis())
                    ? null
                    : new StreamException.LimitExceeded(
                            "stream %s has %d producers that appended lately and takes no more"
                                    .formatted(stream, PRODUCERS_MAX));
        }
        if (number.epoch() < known.epoch) {
            return new StreamException.ProducerFenced(
                    "producer %d of stream %s has begun epoch %d, which ended epoch %d"
                            .formatted(number.producer(), stream, known.epoch, number.epoch()));
        }
        long expected = number.epoch() > known.epoch ? 0 : known.assigned + 1;
        return number.sequence() <= expected
                ? null
                : new StreamException.SequenceGap(
                        expected,
                        "producer %d of stream %s appends number %d, but number %d comes next"
                                .formatted(number.producer(), stream, number.sequence(), expected));
    }

    /** Where an append that was taken before has gone, or null if it is new; only where {@link #refusal} has none. */
    @Nullable
    AppendResult known(ProducerSequence number) {
        Producer producer = find(number.producer());
        if (producer == null || number.epoch() > producer.epoch || number.sequence() > producer.assigned) {
            return null;
        }
        AppendResult result = producer.result(number.sequence());
        return result == null ? new AppendResult(-1, -1, 0, true) : result;
    }

    /** A new append has got its offsets. */
    void assign(ProducerSequence number, long offset, int records) {
        Producer producer = find(number.producer());
        if (producer == null || number.epoch() > producer.epoch) {
            producer = new Producer(number.epoch(), producer);
            producers.put(number.producer(), producer);
            latest = producer;
        }
        producer.assign(number.sequence(), offset, records);
    }

    /** Sequence of the producer's last append that is in the stream, or −1. */
    long lastStored(long producer) {
        Producer known = find(producer);
        return known == null ? -1 : known.stored;
    }

    // ---- batches

    /** A batch whose appends were assigned here is committed. */
    void stored(BatchHeader header) {
        if (!header.frames().isEmpty()) {
            stored(header, clock.latestMillis());
        }
    }

    private void stored(BatchHeader header, long usedMillis) {
        for (ProducerFrame frame : header.frames()) {
            Producer producer = find(frame.producerId());
            while (producer != null && producer.epoch > frame.producerEpoch()) {
                producer = producer.before;
            }
            if (producer != null) {
                producer.stored = last(header, frame);
                producer.usedMillis = usedMillis;
                producer.before = null;
            }
        }
    }

    /** A batch that an earlier owner stored. */
    void replay(BatchHeader header) {
        for (ProducerFrame frame : header.frames()) {
            int each = header.singles() ? 1 : frame.recordCount();
            for (int i = 0; i < frame.recordCount() / each; i++) {
                assign(
                        new ProducerSequence(frame.producerId(), frame.producerEpoch(), frame.sequence() + i),
                        header.baseOffset() + frame.firstRecordIndex() + i,
                        each);
            }
        }
        stored(header, plausible(header.timestamp()));
    }

    /** Treats a time from an unchecked clock as recent, because that clock may have been far behind. */
    private long plausible(long uncheckedMillis) {
        long now = clock.latestMillis();
        return Math.max(now - SPARE_MILLIS, Math.min(now, uncheckedMillis));
    }

    private static long last(BatchHeader header, ProducerFrame frame) {
        return frame.sequence() + (header.singles() ? frame.recordCount() - 1 : 0);
    }

    // ---- snapshots

    /** What {@link #snapshot} wrote. */
    void load(List<ProducerEntry> entries) {
        producers.clear();
        latest = null;
        for (ProducerEntry entry : entries) {
            Producer producer = new Producer(entry.getEpoch(), null);
            producer.usedMillis = entry.getChecked()
                    ? Math.min(entry.getLastUsedMs(), clock.latestMillis())
                    : plausible(entry.getLastUsedMs());
            for (ProducerResult result : entry.getRecentList()) {
                producer.assign(result.getSequence(), result.getFirstOffset(), result.getCount());
            }
            producer.assigned = entry.getCommittedSequence();
            producer.stored = entry.getCommittedSequence();
            producers.put(entry.getId(), producer);
        }
    }

    boolean isEmpty() {
        return producers.isEmpty();
    }

    /**
     * The table as it is behind what is stored and {@code sent}, which will be stored before the snapshot. Producers that were idle for too long are forgotten.
     */
    List<ProducerEntry> snapshot(Iterable<BatchHeader> sent) {
        if (producers.isEmpty()) {
            return List.of();
        }
        latest = null; // it may be forgotten
        long nowMillis = clock.earliestMillis();
        Map<Long, ProducerSequence> ahead = new LinkedHashMap<>();
        for (BatchHeader header : sent) {
            for (ProducerFrame frame : header.frames()) {
                ahead.put(
                        frame.producerId(),
                        new ProducerSequence(frame.producerId(), frame.producerEpoch(), last(header, frame)));
            }
        }
        List<ProducerEntry> entries = new ArrayList<>(producers.size());
        for (Iterator<Map.Entry<Long, Producer>> all = producers.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Long, Producer> each = all.next();
            Producer producer = each.getValue();
            ProducerSequence last = ahead.get(each.getKey());
            if (last == null
                    && producer.assigned == producer.stored
                    && nowMillis - producer.usedMillis > FORGET_MILLIS) {
                all.remove();
                continue;
            }
            int epoch = last == null ? Integer.MAX_VALUE : last.epoch();
            while (producer != null && (producer.epoch > epoch || last == null && producer.stored < 0)) {
                producer = producer.before; // nothing of the later incarnation comes before the snapshot
            }
            if (producer != null) {
                entries.add(
                        last == null
                                ? entry(each.getKey(), producer, producer.stored, producer.usedMillis)
                                : entry(each.getKey(), producer, last.sequence(), clock.latestMillis()));
            }
        }
        entries.sort(Comparator.comparingLong(ProducerEntry::getId));
        return entries;
    }

    private static ProducerEntry entry(long id, Producer producer, long last, long usedMillis) {
        ProducerEntry.Builder entry = ProducerEntry.newBuilder()
                .setId(id)
                .setEpoch(producer.epoch)
                .setCommittedSequence(last)
                .setLastUsedMs(usedMillis)
                .setChecked(true);
        for (long sequence = Math.max(0, last - RESULTS + 1); sequence <= last; sequence++) {
            AppendResult result = producer.result(sequence);
            if (result != null) {
                entry.addRecent(ProducerResult.newBuilder()
                        .setSequence(sequence)
                        .setFirstOffset(result.firstOffset())
                        .setCount((int) (result.lastOffset() - result.firstOffset() + 1)));
            }
        }
        return entry.build();
    }

    /** Makes room for another producer at the cost of the one that was idle longest, if that was long enough. */
    private boolean forgetOne(long nowMillis) {
        latest = null;
        return producers.entrySet().stream()
                .filter(each -> each.getValue().assigned == each.getValue().stored)
                .min(Comparator.comparingLong(each -> each.getValue().usedMillis))
                .filter(idle -> nowMillis - idle.getValue().usedMillis >= SPARE_MILLIS)
                .map(idle -> producers.remove(idle.getKey()) != null)
                .orElse(false);
    }
}
