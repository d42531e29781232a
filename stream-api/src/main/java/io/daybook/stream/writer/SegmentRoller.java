package io.daybook.stream.writer;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.writer.SegmentLedgers.Successor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a {@link SegmentChain} rolls to a new segment, and prepares that segment in advance. The successor is
 * listed in the metadata before the roll, so the roll delays appends by only one round trip, for the end marker. The
 * old ledger is closed and the metadata updated in the background, so a metadata outage stops no append.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class SegmentRoller {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentRoller.class);
    private static final long RETRY_NANOS = 1_000_000_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The background task. Appends continue meanwhile, but a repair or a close waits for it. */
    private enum Task {
        NONE,
        /** Creating the successor, and listing it in the metadata. */
        PREPARING,
        /** Checking that the successor's bookies respond. */
        CHECKING,
        /** Closing the previous segment, and storing its end. */
        RECORDING,
        /** The writer has ended. */
        STOPPED
    }

    private final WriterEnvironment env;
    private final Loop loop;
    private final SegmentLedgers ledgers;
    private final BooleanSupplier mayRoll;
    private final Consumer<Successor> startRoll;
    private final Runnable onIdle;

    private Task task = Task.NONE;
    private @Nullable SegmentWriter current;
    private @Nullable Successor successor;

    // The configuration with which the ledger of the current segment was created.
    private StreamConfig segmentConfig;
    // The name in the start marker of the current segment. A restore learns of a rename only from such a marker.
    private String segmentName = "";

    // The pending results of explicit roll() calls.
    private final ArrayDeque<Promise<Void>> requests = new ArrayDeque<>(0);
    // Whether the successor was prepared for a roll() call. Such calls complete only once the metadata shows the roll.
    private boolean preparedOnRequest;
    private final ArrayDeque<Promise<Void>> unrecordedRequests = new ArrayDeque<>(0);
    private long pausedUntilNanos;
    private Loop.@Nullable Timer timer;

    /**
     * @param mayRoll returns whether the chain is writing, and is not closing
     * @param startRoll ends the current segment, and then continues in the given one
     * @param onIdle called when a background task has finished
     */
    SegmentRoller(
            WriterEnvironment env,
            SegmentLedgers ledgers,
            BooleanSupplier mayRoll,
            Consumer<Successor> startRoll,
            Runnable onIdle) {
        this.env = env;
        this.loop = env.loop();
        this.ledgers = ledgers;
        this.mayRoll = mayRoll;
        this.startRoll = startRoll;
        this.onIdle = onIdle;
        this.segmentConfig = env.config();
        this.pausedUntilNanos = loop.clock().nanos();
    }

    boolean isBusy() {
        return task != Task.NONE;
    }

    /** Returns the prepared segment, or null. */
    @Nullable
    Successor successor() {
        return successor;
    }

    /** Rolls as soon as possible, unless the current segment has no records, and then completes {@code rolled}. */
    void request(Promise<Void> rolled) {
        if (current == null || !current.hasData()) {
            // No roll is needed, because the next record will be the first of its segment.
            rolled.complete(null);
            return;
        }
        requests.add(rolled);
        Loop.Timer timeout = loop.schedule(TIMEOUT.toNanos(), () -> {
            if (unrecordedRequests.remove(rolled)) {
                rolled.complete(null);
                return;
            }
            requests.remove(rolled);
            rolled.completeExceptionally(new StreamException.Unavailable(
                    Outcome.UNKNOWN,
                    "stream %s could not start a new segment within %s; check ZooKeeper and the bookies"
                            .formatted(env.name(), Durations.format(TIMEOUT)),
                    null,
                    true));
        });
        rolled.whenComplete((done, failure) -> timeout.cancel());
        consider();
    }

    /** Rolls {@code segment} as soon as possible, whatever its size and age. */
    void require(SegmentWriter segment) {
        segment.requireRoll();
        consider();
    }

    /** Records the new current segment. Must be called before any batch is sent to it. */
    void onSwitching(SegmentWriter segment, StreamConfig config, String name) {
        successor = null;
        current = segment;
        segmentConfig = config;
        segmentName = name;
    }

    /** Completes the pending roll requests. Any new segment satisfies them, even one that a repair has created. */
    void onSwitched(SegmentWriter segment, String name) {
        // The segment may have been prepared before the configuration changed.
        considerIn(
                requireIfOutdated(segment, name)
                        ? 0
                        : segment.nanosToNextAge(loop.clock().nanos()));
        if (preparedOnRequest && isBusy()) {
            unrecordedRequests.addAll(requests);
            requests.clear();
        }
        preparedOnRequest = false;
        completeAll(requests);
    }

    /** Applies a change of the stream's name or configuration to the current segment. */
    void onNewSettings(SegmentWriter segment, String name) {
        requireIfOutdated(segment, name);
        considerIn(0);
    }

    /** Requires a roll if the name has changed, or a setting that is fixed for each ledger. */
    private boolean requireIfOutdated(SegmentWriter segment, String name) {
        StreamConfig latest = env.config();
        boolean outdated = !latest.replication().equals(segmentConfig.replication())
                || latest.digestType() != segmentConfig.digestType()
                || !name.equals(segmentName);
        if (outdated) {
            segment.requireRoll();
        }
        return outdated;
    }

    /** Prepares a successor if the current segment is half full, and starts the roll if it is full. */
    void consider() {
        SegmentWriter segment = current;
        if (segment == null || isBusy() || !mayRoll.getAsBoolean()) {
            return;
        }
        long now = loop.clock().nanos();
        boolean paused = now - pausedUntilNanos < 0;
        Successor ready = successor;
        boolean forced = (!requests.isEmpty() && segment.hasData()) || segment.rollRequired();
        if (forced || segment.isFull(now)) {
            if (!paused && ready == null) {
                prepare();
            } else if (!paused && ready != null && (forced || env.rollBudget().tryAcquire())) {
                rollIfUsable(ready);
            } else {
                considerIn(RETRY_NANOS);
            }
        } else if (ready == null && !paused && segment.isHalfFull(now)) {
            prepare();
        }
    }

    /** Schedules a check, because an idle stream has no append that would trigger one. */
    private void considerIn(long nanos) {
        if (timer != null) {
            timer.cancel();
        }
        SegmentWriter segment = Objects.requireNonNull(current);
        timer = loop.schedule(nanos, () -> {
            if (segment == current && task != Task.STOPPED) {
                // Schedule the next check first, so that consider() can replace it with an earlier retry.
                considerIn(Math.max(segment.nanosToNextAge(loop.clock().nanos()), RETRY_NANOS));
                consider();
            }
        });
    }

    private void prepare() {
        preparedOnRequest = !requests.isEmpty();
        task = Task.PREPARING;
        Futures.whenDone(ledgers.prepare(), loop, (created, failure) -> {
            if (created == null) {
                LOG.debug("stream={} cannot prepare a segment, and stays in the current one", env.name(), failure);
                pausedUntilNanos = loop.clock().nanos() + RETRY_NANOS;
            } else if (task == Task.STOPPED) {
                created.ledger().abandon();
            } else {
                successor = created;
            }
            finishTask();
        });
    }

    /**
     * Rolls only if the successor can store entries. During a metadata outage it cannot if its bookies have failed, or
     * have not loaded its ledger metadata.
     */
    private void rollIfUsable(Successor ready) {
        task = Task.CHECKING;
        Futures.whenDone(ready.ledger().canAppend(), loop, (usable, failure) -> {
            if (Boolean.TRUE.equals(usable) && mayRoll.getAsBoolean()) {
                task = Task.NONE;
                startRoll.accept(ready);
            } else {
                LOG.debug("stream={} postpones the roll to its prepared segment", env.name(), failure);
                pausedUntilNanos = loop.clock().nanos() + RETRY_NANOS;
                finishTask();
            }
        });
    }

    /** Notes that the chain is about to store the end of a segment. The chain calls {@link #finishTask} afterwards. */
    void startRecording() {
        if (task != Task.STOPPED) {
            task = Task.RECORDING;
        }
    }

    void finishTask() {
        if (task == Task.STOPPED) {
            return;
        }
        completeAll(unrecordedRequests);
        if (task != Task.STOPPED) {
            task = Task.NONE;
            if (!requests.isEmpty() || pausedUntilNanos - loop.clock().nanos() > 0) {
                considerIn(RETRY_NANOS);
            }
            consider();
            onIdle.run();
        }
    }

    /** Abandons the successor, and fails the requests whose roll has not happened. */
    void stop(Function<Outcome, StreamException> failureFactory) {
        task = Task.STOPPED;
        if (timer != null) {
            timer.cancel();
        }
        completeAll(unrecordedRequests);
        if (successor != null) {
            successor.ledger().abandon();
        }
        for (Promise<Void> rolled = requests.poll(); rolled != null; rolled = requests.poll()) {
            rolled.completeExceptionally(failureFactory.apply(Outcome.NOT_APPLIED));
        }
    }

    private static void completeAll(ArrayDeque<Promise<Void>> calls) {
        for (Promise<Void> call = calls.poll(); call != null; call = calls.poll()) {
            call.complete(null);
        }
    }
}
