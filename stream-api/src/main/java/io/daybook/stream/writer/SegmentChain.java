package io.daybook.stream.writer;

import io.daybook.base.config.Durations;
import io.daybook.base.error.ShellQuoting;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.Leadership;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.NameWithdrawal;
import io.daybook.stream.metadata.OwnedMetadata;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.AdaptiveCompression;
import io.daybook.stream.record.TailState;
import io.daybook.stream.writer.SegmentLedgers.Successor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the sequence of segments of one stream writer. It sends batches to the current segment, rolls to a new segment
 * when the current one is full or its ledger has failed, and closes the last one. Appends notice a roll or a repair
 * only as a delay.
 *
 * <pre>
 * state      batches   work in progress                                        next states
 * EMPTY      wait      none; the first batch opens a segment                   OPENING, WRITING,
 *                                                                              RELEASING
 * OPENING    wait      creating a ledger and adding it to the metadata         WRITING
 * WRITING    are sent  none, or a background task of the roller                ENDING, REPAIRING
 * ENDING     wait      writing the segment's end marker                        WRITING, RELEASING,
 *                                                                              REPAIRING
 * REPAIRING  wait      recovering the failed ledger to learn which batches it  WRITING; if it has the end
 *                      has, then opening a new segment for the others          marker, those of ENDING
 * RELEASING  wait      closing the last ledger and releasing the stream        ENDED
 * ENDED      fail      none
 * </pre>
 *
 * <p>ENDED can follow every state. A {@link SegmentRoller} decides when to roll, and prepares the next segment.
 *
 * <p>A fenced ledger does not always mean that the stream has a new owner, because an operator or automatic recovery
 * may have closed the ledger. If the metadata still names this writer, the segment is repaired like any other that has
 * failed. A writer that has lost its {@link NameBinding name} stops instead of continuing in another segment. A writer
 * that stops while the metadata may still name it as the owner releases the stream.
 *
 * <p>Thread safety: confined to the stream's loop, except for {@link #committedOffset}.
 */
