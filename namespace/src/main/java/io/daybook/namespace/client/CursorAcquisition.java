package io.daybook.namespace.client;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.MetadataRetry;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.CursorRecord;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acquires one cursor, and creates it first if it does not exist. While another consumer holds the cursor, the cursor's
 * node is polled until it is released or {@link LeaseExpiry} finds the holder dead.
 *
 * <p>Thread safety: confined to the loop.
 */
final class CursorAcquisition {
    private static final Logger LOG = LoggerFactory.getLogger(CursorAcquisition.class);

    /**
     * A process needs two thirds of its session timeout to leave a silent ZooKeeper server. A leader must have that
     * much of its lease left at any time.
     */
    private static final int LEADER_HEARTBEATS_PER_LEASE = 10;

    /** The condition under which the cursor is acquired. */
    sealed interface Mode {}

    /** Acquires the cursor at any lease epoch. The options say whether to wait for its holder. */
    record Open() implements Mode {}

    /**
     * Acquires the lease of a leader. Unlike {@link Open}, this mode also watches the node, so that it notices a release
     * immediately. Only heartbeats write such a node.
     *
     * @param expiry continues the observations of a candidate's earlier requests
     * @param deadline the acquisition fails with CursorFenced if the lease is still held then
     * @param endedEpoch a lease with this epoch is free, because its leader has resigned or was replaced; 0 for none
     */
    record Standby(LeaseExpiry expiry, Deadline deadline, long endedEpoch) implements Mode {}

    /** Acquires the cursor immediately if it still has this lease epoch, which then stays unchanged. */
    record Resume(long epoch) implements Mode {}

    /** Acquires the cursor immediately if it still has this lease epoch, and raises the epoch. */
    record TakeOver(long expectedEpoch) implements Mode {}

    private final CursorNodes nodes;
    private final StreamId stream;
    private final StreamName name;
    private final CursorOptions options;
    private final String holder;
    private final Supplier<CompletableFuture<Long>> startOffset;
    private final ConfirmedTail tail;
    private final LeaseExpiry expiry;
    private final Loop loop;
    private final Promise<HeldCursor> result;

    /** The value of the last write, which may have been applied even if it failed. */
    private @Nullable CursorRecord lastWrite;

    private Mode mode;
    private boolean waitLogged;

    /** Completes when the next attempt is due. It is created before an attempt, so that no change is missed. */
    private Promise<Void> nextPoll;

    /**
     * @param holder the holder name to store, which must be unique to this acquisition. After a lost response, only
     *     this name distinguishes the acquisition's write from that of another consumer in the same process.
     * @param startOffset finds the offset of a new cursor; not called if the cursor exists
     */
    CursorAcquisition(
            CursorNodes nodes,
            StreamId stream,
            StreamName name,
            CursorOptions options,
            String holder,
            Mode mode,
            Supplier<CompletableFuture<Long>> startOffset,
            ConfirmedTail tail,
            Loop loop) {
        this.tail = tail;
        this.nodes = nodes;
        this.expiry = mode instanceof Standby standby ? standby.expiry() : new LeaseExpiry(nodes, loop.clock());
        this.stream = stream;
        this.name = name;
        this.options = options;
        this.holder = holder;
        this.mode = mode;
        this.startOffset = startOffset;
        this.loop = loop;
        this.result = loop.promise();
        this.nextPoll = loop.promise();
    }

    /** Starts the acquisition. Cancelling the returned promise stops it. */
    Promise<HeldCursor> start() {
        if (mode instanceof Standby) {
            MetaStore.Watch watch = nodes.watch(stream, name, () -> nextPoll.complete(null), loop);
            result.whenComplete((cursor, failure) -> watch.close());
        }
        poll();
        return result;
    }

    /** Makes one attempt, retrying while the metadata store fails, and schedules the next if the cursor is held. */
    private void poll() {
        nextPoll = loop.promise();
        MetadataRetry.change(loop, "acquire cursor '%s'".formatted(name), this::attempt)
                .onComplete(done -> pollLater(), result::completeExceptionally);
    }

    private void pollLater() {
        if (!result.isDone()) {
            Promise<Void> due = nextPoll;
            loop.schedule(LeaseExpiry.POLL_INTERVAL.toNanos(), () -> due.complete(null));
            due.thenRun(this::poll);
        }
    }

