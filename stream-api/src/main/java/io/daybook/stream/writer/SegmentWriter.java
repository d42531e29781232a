package io.daybook.stream.writer;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerWriter;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.TailState;
import io.daybook.stream.writer.SegmentLedgers.Successor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes one segment: one batch = one entry of its ledger, in order; answers the batches' requests, and knows when it has grown enough. Belongs to the stream's
 * loop, as the ledger does.
 *
 * <p><b>Failure.</b> The first failed append ends the segment: {@code onFailed} is told once, batches in flight stay here until {@link #resolve} says what
 * recovery made of them or {@link #giveUp} hands them out.
 */
final class SegmentWriter {
    private static final int FRAGMENTS_MAX = 16; // changes of the ledger's bookies that are tolerated
    private static final long ENTRIES_MAX = (1L << 31) - (1 << 16);
    private static final int LOOK_EVERY_ENTRIES = 64;
    // The next owner reads at most so much to know the producers
    private static final long SNAPSHOT_EVERY_BYTES = 32 << 20;

    private final WriterEnvironment env;
    private final Loop loop;
    private final long seq;
    private final LedgerWriter ledger;
    private final TailState from;
    private final AtomicLong committedOffset;
    private final BiConsumer<SegmentWriter, PendingBatch> onStored;
    private final BiConsumer<SegmentWriter, LedgerException> onFailed;
    private final long openedNanos;
    private final long ageJitter; // a random number, so that streams do not roll together

    private RollLimits limits;
    private long tooOldNanos; // on the loop's clock
    private long halfOldNanos;

    private @Nullable PendingBatch oldest; // in flight, as a chain
    private @Nullable PendingBatch newest;
    private @Nullable PendingBatch unsent; // the first of them that the ledger's window has no room for yet
    private int inFlight;
    private long inFlightBytes;
    private long entries; // sent, or about to be
    private long entriesTaken; // by the ledger
    private long bytes; // sent
    private long recordBytes; // sent
    private boolean hasData; // sent
    private long appendedByMillis; // when the last batch with records was sent
    private int snapshotEntry; // that tells of the producers; the first entry does
    private long snapshotBytes; // sent before it
    private boolean producersSince; // a batch behind it has frames

    private TailState committed;
    private long lastEntry = -1; // committed
    private long committedBytes;
    private long committedControlBytes;
    private long startTimestamp;
    private boolean failed;
    private boolean sending; // an append is being handed to the ledger
    private boolean recovered;
    private boolean broken; // an answer broke an invariant, so later answers cannot be matched to batches
    private boolean rollDue; // whatever its size and age
    private int held; // stored, as the bookies say, while the owner's lease has run out

    /**
     * A segment that continues from {@code from}.
     *
     * @param committedOffset set before the requests of a batch are answered, so that they find it as new as their answers
     * @param onStored told of a batch that was committed, after its requests
     * @param onFailed told once that an append failed; nothing more will be committed without recovery
     */
    SegmentWriter(
            WriterEnvironment env,
            Successor place,
            TailState from,
            RollLimits limits,
            AtomicLong committedOffset,
            BiConsumer<SegmentWriter, PendingBatch> onStored,
            BiConsumer<SegmentWriter, LedgerException> onFailed) {
        this.env = env;
        this.loop = env.loop();
        this.seq = place.seq();
        this.ledger = place.ledger();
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

    /** Applies {@code next} to this segment. Its age limit is moved by up to a tenth either way. */
    void setLimits(RollLimits next) {
        limits = next;
        long tenth = next.ageNanos() / 10;
        long age = next.ageNanos() + Long.remainderUnsigned(ageJitter, 2 * tenth) - tenth;
        tooOldNanos = openedNanos + age;
        halfOldNanos = openedNanos + age / 2;
    }

    LedgerWriter ledger() {
        return ledger;
    }

    // ---- sending

    /** Whether one more batch can be taken. */
    boolean writable() {
        return !failed && held == 0 && unsent == null && ledger.writable();
    }

    /** What a batch sent now must carry. */
    BatchStamp stamp(long timestamp, long txid, long fence) {
        return new BatchStamp(
                env.stream().value(),
                seq,
                env.mutations().epoch(),
                snapshotEntry,
                producersSince,
                timestamp,
                txid,
                fence);
    }

    /** Sends the batch that every segment starts with. */
    void sendStart() {
        sendControl(
                new ControlRecord.SegmentStart(
                        env.stream().value(),
                        seq,
                        env.mutations().epoch(),
                        from,
                        env.producers().snapshot(List.of())),
                from);
    }

    /** Says what is known of the producers, behind {@code last}, if that has changed since it was said. */
    void sendSnapshot(TailState last) {
        if (!producersSince) {
            return;
        }
        List<BatchHeader> sent = new ArrayList<>(inFlight);
        for (PendingBatch batch = oldest; batch != null; batch = batch.next) {
            sent.add(batch.header());
        }
        long entry = entries;
        sendControl(new ControlRecord.Snapshot(env.producers().snapshot(sent)), last);
        snapshotEntry = (int) entry;
        snapshotBytes = bytes;
        producersSince = false;
    }

    /** Says that nothing follows {@code last} in the stream. */
    void sendSeal(TailState last) {
        sendControl(new ControlRecord.Seal(last.nextOffset()), last);
    }

    /** Says that nothing follows {@code last} in this segment; {@code next} is named to readers if the record lists it. */
    void sendEnd(TailState last, @Nullable Successor next) {
        long end = last.nextOffset();
        sendControl(
                next == null
                        ? new ControlRecord.SegmentEnd(end, null, null)
                        : new ControlRecord.SegmentEnd(
                                end, next.seq(), next.ledger().ledger().value()),
                last);
    }

    private void sendControl(ControlRecord what, TailState before) {
        append(new PendingBatch(ControlRecord.encode(
                what, before.nextOffset(), stamp(before.timestamp(), before.txid(), before.fence()), env.allocator())));
    }

    /** Sends a sealed batch and takes it over. */
    void send(PendingBatch batch) {
        int batchBytesMax = env.batchBytesMax();
        if (batch.size() <= batchBytesMax) {
            append(batch);
        } else { // bookies were started again with a lower limit after it was filled
            batch.divide(batchBytesMax, env.allocator()).forEach(this::append);
        }
        if (producersSince && bytes - snapshotBytes >= SNAPSHOT_EVERY_BYTES) {
            sendSnapshot(batch.after());
        }
    }

    /** Sends again what a failed segment did not keep: the same records, offsets and timestamps. */
    void sendAgain(PendingBatch batch) {
        if (batch.ofSegment()) {
            batch.release();
        } else {
            batch.moveTo(seq, producersSince, env.allocator());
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

    /** Hands over in order what the ledger has not taken yet. What it does not take at all goes where the others go that are in flight when it fails. */
    private void sendUnsent() {
        boolean room = true;
        while (room && unsent != null && !failed && !sending) {
            PendingBatch batch = unsent;
            unsent = batch.next;
            handOver(batch, entriesTaken++);
            room = unsent != batch;
        }
    }

    private void handOver(PendingBatch batch, long entry) {
        sending = true;
        Futures.whenDone(ledger.append(batch.frame()), loop, (id, failure) -> {
            if (failure instanceof LedgerException.WindowFull) {
                // refused at once, and the ledger is as it was
                unsent = batch;
                entriesTaken = entry;
                if (entry == lastEntry + 1 + held) {
                    // no answer is to come that would have it sent: the last one came in this event
                    loop.execute(this::sendUnsent);
                }
            } else if (failure != null) {
                fail(entry, failure);
            } else if (!recovered && !broken && inFlight > 0) {
                long stored = id == null ? -1 : id;
                broken = stored != entry;
                Check.state(!broken, "entry %s of ledger %s was stored as %s", entry, ledger.ledger(), stored);
                if (unsent != null) {
                    // not now: the ledger may count what was answered until the end of this event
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

    // ---- growing

    /** Whether a batch with records was sent. */
    boolean hasData() {
        return hasData;
    }

    /** Whether it is worth asking the two below after a batch: what does not grow with bytes can wait for some more, and age has a timer. */
    boolean mayBeHalfFull() {
        return isHalfSize() || entries % LOOK_EVERY_ENTRIES == 0;
    }

    private boolean isHalfSize() {
        return bytes >= limits.bytes() / 2 || recordBytes >= limits.recordBytes() / 2;
    }

    /** Whether the next segment should be made ready. */
    boolean isHalfFull(long nowNanos) {
        return hasData && (isHalfSize() || nowNanos - halfOldNanos >= 0);
    }

    /** Whether the segment should end. */
    boolean isFull(long nowNanos) {
        return hasData
                && (bytes >= limits.bytes()
                        || (recordBytes >= limits.recordBytes()
                                && nowNanos - openedNanos >= limits.recordBytesDelayNanos())
                        || nowNanos - tooOldNanos >= 0
                        || entries >= ENTRIES_MAX
                        || ledger.metadata().fragments().size() > FRAGMENTS_MAX);
    }

    /** Requires a roll even if the segment is empty, because a new ledger would have more copies. */
    void requireRoll() {
        rollDue = true;
    }

    boolean rollRequired() {
        return rollDue;
    }

    /** Returns the time until its age alone can make the segment half full or full. */
    long nanosToNextAge(long nowNanos) {
        long byAge = (nowNanos - halfOldNanos < 0 ? halfOldNanos : tooOldNanos) - nowNanos;
        long bySize = openedNanos + limits.recordBytesDelayNanos() - nowNanos;
        return bySize > 0 ? Math.min(byAge, bySize) : byAge;
    }

    // ---- what became of batches

    /** What recovery found: everything up to {@code end} is committed now; the rest is handed out for another segment. */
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
            store();
        }
        return giveUp();
    }

    /** Returns the id of the last committed entry, or -1. */
    long lastEntry() {
        return lastEntry;
    }

    /** Hands out what is in flight; nothing that happens to it is of interest any more. */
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

    /** Whether somebody else than the writer decided the end. */
    boolean recovered() {
        return recovered;
    }

    /** State after the last committed batch. */
    TailState committed() {
        return committed;
    }

    /** How this segment ended; only once nothing is in flight. */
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
                committedControlBytes);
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
        producersSince |= !batch.header().frames().isEmpty();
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

    /** The next batch is stored, if this owner may still believe so; else it waits until that is known. */
    private void confirm() {
        if (held == 0 && env.lease().holds()) {
            store();
        } else if (held++ == 0) {
            env.lease().await(this::storeHeld);
        }
    }

    private void storeHeld() {
        while (held > 0 && !recovered) {
            held--;
            store();
        }
    }

    private void store() {
        PendingBatch batch = dequeue();
        committedBytes += batch.size();
        committedControlBytes += batch.header().control() ? batch.size() : 0;
        if (lastEntry < 0) {
            startTimestamp = batch.header().timestamp();
        }
        lastEntry++;
        committed = batch.after();
        committedOffset.lazySet(committed.nextOffset()); // first: who sees an answer sees this, too
        try {
            env.producers().stored(batch.header());
        } finally {
            batch.complete(); // it has left the queue, so no failure of the writer would reach it
        }
        onStored.accept(this, batch);
    }

    /** Reports a failure of the ledger that no append has met, because none was in flight. */
    void failIdle(LedgerException failure) {
        fail(entriesTaken, failure);
    }

    private void fail(long entry, Throwable failure) {
        if (failed) {
            return; // known already; later entries of a failed ledger fail as well
        }
        failed = true;
        LedgerException why = failure instanceof LedgerException known
                ? known
                : new LedgerException.ProtocolBroken(
                        LedgerException.Outcome.UNKNOWN,
                        "append of entry %d to ledger %s ended in a bug: %s".formatted(entry, ledger.ledger(), failure),
                        failure);
        if (sending) { // refused at once: who sends may have more to hand over before everything is given up
            loop.execute(() -> onFailed.accept(this, why));
        } else {
            onFailed.accept(this, why);
        }
    }
}