final class SegmentChain implements OwnerLease.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentChain.class);
    private static final Backoff REPAIR_BACKOFF = Backoff.exponential(Duration.ofMillis(50), Duration.ofSeconds(5));
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration OWNER_CHECK_TIMEOUT = Duration.ofSeconds(5);

    private final WriterEnvironment env;
    private final Loop loop;
    private final OwnerMetadataUpdates updates;
    private final SegmentLedgers ledgers;
    private final SegmentRoller roller;
    private final OwnerWatch watch;
    private final Runnable onCapacity;
    private final BiConsumer<Function<Outcome, StreamException>, @Nullable StreamException> onEnd;
    private final StallTimer stalls;
    private AdaptiveCompression compression;
    // Written only by the loop.
    private final AtomicLong committedOffset;
    private final long inflightBytesMax;

    private State state = State.EMPTY;
    private @Nullable SegmentWriter current;

    // The state of the stream after the last batch that was sent.
    private TailState sent;
    // Whether the writer will send no more batches.
    private boolean closing;
    // Whether ifStillOwner() has already let one repair proceed although the stream is deleted.
    private boolean deleted;

    // Whether nothing has been stored since the last stall timeout.
    private boolean stalled;

    // Whether closing also seals the stream.
    private boolean sealing;
    // The step to run when the end marker in flight is stored; null if there is no end marker in flight.
    private @Nullable Runnable afterEndMarker;
    private Loop.@Nullable Timer closeTimer;
    // The deadline for all repairs since the last successful write; null if there has been no repair since.
    private @Nullable Deadline repairDeadline;
    private int repairFailures;
    // A recovered segment that will be replaced when the background task of the roller has finished.
    private @Nullable SegmentWriter awaitingReplacement;
    // The batches that a failed ledger did not store, which will be sent to the next segment.
    private List<PendingBatch> batchesToResend = List.of();

    /**
     * Creates a chain that continues the stream after {@code tail}.
     *
     * @param hasUnsent returns whether batches are waiting to be sent
     * @param onCapacity called when it may have become possible to send another batch
     * @param onOutage called with the reason at each stall timeout while {@link #isStalledByOutage}, when the writer
     *     could not be reopened. It must call {@link #giveUp}, unless the writer is to wait for its bookies.
     * @param onEnd called once when the chain has stopped and failed the batches in flight. Its arguments are a factory
     *     for the failures of later requests, and the failure of {@link BatchingWriter#closed} or null.
     */
    SegmentChain(
            WriterEnvironment env,
            StreamMetadata metadata,
            TailState tail,
            BooleanSupplier hasUnsent,
            Runnable onCapacity,
            Consumer<String> onOutage,
            BiConsumer<Function<Outcome, StreamException>, @Nullable StreamException> onEnd) {
        this.env = env;
        this.loop = env.loop();
        this.updates = new OwnerMetadataUpdates(env.metadataStore(), loop, metadata, this::onRefused);
        this.ledgers = new SegmentLedgers(env, updates);
        this.onCapacity = onCapacity;
        this.onEnd = onEnd;
        this.compression = new AdaptiveCompression(env.config().codec());
        this.committedOffset = new AtomicLong(tail.nextOffset());
        this.inflightBytesMax = env.settings().inflightSizeMax().bytes();
        this.sent = tail;
        // A repair has its own timeout, which names the cause, so this one must be longer.
        Duration stallTimeout = env.settings().repairGiveUp().multipliedBy(2);
        this.stalls = new StallTimer(
                loop,
                stallTimeout,
                () -> hasUnsent.getAsBoolean() || inFlight() > 0 || !batchesToResend.isEmpty(),
                () -> onStall(stallTimeout, onOutage));
        this.roller = new SegmentRoller(
                env, ledgers, () -> state == State.WRITING && !closing, this::rollTo, this::onRollerIdle);
        this.watch = new OwnerWatch(env, metadata, this::onNewConfig, this::onTruncated, this::onMetadataRead);
        env.binding().isLost(metadata);
        env.lease().start(this);
    }

    private enum State {
        EMPTY,
        OPENING,
        WRITING,
        ENDING,
        REPAIRING,
        RELEASING,
        ENDED
    }

    // ---- called by BatchingWriter

    /** Opens the first segment if there is none yet. Called when a batch is about to be sent. */
    void start() {
        stalls.onWork();
        if (state == State.EMPTY) {
            state = State.OPENING;
            open(null);
        }
    }

    /** Starts in a segment that is already listed as open. */
    void startIn(Successor first) {
        stalls.onWork();
        watch.readNow();
        switchTo(first);
    }

    /** Returns whether another batch can be sent now. */
    boolean canSend() {
        SegmentWriter to = current;
        return state == State.WRITING
                && to != null
                && to.inFlight() < env.settings().inflightBatchesMax()
                && to.inFlightBytes() < inflightBytesMax
                && to.writable();
    }

    int inFlight() {
        return current == null ? 0 : current.inFlight();
    }

    /** Returns the batches in flight, oldest first. The chain keeps them. */
    List<PendingBatch> batchesInFlight() {
        return segment().batchesInFlight();
    }

    /**
     * Returns whether the batches in flight have exceeded the stall timeout while the metadata store is unreachable and
     * the owner's lease is still valid. The writer can then continue as soon as its bookies respond.
     */
    boolean isStalledByOutage() {
        return stalled
                && (state == State.WRITING || state == State.ENDING)
                && inFlight() > 0
                && env.lease().isValid()
                && segment().ledger().isMetadataSuspended();
    }

    /** Seals and sends a batch, and takes ownership of it. Requires {@link #canSend}. */
    void send(PendingBatch batch) {
        SegmentWriter to = segment();
        batch.seal(to.stamp(sent, Math.max(sent.timestamp(), env.clock().millis()), batch.fence()), compression);
        sent = batch.after();
        env.metrics().sent(batch);
        to.send(batch);
        if (to.mayBeHalfFull()) {
            roller.consider();
        }
    }

    /**
     * Returns the offset after the last committed record. It is updated before the appends complete, and may be read
     * from any thread.
     */
    long committedOffset() {
        return committedOffset.get();
    }

    /** See {@link SegmentRoller#request}. */
    void roll(Promise<Void> rolled) {
        roller.request(rolled);
    }

    /** Removes the leader from the stream's metadata, and then runs {@code then} unless the writer has stopped. */
    void endLeadership(Runnable then) {
        updateMetadata(env.mutations()::endLeadership, then);
    }

    /** Sets the listener for requests to release the stream. May be called from any thread. */
    void onReleaseRequested(Runnable listener) {
        watch.onReleaseRequested(listener);
    }

    /**
     * Releases the stream once all batches are stored, and seals it if {@code sealed} is true. No more batches may be
     * sent.
     */
    void close(boolean sealed) {
        closing = true;
        sealing = sealed;
        if (closeTimer == null && !hasEnded()) {
            closeTimer = loop.schedule(CLOSE_TIMEOUT.toNanos(), this::onCloseTimeout);
        }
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

    /** Makes {@code next} the current segment, and resends the batches that a failed ledger did not store. */
    private void switchTo(Successor next) {
        if (endIfNameLost()) {
            next.ledger().abandon();
            return;
        }
        SegmentWriter segment = new SegmentWriter(
                env, next, committed(), watch.limits(), committedOffset, this::onStored, this::onFailed);
        next.ledger().onWritable(() -> loop.run(onCapacity));
        // No repair could succeed during a metadata outage. The stall timer limits the wait.
        next.ledger().outlastOutages();
        watchLedger(segment);
        current = segment;
        env.metrics().segments.increment();
        roller.onSwitching(segment, next.config(), watch.name());
        state = State.WRITING;
        segment.sendStart(watch.name(), watch.head());
        List<PendingBatch> resend = batchesToResend;
        batchesToResend = List.of();
        resend.forEach(segment::resend);
        roller.onSwitched(segment, watch.name());
        onCapacity.run();
        closeIfIdle();
    }

    /** Stops the writer if the stream has lost its name. No batch may be in flight: all fail as not applied. */
    private boolean endIfNameLost() {
        boolean lost = env.binding().isLost(knownMetadata());
        if (lost) {
            List<PendingBatch> notStored = batchesToResend;
            batchesToResend = List.of();
            notStored.forEach(batch -> batch.fail(env.binding()::failure, Outcome.NOT_APPLIED));
            end(env.binding()::failure, null, true);
        }
        return lost;
    }

    /** Returns the metadata of the stream, and of the ledgers that this writer appends to or has prepared. */
    OwnedMetadata metadata() {
        Map<LedgerId, LedgerMetadata> open = new TreeMap<>();
        if (current != null) {
            open.put(current.ledger().ledger(), current.ledger().metadata());
        }
        Successor successor = roller.successor();
        if (successor != null) {
            open.put(successor.ledger().ledger(), successor.ledger().metadata());
        }
        return new OwnedMetadata(watch.withLatestHead(knownMetadata()), open);
    }

    /**
     * Handles the ledger events that no append reports. The handlers are posted to the loop, because the events may
     * have happened already.
     */
    private void watchLedger(SegmentWriter segment) {
        segment.ledger().ended().thenAccept(failure -> {
            if (failure != null) {
                loop.execute(() -> failIfIdle(segment, failure));
            }
        });
        segment.ledger().rollAdvised().thenRun(() -> loop.execute(() -> roller.require(segment)));
    }

    @Override
    public void onRenewed() {
        SegmentWriter segment = current;
        if (segment != null && isIdle(segment)) {
            ledgers.checkFencedOrDeleted(segment.ledger())
                    .onComplete(
                            fence -> failIfIdle(segment, fence),
                            failure -> LOG.debug(
                                    "stream={} cannot check its ledger: {}", env.name(), failure.getMessage()));
        }
    }

    /**
     * Stops the idle writer of a proxy after a takeover, so that its next append is redirected instead of having an
     * unknown outcome. An idle exclusive leader stops too, so that it learns of its successor. Otherwise rolls the segment if a compaction or archiving of its records has been requested.
     */
    private void onMetadataRead(StreamMetadata latest) {
        env.binding().isLost(latest);
        boolean idle = current == null ? state == State.EMPTY : isIdle(current);
        if (idle
                && !closing
                && latest.epoch() > env.mutations().epoch()
                && (NameWithdrawal.isOwnedByProxy(knownMetadata()) || Leadership.isExclusive(knownMetadata()))
                && MetadataRollback.between(knownMetadata(), latest) == null) {
            onRefused(Objects.requireNonNull(env.mutations().ownerRefusal(latest)));
        } else if (current != null
                && current.hasData()
                && current.startOffset()
                        < Math.max(
                                latest.stored().getCompaction().getRequestedOffset(),
                                latest.stored().getArchive().getRequestedOffset())) {
            // Only closed segments are compacted and archived.
            roller.require(current);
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
        stalled = false;
        stalls.onProgress();
        if (!batch.header().control()) {
            // Records were stored, so the repair has succeeded.
            repairDeadline = null;
        }
        Runnable next = afterEndMarker;
        if (next != null && segment.inFlight() == 0) {
            afterEndMarker = null;
            next.run();
        } else if (state == State.WRITING) {
            onCapacity.run();
            if (segment.inFlight() == 0) {
                // A small control entry counts as success only if no records are waiting.
                repairDeadline = null;
            }
            closeIfIdle();
        }
    }

    private void onStall(Duration timeout, Consumer<String> onOutage) {
        String reason =
                "nothing could be stored for %s; check ZooKeeper and the bookies".formatted(Durations.format(timeout));
        stalled = true;
        if (isStalledByOutage()) {
            onOutage.accept(reason);
        } else {
            giveUp(reason, null);
        }
    }

    private void onFailed(SegmentWriter segment, LedgerException failure) {
        if (hasEnded() || segment != current) {
            return;
        }
        if (SegmentLedgers.isFencedOrDeleted(failure)) {
            state = State.REPAIRING;
            ifStillOwner(() -> {
                if (closing) {
                    // Expected during a deletion, which can fence the ledger before the owner has closed its writer.
                    LOG.debug("stream={} was fenced while closing: {}", env.name(), failure.getMessage());
                } else {
                    LOG.warn("stream={} continues in a new segment: {}", env.name(), failure.getMessage());
                }
                repair(segment, failure);
            });
        } else if (failure instanceof LedgerException.TooLarge) {
            // A new ledger would reject the batch too.
            giveUp("a batch is too large for the bookies", failure);
        } else {
            repair(segment, failure);
        }
    }

    private void open(@Nullable SegmentWriter old) {
        Futures.whenDone(ledgers.open(old, committed()), loop, (next, failure) -> {
            if (next == null) {
                giveUp(
                        "no new segment could be opened",
                        failure,
                        failure instanceof StreamException.Unavailable unavailable && unavailable.isFinal());
            } else if (hasEnded()) {
                next.ledger().abandon();
            } else {
                switchTo(next);
            }
        });
    }

    // ---- rolling

    private void rollTo(Successor next) {
        SegmentWriter old = segment();
        sendEnd(old, next, () -> switchThenUpdateMetadata(next, old));
    }

    private void onNewConfig() {
        compression = new AdaptiveCompression(env.config().codec());
        if (current != null) {
            current.setLimits(watch.limits());
            roller.onNewSettings(current, watch.name());
        }
    }

    /** Rolls a segment whose records are all truncated, so that the janitor can delete them. */
    private void onTruncated(long head) {
        if (current != null && current.hasData() && sent.nextOffset() <= head) {
            roller.require(current);
        }
    }

    /** Continues the repair or the close that was waiting for a background task. */
    private void onRollerIdle() {
        SegmentWriter failed = awaitingReplacement;
        awaitingReplacement = null;
        if (failed != null) {
            replace(failed);
        } else {
            closeIfIdle();
        }
    }

    /**
     * Sends the end marker of the current segment. Runs {@code then} when the marker is acknowledged, or when a repair
     * finds that it was stored.
     */
    private void sendEnd(SegmentWriter segment, @Nullable Successor next, Runnable then) {
        state = State.ENDING;
        afterEndMarker = then;
        if (sealing) {
            segment.sendSeal(sent);
        } else {
            segment.sendEnd(sent, next);
        }
    }

    private void switchThenUpdateMetadata(Successor listed, SegmentWriter old) {
        // This comes before switchTo, because the batches that switchTo sends may trigger another roll.
        roller.startRecording();
        switchTo(listed);
        if (hasEnded()) {
            return;
        }
        if (!old.recovered()) {
            // Lets tailing readers see the end marker without waiting for the close of the ledger.
            old.ledger().advanceLastAddConfirmed();
        }
        closeAndUpdateMetadata(
                old,
                end -> env.mutations().completeRoll(end, listed.seq(), old.committed(), env.nowMillis()),
                roller::finishTask);
    }

    /**
     * Closes the ledger of {@code ended}, applies the mutation that {@code change} creates for its end, and then runs
     * {@code then} unless the writer has stopped.
     */
    private void closeAndUpdateMetadata(SegmentWriter ended, Function<SegmentEnding, Mutation> change, Runnable then) {
        Futures.whenDone(ledgers.close(ended), loop, (closed, failure) -> {
            if (failure == null) {
                updateMetadata(() -> change.apply(ended.ending()), then);
            } else if (failure instanceof LedgerException.NoSuchLedger) {
                onDeleted(ended, () -> updateMetadata(() -> change.apply(ended.ending()), then));
            } else {
                giveUp("a segment could not be closed", failure);
            }
        });
    }

    private void updateMetadata(Supplier<Mutation> change, Runnable then) {
        Futures.whenDone(updates.submit(change), loop, (metadata, updateFailure) -> {
            if (metadata == null) {
                giveUp("the stream's metadata could not be updated", updateFailure);
            } else if (!hasEnded()) {
                then.run();
            }
        });
    }

    // ---- repair

    /**
     * Replaces a segment whose ledger has failed. Ledger recovery determines which batches were stored. The others are
     * sent to a new segment with the same offsets, timestamps and bodies.
     */
    private void repair(SegmentWriter failed, LedgerException cause) {
        state = State.REPAIRING;
        env.metrics().repairs.increment();
        Deadline until = repairDeadline;
        if (until != null) {
            // The previous repair did not help, so back off first.
            recoverLater(failed, until, cause);
            return;
        }
        Duration timeout = env.settings().repairGiveUp();
        Deadline first = env.deadline(timeout);
        repairDeadline = first;
        repairFailures = 0;
        loop.schedule(timeout.toNanos(), () -> {
            if (repairDeadline == first) {
                giveUp("nothing could be stored for %s".formatted(Durations.format(timeout)), null);
            }
        });
        recover(failed, first);
    }

    private void recover(SegmentWriter failed, Deadline until) {
        if (hasEnded()) {
            return;
        }
        Futures.whenDone(ledgers.recover(failed), loop, (lastEntry, failure) -> {
            if (hasEnded()) {
                return;
            }
            if (lastEntry != null && lastEntry < failed.lastEntry()) {
                giveUp("its segment has lost entries", SegmentLedgers.shortened(failed, lastEntry));
            } else if (lastEntry != null) {
                onRecovered(failed, lastEntry);
            } else if (failure instanceof LedgerException.NoSuchLedger) {
                onDeleted(failed, () -> onRecovered(failed, failed.lastEntry()));
            } else {
                recoverLater(failed, until, Objects.requireNonNull(failure));
            }
        });
    }

    /**
     * Handles a segment whose ledger no longer exists. Continues with {@code ifEmpty} if the ledger had no records, and
     * otherwise stops the writer.
     */
    private void onDeleted(SegmentWriter segment, Runnable ifEmpty) {
        ifStillOwner(() -> {
            if (segment.ending().empty()) {
                ifEmpty.run();
                return;
            }
            giveUp(
                    "ledger %s, which holds acknowledged records, no longer exists (to accept the loss, run 'daybook stream force-close %s --segment %d --accept-loss')"
                            .formatted(
                                    segment.ledger().ledger(),
                                    ShellQuoting.quote(env.name()),
                                    segment.ending().seq()),
                    MetadataRollback.loss(
                            segment.ending().startOffset(), segment.ending().endOffset()));
        });
    }

    private void recoverLater(SegmentWriter failed, Deadline until, Throwable failure) {
        if (until.expired(loop.clock())) {
            LedgerId ledger = failed.ledger().ledger();
            giveUp("ledger %s failed and could not be recovered".formatted(ledger), failure);
            return;
        }
        loop.schedule(REPAIR_BACKOFF.delay(++repairFailures, failure).toNanos(), () -> recover(failed, until));
    }

    private void onRecovered(SegmentWriter failed, long lastEntry) {
        // Completes the requests of the batches that were stored.
        List<PendingBatch> rest = failed.resolve(lastEntry);
        if (state != State.REPAIRING) {
            // The end marker was stored, and no batch follows it, so the roll or close has already continued.
            return;
        }
        batchesToResend = rest;
        afterEndMarker = null;
        if (roller.isBusy()) {
            awaitingReplacement = failed;
        } else {
            replace(failed);
        }
    }

    private void replace(SegmentWriter failed) {
        if (endIfNameLost()) {
            return;
        }
        Successor listed = roller.successor();
        if (listed != null) {
            switchThenUpdateMetadata(listed, failed);
        } else {
            open(failed);
        }
    }

    // ---- closing and stopping

    private void closeIfIdle() {
        SegmentWriter last = current;
        if (!closing || roller.isBusy()) {
            return;
        }
        if (last == null && state == State.EMPTY) {
            release();
            updateMetadata(() -> lastChange(null), this::endGracefully);
        } else if (last != null && state == State.WRITING && last.inFlight() == 0) {
            last.sendSnapshot(sent);
            sendEnd(last, null, () -> {
                release();
                closeAndUpdateMetadata(last, this::lastChange, this::endGracefully);
            });
        }
    }

    /**
     * Starts to release the stream. Lease renewals stop now, because a renewal would mistake the release for a loss of
     * ownership.
     */
    private void release() {
        state = State.RELEASING;
        env.lease().end();
    }

    private Mutation lastChange(@Nullable SegmentEnding last) {
        return sealing
                ? env.mutations().seal(last, committed(), env.nowMillis())
                : env.mutations().release(last, committed(), false, env.nowMillis());
    }

    /**
     * Completes a close that has stalled, typically because the metadata store is unreachable. The close succeeds,
     * because all records are durable, but a seal fails. Keeps waiting while an append has no result.
     */
    private void onCloseTimeout() {
        if (committedOffset() < sent.nextOffset() || !batchesToResend.isEmpty()) {
            closeTimer = loop.schedule(CLOSE_TIMEOUT.toNanos(), this::onCloseTimeout);
            return;
        }
        if (sealing) {
            giveUp(
                    "the stream could not be sealed within %s (it may be sealed nevertheless)"
                            .formatted(Durations.format(CLOSE_TIMEOUT)),
                    null,
                    true);
            return;
        }
        LOG.warn(
                "stream={} could not be released within {}; all records are durable, and the release is retried in the background",
                env.name(),
                Durations.format(CLOSE_TIMEOUT));
        end(env::closedFailure, null, true);
    }

    private void endGracefully() {
        end(sealing ? env::sealedFailure : env::closedFailure, null, false);
    }

    private boolean hasEnded() {
        return state == State.ENDED;
    }

    /** Runs {@code then} if the stream's metadata still names this writer, and ends the writer otherwise. */
    private void ifStillOwner(Runnable then) {
        if (hasEnded()) {
            return;
        }
        StreamMetadata known = knownMetadata();
        Promise<StreamMetadata> read = env.metadataStore().read(env.deadline(OWNER_CHECK_TIMEOUT));
        Async.withTimeout(loop, OWNER_CHECK_TIMEOUT, "reading the stream's metadata", read)
                .onComplete(
                        metadata -> {
                            StreamException refusal = env.mutations().ownerRefusal(metadata);
                            MetadataRollback rollback = MetadataRollback.between(known, metadata);
                            // A proxy retries appends by name, so they could reach a new stream of the same name. Let
                            // one repair proceed on the deleted stream, to learn which appends were stored.
                            boolean resolves = env.binding().isLost(metadata)
                                    && refusal instanceof StreamException.Deleted
                                    && state == State.REPAIRING
                                    && !deleted;
                            deleted |= resolves;
                            if (rollback != null) {
                                onRolledBack(rollback);
                            } else if (refusal != null && !resolves) {
                                onRefused(refusal);
                            } else if (!hasEnded()) {
                                then.run();
                            }
                        },
                        this::onOwnerUnknown);
    }

    @Override
    public StreamMetadata knownMetadata() {
        return updates.metadata();
    }

    @Override
    public boolean isUnchanged() {
        return watch.isUnchanged();
    }

    @Override
    public void onRolledBack(MetadataRollback rollback) {
        if (rollback.onlyReopened()) {
            // No record is lost: the next owner or the janitor recovers all segments that are listed as open.
            giveUp(
                    "the metadata went back to an earlier state, as after a restore, in which segment %d is open"
                            .formatted(rollback.segment()),
                    null);
            return;
        }
        // Appends can continue in a prepared segment before the metadata records its first offset. So prefer the offset
        // that the segment's writer knows.
        long from = current != null && current.ending().seq() == rollback.segment()
                ? current.ending().startOffset()
                : rollback.startOffset();
        giveUp(
                "the metadata went back to an earlier state, as after a restore, and lacks segment %d"
                        .formatted(rollback.segment()),
                MetadataRollback.recoverableLoss(from, committedOffset()));
    }

    /**
     * Stops the writer if its ledger was fenced and the stream's metadata cannot be read. A fence usually means that
     * the stream has a new owner, so the appends fail now instead of waiting for the metadata.
     */
    private void onOwnerUnknown(Throwable failure) {
        if (failure instanceof StreamException.Deleted gone) {
            onRefused(gone);
            return;
        }
        Function<Outcome, StreamException> failureFactory = outcome -> new StreamException.OwnershipLost(
                outcome,
                null,
                "stream %s: another process closed the ledger of epoch %d, and the owner is unknown (%s); open a new writer to continue"
                        .formatted(env.name(), env.mutations().epoch(), failure.getMessage()),
                true);
        end(failureFactory, failureFactory.apply(Outcome.NOT_APPLIED), true);
    }

    /** Stops the writer because the stream has another owner, or is sealed or deleted. */
    @Override
    public void onRefused(StreamException refusal) {
        Function<Outcome, StreamException> failureFactory = refusal::withOutcome;
        end(failureFactory, failureFactory.apply(Outcome.NOT_APPLIED), false);
    }

    @Override
    public void onUnreadable(Throwable failure) {
        giveUp("its lease has expired and the stream's metadata cannot be read", failure);
    }

    /** Stops the writer after an unexpected exception. The next owner recovers the stream from the stored entries. */
    void onBroken(RuntimeException bug) {
        loop.reportBug(bug);
        LOG.error("stream={} the writer stops because of an internal error", env.name(), bug);
        giveUp("an internal error occurred", bug);
    }

    /**
     * Stops the writer with Unavailable, and releases the stream without closing its segment. The next owner recovers
     * that segment.
     */
    void giveUp(String reason, @Nullable Throwable cause) {
        giveUp(reason, cause, false);
    }

    /** @param isFinal see {@link StreamException.Unavailable#isFinal} */
    private void giveUp(String reason, @Nullable Throwable cause, boolean isFinal) {
        if (hasEnded()) {
            return;
        }
        Function<Outcome, StreamException> failureFactory = outcome -> new StreamException.Unavailable(
                outcome,
                "the writer of stream %s gave up, since %s%s; open another"
                        .formatted(env.name(), reason, cause == null ? "" : ": " + cause.getMessage()),
                cause,
                isFinal);
        end(failureFactory, failureFactory.apply(Outcome.UNKNOWN), true);
    }

    /**
     * Stops the chain, unless it has already stopped.
     *
     * @param failureFactory creates the failures of the batches in flight and of later requests
     * @param closeFailure the failure of {@link BatchingWriter#closed}, or null for a normal stop
     * @param releaseStream whether to remove this owner from the metadata without closing the segment. The next owner
     *     then recovers the segment without waiting for this process to exit.
     */
    void end(
            Function<Outcome, StreamException> failureFactory,
            @Nullable StreamException closeFailure,
            boolean releaseStream) {
        if (state == State.ENDED) {
            return;
        }
        state = State.ENDED;
        stop();
        roller.stop(failureFactory);
        List<PendingBatch> inFlight = new ArrayList<>(batchesToResend);
        batchesToResend = List.of();
        if (current != null) {
            inFlight.addAll(current.giveUp());
            current.ledger().onWritable(null);
            current.ledger().abandon();
        }
        inFlight.forEach(batch -> batch.fail(failureFactory, Outcome.UNKNOWN));
        if (releaseStream) {
            OwnerMetadataUpdates.releaseStream(env.metadataStore(), env.mutations(), loop);
        }
        onEnd.accept(failureFactory, closeFailure);
    }

    private void stop() {
        stalls.stop();
        updates.stop();
        ledgers.stop();
        watch.close();
        env.lease().end();
        if (closeTimer != null) {
            closeTimer.cancel();
        }
    }
}
