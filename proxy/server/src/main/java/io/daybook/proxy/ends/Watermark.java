package io.daybook.proxy.ends;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.ConcurrencyLimit;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.SharedRequest;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.ends.EndState.Freshness;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the end of one stream for every fetch, from a cached description ({@link StreamInfo}). A fetch has two steps:
 *
 * <ol>
 *   <li>Confirm that the description names the current owner. The fetch's {@link OwnerCheck} does that for all streams
 *       together. If it has failed, an {@link EpochCheck} asks the bookies about this stream, or the stream is
 *       described again.
 *   <li>Take the {@linkplain EndState#next next step} for that owner.
 * </ol>
 *
 * <p>If neither the metadata store nor the bookies confirm the owner, the query fails with Unavailable.
 *
 * <p>Thread safety: thread-safe. The queries run on the stream's loop.
 */
public final class Watermark {
    private static final Logger LOG = LoggerFactory.getLogger(Watermark.class);

    /** How long {@link #orLastKnown} waits for a lookup before it considers the cached description. */
    private static final Duration IDLE_LOOKUP_TIMEOUT = Duration.ofSeconds(1);

    /** How long a description is current if the metadata store does not report all changes. */
    private static final long UNWATCHED_AGE_NANOS = 1_000_000_000;

    private static final Duration RECHECK_TIMEOUT = OwnerCheck.TIMEOUT.dividedBy(2);
    private static final Duration TRANSITION_BACKOFF = Duration.ofMillis(10);
    private static final int TRANSITION_CHECKS_MAX = 100;

    /** What the watermarks of a proxy share. */
    record Sources(
            ProxyComponents components,
            EndOffsets.Owners owners,
            LatestOffsets latest,
            OwnerCheck ownerCheck,
            EpochCheck epochs,
            OutageScope outages,
            ConcurrencyLimit recoveries) {}

    /** What has been found out about a description, apart from notifications. */
    private enum Status {
        USABLE,

        /** A newer description has been requested, but the metadata store is slow. */
        RECHECK_OVERDUE,

        /** The bookies have seen a later writer. This is final. */
        SUPERSEDED
    }

    /** A cached description, with the values of the change counter, gap counter and clock when it was requested. */
    private record Description(
            StreamInfo info, EndState state, long changes, long gaps, long nanos, AtomicReference<Status> status) {}

    private final LogStream stream;
    private final Sources sources;
    private final MetadataCache metadata;
    private final OwnerCheck ownerCheck;
    private final Loop loop;
    private final SharedRequest<End> queries;
    private final SharedRequest<End> unconfirmedQueries;
    private final Runnable onUnused;
    private final AtomicInteger users = new AtomicInteger();
    private final AtomicLong changes = new AtomicLong();
    private volatile @Nullable Description last;

    /**
     * The last epoch in which a barrier has succeeded. A new owner appears in the metadata before it has recovered its
     * predecessor's records, and only a barrier waits for that.
     */
    private long recoveredEpoch = -1;

    Watermark(LogStream stream, Sources sources, Runnable onUnused) {
        this.stream = stream;
        this.sources = sources;
        this.metadata = sources.components().namespace().cache();
        this.ownerCheck = sources.ownerCheck();
        this.loop = sources.components().loop(stream.id());
        this.onUnused = onUnused;
        this.queries = new SharedRequest<>(() -> resolve(TRANSITION_CHECKS_MAX), loop);
        this.unconfirmedQueries = new SharedRequest<>(this::confirmOwnerAndResolve, loop);
    }

    void retain() {
        users.incrementAndGet();
    }

    /** Returns true if the last user has left. */
    boolean release() {
        boolean unused = users.decrementAndGet() == 0;
        if (unused) {
            onUnused.run();
        }
        return unused;
    }

    void onChanged() {
        changes.incrementAndGet();
    }

    boolean isDescribed() {
        return last != null;
    }

    /** Describes the stream, and keeps the result for later fetches. */
    public CompletableFuture<StreamInfo> describe() {
        long changesBefore = changes.get();
        long gapsBefore = ownerCheck.gaps();
        long now = loop.clock().nanos();
        return metadata.describeConfirmed(stream.id()).thenApply(info -> {
            last = new Description(
                    info, stateOf(info), changesBefore, gapsBefore, now, new AtomicReference<>(Status.USABLE));
            return info;
        });
    }

    /**
     * Returns the end if it is known without a request, and otherwise null.
     *
     * @param ownersConfirmed the result of {@link EndOffsets#confirmOwners} for this fetch
     */
    public @Nullable End peek(boolean ownersConfirmed) {
        return knowsOwner(ownersConfirmed) ? knownEnd() : null;
    }

    /** Finds an end that includes the records that were acknowledged before the fetch's check of the owners. */
    public CompletableFuture<End> query(boolean ownersConfirmed) {
        return Async.on(loop, knowsOwner(ownersConfirmed) ? queries::next : unconfirmedQueries::next);
    }

    private EndState stateOf(StreamInfo info) {
        return sources.latest().stateOf(info);
    }

    private Freshness freshness(Description known) {
        if (known.changes() != changes.get()) {
            return Freshness.CHANGED;
        }
        if (!ownerCheck.covers(known.gaps())) {
            return Freshness.UNCOVERED;
        }
        boolean watched = metadata.reportsAllChanges() || loop.clock().nanos() - known.nanos() < UNWATCHED_AGE_NANOS;
        return watched && known.gaps() == ownerCheck.gaps() ? Freshness.CURRENT : Freshness.COVERED;
    }

    // ---- confirming the owner

    /**
     * Returns whether the fetch's {@link OwnerCheck} suffices for this stream. While notifications are interrupted,
     * that check misses a deletion, and the next segment of a direct writer.
     */
    private boolean knowsOwner(boolean ownersConfirmed) {
        Description known = last;
        return ownersConfirmed
                && !sources.outages().isOnlyThisCutOff()
                && !(metadata.areEventsInterrupted() && known != null && known.state() == EndState.DIRECT_WRITER);
    }

    private Promise<End> confirmOwnerAndResolve() {
        Description known = last;
        if (known == null || freshness(known) == Freshness.CHANGED || known.state() == EndState.DIRECT_WRITER) {
            return describeAndAsk(TRANSITION_CHECKS_MAX);
        }
        return confirmWithBookies(known).thenCompose(confirmed -> {
            if (confirmed) {
                return resolve(TRANSITION_CHECKS_MAX);
            }
            // The bookies of an open segment can describe the stream, unless the segment is fenced.
            if (known.status().get() == Status.SUPERSEDED || !EndState.hasEnded(known.info())) {
                return describeAndAsk(TRANSITION_CHECKS_MAX);
            }
            if (metadata.areEventsInterrupted()) {
                // The caller retries, and the bookies may return before the metadata store.
                throw unconfirmed();
            }
            return loop.adopt(ownerCheck.confirm()).thenCompose(flushed -> resolve(TRANSITION_CHECKS_MAX));
        });
    }

    /** Finds out, without waiting for the metadata store, whether a description accounts for all writers. */
    private Promise<Boolean> confirmWithBookies(Description known) {
        StreamInfo info = known.info();
        boolean idle = EndState.hasEnded(info);
        // Refuse if only this proxy lacks the metadata store: the others can serve consumers, and notice a deletion.
        if (known.status().get() == Status.SUPERSEDED
                || (idle && sources.outages().isOnlyThisCutOff())) {
            return loop.completed(false);
        }
        // An owner that is never asked, such as a direct writer, may start its first segment without a new epoch. A
        // ledger of the described epoch then also counts as a change.
        boolean mayStart = idle
                && (known.state().isConclusive() || stateOf(info).isConclusive())
                && !info.sealed()
                && info.owner() != null
                && !isOwnedHere(info);
        EpochCheck.Query query = new EpochCheck.Query(
                stream.id(),
                mayStart ? info.epoch() : info.epoch() + 1,
                info.config().replication().ackQuorum(),
                ownerCheck.unwatchedSince(known.nanos(), known.gaps()));
        return loop.<EpochCheck.Result>adopt(sources.epochs().check(query)).thenCompose(result -> {
            if (result == EpochCheck.Result.SUPERSEDED) {
                known.status().set(Status.SUPERSEDED);
            }
            return result == EpochCheck.Result.INCOMPLETE
                    ? loop.<Boolean>adopt(ownerCheck.check())
                            .thenApply(checked -> checked && ownerCheck.covers(known.gaps()))
                    : loop.completed(result == EpochCheck.Result.UNCHANGED);
        });
    }

    private static StreamException unconfirmed() {
        return StreamException.Unavailable.notApplied("its end cannot be confirmed without ZooKeeper");
    }

    // ---- finding the end for a confirmed owner

    private @Nullable End knownEnd() {
        Description known = last;
        Freshness freshness = known == null ? Freshness.CHANGED : freshness(known);
        if (known == null || freshness.compareTo(Freshness.COVERED) < 0) {
            return null;
        }
        End own = ownEnd(known.info());
        return own == null && next(known, freshness) == EndState.Step.USE_DESCRIPTION
                ? describedEnd(known.info(), known.state())
                : own;
    }

    private static EndState.Step next(Description known, Freshness freshness) {
        return known.state().next(freshness, known.status().get() == Status.RECHECK_OVERDUE);
    }

    /**
     * Returns the end that this proxy's writer knows, or null. The description must name this proxy as the owner,
     * because a writer notices a takeover late.
     */
    private @Nullable End ownEnd(StreamInfo info) {
        long own = acknowledgedHere(info);
        return isOwnedHere(info) && own >= info.tail() ? new End(own, true) : null;
    }

    /**
     * Returns the described tail, or the tail of this proxy's writer if that is later. This proxy can acquire a stream
     * and append to it before the metadata store reports the acquisition.
     */
    private End describedEnd(StreamInfo info, EndState state) {
        return new End(Math.max(info.tail(), acknowledgedHere(info)), state != EndState.DIRECT_WRITER);
    }

    private long acknowledgedHere(StreamInfo info) {
        return sources.components()
                .owned()
                .acknowledgedTail(info.name(), stream.id())
                .orElse(-1);
    }

    private boolean isOwnedHere(StreamInfo info) {
        StreamOwner owner = info.owner();
        return owner != null
                && owner.instanceId()
                        .equals(sources.components().namespace().registry().instanceId());
    }

    private Promise<End> resolve(int checksLeft) {
        End end = knownEnd();
        Description known = last;
        if (end != null || known == null) {
            return end != null ? loop.completed(end) : describeAndAsk(checksLeft);
        }
        return switch (next(known, freshness(known))) {
            case USE_DESCRIPTION, ASK_OWNER -> ask(known.info(), checksLeft);
            case RECHECK -> recheck(known).thenCompose(info -> ask(info, checksLeft));
            case DESCRIBE -> describeAndAsk(checksLeft);
        };
    }

    private Promise<End> describeAndAsk(int checksLeft) {
        return loop.<StreamInfo>adopt(describe()).thenCompose(info -> ask(info, checksLeft));
    }

    private Promise<StreamInfo> recheck(Description known) {
        if (known.status().get() == Status.RECHECK_OVERDUE) {
            return ifUnchanged(known);
        }
        Promise<StreamInfo> fresh = loop.adopt(describe());
        return Async.withTimeout(loop, RECHECK_TIMEOUT, "describing a stream", fresh.copy())
                .recoverWith(TimeoutException.class, slow -> {
                    known.status().compareAndSet(Status.USABLE, Status.RECHECK_OVERDUE);
                    fresh.onComplete(replaced -> {}, failure -> {
                        known.status().compareAndSet(Status.RECHECK_OVERDUE, Status.USABLE);
                        LOG.debug("cannot check stream {} for missed changes: {}", stream.name(), failure.getMessage());
                    });
                    return ifUnchanged(known);
                });
    }

    private Promise<StreamInfo> ifUnchanged(Description known) {
        boolean covered = freshness(known).compareTo(Freshness.COVERED) >= 0;
        return (covered ? loop.completed(true) : confirmWithBookies(known)).thenApply(confirmed -> {
            if (!confirmed || freshness(known) == Freshness.CHANGED) {
                throw unconfirmed();
            }
            return known.info();
        });
    }

    /** Gets the end from the source that knows it. Recomputes the state, as the owner may have failed meanwhile. */
    private Promise<End> ask(StreamInfo info, int checksLeft) {
        End own = ownEnd(info);
        if (own != null) {
            return loop.completed(own);
        }
        EndState state = stateOf(info);
        return switch (state) {
            case NO_OPEN_SEGMENT, DIRECT_WRITER -> loop.completed(describedEnd(info, state));
            // The writer is opening or closing, so wait. A barrier would reacquire a stream that is being released.
            case OWNED_HERE ->
                checksLeft > 0
                        ? Async.delay(loop, TRANSITION_BACKOFF).thenCompose(due -> resolve(checksLeft - 1))
                        : latest(info);
            case OWNED_BY_PROXY ->
                info.epoch() == recoveredEpoch
                        ? loop.<Long>adopt(sources.owners().acknowledged(info, Objects.requireNonNull(info.owner())))
                                .thenApply(offset -> new End(offset, true))
                        : latest(info);
            case OWNER_GONE, ABANDONED -> latest(info);
        };
    }

    private Promise<End> latest(StreamInfo info) {
        return sources.recoveries()
                .newTicket(loop)
                .run(() -> {
                    if (users.get() == 0) {
                        throw StreamException.Unavailable.notApplied("the stream is no longer being fetched");
                    }
                    End end = knownEnd();
                    return end != null ? loop.completed(end) : sources.latest().find(stream.id());
                })
                .thenApply(end -> {
                    recoveredEpoch = info.epoch();
                    return end;
                });
    }

    /** See {@link EndOffsets#orLastKnown}. */
    <T> CompletableFuture<T> orLastKnown(
            CompletableFuture<T> lookup, boolean needsEnd, Function<StreamInfo, T> derive) {
        Description known = last;
        if (known == null || !EndState.hasEnded(known.info())) {
            return lookup;
        }
        Duration wait = metadata.areEventsInterrupted() ? Duration.ZERO : IDLE_LOOKUP_TIMEOUT;
        return Async.withTimeout(loop, wait, "describing a stream", lookup)
                .recoverWith(TimeoutException.class, slow -> {
                    Promise<Boolean> confirmation = !needsEnd && metadata.areEventsInterrupted()
                            ? loop.completed(true)
                            : confirmWithBookies(known);
                    return confirmation.thenCompose(confirmed -> {
                        boolean outage = metadata.areEventsInterrupted();
                        if (known.state() != EndState.NO_OPEN_SEGMENT
                                || freshness(known) == Freshness.CHANGED
                                || acknowledgedHere(known.info()) > known.info().tail()) {
                            return lookup;
                        }
                        if (confirmed || (outage && !needsEnd)) {
                            return CompletableFuture.completedFuture(derive.apply(known.info()));
                        }
                        return outage ? CompletableFuture.failedFuture(unconfirmed()) : lookup;
                    });
                });
    }
}
