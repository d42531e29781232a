package io.daybook.stream.writer;

import io.daybook.base.time.CheckedClock;
import io.daybook.stream.AcceptedLosses;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.BatchHeader.ProducerFrame;
import io.daybook.stream.record.FrameEnd;
import io.daybook.stream.record.RecordParts;
import io.daybook.stream.record.proto.ProducerEntry;
import io.daybook.stream.record.proto.ProducerRange;
import io.daybook.stream.record.proto.ProducerResult;
import io.daybook.stream.record.proto.ProducerRun;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Deduplicates the appends that have a producer sequence number. An append is <em>assigned</em> when it has its
 * offsets, and <em>stored</em> when its batch is committed. A later owner rebuilds the table from a snapshot in the
 * segment and the producer frames of the batches after it.
 *
 * <p>A producer numbers either its appends or, as in Kafka, its records. A numbered record is tracked like an append of
 * one record, and {@link RecentAppends} knows where the real appends of such a producer begin and end.
 *
 * <p>Clients of a proxy use one anonymous producer per writer, and the table cannot distinguish those from named
 * producers. A full table therefore evicts the producers with the fewest appends first. It never evicts a producer that
 * has appended in the last five minutes, because that producer may still retry; it rejects new producers instead.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
public final class ProducerTable {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerTable.class);

    static final int PRODUCERS_MAX = 50_000;

    /** Eviction spares this many of the most recently used producers, and the same number of the most active ones. */
    static final int PROTECTED_PRODUCERS = 10_000;

    /** Eviction sorts the whole table, so each eviction frees space for this many new producers. */
    private static final int EVICTION_BATCH = 1_000;

    private static final long EVICTION_BACKOFF_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long EXPIRY_MILLIS = Duration.ofDays(7).toMillis();
    private static final long RETRY_WINDOW_MILLIS = Duration.ofMinutes(5).toMillis();

    /**
     * How many of a producer's latest {@link Run runs} (groups of consecutive appends) keep their offsets, so that a
     * retry gets its original result. A proxy's client has at most this many requests in flight.
     */
    private static final int RESULTS_PER_PRODUCER = 8;

    /**
     * Replaces {@link #RESULTS_PER_PRODUCER} for a producer that numbers its records. A Kafka producer has at most five
     * appends in flight, and an append spans two runs only if it was stored in part and a retry stored the rest.
     */
    private static final int RUNS_PER_PRODUCER = 5;

    /** Limits the size of a snapshot: only this many producers get their whole runs, besides their last appends. */
    private static final int PRODUCERS_WITH_RUNS_MAX = 1_000;

    private static final Comparator<Producer> EVICTION_ORDER =
            Comparator.comparingLong(Producer::activity).thenComparingLong(producer -> producer.usedMillis);

    private final Map<Long, Producer> producers = new LinkedHashMap<>();
    private final CheckedClock clock;
    private long latestId;
    // A cache of the last lookup, whose key is latestId.
    private @Nullable Producer latest;
    private long evictionNanos;
    private boolean evictionFailed;
    private boolean warnedOfEviction;

    public ProducerTable(CheckedClock clock) {
        this.clock = clock;
    }

    /**
     * Consecutive appends that have the same number of records and consecutive offsets. Storing them as one run saves
     * memory.
     */
    private static final class Run {
        private final long sequence;
        private final long offset;
        // The number of records in each append.
        private final int records;
        private long appends;

        Run(long sequence, long offset, int records, long appends) {
            this.sequence = sequence;
            this.offset = offset;
            this.records = records;
            this.appends = appends;
        }

        boolean continuesWith(long nextSequence, long nextOffset, int count) {
            return count == records && nextSequence == sequence + appends && nextOffset == offset + appends * records;
        }
    }

    private static final class Producer {
        private final int epoch;
        // The state of the producer's previous epoch, which is kept until an append of this epoch is stored.
        private @Nullable Producer before;
        // The lowest record number that is known to be stored. A Kafka producer can start at any number.
        private long start;
        private long assigned = -1;
        private long stored = -1;
        // When an append of this producer was last stored.
        private long usedMillis;
        // Whether the latest append numbered its records.
        private boolean perRecord;
        private final ArrayDeque<Run> runs = new ArrayDeque<>(2);
        private final RecentAppends recentAppends = new RecentAppends();

        Producer(int epoch, @Nullable Producer before) {
            this.epoch = epoch;
            this.before = before;
        }

        /**
         * Returns the number of stored appends, up to a limit. A producer with an epoch above 0 counts as fully active,
         * because it has survived a restart.
         */
        long activity() {
            return epoch > 0 ? RESULTS_PER_PRODUCER : Math.min(stored + 1, RESULTS_PER_PRODUCER);
        }

        boolean isIdleSince(long millis) {
            return assigned == stored && usedMillis <= millis;
        }

        /** Adds {@code appends} consecutive appends of {@code count} records each. */
        void assign(long sequence, long offset, int count, long appends) {
            assigned = sequence + appends - 1;
            Run last = runs.peekLast();
            if (last != null && last.continuesWith(sequence, offset, count)) {
                last.appends += appends;
                return;
            }
            while (!runs.isEmpty() && isOldestRunObsolete()) {
                runs.removeFirst();
            }
            runs.add(new Run(sequence, offset, count, appends));
        }

        private boolean isOldestRunObsolete() {
            int kept = perRecord ? RUNS_PER_PRODUCER : RESULTS_PER_PRODUCER;
            Iterator<Run> oldestFirst = runs.iterator();
            for (int i = 0; i < kept && oldestFirst.hasNext(); i++) {
                oldestFirst.next();
            }
            return oldestFirst.hasNext() && oldestFirst.next().sequence <= stored;
        }

        /** Returns the exclusive end of the run, or of the gap between runs, that contains {@code sequence}. */
        long endOfRange(long sequence) {
            for (Run run : runs) {
                if (sequence < run.sequence + run.appends) {
                    return sequence < run.sequence ? run.sequence : run.sequence + run.appends;
                }
            }
            return assigned + 1;
        }

        /** Returns the offsets of the sequence numbers from {@code sequence} to {@code last}, if one run has them. */
        @Nullable
        AppendResult result(long sequence, long last) {
            for (Run run : runs) {
                if (sequence >= run.sequence && last < run.sequence + run.appends) {
                    long first = run.offset + (sequence - run.sequence) * run.records;
                    return new AppendResult(first, first + (last - sequence + 1) * run.records - 1, 0, true);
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

    /** Restores the high bits of a sequence number that may have wrapped. The other methods expect widened numbers. */
    ProducerSequence widen(ProducerSequence number) {
        Producer state = find(number.producer());
        return number.nearest(state == null || state.epoch != number.epoch() ? 0 : state.assigned + 1);
    }

    /** Returns the last sequence number that an append of {@code records} records takes. */
    private static long lastOf(ProducerSequence number, int records) {
        return number.sequence() + (number.perRecord() ? records - 1 : 0);
    }

    /** Returns why an append must be rejected, or null if it is the next one of its producer or a duplicate. */
    @Nullable
    StreamException refusal(ProducerSequence number, int records, String stream) {
        Producer state = find(number.producer());
        if (state == null) {
            if (number.sequence() > 0) {
                return new StreamException.UnknownProducer(
                        "stream %s does not know producer %d, which sent sequence %d: it is new, has expired or was evicted; check which of its records the stream has, and start a new epoch at sequence 0"
                                .formatted(stream, number.producer(), number.sequence()));
            }
            return producers.size() < PRODUCERS_MAX || evict(stream)
                    ? null
                    : new StreamException.LimitExceeded(
                            "cannot add a producer to stream %s: it has reached its limit of %d, and too few are idle; reuse writers and producer ids, or retry in five minutes"
                                    .formatted(stream, PRODUCERS_MAX));
        }
        if (number.epoch() < state.epoch) {
            return new StreamException.ProducerFenced(
                    "producer %d of stream %s has begun epoch %d, which ended epoch %d"
                            .formatted(number.producer(), stream, state.epoch, number.epoch()));
        }
        long expected = number.epoch() > state.epoch ? 0 : state.assigned + 1;
        return number.sequence() == expected || lastOf(number, records) < expected
                ? null
                : new StreamException.SequenceGap(
                        expected,
                        "producer %d of stream %s appends number %d, but number %d comes next"
                                .formatted(number.producer(), stream, number.sequence(), expected));
    }

    /** Returns why the batch of a Kafka producer must be rejected, or null. {@link RecordParts} has the rules. */
    @Nullable
    StreamException refusal(ProducerSequence number, RecordParts records, String stream) {
        Producer state = find(number.producer());
        if (state == null && records.standing().oldest()) {
            // An unknown producer that will not retry an earlier append may start at any number, so check it as 0.
            return refusal(ProducerSequence.ofRecords(number.producer(), number.epoch(), 0), 1, stream);
        }
        if (state == null || state.epoch != number.epoch() || number.sequence() > state.assigned) {
            return refusal(number, records.size(), stream);
        }
        if (state.start > state.assigned) {
            // The snapshot did not say which record numbers are stored. Do not report a SequenceGap: the client would
            // send the records again in a new epoch, which could store them twice.
            return new StreamException.Invalid(
                    "stream %s no longer knows whether it has stored number %d of producer %d; check the stream before you send these records again"
                            .formatted(stream, number.sequence(), number.producer()));
        }
        long next = state.assigned + 1;
        boolean retry = state.recentAppends.isRetry(number.sequence(), records, next);
        return retry && number.sequence() >= state.start
                ? null
                : new StreamException.SequenceGap(
                        next,
                        "producer %d of stream %s appends %d records at number %d, which repeats none of its last five appends; number %d comes next"
                                .formatted(number.producer(), stream, records.size(), number.sequence(), next));
    }

    /**
     * Returns why an append must be rejected in a stream that may have accepted losses, or null.
     *
     * <p>If the latest appends of a producer were lost, its next number leaves a gap. A native producer learns that the
     * loss is accepted. For librdkafka any gap is fatal, so a Kafka producer counts as unknown instead, and may start
     * at any number with its oldest batch.
     *
     * @param parts the batch of a Kafka producer, or null
     */
    @Nullable
    StreamException refusal(
            ProducerSequence number,
            int records,
            @Nullable RecordParts parts,
            Supplier<AcceptedLosses> losses,
            String stream) {
        StreamException refused = parts == null ? refusal(number, records, stream) : refusal(number, parts, stream);
        if (!(refused instanceof StreamException.SequenceGap gap)
                || number.sequence() <= gap.expected()
                || !isIdleSinceLoss(number.producer(), losses.get())) {
            return refused;
        }
        String message = gap.getMessage() + "; the appends between them may be in an accepted loss";
        if (parts == null) {
            return new StreamException.SequenceGap(gap.expected(), message, true);
        }
        if (!parts.standing().oldest()) {
            // An earlier batch may still be retried, and must then be recognized as a duplicate.
            return new StreamException.UnknownProducer(message);
        }
        producers.remove(number.producer());
        latest = null;
        return refusal(number, parts, stream);
    }

    private boolean isIdleSinceLoss(long producer, AcceptedLosses losses) {
        Producer state = Objects.requireNonNull(find(producer));
        Run last = state.runs.peekLast();
        return state.assigned == state.stored
                && losses.ranges().stream().anyMatch(loss -> last == null || last.offset < loss.to());
    }

    /** Returns whether {@code number} directly follows the last complete append of its producer, if there is one. */
    boolean isBoundary(ProducerSequence number) {
        Producer state = find(number.producer());
        return state == null
                || state.epoch != number.epoch()
                || state.recentAppends.isBoundary(number.sequence(), state.assigned + 1);
    }

    /** Returns how many sequence numbers are assigned, counting from {@code number}. */
    int assignedFrom(ProducerSequence number) {
        Producer state = find(number.producer());
        return state == null || state.epoch != number.epoch()
                ? 0
                : Math.toIntExact(state.assigned + 1 - number.sequence());
    }

    /**
     * Returns the result of the original if the append is a duplicate, and otherwise null. The append must have passed
     * {@link #refusal}.
     */
    @Nullable
    AppendResult findDuplicate(ProducerSequence number, int records) {
        Producer producer = find(number.producer());
        if (producer == null || number.epoch() > producer.epoch || lastOf(number, records) > producer.assigned) {
            return null;
        }
        AppendResult result = producer.result(number.sequence(), lastOf(number, records));
        return result == null ? new AppendResult(-1, -1, 0, true) : result;
    }

    /**
     * Returns the original result if an append of {@link RecordParts} is a duplicate, and otherwise null. If the append
     * was stored in part and a retry stored the rest, the result's offset range can include other producers' records.
     */
    @Nullable
    AppendResult findSplitDuplicate(ProducerSequence number, int records) {
        AppendResult first = findDuplicate(number, 1);
        AppendResult last = findDuplicate(number.next(records - 1), 1);
        if (first == null || last == null) {
            return null;
        }
        return first.firstOffset() < 0 ? first : new AppendResult(first.firstOffset(), last.lastOffset(), 0, true);
    }

    /**
     * Checks a request that combines several appends, of which the first is a duplicate. Returns null if one result
     * describes all of them. Otherwise returns a SequenceGap with the number before which the client must split the
     * request.
     */
    @Nullable
    StreamException overlap(ProducerSequence first, int appends, String stream) {
        long end = Objects.requireNonNull(find(first.producer())).endOfRange(first.sequence());
        return first.sequence() + appends <= end
                ? null
                : new StreamException.SequenceGap(
                        end,
                        "producer %d of stream %s repeats appends that were not stored together; split the request before number %d"
                                .formatted(first.producer(), stream, end));
    }

    /**
     * Returns the original result of a request that combines several appends and was stored in one piece. It is derived
     * from the offset of the last append, and is null if that offset is unknown.
     */
    @Nullable
    AppendResult findWhole(ProducerSequence first, int appends, int records) {
        long last = first.sequence() + appends - 1;
        AppendResult end = Objects.requireNonNull(find(first.producer())).result(last, last);
        return end == null || end.lastOffset() + 1 < records
                ? null
                : new AppendResult(end.lastOffset() + 1 - records, end.lastOffset(), 0, true);
    }

    /** Returns the result of a combined request that has passed {@link #overlap}. */
    AppendResult findDuplicates(ProducerSequence first, int appends) {
        AppendResult result =
                Objects.requireNonNull(find(first.producer())).result(first.sequence(), first.sequence() + appends - 1);
        return result == null ? new AppendResult(-1, -1, 0, true) : result;
    }

    /** Records the offsets of new appends with consecutive sequence numbers, and the given numbers of records. */
    void assign(ProducerSequence first, long offset, List<Integer> appendSizes) {
        assign(first, offset, appendSizes.get(0));
        Producer producer = Objects.requireNonNull(find(first.producer()));
        long next = offset + appendSizes.get(0);
        for (int i = 1; i < appendSizes.size(); i++) {
            producer.assign(first.sequence() + i, next, appendSizes.get(i), 1);
            next += appendSizes.get(i);
        }
    }

    /** Records the offsets that were assigned to a new append. */
    void assign(ProducerSequence number, long offset, int records) {
        assign(number, offset, records, FrameEnd.APPEND, 0);
    }

    /** Records the offsets of a new append, or of one part of a split append, of {@code plainBytes} uncompressed. */
    void assign(ProducerSequence number, long offset, int records, FrameEnd end, int plainBytes) {
        Producer producer = find(number.producer());
        if (producer == null || number.epoch() > producer.epoch) {
            producer = new Producer(number.epoch(), producer);
            producers.put(number.producer(), producer);
            latest = producer;
        }
        producer.perRecord = number.perRecord();
        if (number.perRecord()) {
            if (number.sequence() > producer.assigned + 1) {
                // The producer is new, or the owner that accepted this number had evicted it.
                producer.start = number.sequence();
            }
            producer.recentAppends.add(number.sequence(), end, plainBytes, producer.stored);
            producer.assign(number.sequence(), offset, 1, records);
        } else {
            producer.assign(number.sequence(), offset, records, 1);
        }
    }

    /** Returns the sequence number of the producer's last stored append, or −1. */
    long lastStored(long producer) {
        Producer state = find(producer);
        return state == null ? -1 : state.stored;
    }

    // ---- batches

    /** Marks the appends of a committed batch as stored. */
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

    /** Adds the appends of a batch that an earlier owner stored. */
    void replay(BatchHeader header) {
        for (ProducerFrame frame : header.frames()) {
            int each = header.singles() && !header.perRecord() ? 1 : frame.recordCount();
            for (int i = 0; i < frame.recordCount() / each; i++) {
                assign(
                        new ProducerSequence(
                                frame.producerId(), frame.producerEpoch(), frame.sequence() + i, header.perRecord()),
                        header.baseOffset() + frame.firstRecordIndex() + i,
                        each,
                        FrameEnd.of(header),
                        header.bodyLengthUncompressed());
            }
        }
        stored(header, clampToRecent(header.timestamp()));
    }

    /**
     * Clamps a timestamp to the last five minutes. The timestamp comes from a clock that was not checked, and that may
     * have been far behind.
     */
    private long clampToRecent(long uncheckedMillis) {
        long now = clock.latestMillis();
        return Math.max(now - RETRY_WINDOW_MILLIS, Math.min(now, uncheckedMillis));
    }

    private static long last(BatchHeader header, ProducerFrame frame) {
        return frame.sequence() + (header.singles() ? frame.recordCount() - 1 : 0);
    }

    // ---- snapshots

    /** Replaces the content of the table with the result of an earlier {@link #snapshot}. */
    void load(List<ProducerEntry> entries) {
        producers.clear();
        latest = null;
        for (ProducerEntry entry : entries) {
            Producer producer = new Producer(entry.getEpoch(), null);
            producer.usedMillis = entry.getChecked()
                    ? Math.min(entry.getLastUsedMs(), clock.latestMillis())
                    : clampToRecent(entry.getLastUsedMs());
            for (ProducerRun run : entry.getEarlierList()) {
                producer.assign(run.getSequence(), run.getFirstOffset(), run.getCount(), run.getAppends());
            }
            entry.getBoundariesList().forEach(producer.recentAppends::load);
            for (ProducerResult result : entry.getRecentList()) {
                producer.assign(result.getSequence(), result.getFirstOffset(), result.getCount(), 1);
            }
            for (ProducerRange range : entry.getRangesList()) {
                producer.perRecord = true;
                if (range.getCount() > 0) {
                    producer.assign(range.getSequence(), range.getFirstOffset(), 1, range.getCount());
                }
            }
            // The first range, normally an empty marker, begins at the lowest record number that is known to be stored.
            // A snapshot by an earlier release may lack the marker. Without any range, no number is known to be stored.
            producer.start = producer.perRecord ? entry.getRanges(0).getSequence() : entry.getCommittedSequence() + 1;
            producer.assigned = entry.getCommittedSequence();
            producer.stored = entry.getCommittedSequence();
            producers.put(entry.getId(), producer);
        }
    }

    boolean isEmpty() {
        return producers.isEmpty();
    }

    /**
     * Returns the table as it will be when {@code sent} has been stored, and removes expired producers. The snapshot
     * must fit into one entry, so it includes append offsets only for the most recently used producers.
     */
    public List<ProducerEntry> snapshot(Iterable<BatchHeader> sent) {
        if (producers.isEmpty()) {
            return List.of();
        }
        // The cached producer may expire below.
        latest = null;
        long nowMillis = clock.earliestMillis();
        Map<Long, ProducerSequence> lastInFlight = new LinkedHashMap<>();
        for (BatchHeader header : sent) {
            for (ProducerFrame frame : header.frames()) {
                lastInFlight.put(
                        frame.producerId(),
                        new ProducerSequence(frame.producerId(), frame.producerEpoch(), last(header, frame)));
            }
        }
        long recentSinceMillis = recentSinceMillis();
        int withOffsets = 0;
        int withRuns = 0;
        List<ProducerEntry> entries = new ArrayList<>(producers.size());
        for (Iterator<Map.Entry<Long, Producer>> all = producers.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Long, Producer> each = all.next();
            Producer producer = each.getValue();
            ProducerSequence last = lastInFlight.get(each.getKey());
            if (last == null
                    && producer.assigned == producer.stored
                    && nowMillis - producer.usedMillis > EXPIRY_MILLIS) {
                all.remove();
                continue;
            }
            int epoch = last == null ? Integer.MAX_VALUE : last.epoch();
            while (producer != null && (producer.epoch > epoch || last == null && producer.stored < 0)) {
                // No append of this epoch is stored before the snapshot, so record the previous epoch's state instead.
                producer = producer.before;
            }
            if (producer != null) {
                long usedMillis = last == null ? producer.usedMillis : clock.latestMillis();
                long sequence = last == null ? producer.stored : last.sequence();
                boolean recent = usedMillis >= recentSinceMillis && withOffsets++ < PROTECTED_PRODUCERS;
                ProducerEntry.Builder entry = entry(each.getKey(), producer, sequence, usedMillis, recent);
                if (recent
                        && !producer.perRecord
                        && withRuns < PRODUCERS_WITH_RUNS_MAX
                        && nowMillis - usedMillis < RETRY_WINDOW_MILLIS) {
                    addEarlierRuns(entry, producer, sequence);
                    withRuns += Math.min(1, entry.getEarlierCount());
                }
                entries.add(entry.build());
            }
        }
        entries.sort(Comparator.comparingLong(ProducerEntry::getId));
        return entries;
    }

    private static ProducerEntry.Builder entry(
            long id, Producer producer, long last, long usedMillis, boolean withOffsets) {
        ProducerEntry.Builder entry = ProducerEntry.newBuilder()
                .setId(id)
                .setEpoch(producer.epoch)
                .setCommittedSequence(last)
                .setLastUsedMs(usedMillis)
                .setChecked(true);
        if (producer.perRecord) {
            // The first range is empty, and only records Producer.start.
            entry.addRanges(ProducerRange.newBuilder().setSequence(producer.start));
            producer.recentAppends.addTo(entry, last, producer.assigned + 1, withOffsets);
        }
        if (withOffsets && producer.perRecord) {
            addRanges(entry, producer, last);
        } else if (withOffsets) {
            addResults(entry, producer, last);
        }
        return entry;
    }

    /** Adds the offsets of the appends in the latest runs that are older than those that {@link #addResults} adds. */
    private static void addEarlierRuns(ProducerEntry.Builder entry, Producer producer, long last) {
        long end = last - RESULTS_PER_PRODUCER + 1;
        for (Run run : lastRuns(producer, last, RESULTS_PER_PRODUCER)) {
            if (run.sequence < end) {
                entry.addEarlier(ProducerRun.newBuilder()
                        .setSequence(run.sequence)
                        .setFirstOffset(run.offset)
                        .setCount(run.records)
                        .setAppends(Math.min(run.appends, end - run.sequence)));
            }
        }
    }

    private static List<Run> lastRuns(Producer producer, long last, int count) {
        List<Run> begun =
                producer.runs.stream().filter(run -> run.sequence <= last).toList();
        return begun.subList(Math.max(0, begun.size() - count), begun.size());
    }

    private static void addRanges(ProducerEntry.Builder entry, Producer producer, long last) {
        List<Run> begun = producer.runs.stream()
                .filter(run -> run.sequence <= last && run.records == 1)
                .toList();
        for (Run run : begun.subList(Math.max(0, begun.size() - RUNS_PER_PRODUCER), begun.size())) {
            entry.addRanges(ProducerRange.newBuilder()
                    .setSequence(run.sequence)
                    .setFirstOffset(run.offset)
                    .setCount(Math.min(run.appends, last - run.sequence + 1)));
        }
    }

    private static void addResults(ProducerEntry.Builder entry, Producer producer, long last) {
        for (long sequence = Math.max(0, last - RESULTS_PER_PRODUCER + 1); sequence <= last; sequence++) {
            AppendResult result = producer.result(sequence, sequence);
            if (result != null) {
                entry.addRecent(ProducerResult.newBuilder()
                        .setSequence(sequence)
                        .setFirstOffset(result.firstOffset())
                        .setCount((int) (result.lastOffset() - result.firstOffset() + 1)));
            }
        }
    }

    /** Returns the oldest last-use time among the {@link #PROTECTED_PRODUCERS} most recently used producers. */
    private long recentSinceMillis() {
        if (producers.size() <= PROTECTED_PRODUCERS) {
            return Long.MIN_VALUE;
        }
        long[] used = producers.values().stream()
                .mapToLong(producer -> producer.usedMillis)
                .sorted()
                .toArray();
        return used[used.length - PROTECTED_PRODUCERS];
    }

    /** Evicts idle producers from a full table, and returns whether there is free space now. */
    private boolean evict(String stream) {
        if (evictionFailed && clock.nanos() - evictionNanos < EVICTION_BACKOFF_NANOS) {
            return false;
        }
        latest = null;
        long nowMillis = clock.earliestMillis();
        long idleBeforeMillis = Math.min(nowMillis - RETRY_WINDOW_MILLIS, recentSinceMillis());
        int before = producers.size();
        producers.values().removeIf(producer -> producer.isIdleSince(nowMillis - EXPIRY_MILLIS));
        if (producers.size() >= PRODUCERS_MAX) {
            producers.entrySet().stream()
                    .sorted(Map.Entry.comparingByValue(EVICTION_ORDER))
                    .limit(producers.size() - PROTECTED_PRODUCERS)
                    .filter(each -> each.getValue().isIdleSince(idleBeforeMillis))
                    .limit(producers.size() - PRODUCERS_MAX + EVICTION_BATCH)
                    .map(Map.Entry::getKey)
                    .toList()
                    .forEach(producers::remove);
            LOG.atLevel(warnedOfEviction ? Level.DEBUG : Level.WARN)
                    .log(
                            "stream {} has reached its limit of {} producers and evicted {} idle ones, whose earlier "
                                    + "appends are no longer deduplicated; reuse writers and producer ids",
                            stream,
                            PRODUCERS_MAX,
                            before - producers.size());
            warnedOfEviction = true;
        }
        evictionNanos = clock.nanos();
        evictionFailed = producers.size() >= PRODUCERS_MAX;
        return !evictionFailed;
    }
}
