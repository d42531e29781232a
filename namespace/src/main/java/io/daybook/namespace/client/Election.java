package io.daybook.namespace.client;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.Elections;
import io.daybook.namespace.StreamName;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.metadata.Leadership;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import java.time.Duration;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes one candidate the exclusive leader of a stream. Each round has these steps:
 *
 * <ol>
 *   <li>Without a term, wait for the stream's lease, as a consumer waits for a cursor.
 *   <li>Read the stream's metadata.
 *   <li>Check that the term is not too low, or that the lease is still held.
 *   <li>Claim the stream if it still has the epoch of step 2. This fences the previous leader.
 * </ol>
 *
 * <p>Every new leader raises the epoch. A candidate that was paused after step 3 therefore cannot replace a later leader.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class Election<T> {
    static final StreamName LEASE = new StreamName("leader");

    private static final Logger LOG = LoggerFactory.getLogger(Election.class);

    /** How often a standby checks whether the stream was taken over, sealed or deleted, which its lease does not show. */
    private static final Duration ROUND_TIME = Duration.ofSeconds(5);

    /** How often a claim is repeated without a wait if other processes have raised the epoch. */
    private static final int CONFLICTS_MAX = 10;

    /**
     * What a candidate asks for.
     *
     * @param lease the lease of an elected leader
     * @param proxied whether the candidate is the client of this proxy
     * @param waitUntil when to stop waiting for another leader, and fail with ConditionFailed
     * @param expectedEpoch the epoch that the stream must have, if any
     */
    record Request(
            StreamId stream,
            LeaderOptions options,
            Duration lease,
            boolean proxied,
            Deadline waitUntil,
            OptionalLong expectedEpoch) {}

    /** The result of an election. The lease is null if the leader has its own term. */
    record Won<T>(T leader, @Nullable HeldCursor lease) {}

    private final NamespaceComponents components;
    private final Request request;
    private final Elections.Candidate<T> candidate;
    private final Loop loop;
    private final StreamMetadataHandle metadata;
    private final Promise<Won<T>> result;
    private @Nullable Promise<HeldCursor> acquisition;
    private @Nullable HeldCursor lease;
    private int conflicts;
    private String lastWaitReason = "";

    Election(NamespaceComponents components, Request request, Elections.Candidate<T> candidate) {
        this.components = components;
        this.request = request;
        this.candidate = candidate;
        this.loop = components.loops().of(request.stream().value());
        this.metadata = new StreamMetadataHandle(components.streams(), request.stream(), loop);
        this.result = loop.promise();
    }

    /** Starts the election. Cancelling the promise ends it, and gives up what it has acquired. */
    Promise<Won<T>> start() {
        result.whenComplete((won, failure) -> {
            if (failure != null) {
                loop.run(this::releaseLease);
            }
        });
        runRound();
        return result;
    }

    /** Each round is a new promise chain, because a standby can wait for days. */
    private void runRound() {
        if (result.isDone()) {
            return;
        }
        OptionalLong term = request.options().term();
        Promise<T> claimed = term.isPresent() ? claimWithTerm(term.getAsLong()) : claimWithLease();
        claimed.onComplete(
                leader -> {
                    if (!result.complete(new Won<>(leader, lease))) {
                        candidate.resign(leader);
                    }
                },
                this::onRoundFailed);
    }

    private Promise<StreamMetadata> readWritable() {
        return metadata.read().thenApply(stream -> {
            StreamAccess.check(stream, Operation.OPEN_WRITER);
            return stream;
        });
    }

    private Promise<T> claimWithTerm(long term) {
        return readWritable()
                .thenCompose(stream -> openFence(stream).thenCompose(fence -> {
                    Leadership.checkTerm(stream, fence, term);
                    if (request.expectedEpoch().orElse(stream.epoch()) != stream.epoch()) {
                        throw Leadership.staleTakeover(
                                stream.name(),
                                stream.epoch(),
                                request.expectedEpoch().getAsLong());
                    }
                    return claim(stream, new WriterClaim.Exclusive(term, 0));
                }))
                // The fence also stops writers that send their term with each append.
                .thenCompose(leader -> loop.adopt(candidate.fence(leader, term).thenApply(fenced -> leader))
                        .whenComplete((fenced, failure) -> {
                            if (failure != null) {
                                candidate.resign(leader);
                            }
                        }));
    }

    private Promise<Long> openFence(StreamMetadata stream) {
        return stream.unended().isEmpty()
                ? loop.completed(0L)
                : loop.adopt(components.readers().openFence(request.stream()));
    }

    private Promise<T> claimWithLease() {
        return acquireLease()
                .thenCompose(held -> readWritable().thenCompose(stream -> {
                    if (Leadership.hasTermLeader(stream)) {
                        // Such a leader has no lease, so nothing shows whether it is alive.
                        throw new StreamException.CursorFenced(
                                "stream %s has a leader with its own term".formatted(stream.name()));
                    }
                    // The commit fails if another candidate has acquired the lease.
                    return loop.<Void>adopt(held.commit(held.offset()))
                            .thenCompose(renewed -> claim(stream, new WriterClaim.Exclusive(0, held.leaseEpoch())));
                }));
    }

    private Promise<HeldCursor> acquireLease() {
        HeldCursor held = lease;
        if (held != null && !held.closed().isDone()) {
            return loop.completed(held);
        }
        lease = null;
        return readWritable().thenCompose(stream -> {
            if (result.isDone()) {
                throw NamespaceLifecycle.closedFailure(StreamException.Outcome.NOT_APPLIED);
            }
            LeaseExpiry expiry = components
                    .observedLeaders()
                    .of(request.stream(), LEASE, () -> new LeaseExpiry(components.leaderLeases(), loop.clock()));
            acquisition = new CursorAcquisition(
                            components.leaderLeases(),
                            request.stream(),
                            LEASE,
                            new CursorOptions(request.lease(), false, false),
                            components.instances().newHolderId(),
                            new CursorAcquisition.Standby(expiry, roundEnd(), Leadership.endedLeaseEpoch(stream)),
                            () -> loop.completed(0L),
                            new ConfirmedTail(components.readers(), request.stream(), loop),
                            loop)
                    .start();
            return acquisition.thenApply(acquired -> lease = acquired);
        });
    }

    private Deadline roundEnd() {
        return request.waitUntil().remainingNanos(loop.clock()) < ROUND_TIME.toNanos()
                ? request.waitUntil()
                : Deadline.after(loop.clock(), ROUND_TIME);
    }

    private Promise<T> claim(StreamMetadata stream, WriterClaim.Exclusive exclusive) {
        return result.isDone()
                ? loop.failed(NamespaceLifecycle.closedFailure(StreamException.Outcome.NOT_APPLIED))
                : loop.adopt(candidate.claim(WriterClaim.lead(request.proxied(), stream.epoch(), exclusive)));
    }

    private void onRoundFailed(Throwable failure) {
        if (result.isDone()) {
            releaseLease();
        } else if (failure instanceof StreamException.ConditionFailed
                && request.expectedEpoch().isEmpty()
                && ++conflicts < CONFLICTS_MAX) {
            runRound();
        } else if (request.options().term().isPresent() || !isWorthWaiting(failure)) {
            result.completeExceptionally(failure);
        } else if (request.waitUntil().expired(loop.clock())) {
            Futures.whenDone(
                    metadata.read(),
                    loop,
                    (stream, unreadable) -> result.completeExceptionally(
                            stream != null ? notElected(stream) : unreadable != null ? unreadable : failure));
        } else {
            waitAfter(failure);
        }
    }

    /** A proxy reports an outage to its client, which can try another proxy. */
    private boolean isWorthWaiting(Throwable failure) {
        return failure instanceof StreamException known
                && switch (known.code()) {
                    case CURSOR_FENCED, OWNED, OWNERSHIP_LOST, CONDITION_FAILED -> true;
                    case UNAVAILABLE -> !request.proxied();
                    default -> false;
                };
    }

    private void waitAfter(Throwable failure) {
        if (failure instanceof StreamException.Unavailable || failure instanceof StreamException.OwnershipLost) {
            // The claim may have been stored, so standbys may already treat this lease as ended. Also, another
            // candidate may reach the bookies that this one does not.
            releaseLease();
        }
        String reason = String.valueOf(failure.getMessage());
        if (!reason.equals(lastWaitReason)) {
            lastWaitReason = reason;
            LOG.info("a candidate for stream {} keeps waiting: {}", request.stream(), reason);
        }
        conflicts = 0;
        boolean awaitsLease = lease == null && failure instanceof StreamException.CursorFenced;
        Async.delay(loop, awaitsLease ? Duration.ZERO : LeaseExpiry.POLL_INTERVAL)
                .thenRun(this::runRound);
    }

    private static StreamException notElected(StreamMetadata stream) {
        return new StreamException.ConditionFailed(
                stream.epoch(),
                "stream %s has another %s; send the request again to keep waiting"
                        .formatted(
                                stream.name(),
                                Leadership.hasTermLeader(stream) ? "leader, which has its own term" : "leader"));
    }

    private void releaseLease() {
        if (acquisition != null) {
            acquisition.cancel(false);
        }
        if (lease != null) {
            lease.close();
            lease = null;
        }
    }
}
