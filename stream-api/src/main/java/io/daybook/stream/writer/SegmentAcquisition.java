package io.daybook.stream.writer;

import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Bugs;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.record.TailState;
import io.daybook.stream.writer.SegmentLedgers.Successor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acquires ownership of a stream. The steps are:
 *
 * <ol>
 *   <li>Wait until the stream has no live owner; see {@link OwnerWait}.
 *   <li>Claim the next ownership epoch with a compare-and-set.
 *   <li>Fence and recover the segments that the previous owner left open. If appends are waiting, create the ledger of
 *       the first segment concurrently.
 *   <li>Store the ends of the recovered segments, and the new segment, in one write.
 * </ol>
 *
 * <p>Any process can repeat any step safely, but only the owner of the highest epoch can finish. No ledger is created
 * before the claim, because the janitor deletes an unlisted ledger whose epoch does not own the stream.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class SegmentAcquisition {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentAcquisition.class);
    private static final Backoff BACKOFF = Backoff.exponential(Duration.ofMillis(50), Duration.ofSeconds(2));

    private final StreamMetadataHandle store;
    private final AcquisitionContext context;
    private final WriterClaim role;
    private final OwnerWait owners;
    private final CompletableFuture<?> caller;
    private final Loop loop;
    private final Promise<Acquired> acquired;

    /** The claim that is in flight or has succeeded. A failure must release it. */
    private @Nullable Claim claim;

    /** @param caller the future of the {@code openWriter} call, which fails if the caller cancels it */
    SegmentAcquisition(
            AcquisitionContext context,
            StreamMetadataHandle store,
            WriterOptions options,
            WriterClaim role,
            @Nullable String name,
            CompletableFuture<?> caller,
            Loop loop) {
        this.store = store;
        this.context = context;
        this.role = role;
        this.owners = new OwnerWait(context, store, options, role, name, loop);
        this.caller = caller;
        this.loop = loop;
        this.acquired = loop.promise();
    }

    /**
     * The result of an acquisition.
     *
     * @param tail the state from which the writer continues
     * @param first the open segment of the new writer, or null if its first batch has to open one
     */
    record Acquired(
            StreamMetadata metadata,
            SegmentRecovery.Tail tail,
            OwnerMutations mutations,
            @Nullable Successor first) {}

    /** One attempt to own the stream, with the deadline of all its steps. */
    private record Claim(OwnerMutations mutations, Deadline deadline) {}

    /**
     * Starts the acquisition. The result can fail with Owned, SealedStream, Deleted, Unsupported, Unavailable, Corrupt
     * or OwnershipLost.
     */
    Promise<Acquired> start() {
        if (!acquired.isDone()) {
            owners.first().thenCompose(this::claim).onComplete(this::succeed, this::fail);
        }
        return acquired;
    }

    private Promise<Acquired> claim(StreamMetadata seen) {
        checkRunning();
        OwnerMutations mutations = new OwnerMutations(
                context.claims().begin(context.clock().millis(), caller),
                seen.epoch() + 1,
                context.settings().fencedDeleteDelay().toMillis(),
                context.settings().readGrace().toMillis());
        Claim attempt = new Claim(
                mutations, Deadline.after(loop.clock(), context.settings().recoveryTimeout()));
        claim = attempt;
        // A stream that was released cleanly does not change until it has a new owner, so its tail is read meanwhile.
        Promise<SegmentRecovery.Tail> earlyTail =
                seen.unended().isEmpty() ? recovery(seen).tailOfEnded() : null;
        Mutation change = mutations.claim(role, latest -> owners.refusal(latest) == null);
        return store.change(change, attempt.deadline(), () -> true)
                .thenApply(Optional::of)
                .recover(StreamException.OwnershipLost.class, otherClaimWon -> Optional.empty())
                .thenCompose(won -> {
                    checkRunning();
                    if (won.isEmpty()) {
                        claim = null;
                        context.claims().end(mutations.self());
                        return owners.next().thenCompose(this::claim);
                    }
                    StreamMetadata claimed = won.get();
                    boolean unchanged = claimed.segments().equals(seen.segments())
                            && claimed.tail().equals(seen.tail());
                    return recoverAndOpen(claimed, attempt, unchanged ? earlyTail : null);
                });
    }

    private Promise<Acquired> recoverAndOpen(
            StreamMetadata claimed, Claim attempt, @Nullable Promise<SegmentRecovery.Tail> earlyTail) {
        Promise<@Nullable Successor> created = createFirst(claimed, attempt.mutations());
        return recover(claimed, attempt, earlyTail)
                .thenApply(recovered -> {
                    checkRunning();
                    return recovered;
                })
                .whenComplete((recovered, failure) -> {
                    if (failure != null || recovered.ends().sealedOffset() >= 0) {
                        created.thenAccept(this::deleteUnlisted);
                    }
                })
                .thenCompose(recovered -> recovered.ends().sealedOffset() >= 0
                        ? store(recovered, null, attempt)
                        : created.thenCompose(first -> store(recovered, first, attempt)));
    }

    /**
     * Creates the ledger of the first segment. Completes with null if no append is waiting or the creation fails; the
     * writer then creates the ledger for its first batch.
     */
    private Promise<@Nullable Successor> createFirst(StreamMetadata claimed, OwnerMutations mutations) {
        if (!role.appendsWaiting()) {
            return loop.completed(null);
        }
        return SegmentLedgers.create(
                        context.ledgers(),
                        context.ownership().namespace(),
                        claimed,
                        claimed.config(),
                        mutations.epoch(),
                        loop)
                .<@Nullable Successor>thenApply(first -> {
                    // This request makes the bookies look the ledger up while the segment is being listed.
                    first.ledger().advanceLastAddConfirmed();
                    return first;
                })
                .recover(LedgerException.class, failure -> {
                    LOG.debug("stream={} is acquired without a segment: {}", claimed.name(), failure.getMessage());
                    return null;
                });
    }

    private void deleteUnlisted(@Nullable Successor unused) {
        if (unused != null) {
            unused.ledger().abandon();
            SegmentLedgers.deleteUnused(context.ledgers(), unused.ledger().ledger(), loop);
        }
    }

    /** The ends of the previous owner's segments in {@code metadata}, and the state after all segments. */
    private record Recovered(StreamMetadata metadata, SegmentRecovery.Ends ends, SegmentRecovery.Tail tail) {}

    private Promise<Recovered> recover(
            StreamMetadata metadata, Claim attempt, @Nullable Promise<SegmentRecovery.Tail> earlyTail) {
        SegmentRecovery recovery = recovery(metadata);
        SegmentInfo open =
                metadata.unended().isEmpty() ? null : metadata.unended().get(0);
        return retry(recovery, open, attempt, recovery::recoverUnended).thenCompose(ends -> {
            if (ends.last() != null) {
                return loop.completed(new Recovered(metadata, ends, ends.last()));
            }
            Supplier<Promise<SegmentRecovery.Tail>> read =
                    () -> retry(recovery, metadata.lastEnded(), attempt, recovery::tailOfEnded);
            return (earlyTail == null ? read.get() : earlyTail.exceptionallyCompose(failure -> read.get()))
                    .thenApply(tail -> new Recovered(metadata, ends, tail))
                    .recoverWith(StreamException.DataLost.class, lost -> recoverIfRewritten(metadata, attempt, lost));
        });
    }

    /** Recovers again if a rewrite has replaced the last segment since the claim, which explains the missing ledger. */
    private Promise<Recovered> recoverIfRewritten(StreamMetadata before, Claim attempt, StreamException lost) {
        return store.read(attempt.deadline()).thenCompose(latest -> {
            StreamException refusal = attempt.mutations().ownerRefusal(latest);
            if (refusal != null) {
                throw refusal;
            }
            return latest.segments().equals(before.segments()) ? loop.failed(lost) : recover(latest, attempt, null);
        });
    }

    /** Retries a step until the deadline, because a segment must never be skipped. Damage and loss are not retried. */
    private <T> Promise<T> retry(
            SegmentRecovery recovery, @Nullable SegmentInfo segment, Claim attempt, Supplier<Promise<T>> step) {
        Predicate<Throwable> mayPass = failure -> !(failure instanceof StreamException) && Bugs.find(failure) == null;
        return Retry.until(loop, attempt.deadline(), BACKOFF, mayPass, () -> {
                    checkRunning();
                    return step.get();
                })
                .recoverWith(
                        Exception.class,
                        failure -> loop.failed(
                                mayPass.test(failure)
                                        ? recovery.timedOut(
                                                segment, context.settings().recoveryTimeout(), failure)
                                        : failure));
    }

    private Promise<Acquired> store(Recovered recovered, @Nullable Successor first, Claim attempt) {
        OwnerMutations mutations = attempt.mutations();
        List<SegmentEnding> endings = recovered.ends().endings();
        long sealedOffset = recovered.ends().sealedOffset();
        TailState tail = recovered.tail().state();
        if (endings.isEmpty() && first == null) {
            return loop.completed(new Acquired(recovered.metadata(), recovered.tail(), mutations, null));
        }
        Mutation change = first == null
                ? mutations.finishRecovery(
                        endings, tail, sealedOffset, context.clock().latestMillis())
                : mutations.openFirstSegment(
                        endings,
                        tail,
                        first.seq(),
                        first.ledger().ledger(),
                        context.clock().latestMillis());
        return store.change(change, attempt.deadline(), () -> true)
                .whenComplete((stored, failure) -> {
                    if (failure != null && first != null) {
                        // The write may have listed the ledger. If not, the janitor deletes it.
                        first.ledger().abandon();
                    }
                })
                .thenApply(stored -> {
                    if (sealedOffset >= 0) {
                        StreamAccess.check(stored, Operation.CLAIM);
                    }
                    return new Acquired(stored, recovered.tail(), mutations, first);
                });
    }

    private SegmentRecovery recovery(StreamMetadata metadata) {
        return new SegmentRecovery(
                store.store(), context.ledgers(), OpenOptions.DEFAULT.withLoop(loop), loop, context.clock(), metadata);
    }

    /** Throws if the acquisition has already ended, so that no further step runs after {@link #giveUp}. */
    private void checkRunning() {
        if (acquired.isDone()) {
            throw unavailable(": it was given up", null);
        }
    }

    private void succeed(Acquired result) {
        if (!acquired.complete(result)) {
            if (result.first() != null) {
                result.first().ledger().abandon();
            }
            release();
        }
    }

    /** Stops after an unexpected exception, releases the stream if it was claimed, and returns the caller's failure. */
    StreamException abort(RuntimeException bug) {
        StreamException failure = unavailable(" because of an internal error: " + bug.getMessage(), bug);
        fail(failure);
        return failure;
    }

    /** Fails with Unavailable unless the stream is already acquired. May be called from any thread. */
    void giveUp(String reason) {
        loop.run(() -> {
            if (!acquired.isDone()) {
                fail(unavailable(": " + reason, null));
            }
        });
    }

    /**
     * Releases the stream, so that its metadata does not name a process that is not writing. This runs twice after
     * {@link #giveUp}, because the first release can overtake a claim that is in flight.
     */
    private void fail(Throwable failure) {
        StreamException reported =
                failure instanceof StreamException known ? known : unavailable(": " + failure.getMessage(), failure);
        release();
        acquired.completeExceptionally(reported);
        owners.stop(reported);
    }

    private void release() {
        if (claim != null) {
            OwnerMetadataUpdates.releaseStream(
                    store, claim.mutations(), claim.mutations().abandonClaim(), loop);
            context.claims().end(claim.mutations().self());
        }
    }

    private static StreamException unavailable(String detail, @Nullable Throwable cause) {
        return new StreamException.Unavailable(Outcome.NOT_APPLIED, "the stream could not be acquired" + detail, cause);
    }
}
