package io.daybook.stream.writer;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.Leadership;
import io.daybook.stream.metadata.NameWithdrawal;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.UpkeepMutations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits until a new writer may claim a stream: the stream has no live owner, or the writer may displace that owner. An
 * instance serves one {@link SegmentAcquisition}, which calls {@link #next} if another process claims the stream first.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class OwnerWait {
    private static final Logger LOG = LoggerFactory.getLogger(OwnerWait.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** How long to wait for a proxy to release the stream, even if the writer's options do not allow waiting. */
    private static final Duration YIELD_TIMEOUT = Duration.ofSeconds(3);

    /**
     * How long a proxy waits for a rename or deletion in progress. It then claims the stream, which makes that command
     * start again.
     */
    private static final Duration WITHDRAWAL_TIMEOUT = Duration.ofSeconds(5);

    private final StreamMetadataHandle store;
    private final AcquisitionContext context;
    private final WriterOptions options;
    private final WriterClaim role;
    private final @Nullable String name;
    private final Loop loop;
    private final Deadline waitUntil;
    private final Deadline yieldUntil;
    private Deadline nextReleaseRequest;
    private @Nullable Deadline withdrawalUntil;
    private Promise<StreamMetadata> pending;

    /** @param name the name that the stream must have, or null */
    OwnerWait(
            AcquisitionContext context,
            StreamMetadataHandle store,
            WriterOptions options,
            WriterClaim role,
            @Nullable String name,
            Loop loop) {
        this.store = store;
        this.context = context;
        this.options = options;
        this.role = role;
        this.name = name;
        this.loop = loop;
        this.pending = loop.promise();
        this.waitUntil = Deadline.after(loop.clock(), options.waitMax());
        this.yieldUntil = Deadline.after(loop.clock(), YIELD_TIMEOUT);
        this.nextReleaseRequest = Deadline.after(loop.clock(), Duration.ZERO);
    }

    /**
     * Completes with metadata on which a claim can be based. It may be stale, because the claim is a compare-and-set. A
     * refusal or a wait is always based on a linearizable read.
     */
    Promise<StreamMetadata> first() {
        Promise<StreamMetadata> claimable = pending;
        store.readStale(readDeadline())
                .onComplete(
                        found -> {
                            if (found != null && isFree(found)) {
                                claimable.complete(found);
                            } else {
                                poll(claimable);
                            }
                        },
                        claimable::completeExceptionally);
        return claimable;
    }

    /** Completes with current metadata on which a claim can be based. Fails with Owned, or with a {@link #refusal}. */
    Promise<StreamMetadata> next() {
        pending = loop.promise();
        return poll(pending);
    }

    /** Ends the polling, and fails its promise. */
    void stop(StreamException failure) {
        pending.completeExceptionally(failure);
    }

    /** Returns why this writer must not claim the stream regardless of its current owner, or null. */
    @Nullable
    StreamException refusal(StreamMetadata metadata) {
        // Check the name first: the other messages describe a stream that the caller may not be allowed to see.
        if (name != null && !name.equals(metadata.name())) {
            return new StreamException.NotFound("stream %s was renamed; look the name up again".formatted(name));
        }
        StreamException refusal = StreamAccess.refusal(metadata, Operation.OPEN_WRITER);
        if (refusal != null) {
            return refusal;
        }
        if (role.kind() == WriterClaim.Kind.RESUME && !Leadership.hasDirectLeader(metadata, role.epoch())) {
            return new StreamException.OwnershipLost(
                    Outcome.NOT_APPLIED,
                    metadata.owner(),
                    "stream %s: the writer of epoch %d was replaced during an outage, and the stream is now at epoch %d; open a new writer, and read the new records before you append"
                            .formatted(metadata.name(), role.epoch(), metadata.epoch()));
        }
        if (role.expectsEpoch() && metadata.epoch() != role.epoch()) {
            return Leadership.staleTakeover(metadata.name(), metadata.epoch(), role.epoch());
        }
        return null;
    }

    /** Returns whether the stream can be claimed without a further request or a wait. */
    private boolean isFree(StreamMetadata metadata) {
        StreamOwner owner = metadata.owner();
        return refusal(metadata) == null
                && !NameWithdrawal.isMarked(metadata)
                && !isExcluded(metadata)
                && (owner == null
                        || displacesOwner(metadata)
                        || context.ownership().hasEnded(owner));
    }

    /**
     * Returns whether this writer may take the stream from a live owner. A leader that resumes (see {@link
     * WriterClaim}) displaces only a proxy that has not appended. It cannot wait instead, because the proxy may never
     * become idle. An elected leader displaces proxies and the leader whose lease it has acquired, but not a live direct
     * writer that takes no part in the election.
     */
    private boolean displacesOwner(StreamMetadata metadata) {
        WriterClaim.Exclusive exclusive = role.exclusive();
        if (exclusive != null && exclusive.isElected()) {
            return Leadership.isOwnedByProxy(metadata) || Leadership.isExclusive(metadata);
        }
        return role.kind() == WriterClaim.Kind.RESUME
                ? Leadership.hasAbsentLeader(metadata)
                : options.mode() == WriterOptions.Mode.TAKE_OVER;
    }

    /**
     * Returns whether an exclusive leader keeps this writer out. It does so even without a live owner, because an outage
     * of the metadata store can end the session of a leader that still runs.
     */
    private boolean isExcluded(StreamMetadata metadata) {
        return role.kind() == WriterClaim.Kind.NEW
                && options.mode() != WriterOptions.Mode.TAKE_OVER
                && Leadership.isExclusive(metadata);
    }

    /** Polls until the stream is claimable. Each round is a new promise chain, because a standby polls for days. */
    private Promise<StreamMetadata> poll(Promise<StreamMetadata> claimable) {
        if (claimable.isDone()) {
            return claimable;
        }
        store.read(readDeadline())
                .thenCompose(metadata -> isTaken(metadata).thenAccept(taken -> {
                    if (taken || awaitsWithdrawal(metadata)) {
                        awaitChange(taken ? metadata.owner() : null).thenRun(() -> poll(claimable));
                    } else {
                        claimable.complete(metadata);
                    }
                }))
                .onComplete(done -> {}, claimable::completeExceptionally);
        return claimable;
    }

    /** Completes with true if the writer has to wait for the owner, and fails if it must not wait. */
    private Promise<Boolean> isTaken(StreamMetadata metadata) {
        StreamException refusal = refusal(metadata);
        StreamOwner owner = metadata.owner();
        if (refusal != null) {
            return loop.failed(refusal);
        }
        if (isExcluded(metadata)) {
            return mayWait(metadata)
                    ? loop.completed(true)
                    : loop.failed(new StreamException.Owned(
                            owner == null ? new StreamOwner("", "", 0) : owner,
                            Leadership.exclusion(metadata.name(), Leadership.current(metadata))));
        }
        if (owner == null || displacesOwner(metadata)) {
            return loop.completed(false);
        }
        return context.ownership()
                .isLive(owner, metadata.id(), loop)
                .exceptionallyCompose(unknown -> mayWait(metadata) ? loop.completed(true) : loop.failed(unknown))
                .thenApply(live -> {
                    if (!live && !context.claims().isActive(owner)) {
                        return false;
                    }
                    if (!mayWait(metadata)) {
                        throw new StreamException.Owned(
                                owner,
                                Leadership.isExclusive(metadata) && !Leadership.isOwnedByProxy(metadata)
                                        ? Leadership.exclusion(metadata.name(), Leadership.current(metadata))
                                        : "stream %s is owned by %s; wait until it is released, or take it over"
                                                .formatted(metadata.name(), owner));
                    }
                    requestRelease(metadata);
                    return true;
                });
    }

    private boolean mayWait(StreamMetadata metadata) {
        return (options.mode() == WriterOptions.Mode.WAIT
                        && role.kind() != WriterClaim.Kind.RESUME
                        && !waitUntil.expired(loop.clock()))
                || (mayRequestRelease(metadata) && !yieldUntil.expired(loop.clock()));
    }

    private boolean mayRequestRelease(StreamMetadata metadata) {
        return !role.isProxy() && Leadership.ownerYields(metadata) && !isExcluded(metadata);
    }

    /** Asks a proxy for the stream once per poll interval. The proxy ignores a request while the stream is in use. */
    private void requestRelease(StreamMetadata metadata) {
        if (mayRequestRelease(metadata) && nextReleaseRequest.expired(loop.clock())) {
            nextReleaseRequest = Deadline.after(loop.clock(), POLL_INTERVAL);
            store.change(UpkeepMutations.requestRelease(metadata), nextReleaseRequest, () -> true)
                    .onComplete(
                            requested -> {},
                            failure -> LOG.debug(
                                    "stream={} was not requested from its proxy: {}",
                                    metadata.name(),
                                    failure.getMessage()));
        }
    }

    private boolean awaitsWithdrawal(StreamMetadata metadata) {
        if (name == null || !NameWithdrawal.isMarked(metadata)) {
            return false;
        }
        if (withdrawalUntil == null) {
            withdrawalUntil = Deadline.after(loop.clock(), WITHDRAWAL_TIMEOUT);
        }
        return !withdrawalUntil.expired(loop.clock());
    }

    /** Completes when the stream's metadata or the owner's registration changes, or after the poll interval. */
    private Promise<Void> awaitChange(@Nullable StreamOwner owner) {
        long remainingNanos = waitUntil.remainingNanos(loop.clock());
        Promise<Void> changed = Async.delay(
                loop,
                remainingNanos > 0 && remainingNanos < POLL_INTERVAL.toNanos()
                        ? Duration.ofNanos(remainingNanos)
                        : POLL_INTERVAL);
        List<MetaStore.Watch> watches = new ArrayList<>();
        watches.add(store.watch(() -> changed.complete(null)));
        if (owner != null) {
            watches.add(context.ownership().watch(owner, () -> changed.complete(null), loop));
        }
        return changed.thenRun(() -> watches.forEach(MetaStore.Watch::close));
    }

    private Deadline readDeadline() {
        return Deadline.after(loop.clock(), context.settings().recoveryTimeout());
    }
}
