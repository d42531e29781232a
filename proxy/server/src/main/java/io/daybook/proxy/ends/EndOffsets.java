package io.daybook.proxy.ends;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.SharedRequest;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.service.TailInfo;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds, for every fetch, an offset after all acknowledged records of a stream. The tail that readers see is not enough,
 * because the bookies learn of an acknowledgement late, or never if the writer crashes. {@link LatestOffsets} would cost
 * a write or a request to the metadata store each time.
 *
 * <pre>
 * this proxy owns the stream   its writer knows the offset
 * no segment is open           the metadata has the offset, until a change is reported
 * a direct writer owns it      the writer cannot be asked, so the readers' tail applies
 * another proxy owns it        that proxy is asked
 * its owner has failed         the open segment is recovered
 * </pre>
 *
 * <p>These rules need the current owner, which an {@link OwnerCheck} confirms for all streams together. If it cannot,
 * an {@link EpochCheck} does. If that fails too, the bookies of an open segment confirm
 * its owner, and the offset of any other stream is unknown.
 *
 * <p>Thread safety: thread-safe. The lanes are guarded by a lock, because the loops of all streams use them.
 */
public final class EndOffsets implements MetadataCache.Listener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EndOffsets.class);

    /** How long a new reader or ListOffsets waits for the metadata of an idle stream that is being fetched. */
    private static final Duration IDLE_LOOKUP_TIMEOUT = Duration.ofSeconds(1);

    /** Twice the default age at which clients refresh their metadata. */
    private static final Duration DISCOVERY_TIME = Duration.ofMinutes(10);

    /** How long a description is used if the metadata store does not report all changes. */
    private static final long UNWATCHED_AGE_NANOS = 1_000_000_000;

    /** How long a fetch waits for the metadata of a stream that is not known to have changed. */
    private static final Duration RECHECK_TIMEOUT = Duration.ofNanos(OwnerCheck.TIMEOUT.toNanos() / 2);

    /** How many recoveries and barriers run concurrently. Streams with waiting appends must not queue behind them. */
    private static final int LANES = 16;

    /** How long one stream can hold up its lane. */
    private static final Duration LANE_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration TRANSITION_BACKOFF = Duration.ofMillis(10);
    private static final int TRANSITION_CHECKS_MAX = 100;

    private final ProxyComponents components;
    private final MetadataCache metadata;
    private final StreamService service;
    private final LatestOffsets latest;
    private final Map<StreamId, Watermark> watched = new ConcurrentHashMap<>();
    private final OwnerCheck owners;
    private final OutageScope outages;
    private final EpochCheck epochs;
    private final HistoryPrefetcher history;
    private final ArrayDeque<CompletableFuture<?>> lanes =
            new ArrayDeque<>(Collections.nCopies(LANES, CompletableFuture.completedFuture(true)));

    /** A description of a stream, with the numbers of reported changes and the time at which it was requested. */
    private record Description(StreamInfo info, boolean conclusive, long changes, long gaps, long nanos) {
        /** A direct writer can continue in a new segment of the same epoch, which readers find only with the metadata store. */
        boolean isWrittenDirectly() {
            return conclusive && !LatestOffsets.hasEnded(info);
        }
    }

    /** Creates the service, and starts its background checks. */
    public EndOffsets(ProxyComponents components, StreamService service) {
        this.owners = new OwnerCheck(components);
        this.outages = new OutageScope(components, owners);
        this.history = new HistoryPrefetcher(components.loop());
        this.components = components;
        this.metadata = components.namespace().cache();
        this.epochs = new EpochCheck(metadata::surveyEpochs, components.loop());
        this.service = service;
        this.latest = new LatestOffsets(service.reads(), service.writes());
        // The subscriptions end with the namespace.
        metadata.subscribe(owners);
        metadata.subscribe(this);
    }

    /** Finds the end of a stream with requests of its own. Concurrent callers share them. */
    public CompletableFuture<End> latest(LogStream stream) {
        return latest.find(stream);
    }

    /** Starts the check of the owners that a fetch passes to its watermarks. Never fails. */
    public CompletableFuture<Boolean> confirmOwners() {
        return owners.check();
    }

    public DeferredCheck deferredCheck() {
        return owners.deferred();
    }

    public OutageScope outages() {
        return outages;
    }

    @Override
    public void close() {
        outages.close();
        owners.close();
    }

    /** Returns the watermark that the readers of a stream share. The caller must release it once. */
    public Watermark acquire(LogStream stream) {
        return Objects.requireNonNull(watched.compute(stream.id(), (id, existing) -> {
            Watermark watermark = existing == null ? new Watermark(stream) : existing;
            watermark.users.incrementAndGet();
            return watermark;
        }));
    }

    @Override
    public void onStreamChanged(StreamId id) {
        Watermark watermark = watched.get(id);
        if (watermark != null) {
            watermark.changes.incrementAndGet();
        }
    }

    /**
     * Returns the result of a lookup. If that is slow, and the stream is idle and confirmed to be unchanged, derives the
     * result from its last description. Only the metadata store can describe a stream without an open segment.
     *
     * @param needsEnd whether the result must include all records; otherwise it needs no confirmation during an outage
     */
    public <T> CompletableFuture<T> orLastKnown(
            LogStream stream, CompletableFuture<T> lookup, boolean needsEnd, Function<StreamInfo, T> derive) {
        Watermark watermark = watched.get(stream.id());
        Description known = watermark == null ? null : watermark.last;
        if (watermark == null || known == null || !LatestOffsets.hasEnded(known.info())) {
            return lookup;
        }
        Supplier<Promise<Boolean>> confirmation = () -> !needsEnd && metadata.areEventsInterrupted()
                ? watermark.loop.completed(true)
                : watermark.confirmWithBookies(known);
        Duration wait = metadata.areEventsInterrupted() ? Duration.ZERO : IDLE_LOOKUP_TIMEOUT;
        return Async.withTimeout(watermark.loop, wait, "describing a stream", lookup)
                .recoverWith(
                        TimeoutException.class,
                        slow -> confirmation.get().thenCompose(confirmed -> {
                            boolean outage = metadata.areEventsInterrupted();
                            if (!watermark.isSettled(known)
                                    || watermark.tailWithOwnAppends(known.info())
                                            > known.info().tail()) {
                                return lookup;
                            }
                            if (confirmed || (outage && !needsEnd)) {
                                return CompletableFuture.completedFuture(derive.apply(known.info()));
                            }
                            if (outage) {
                                throw unconfirmed();
                            }
                            return lookup;
                        }));
    }

    private static StreamException unconfirmed() {
        return new StreamException.Unavailable(
                StreamException.Outcome.NOT_APPLIED, "its end cannot be confirmed without ZooKeeper", null);
    }

    /** Keeps the offsets of a new partition known, because running groups may first ask for them during an outage. */
    public void expectConsumers(LogStream stream) {
        Watermark watermark = acquire(stream);
        Async.on(watermark.loop, () -> {
                    watermark.loop.schedule(DISCOVERY_TIME.toNanos(), watermark::release);
                    return watermark.loop.adopt(owners.check()).thenCompose(checked -> watermark.describe());
                })
                .onComplete(
                        info -> {},
                        failure -> LOG.debug("cannot describe stream {}: {}", stream.name(), failure.getMessage()));
    }

    /** Returns whether a stream is being fetched or was just added, and has been described. */
    public boolean isKnown(LogStream stream) {
        Watermark watermark = watched.get(stream.id());
        return watermark != null && watermark.last != null;
    }

    /** Returns the start of a turn in the next lane. The turn lasts until {@code end} completes. */
    private synchronized CompletableFuture<?> enqueue(CompletableFuture<?> end) {
        lanes.add(end);
        return lanes.remove();
    }

    /** The high watermark of one stream. Its queries run on the stream's loop. */
    public final class Watermark {
        private final LogStream stream;
        private final Loop loop;
        private final SharedRequest<Long> queries;
        private final SharedRequest<Long> ownerQueries;
        private final Runnable releaseHistory;
        private final AtomicInteger users = new AtomicInteger();
        private final AtomicLong changes = new AtomicLong();
        private volatile @Nullable Description last;
        // A description after which the bookies have seen a new writer.
        private volatile @Nullable Description superseded;
        private volatile boolean recheckOverdue;
        // An owner appears in the metadata before it has recovered its predecessor's records. A barrier waits for that.
        private long recoveredEpoch = -1;

        private Watermark(LogStream stream) {
            this.stream = stream;
            this.releaseHistory = history.add(stream);
            this.loop = components.loop(stream.id());
            this.queries = new SharedRequest<>(() -> resolve(TRANSITION_CHECKS_MAX), loop);
            this.ownerQueries = new SharedRequest<>(this::confirmOwnerAndResolve, loop);
        }

        /** Describes the stream, and keeps the result for {@link #peek}. */
        public CompletableFuture<StreamInfo> describe() {
            long changesBefore = changes.get();
            long gapsBefore = owners.gaps();
            long now = loop.clock().nanos();
            return service.reads().describe(stream).thenApply(info -> {
                last = new Description(info, isConclusive(info), changesBefore, gapsBefore, now);
                return info;
            });
        }

        /**
         * Returns the offset if it is known without a request.
         *
         * @param ownersConfirmed the result of the fetch's {@link OwnerCheck}
         */
        public OptionalLong peek(boolean ownersConfirmed) {
            return knowsOwner(ownersConfirmed) ? knownOffset() : OptionalLong.empty();
        }

        /** Finds an offset after the records that were acknowledged before the fetch's {@link OwnerCheck}. */
        public CompletableFuture<Long> query(boolean ownersConfirmed) {
            return Async.on(loop, knowsOwner(ownersConfirmed) ? queries::next : ownerQueries::next);
        }

        private boolean knowsOwner(boolean ownersConfirmed) {
            Description known = last;
            return ownersConfirmed
                    && !outages.isOnlyThisCutOff()
                    && !(metadata.areEventsInterrupted() && known != null && known.isWrittenDirectly());
        }

        private Promise<Long> confirmOwnerAndResolve() {
            Description known = last;
            if (known == null || known.changes() != changes.get() || known.isWrittenDirectly()) {
                return describeAndResolve();
            }
            return confirmWithBookies(known).thenCompose(confirmed -> {
                if (confirmed) {
                    return resolve(TRANSITION_CHECKS_MAX);
                }
                if (known.equals(superseded) || !LatestOffsets.hasEnded(known.info())) {
                    return describeAndResolve();
                }
                if (metadata.areEventsInterrupted()) {
                    // The caller retries, and the bookies may return before the metadata store.
                    throw unconfirmed();
                }
                return loop.adopt(owners.confirm()).thenCompose(flushed -> resolve(TRANSITION_CHECKS_MAX));
            });
        }

        private Promise<Long> describeAndResolve() {
            return loop.<StreamInfo>adopt(describe()).thenCompose(info -> askOwner(info, TRANSITION_CHECKS_MAX));
        }

        /** Finds out, without waiting for the metadata store, whether a description accounts for all writers. */
        private Promise<Boolean> confirmWithBookies(Description known) {
            if (known.equals(superseded)) {
                return loop.completed(false);
            }
            StreamInfo info = known.info();
            boolean idle = LatestOffsets.hasEnded(info);
            if (idle && outages.isOnlyThisCutOff()) {
                // The bookies would not report a deletion, and other proxies can serve the consumers.
                return loop.completed(false);
            }
            // The first segment of an owner that cannot be asked is a change too.
            boolean mayStart = idle
                    && (known.conclusive() || isConclusive(info))
                    && !info.sealed()
                    && info.owner() != null
                    && !isSelf(info.owner());
            EpochCheck.Query query = new EpochCheck.Query(
                    stream.id(),
                    mayStart ? info.epoch() : info.epoch() + 1,
                    info.config().replication().ackQuorum(),
                    owners.unwatchedSince(known.nanos(), known.gaps()));
            return loop.<EpochCheck.Result>adopt(epochs.check(query)).thenCompose(result -> {
                if (result == EpochCheck.Result.SUPERSEDED) {
                    superseded = known;
                }
                return result == EpochCheck.Result.INCOMPLETE
                        ? loop.<Boolean>adopt(owners.check())
                                .thenApply(checked -> checked && owners.covers(known.gaps()))
                        : loop.completed(result == EpochCheck.Result.UNCHANGED);
            });
        }

        private OptionalLong knownOffset() {
            Description known = last;
            if (known == null || !isUnchanged(known)) {
                return OptionalLong.empty();
            }
            OptionalLong own = ownTail(known.info());
            return own.isEmpty() && known.conclusive() && (recheckOverdue || isCurrent(known))
                    ? OptionalLong.of(tailWithOwnAppends(known.info()))
                    : own;
        }

        /** The description must name this proxy, because a writer notices a takeover late. */
        private OptionalLong ownTail(StreamInfo info) {
            OptionalLong own = components.owned().acknowledgedTail(info.name(), stream.id());
            return isSelf(info.owner()) && own.orElse(-1) >= info.tail() ? own : OptionalLong.empty();
        }

        /** This proxy can acquire a stream and append to it before it is notified of that acquisition. */
        private long tailWithOwnAppends(StreamInfo info) {
            return Math.max(
                    info.tail(),
                    components
                            .owned()
                            .acknowledgedTail(info.name(), stream.id())
                            .orElse(0));
        }

        private boolean isUnchanged(Description known) {
            return known.changes() == changes.get() && owners.covers(known.gaps());
        }

        /** Returns whether a description has the offset, unless a change was missed. */
        private boolean isSettled(Description known) {
            return known.conclusive() && known.changes() == changes.get();
        }

        private boolean isCurrent(Description known) {
            return known.changes() == changes.get()
                    && known.gaps() == owners.gaps()
                    && (metadata.reportsAllChanges() || loop.clock().nanos() - known.nanos() < UNWATCHED_AGE_NANOS);
        }

        private Promise<Long> resolve(int checksLeft) {
            OptionalLong offset = knownOffset();
            if (offset.isPresent()) {
                return loop.completed(offset.getAsLong());
            }
            Description known = last;
            if (known != null && isCurrent(known)) {
                return askOwner(known.info(), checksLeft);
            }
            Promise<StreamInfo> described =
                    known != null && isSettled(known) && (isUnchanged(known) || !known.isWrittenDirectly())
                            ? recheck(known)
                            : loop.adopt(describe());
            return described.thenCompose(info -> askOwner(info, checksLeft));
        }

        /**
         * Looks for changes that were not reported. While the metadata store is slow, the last description applies, as
         * during an outage.
         */
        private Promise<StreamInfo> recheck(Description known) {
            if (recheckOverdue) {
                return ifUnchanged(known);
            }
            Promise<StreamInfo> fresh = loop.adopt(describe());
            return Async.withTimeout(loop, RECHECK_TIMEOUT, "describing a stream", fresh.copy())
                    .recoverWith(TimeoutException.class, slow -> {
                        recheckOverdue = true;
                        fresh.onComplete(info -> recheckOverdue = false, failure -> {
                            recheckOverdue = false;
                            LOG.debug(
                                    "cannot check stream {} for missed changes: {}",
                                    stream.name(),
                                    failure.getMessage());
                        });
                        return ifUnchanged(known);
                    });
        }

        private Promise<StreamInfo> ifUnchanged(Description known) {
            return (isUnchanged(known) ? loop.completed(true) : confirmWithBookies(known)).thenApply(confirmed -> {
                if (!confirmed || !isSettled(known)) {
                    throw unconfirmed();
                }
                return known.info();
            });
        }

        private Promise<Long> askOwner(StreamInfo info, int checksLeft) {
            StreamOwner owner = info.owner();
            OptionalLong own = ownTail(info);
            if (own.isPresent() || isConclusive(info)) {
                return loop.completed(own.orElse(tailWithOwnAppends(info)));
            }
            if (owner == null) {
                // The stream is not acquired, because a direct writer may return to it.
                return inLane(() -> metadata.recoverIfOwnerless(stream.id()).thenCompose(done -> latestOffset()));
            }
            boolean self = isSelf(owner);
            if (self && checksLeft > 0) {
                // The writer is opening or closing. A barrier would acquire a stream again that is being released.
                return Async.delay(loop, TRANSITION_BACKOFF).thenCompose(due -> resolve(checksLeft - 1));
            }
            if (!self && info.epoch() == recoveredEpoch && components.owned().isRunning(owner)) {
                return loop.adopt(service.writes()
                        .tailKnownTo(LatestOffsets.PORT, StreamRef.of(info.name(), info.id()), owner.address())
                        .thenApply(TailInfo::tail));
            }
            return inLane(this::latestOffset).thenApply(offset -> {
                recoveredEpoch = info.epoch();
                return offset;
            });
        }

        private CompletableFuture<Long> latestOffset() {
            return latest.find(stream).thenApply(End::offset);
        }

        private Promise<Long> inLane(Supplier<CompletableFuture<Long>> request) {
            Promise<Boolean> started = loop.promise();
            Promise<Long> result = started.thenCompose(turn -> {
                if (users.get() == 0) {
                    throw new StreamException.Unavailable(
                            StreamException.Outcome.NOT_APPLIED, "the partition is no longer being fetched", null);
                }
                OptionalLong offset = knownOffset();
                return offset.isPresent() ? loop.completed(offset.getAsLong()) : loop.<Long>adopt(request.get());
            });
            enqueue(started.thenCompose(turn -> Async.withTimeout(loop, LANE_TIMEOUT, "a recovery", result.copy())))
                    .whenComplete((previous, failure) -> loop.execute(() -> started.complete(true)));
            return result;
        }

        public void release() {
            if (watched.computeIfPresent(stream.id(), (id, same) -> users.decrementAndGet() == 0 ? null : same)
                    == null) {
                releaseHistory.run();
            }
        }
    }

    /** Returns whether no proxy can know of later records. */
    private boolean isConclusive(StreamInfo info) {
        StreamOwner owner = info.owner();
        if (info.sealed() || (owner != null && !Redirects.isProxy(owner.address()))) {
            return true;
        }
        // An owner without a segment can start one at any time.
        return LatestOffsets.hasEnded(info)
                && (owner == null || isSelf(owner) || !components.owned().isRunning(owner));
    }

    private boolean isSelf(@Nullable StreamOwner owner) {
        return owner != null
                && owner.instanceId().equals(components.namespace().registry().instanceId());
    }
}
