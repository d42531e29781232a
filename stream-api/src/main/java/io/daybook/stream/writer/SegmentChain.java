package io.daybook.stream.writer;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.TailState;
import io.daybook.stream.writer.SegmentLedgers.Successor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments that a writer leaves behind, one after the other: sends batches to the current one, goes on to the next when it has grown enough or its ledger has
 * failed, and closes the last. Callers notice no more of it than a delay. Belongs to the stream's loop, except {@link #committedOffset}.
 *
 * <pre>
 * state      batches   what is under way                                           followed by
 * EMPTY      wait      nothing: the first batch opens a segment                    OPENING, RELEASING
 * OPENING    wait      a ledger is made, and the record lists it                   WRITING
 * WRITING    are sent  nothing, or a change of the record beside it (recordBusy)   ENDING, REPAIRING
 * ENDING     wait      the end marker                                              WRITING, SWITCHING, RELEASING, REPAIRING
 * SWITCHING  wait      the old ledger is closed, and the record lists the next     WRITING
 * REPAIRING  wait      recovery of the failed ledger tells which batches are in;   WRITING; as ENDING if the end marker
 *                      then a successor is found for the others                    was in
 * RELEASING  wait      the last ledger is closed, and the stream given back        ENDED
 * ENDED      fail
 * </pre>
 *
 * ENDED may follow every state.
 *
 * <p>A fenced ledger does not mean that the stream has a new owner: an operator or automatic recovery may have closed
 * it. If the stream's metadata still names this writer, the segment is repaired like any other that has failed. A
 * writer that ends while the metadata may still name it releases the stream.
 *
 * <p>A roll needs a successor. With one that the record lists ahead of need it costs appends one round trip, that of the end marker: they go on in the successor
 * while the old ledger is closed and the record catches up. Without one a ledger is made first, and the record is changed before appends go on (SWITCHING).
 */