    /** Reads the cursor and claims it if possible. Leaves {@link #result} incomplete if another consumer holds it. */
    private Promise<Void> attempt() {
        // If a write had an unknown outcome, read the node even after a cancellation. The write may have acquired the
        // cursor, which must then be released.
        if (result.isDone() && lastWrite == null) {
            return loop.completed(null);
        }
        return nodes.read(stream, name, loop).thenCompose(found -> {
            if (found != null && lastWrite != null && lastWrite.equals(found.value())) {
                hold(found.value(), found.version());
            }
            if (result.isDone()) {
                return loop.completed(null);
            }
            if (mode instanceof TakeOver takeOver && takeOver.expectedEpoch() != epochOf(found)) {
                return loop.failed(new StreamException.CursorFenced(
                        "cannot take over cursor '%s': its lease epoch is %d, not %d; retry with the current epoch"
                                .formatted(name, epochOf(found), takeOver.expectedEpoch())));
            }
            if (found == null) {
                return mode instanceof Resume
                        ? loop.failed(HeldCursor.deleted(name))
                        : create().thenCompose(created -> attempt());
            }
            if (mode instanceof TakeOver) {
                return claim(found);
            }
            if (mode instanceof Resume resume) {
                boolean sameEpoch = found.value().getLeaseEpoch() == resume.epoch();
                return sameEpoch ? claim(found) : loop.failed(HeldCursor.fenced(name, found.value()));
            }
            boolean free = found.value().getHolder().isEmpty() || options.takeOver() || expiry.observe(found);
            if (!free && mode instanceof Standby standby) {
                if (epochOf(found) == standby.endedEpoch()) {
                    return claim(found);
                }
                return standby.deadline().expired(loop.clock())
                        ? loop.failed(new StreamException.CursorFenced(
                                "the lease is held by " + found.value().getHolder()))
                        : loop.completed(null);
            }
            if (!free && !waitLogged) {
                waitLogged = true;
                LOG.info(
                        "waiting for cursor '{}' of stream {}, which is held by {}, until it is released or its lease of {} expires",
                        name,
                        stream,
                        found.value().getHolder(),
                        Durations.format(Duration.ofMillis(found.value().getLeaseMs())));
            }
            return free ? claim(found) : loop.completed(null);
        });
    }

    /** Creates the cursor without a holder, so it does not matter which process wins a race to create it. */
    private Promise<Void> create() {
        return loop.<Long>adopt(startOffset.get()).thenCompose(offset -> {
            CursorRecord first = firstRecord(offset, options.kept(), loop);
            return nodes.create(stream, name, first, loop).thenRun(() -> {
                if (mode instanceof TakeOver) {
                    // The takeover expected no cursor, and must not be refused because of the one that it has created.
                    mode = new TakeOver(first.getLeaseEpoch());
                }
            });
        });
    }

    /** Returns the lease epoch of a cursor, or 0 if it does not exist. */
    static long epochOf(CursorNodes.@Nullable Stored found) {
        return found == null ? 0 : found.value().getLeaseEpoch();
    }

    static CursorRecord firstRecord(long offset, boolean kept, Loop loop) {
        return CursorRecord.newBuilder()
                .setKept(kept)
                .setOffset(offset)
                // A deleted cursor with this name may still have a running holder. Starting at the current time
                // gives the new cursor a higher epoch than that holder's.
                .setLeaseEpoch(loop.clock().millis())
                .setUpdatedMs(loop.clock().millis())
                .build();
    }

    private Promise<Void> claim(CursorNodes.Stored found) {
        CursorRecord next = found.value().toBuilder()
                .setLeaseEpoch(mode instanceof Resume resume ? resume.epoch() : epochOf(found) + 1)
                .setHolder(holder)
                .setLeaseMs(options.lease().toMillis())
                .setKept(options.kept())
                .setUpdatedMs(loop.clock().millis())
                .build();
        lastWrite = next;
        Promise<CursorNodes.Version> written = found.value().getHolder().isEmpty()
                ? nodes.replace(stream, name, next, found.version(), loop)
                : nodes.takeOver(stream, name, next, found.version(), loop);
        return written.thenAccept(version -> hold(next, version));
    }

    private void hold(CursorRecord record, CursorNodes.Version version) {
        HeldCursor cursor = HeldCursor.start(nodes, stream, name, record, version, tail, loop);
        if (mode instanceof Standby) {
            cursor.setHeartbeatsPerLease(LEADER_HEARTBEATS_PER_LEASE);
        }
        if (result.complete(cursor)) {
            return;
        }
        if (mode instanceof Resume) {
            // The caller has given up. Its consumer may have resumed through another proxy, and this late write has
            // then taken the cursor from it. Delay the release, so that the consumer can resume again.
            cursor.releaseUnlessResumed();
        } else {
            cursor.close();
        }
    }
}
