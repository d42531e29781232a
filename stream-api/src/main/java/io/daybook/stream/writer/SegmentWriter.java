package io.daybook.stream.writer;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.StripedRecovery;
import io.daybook.stream.LogRecord;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.metadata.SegmentOrigins;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.TailState;
import io.daybook.stream.record.proto.ReplacementLabel;
import io.daybook.stream.writer.SegmentLedgers.Successor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes one segment. Each batch becomes one entry of the segment's ledger, and its requests complete when that entry
 * is acknowledged. This class also tracks the segment's size and age, for the decision to roll.
 *
 * <p>The first failed append ends the segment, and {@code onFailed} is called once. The batches in flight stay here
 * until {@link #resolve} applies the result of ledger recovery, or {@link #giveUp} returns them.
 *
 * <p>Thread safety: confined to the stream's loop, which also runs the ledger writer.
 */
final class SegmentWriter {
    // The segment rolls when ensemble changes have created more fragments than this.
    private static final int FRAGMENTS_MAX = 16;
    private static final long ENTRIES_MAX = (1L << 31) - (1 << 16);
    private static final int ROLL_CHECK_INTERVAL_ENTRIES = 64;
    // The interval between producer snapshots, which limits how much the next owner must replay.
    private static final long SNAPSHOT_INTERVAL_BYTES_MIN = 4 << 20;
    private static final long SNAPSHOT_INTERVAL_BYTES_MAX = 32 << 20;
    // Within those limits, the interval is this multiple of the size of the last snapshot.
    private static final int SNAPSHOT_INTERVAL_FACTOR = 100;

    private final WriterEnvironment env;
    private final Loop loop;
    private final long seq;
    private final LedgerWriter ledger;
    private final int unconfirmedMax;
    private final TailState from;
    private final AtomicLong committedOffset;
    private final BiConsumer<SegmentWriter, PendingBatch> onStored;
    private final BiConsumer<SegmentWriter, LedgerException> onFailed;
    private final long openedNanos;
    // A random number that varies the age limit, so that many streams do not roll at the same time.
    private final long ageJitter;

    private RollLimits limits;
    // When the segment reaches its age limit, and half of it, on the loop's clock.
    private long ageLimitNanos;
    private long halfAgeLimitNanos;

    // The head of the linked list of batches in flight.
    private @Nullable PendingBatch oldest;
    private @Nullable PendingBatch newest;
    // The oldest batch in flight that the ledger has not accepted yet, or null.
    private @Nullable PendingBatch unsent;
    private int inFlight;
    private long inFlightBytes;
    // The number of entries that were passed to this writer, including unsent ones.
    private long entries;
    // The number of entries that the ledger has accepted.
    private long entriesAccepted;
    // The size of all batches that were passed to this writer.
    private long bytes;
    // The size of the batches with records that were passed to this writer.
    private long recordBytes;
    // Whether a batch with records was passed to this writer.
    private boolean hasData;
    // When the last batch with records was sent.
    private long appendedByMillis;
    // The entry with the latest producer snapshot. The start marker, entry 0, contains one.
    private int snapshotEntry;
    // The value of the field bytes when the latest snapshot was sent.
    private long snapshotBytes;
    private long snapshotIntervalBytes = SNAPSHOT_INTERVAL_BYTES_MIN;
    // Whether a batch after the latest snapshot has producer sequence numbers.
    private boolean producersSinceSnapshot;

    private TailState committed;
    // The id of the last committed entry.
    private long lastEntry = -1;
    private long committedBytes;
    private long committedControlBytes;
    private long startTimestamp;
    private boolean failed;
    // Whether a call of the ledger's append is on the stack.
    private boolean sending;
    private boolean recovered;
    // Set when an acknowledgement has the wrong entry id. Later acknowledgements cannot be matched to batches.
    private boolean broken;
    // Whether the segment must roll regardless of its size and age.
    private boolean rollDue;
    // The number of batches that bookies have acknowledged, but that wait for the renewal of the owner's lease.
    private int awaitingLease;

    /**
     * Creates the writer of a segment that continues the stream from the state {@code from}.
     *
     * @param committedOffset updated before the requests of a batch complete, so that their callbacks see the new value
     * @param onStored called for each committed batch, after its requests have completed
     * @param onFailed called once when an append fails; no further batch is committed without recovery
     */
    SegmentWriter(
            WriterEnvironment env,
            Successor segment,
            TailState from,
            RollLimits limits,
            AtomicLong committedOffset,
            BiConsumer<SegmentWriter, PendingBatch> onStored,
            BiConsumer<SegmentWriter, LedgerException> onFailed) {
        this.env = env;
        this.loop = env.loop();
        this.seq = segment.seq();
        this.ledger = segment.ledger();
        this.unconfirmedMax =
                StripedRecovery.unconfirmedEntriesMax(ledger.metadata().replication());
        this.from = from;
        this.committed = from;
        this.committedOffset = committedOffset;
        this.onStored = onStored;
        this.onFailed = onFailed;
        this.openedNanos = loop.clock().nanos();
        this.ageJitter = env.entropy().nextLong();
        this.limits = limits;
        setLimits(limits);
    }

    /** Applies new roll limits. The age limit is varied at random by up to 10% in either direction. */
    void setLimits(RollLimits next) {
        limits = next;
        long tenth = next.ageNanos() / 10;
        long age = next.ageNanos() + Long.remainderUnsigned(ageJitter, 2 * tenth) - tenth;
        ageLimitNanos = openedNanos + age;
        halfAgeLimitNanos = openedNanos + age / 2;
    }

    LedgerWriter ledger() {
        return ledger;
    }

    // ---- sending

    /** Returns whether another batch can be sent. */
    boolean writable() {
        return !failed && awaitingLease == 0 && unsent == null && unconfirmed() < unconfirmedMax && ledger.writable();
    }

    /** Returns the header fields for a batch that is sent now, and that continues from {@code before}. */
    BatchStamp stamp(TailState before, long timestamp, long fence) {
        return new BatchStamp(
                env.stream().value(),
                seq,
                env.mutations().epoch(),
                snapshotEntry,
                producersSinceSnapshot,
                timestamp,
                before.txid(),
                fence,
                env.config().eventTimes() ? before.maxEventTime() : LogRecord.NO_EVENT_TIME);
    }

    long startOffset() {
        return from.nextOffset();
    }

    /** Sends the start marker, which is the first entry of every segment. */
    void sendStart(String name, long head) {
        sendControl(
                new ControlRecord.SegmentStart(
                        env.stream().value(),
                        seq,
                        env.mutations().epoch(),
                        from,
                        env.producers().snapshot(List.of()),
                        SegmentOrigins.of(env.namespace(), name, head, env.config()),
                        ReplacementLabel.getDefaultInstance()),
                from);
    }

    /**
     * Sends a snapshot of the producers if they have changed since the last one. {@code last} is the state after the
     * last batch that was sent.
     */
    void sendSnapshot(TailState last) {
        if (!producersSinceSnapshot) {
            return;
        }
        List<BatchHeader> sent = new ArrayList<>(inFlight);
        for (PendingBatch batch = oldest; batch != null; batch = batch.next) {
            sent.add(batch.header());
        }
        long entry = entries;
        long bytesBefore = bytes;
        sendControl(new ControlRecord.Snapshot(env.producers().snapshot(sent)), last);
        snapshotEntry = (int) entry;
        snapshotBytes = bytes;
        snapshotIntervalBytes = Math.max(
                SNAPSHOT_INTERVAL_BYTES_MIN,
                Math.min(SNAPSHOT_INTERVAL_BYTES_MAX, SNAPSHOT_INTERVAL_FACTOR * (bytes - bytesBefore)));
        producersSinceSnapshot = false;
    }

    /** Sends the marker that seals the stream after {@code last}. */
    void sendSeal(TailState last) {
        sendControl(new ControlRecord.Seal(last.nextOffset()), last);
    }

    /**
     * Sends the marker that ends this segment after {@code last}. If the metadata already lists the successor, pass it
     * as {@code next}, so that readers can continue without reading the metadata.
     */
    void sendEnd(TailState last, @Nullable Successor next) {
        long end = last.nextOffset();
        sendControl(
                next == null
                        ? new ControlRecord.SegmentEnd(end, null, null)
                        : new ControlRecord.SegmentEnd(
                                end, next.seq(), next.ledger().ledger().value()),
                last);
    }

    private void sendControl(ControlRecord control, TailState before) {
        append(new PendingBatch(ControlRecord.encode(
                control, before.nextOffset(), stamp(before, before.timestamp(), before.fence()), env.allocator())));
    }

    /** Sends a sealed batch, and takes ownership of it. */
    void send(PendingBatch batch) {
        int batchBytesMax = env.batchBytesMax();
        if (batch.size() <= batchBytesMax) {
            append(batch);
        } else {
            // Bookies were restarted with a lower size limit after the batch was filled.
            batch.split(batchBytesMax, env.allocator()).forEach(this::append);
        }
        if (producersSinceSnapshot && bytes - snapshotBytes >= snapshotIntervalBytes) {
            sendSnapshot(batch.after());
        }
    }

    /** Sends a batch that a failed segment did not store, with the same records, offsets and timestamp. */
    void resend(PendingBatch batch) {
        if (batch.segmentSpecific()) {
            batch.release();
        } else {
            batch.moveTo(seq, producersSinceSnapshot, env.allocator());
            send(batch);
        }
    }

    private void append(PendingBatch batch) {
        entries++;
        enqueue(batch);
        if (unsent == null) {
            unsent = batch;
            sendUnsent();
        }
    }

    /**
     * Passes the unsent batches to the ledger, in order, until its window is full or a recovery could not handle more.
     * If the ledger fails first, they are treated like the other batches in flight.
     */
    private void sendUnsent() {
        boolean accepted = true;
        while (accepted && unsent != null && !failed && !sending && unconfirmed() < unconfirmedMax) {
            PendingBatch batch = unsent;
            unsent = batch.next;
            appendToLedger(batch, entriesAccepted++);
            accepted = unsent != batch;
        }
    }

    private long unconfirmed() {
        return entriesAccepted - (lastEntry + 1 + awaitingLease);
    }

    private void appendToLedger(PendingBatch batch, long entry) {
        sending = true;
        Futures.whenDone(ledger.append(batch.frame()), loop, (id, failure) -> {
            if (failure instanceof LedgerException.WindowFull) {
                // The ledger refused the entry immediately, and is otherwise unchanged.
                unsent = batch;
                entriesAccepted = entry;
                if (unconfirmed() == 0) {
                    // Normally the next acknowledgement triggers the retry. None is pending, because the last one
                    // arrived in the current task, so schedule the retry here.
                    loop.execute(this::sendUnsent);
                }
            } else if (failure != null) {
                fail(entry, failure);
            } else if (!recovered && !broken && inFlight > 0) {
                long stored = id == null ? -1 : id;
                broken = stored != entry;
                Check.state(!broken, "entry %s of ledger %s was stored as %s", entry, ledger.ledger(), stored);
                if (unsent != null) {
                    // Retry in a later task, because the ledger's window may count the acknowledged entry until this
                    // task ends.
                    loop.execute(this::sendUnsent);
                }
                confirm();
            }
        });
        sending = false;
    }

    int inFlight() {
        return inFlight;
    }

    long inFlightBytes() {
        return inFlightBytes;
    }

    // ---- size and age

    /** Returns whether a batch with records was sent. */
    boolean hasData() {
        return hasData;
    }

    /**
     * Returns whether {@link #isHalfFull} and {@link #isFull} should be checked after a batch. Limits other than the
     * size are checked only every few entries, and the age also has a timer.
     */
    boolean mayBeHalfFull() {
        return isHalfSize() || entries % ROLL_CHECK_INTERVAL_ENTRIES == 0;
    }

    private boolean isHalfSize() {
        return bytes >= limits.bytes() / 2 || recordBytes >= limits.recordBytes() / 2;
    }

    /** Returns whether the next segment should be prepared. */
    boolean isHalfFull(long nowNanos) {
        return hasData && (isHalfSize() || nowNanos - halfAgeLimitNanos >= 0);
    }

    /** Returns whether the segment should roll. */
    boolean isFull(long nowNanos) {
        return hasData
                && (bytes >= limits.bytes()
                        || (recordBytes >= limits.recordBytes()
                                && nowNanos - openedNanos >= limits.recordBytesDelayNanos())
                        || nowNanos - ageLimitNanos >= 0
                        || entries >= ENTRIES_MAX
                        || ledger.metadata().fragments().size() > FRAGMENTS_MAX);
    }

    /**
     * Forces a roll, even if the segment is empty. This is needed, for example, when a new ledger would have more
     * copies than the current one.
     */
    void requireRoll() {
        rollDue = true;
    }

    boolean rollRequired() {
        return rollDue;
    }

    /** Returns the time until the segment's age alone can make it half full or full. */
    long nanosToNextAge(long nowNanos) {
        long byAge = (nowNanos - halfAgeLimitNanos < 0 ? halfAgeLimitNanos : ageLimitNanos) - nowNanos;
        long bySize = openedNanos + limits.recordBytesDelayNanos() - nowNanos;
        return bySize > 0 ? Math.min(byAge, bySize) : byAge;
    }

    // ---- results of batches

    /**
     * Applies the result of ledger recovery. Commits the batches up to entry {@code end}, and returns the others, which
     * must be sent to another segment.
     */
    List<PendingBatch> resolve(long end) {
        Check.state(
                end >= lastEntry && end < entries,
                "ledger %s was recovered up to entry %s; entry %s was acknowledged and %s sent",
                ledger.ledger(),
                end,
                lastEntry,
                entries);
        failed = true;
        recovered = true;
        while (lastEntry < end) {
            commitOldest();
        }
        return giveUp();
    }

    /** Returns the id of the last committed entry, or -1. */
    long lastEntry() {
        return lastEntry;
    }

    /** Returns the batches in flight, oldest first. */
    List<PendingBatch> batchesInFlight() {
        List<PendingBatch> all = new ArrayList<>(inFlight);
        for (PendingBatch batch = oldest; batch != null; batch = batch.next) {
            all.add(batch);
        }
        return all;
    }

    /** Removes and returns the batches in flight, and ignores all later responses of the ledger. */
    List<PendingBatch> giveUp() {
        failed = true;
        recovered = true;
        unsent = null;
        List<PendingBatch> rest = new ArrayList<>(inFlight);
        while (inFlight > 0) {
            rest.add(dequeue());
        }
        return rest;
    }

    /** Returns whether the segment ended by recovery or was abandoned, instead of being closed by its ledger writer. */
    boolean recovered() {
        return recovered;
    }

    /** Returns the state of the stream after the last committed batch. */
    TailState committed() {
        return committed;
    }

    /** Returns the description of the finished segment for the stream's metadata. No batch may be in flight. */
    SegmentEnding ending() {
        return new SegmentEnding(
                seq,
                from.nextOffset(),
                committed.nextOffset(),
                lastEntry,
                committedBytes,
                startTimestamp,
                committed.timestamp(),
                committed.txid(),
                recovered,
                appendedByMillis,
                committedControlBytes,
                committed.maxEventTime());
    }

    private void enqueue(PendingBatch batch) {
        if (newest == null) {
            oldest = batch;
        } else {
            newest.next = batch;
        }
        newest = batch;
        inFlight++;
        inFlightBytes += batch.size();
        bytes += batch.size();
        if (!batch.header().control()) {
            hasData = true;
            recordBytes += batch.size();
            appendedByMillis = env.nowMillis();
        }
        producersSinceSnapshot |= !batch.header().frames().isEmpty();
    }

    private PendingBatch dequeue() {
        PendingBatch first = oldest;
        if (first == null) {
            throw new IllegalStateException("nothing is in flight to ledger " + ledger.ledger());
        }
        oldest = first.next;
        first.next = null;
        if (oldest == null) {
            newest = null;
        }
        inFlight--;
        inFlightBytes -= first.size();
        return first;
    }

    /**
     * Commits the oldest batch in flight, which the bookies have acknowledged. If the owner's lease has expired, the
     * batch waits for its renewal.
     */
    private void confirm() {
        if (awaitingLease == 0 && env.lease().isValid()) {
            commitOldest();
        } else if (awaitingLease++ == 0) {
            env.lease().await(env.name(), this::commitAwaitingLease);
        }
    }

    private void commitAwaitingLease() {
        while (awaitingLease > 0 && !recovered) {
            awaitingLease--;
            commitOldest();
        }
    }

    private void commitOldest() {
        PendingBatch batch = dequeue();
        committedBytes += batch.size();
        committedControlBytes += batch.header().control() ? batch.size() : 0;
        if (lastEntry < 0) {
            startTimestamp = batch.header().timestamp();
        }
        lastEntry++;
        committed = batch.after();
        // Set first, so that a caller who sees the result of an append also sees this offset.
        committedOffset.lazySet(committed.nextOffset());
        try {
            env.producers().stored(batch.header());
        } finally {
            // The batch is no longer in flight, so complete its requests even after an exception. Stopping the writer
            // would not complete them.
            batch.complete();
        }
        onStored.accept(this, batch);
    }

    /** Reports a failure of the ledger that occurred while no append was in flight. */
    void failIdle(LedgerException failure) {
        fail(entriesAccepted, failure);
    }

    private void fail(long entry, Throwable failure) {
        if (failed) {
            // Already reported. The later entries of a failed ledger fail too.
            return;
        }
        failed = true;
        LedgerException ledgerFailure = failure instanceof LedgerException known
                ? known
                : new LedgerException.ProtocolBroken(
                        LedgerException.Outcome.UNKNOWN,
                        "the append of entry %d to ledger %s failed unexpectedly: %s"
                                .formatted(entry, ledger.ledger(), failure),
                        failure);
        if (sending) {
            // The append failed synchronously. Report it in a later task, because the caller may still be sending
            // batches.
            loop.execute(() -> onFailed.accept(this, ledgerFailure));
        } else {
            onFailed.accept(this, ledgerFailure);
        }
    }
}