final class SegmentChain implements OwnerLease.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentChain.class);
    private static final long ROLL_PAUSE_NANOS = 1_000_000_000;
    private static final long REPAIR_PAUSE_NANOS_MIN = 50_000_000;
    private static final long REPAIR_PAUSE_NANOS_MAX = 5_000_000_000L;
    private static final Duration OWNER_CHECK_TIMEOUT = Duration.ofSeconds(5);

    private final WriterEnvironment env;
    private final Loop loop;
    private final StreamRecordUpdates updates;
    private final SegmentLedgers ledgers;
    private final RetentionWatch retention;
    private final Runnable onRoom;
    private final BiConsumer<Function<Outcome, StreamException>, @Nullable StreamException> onEnd;
    private final AdaptiveCompression compression;
    private final AtomicLong committedOffset; // written by the loop
    private final int inflightMax;
    private final long inflightBytesMax;

    private State state = State.EMPTY;
    private @Nullable SegmentWriter current;
    private TailState sent; // state after the last batch sent
    private boolean closing; // no more batches will come
    private boolean sealing; // nor after this owner
    private @Nullable Runnable afterEndMarker; // while one is in flight, and nothing behind it
    private @Nullable Successor successor;
    private boolean recordBusy; // a successor is being made, or the end of the segment before recorded
    private final ArrayDeque<Promise<Void>> rolls = new ArrayDeque<>(0); // that callers wait for
    private long rollPausedUntil;
    private Loop.@Nullable Timer rollTimer;
    private @Nullable Deadline repairUntil; // of all repairs since something was last stored
    private long repairPauseNanos;
    private @Nullable SegmentWriter unreplaced; // recovered, and waits until the record is not busy
    private List<PendingBatch> unsaved = List.of(); // of a failed ledger, to be sent again

    /**
     * Continues behind {@code tail}.
     *
     * @param onRoom told when it may have become possible to send
     * @param onEnd told once, when all that was sent has failed: why appends are refused, and what {@link BatchingWriter#closed} fails with, if it does
     */
    SegmentChain(
            WriterEnvironment env,
            StreamMetadata record,
            TailState tail,
            Runnable onRoom,
            BiConsumer<Function<Outcome, StreamException>, @Nullable StreamException> onEnd) {
        this.env = env;
        this.loop = env.loop();
        this.updates = new StreamRecordUpdates(env.records(), loop, record, this::onRefused);
        this.ledgers = new SegmentLedgers(env, updates);
        this.onRoom = onRoom;
        this.onEnd = onEnd;
        this.compression = new AdaptiveCompression(env.config().codec());
        this.committedOffset = new AtomicLong(tail.nextOffset());
        this.inflightMax = env.settings().inflightBatchesMax();
        this.inflightBytesMax = env.settings().inflightSizeMax().bytes();
        this.sent = tail;
        this.rollPausedUntil = loop.clock().nanos();
        this.retention = new RetentionWatch(env, record, this::onNewLimits, this::onTruncated);
        env.lease().start(this);
    }

    private enum State {
        EMPTY,
        OPENING,
        WRITING,
        ENDING,
        SWITCHING,
        REPAIRING,
        RELEASING,
        ENDED
    }

    // ---- for the writer of batches

    /** A batch is about to come: opens a segment if there is none yet. */
    void start() {
        if (state == State.EMPTY) {
            state = State.OPENING;
            open(null);
        }
    }

    /** Whether one more batch can be sent now. */
    boolean hasRoom() {
        SegmentWriter to = current;
        return state == State.WRITING
                && to != null
                && to.inFlight() < inflightMax
                && to.inFlightBytes() < inflightBytesMax
                && to.writable();
    }

    /** Batches in flight. */
    int inFlight() {
        return current == null ? 0 : current.inFlight();
    }

    /** Seals a batch, sends it and takes it over. Only if there is room. */
    void send(PendingBatch batch) {
        SegmentWriter to = segment();
        batch.seal(to.stamp(Math.max(sent.timestamp(), env.clock().millis()), sent.txid(), batch.fence()), compression);
        sent = batch.after();
        env.metrics().sent(batch);
        to.send(batch);
        if (to.mayBeHalfFull()) {
            considerRoll();
        }
    }

    /** Offset after the last committed record, at least as new as every answer. Any thread. */
    long committedOffset() {
        return committedOffset.get();
    }

    /** Goes on to a new segment as soon as possible, unless the current one has no records. */
    void roll(Promise<Void> rolled) {
        if (current == null || !current.hasData()) {
            rolled.complete(null); // whatever comes next starts a segment
        } else {
            rolls.add(rolled);
            considerRoll();
        }
    }

    /** No more batches will come: gives the stream back once all are stored, ended for good if {@code sealed}. */
    void close(boolean sealed) {
        closing = true;
        sealing = sealed;
        closeIfIdle();
    }

    // ---- the current segment

    private SegmentWriter segment() {
        if (current == null) {
            throw new IllegalStateException("stream %s has no segment yet".formatted(env.name()));
        }
        return current;
    }

    private TailState committed() {
        return current == null ? sent : current.committed();
    }

    /** Batches go to {@code next} from now on, first those that a failed ledger does not have. */
    private void goOnIn(Successor next) {
        SegmentWriter segment = new SegmentWriter(
                env, next, committed(), retention.limits(), committedOffset, this::onStored, this::onFailed);
        next.ledger().onWritable(() -> loop.run(onRoom));
        watchLedger(segment);
        successor = null;
        current = segment;
        env.metrics().segments.increment();
        state = State.WRITING;
        segment.sendStart();
        List<PendingBatch> again = unsaved;
        unsaved = List.of();
        again.forEach(segment::sendAgain);
        considerRollIn(segment.nanosToNextAge(loop.clock().nanos()));
        for (Promise<Void> rolled = rolls.poll(); rolled != null; rolled = rolls.poll()) {
            rolled.complete(null); // also where a repair brought the new segment
        }
        onRoom.run();
        closeIfIdle();
    }

    /** Reacts to events of the ledger that no append reports. They are posted, because they may have happened already. */
    private void watchLedger(SegmentWriter segment) {
        segment.ledger().ended().thenAccept(failure -> {
            if (failure != null) {
                loop.execute(() -> failIfIdle(segment, failure));
            }
        });
        segment.ledger()
                .rollAdvised()
                .thenRun(() -> loop.execute(() -> {
                    segment.requireRoll();
                    considerRoll();
                }));
    }

    @Override
    public void onRenewed() {
        SegmentWriter segment = current;
        if (segment != null && isIdle(segment)) {
            ledgers.findFence(segment.ledger())
                    .onComplete(
                            fence -> failIfIdle(segment, fence),
                            failure -> LOG.debug(
                                    "stream={} cannot check its ledger: {}", env.name(), failure.getMessage()));
        }
    }

    private void failIfIdle(SegmentWriter segment, @Nullable LedgerException failure) {
        if (failure != null && isIdle(segment)) {
            segment.failIdle(failure);
        }
    }

    private boolean isIdle(SegmentWriter segment) {
        return state == State.WRITING && segment == current && segment.inFlight() == 0;
    }

    private void onStored(SegmentWriter segment, PendingBatch batch) {
        if (!batch.header().control()) {
            repairUntil = null; // storage works
        }
        Runnable next = afterEndMarker;
        if (next != null && segment.inFlight() == 0) {
            afterEndMarker = null;
            next.run();
        } else if (state == State.WRITING) {
            onRoom.run();
            if (segment.inFlight() == 0) {
                repairUntil = null; // a small entry proves little, unless it was all there is
            }
            closeIfIdle();
        }
    }

    private void onFailed(SegmentWriter segment, LedgerException failure) {
        if (isOver() || segment != current) {
            return;
        }
        if (SegmentLedgers.takenByOther(failure)) {
            state = State.REPAIRING;
            ifStillOwner(() -> {
                LOG.warn("stream={} continues in a new segment: {}", env.name(), failure.getMessage());
                repair(segment);
            });
        } else if (failure instanceof LedgerException.TooLarge) {
            giveUp("it had something to send that is too large for the bookies", failure); // in any other ledger, too
        } else {
            repair(segment);
        }
    }

    private void open(@Nullable SegmentWriter old) {
        Futures.whenDone(ledgers.open(old, committed()), loop, (next, failure) -> {
            if (next == null) {
                giveUp("no new segment could be opened", failure);
            } else if (isOver()) {
                next.ledger().abandon();
            } else {
                goOnIn(next);
            }
        });
    }

    // ---- rolling

    private void considerRoll() {
        SegmentWriter segment = current;
        if (state != State.WRITING || segment == null || recordBusy || closing) {
            return;
        }
        long now = loop.clock().nanos();
        boolean paused = now - rollPausedUntil < 0;
        Successor ready = successor;
        boolean asked = (!rolls.isEmpty() && segment.hasData()) || segment.rollRequired();
        if (asked || segment.isFull(now)) {
            if ((ready != null || !paused) && (asked || env.rollBudget().tryTake())) {
                if (ready != null) {
                    sendEnd(segment, ready, () -> goOnAndRecord(ready, segment));
                } else {
                    makeSuccessor(ledgers.create());
                }
            } else {
                considerRollIn(ROLL_PAUSE_NANOS);
            }
        } else if (ready == null && !paused && segment.isHalfFull(now)) {
            makeSuccessor(ledgers.prepare());
        }
    }

    private void onNewLimits() {
        if (current != null) {
            current.setLimits(retention.limits());
            considerRollIn(0);
        }
    }

    /** Ends a segment whose records are all truncated, so that the janitor can delete them. */
    private void onTruncated(long head) {
        if (current != null && current.hasData() && sent.nextOffset() <= head) {
            current.requireRoll();
            considerRoll();
        }
    }

    /** Looks again later, since nobody may append before then. */
    private void considerRollIn(long nanos) {
        if (rollTimer != null) {
            rollTimer.cancel();
        }
        SegmentWriter segment = segment();
        rollTimer = loop.schedule(nanos, () -> {
            if (segment == current && !isOver()) {
                considerRoll();
                considerRollIn(Math.max(segment.nanosToNextAge(loop.clock().nanos()), ROLL_PAUSE_NANOS));
            }
        });
    }

    /** Appends go on meanwhile. */
    private void makeSuccessor(Promise<Successor> making) {
        recordBusy = true;
        Futures.whenDone(making, loop, (made, failure) -> {
            if (made == null) {
                rollPausedUntil = loop.clock().nanos() + ROLL_PAUSE_NANOS; // the old segment serves a while longer
            } else if (isOver()) {
                made.ledger().abandon();
            } else if (made.listed()) {
                successor = made;
            } else if (state != State.WRITING || closing || !segment().writable()) {
                ledgers.discard(made.ledger());
            } else { // the roll is due
                successor = made;
                recordBusy = false;
                SegmentWriter old = segment();
                sendEnd(old, null, () -> recordAndGoOn(made, old));
                return;
            }
            onRecordIdle();
        });
    }

    /** What was under way beside the writing has ended: goes on with what waited for it. */
    private void onRecordIdle() {
        recordBusy = false;
        SegmentWriter failed = unreplaced;
        if (isOver()) {
            return;
        }
        if (failed != null) {
            unreplaced = null;
            replace(failed);
            return;
        }
        if (!rolls.isEmpty() || rollPausedUntil - loop.clock().nanos() > 0) {
            considerRollIn(ROLL_PAUSE_NANOS);
        }
        considerRoll();
        closeIfIdle();
    }

    /** Ends the current segment; runs {@code then} when the end marker is stored, by the ledger's writer or by a repair. */
    private void sendEnd(SegmentWriter segment, @Nullable Successor next, Runnable then) {
        state = State.ENDING;
        afterEndMarker = then;
        if (sealing) {
            segment.sendSeal(sent);
        } else {
            segment.sendEnd(sent, next);
        }
    }

    private void goOnAndRecord(Successor listed, SegmentWriter old) {
        recordBusy = true; // first: what is sent now may make another roll due
        goOnIn(listed);
        if (!old.recovered()) {
            old.ledger().advanceLastAddConfirmed(); // tailing readers need not wait for the close
        }
        closeAndRecord(
                old,
                end -> env.mutations().completeRoll(end, listed.seq(), old.committed(), env.nowMillis()),
                this::onRecordIdle);
    }

    private void recordAndGoOn(Successor unlisted, SegmentWriter old) {
        state = State.SWITCHING;
        closeAndRecord(
                old,
                end -> env.mutations()
                        .replaceSegment(
                                end, unlisted.seq(), unlisted.ledger().ledger(), old.committed(), env.nowMillis()),
                () -> goOnIn(unlisted));
    }

    /** Closes the ledger of {@code ended}, makes the change of the record that its end asks for, and runs {@code then} unless the writer has ended. */
    private void closeAndRecord(SegmentWriter ended, Function<SegmentEnding, Mutation> change, Runnable then) {
        Futures.whenDone(ledgers.close(ended), loop, (closed, failure) -> {
            if (failure == null) {
                record(() -> change.apply(ended.ending()), then);
            } else if (failure instanceof LedgerException.NoSuchLedger) {
                onDeleted(ended, () -> record(() -> change.apply(ended.ending()), then));
            } else {
                giveUp("a segment could not be closed", failure);
            }
        });
    }

    private void record(Supplier<Mutation> change, Runnable then) {
        Futures.whenDone(updates.submit(change), loop, (record, refused) -> {
            if (record == null) {
                giveUp("the stream's record could not be changed", refused);
            } else if (!isOver()) {
                then.run();
            }
        });
    }

    // ---- repair

    /** Recovery decides which batches are in, the others go to a new segment with the same offsets, timestamps and bodies. */
    private void repair(SegmentWriter failed) {
        state = State.REPAIRING;
        env.metrics().repairs.increment();
        Deadline until = repairUntil;
        if (until != null) { // the last repair did not help: not at once again
            recoverLater(failed, until, null);
            return;
        }
        Duration patience = env.settings().repairGiveUp();
        Deadline first = env.deadline(patience);
        repairUntil = first;
        repairPauseNanos = REPAIR_PAUSE_NANOS_MIN;
        loop.schedule(patience.toNanos(), () -> {
            if (repairUntil == first) {
                giveUp("nothing could be stored for %s".formatted(Durations.format(patience)), null);
            }
        });
        recover(failed, first);
    }

    private void recover(SegmentWriter failed, Deadline until) {
        if (isOver()) {
            return;
        }
        Futures.whenDone(ledgers.recover(failed), loop, (lastEntry, failure) -> {
            if (isOver()) {
                return;
            }
            if (lastEntry != null) {
                onRecovered(failed, lastEntry);
            } else if (failure instanceof LedgerException.NoSuchLedger) {
                onDeleted(failed, () -> onRecovered(failed, failed.lastEntry()));
            } else {
                recoverLater(failed, until, failure);
            }
        });
    }

    /** The ledger of {@code segment} does not exist. Continues with {@code ifEmpty} if no record was lost with it. */
    private void onDeleted(SegmentWriter segment, Runnable ifEmpty) {
        ifStillOwner(() -> {
            if (segment.ending().empty()) {
                ifEmpty.run();
                return;
            }
            giveUp(
                    "ledger %s, which holds acknowledged records, no longer exists (to accept the loss, run 'daybook stream force-close %s --segment %d')"
                            .formatted(
                                    segment.ledger().ledger(),
                                    env.name(),
                                    segment.ending().seq()),
                    MetadataRollback.loss(
                            segment.ending().startOffset(), segment.ending().endOffset()));
        });
    }

    private void recoverLater(SegmentWriter failed, Deadline until, @Nullable Throwable failure) {
        if (until.expired(loop.clock())) {
            LedgerId ledger = failed.ledger().ledger();
            giveUp("ledger %s failed and could not be recovered".formatted(ledger), failure);
            return;
        }
        loop.schedule(repairPauseNanos, () -> recover(failed, until));
        repairPauseNanos = Math.min(REPAIR_PAUSE_NANOS_MAX, repairPauseNanos * 2);
    }

    private void onRecovered(SegmentWriter failed, long lastEntry) {
        List<PendingBatch> rest = failed.resolve(lastEntry); // answers what is in
        if (state != State.REPAIRING) {
            return; // the end marker was in, behind which there is nothing: the roll or the close goes on
        }
        unsaved = rest;
        afterEndMarker = null;
        dropUnlistedSuccessor();
        if (recordBusy) {
            unreplaced = failed;
        } else {
            replace(failed);
        }
    }

    private void replace(SegmentWriter failed) {
        Successor listed = successor;
        if (listed != null) {
            goOnAndRecord(listed, failed);
        } else {
            open(failed);
        }
    }

    private void dropUnlistedSuccessor() {
        if (successor != null && !successor.listed()) {
            ledgers.discard(successor.ledger());
            successor = null;
        }
    }

    // ---- the end

    private void closeIfIdle() {
        SegmentWriter last = current;
        if (!closing || recordBusy) {
            return;
        }
        if (last == null && state == State.EMPTY) {
            release();
            record(() -> lastChange(null), this::endInGoodOrder);
        } else if (last != null && state == State.WRITING && last.inFlight() == 0) {
            last.sendSnapshot(sent);
            sendEnd(last, null, () -> {
                release();
                closeAndRecord(last, this::lastChange, this::endInGoodOrder);
            });
        }
    }

    /** From now on the record may name us no more because we have given it back. */
    private void release() {
        state = State.RELEASING;
        env.lease().end();
    }

    private Mutation lastChange(@Nullable SegmentEnding last) {
        return sealing
                ? env.mutations().seal(last, committed(), env.nowMillis())
                : env.mutations().release(last, committed(), false, env.nowMillis());
    }

    private void endInGoodOrder() {
        end(sealing ? env::sealedFailure : env::closedFailure, null, false);
    }

    private boolean isOver() {
        return state == State.ENDED;
    }

    /** Runs {@code then} if the stream's metadata still names this writer, and ends the writer otherwise. */
    private void ifStillOwner(Runnable then) {
        if (isOver()) {
            return;
        }
        StreamMetadata known = knownMetadata();
        Promise<StreamMetadata> read = env.records().read(env.deadline(OWNER_CHECK_TIMEOUT));
        Async.withTimeout(loop, OWNER_CHECK_TIMEOUT, "reading the stream's metadata", read)
                .onComplete(
                        metadata -> {
                            StreamException refusal = env.mutations().ownerRefusal(metadata);
                            MetadataRollback rollback = MetadataRollback.between(known, metadata);
                            if (rollback != null) {
                                onRolledBack(rollback);
                            } else if (refusal != null) {
                                onRefused(refusal);
                            } else if (!isOver()) {
                                then.run();
                            }
                        },
                        this::onOwnerUnknown);
    }

    @Override
    public StreamMetadata knownMetadata() {
        return updates.record();
    }

    @Override
    public void onRolledBack(MetadataRollback rollback) {
        if (rollback.onlyItsEnd()) {
            // No record is lost: the next owner or the janitor recovers all segments that have not ended.
            giveUp(
                    "the metadata went back to an earlier state, as after a restore, in which segment %d is open"
                            .formatted(rollback.segment()),
                    null);
            return;
        }
        // Appends continue in a prepared segment before the metadata has its first offset.
        long from = current != null && current.ending().seq() == rollback.segment()
                ? current.ending().startOffset()
                : rollback.startOffset();
        giveUp(
                "the metadata went back to an earlier state, as after a restore, and lacks segment %d"
                        .formatted(rollback.segment()),
                MetadataRollback.loss(from, committedOffset()));
    }

    /** A fence usually means a new owner, so callers are not kept waiting for metadata that cannot be read. */
    private void onOwnerUnknown(Throwable failure) {
        if (failure instanceof StreamException.Deleted deleted) {
            onRefused(deleted);
            return;
        }
        Function<Outcome, StreamException> why = outcome -> new StreamException.OwnershipLost(
                outcome,
                null,
                "stream %s: another process closed the ledger of epoch %d, and the owner is unknown (%s); open a new writer to continue"
                        .formatted(env.name(), env.mutations().epoch(), failure.getMessage()));
        end(why, why.apply(Outcome.NOT_APPLIED), true);
    }

    /** The stream has another owner, or is sealed or deleted. */
    @Override
    public void onRefused(StreamException refusal) {
        Function<Outcome, StreamException> why = outcome -> WriterEnvironment.refused(refusal, outcome);
        end(why, why.apply(Outcome.NOT_APPLIED), false);
    }

    @Override
    public void onUnreadable(Throwable failure) {
        giveUp("its lease has expired and the stream's metadata cannot be read", failure);
    }

    /** Ends this writer after an unexpected exception. The next owner recovers the stream from what is stored. */
    void onBroken(RuntimeException bug) {
        LOG.error("stream={} the writer stops because of an internal error", env.name(), bug);
        giveUp("it met an internal error", bug);
    }

    /** Nothing helps: the stream is given up without being closed, so that the next owner recovers the end. */
    private void giveUp(String what, @Nullable Throwable cause) {
        if (isOver()) {
            return;
        }
        Function<Outcome, StreamException> why = outcome -> new StreamException.Unavailable(
                outcome,
                "the writer of stream %s gave up, since %s%s; open another"
                        .formatted(env.name(), what, cause == null ? "" : ": " + cause.getMessage()),
                cause);
        end(why, why.apply(Outcome.UNKNOWN), true);
    }

    /**
     * Ends, unless it has: batches that were sent fail with {@code why}.
     *
     * @param told what {@link BatchingWriter#closed} fails with, or null
     * @param unfinished takes our name off the record as it is, so that the next owner need not wait for this process to end, and recovers the open segment
     */
    void end(Function<Outcome, StreamException> why, @Nullable StreamException told, boolean unfinished) {
        if (state == State.ENDED) {
            return;
        }
        state = State.ENDED;
        stop();
        dropUnlistedSuccessor();
        if (successor != null) {
            successor.ledger().abandon();
        }
        for (Promise<Void> rolled = rolls.poll(); rolled != null; rolled = rolls.poll()) {
            rolled.completeExceptionally(why.apply(Outcome.NOT_APPLIED));
        }
        List<PendingBatch> inFlight = new ArrayList<>(unsaved);
        unsaved = List.of();
        if (current != null) {
            inFlight.addAll(current.giveUp());
            current.ledger().onWritable(null);
            current.ledger().abandon();
        }
        inFlight.forEach(batch -> batch.fail(why, Outcome.UNKNOWN));
        if (unfinished) {
            StreamRecordUpdates.giveBack(env.records(), env.mutations(), loop);
        }
        onEnd.accept(why, told);
    }

    private void stop() {
        updates.stop();
        ledgers.stop();
        retention.close();
        env.lease().end();
        if (rollTimer != null) {
            rollTimer.cancel();
        }
    }
}
