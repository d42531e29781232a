package io.daybook.proxy.kafka.fetch;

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
import java.util.function.Supplier;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.jspecify.annotations.Nullable;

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
 * <p>Thread safety: thread-safe. The lanes are guarded by a lock, because the loops of all streams use them.
 */
final class HighWatermarks implements MetadataCache.Listener {
    /** How long a description is used if the metadata store does not report all changes. */
    private static final long UNWATCHED_AGE_NANOS = 1_000_000_000;

    /** How long a fetch waits for the metadata of a stream that is not known to have changed. */
    private static final Duration RECHECK_TIMEOUT = Duration.ofNanos(WatermarkCheck.HOLD_NANOS / 2);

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
    private final AtomicLong unknownChanges = new AtomicLong();
    private final ArrayDeque<CompletableFuture<?>> lanes =
            new ArrayDeque<>(Collections.nCopies(LANES, CompletableFuture.completedFuture(true)));

    /** A description of a stream, with the numbers of reported changes and the time at which it was requested. */
    private record Description(StreamInfo info, boolean conclusive, long changes, long unknownChanges, long nanos) {}

    /** Creates an instance, which the caller must subscribe to the metadata cache. */
    HighWatermarks(ProxyComponents components, StreamService service, LatestOffsets latest) {
        this.components = components;
        this.metadata = components.namespace().cache();
        this.service = service;
        this.latest = latest;
    }

    /** Returns the watermark that the readers of a stream share. The caller must release it once. */
    Watermark acquire(LogStream stream) {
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

    @Override
    public void onUnknownChanges() {
        unknownChanges.incrementAndGet();
    }

    /** Returns the start of a turn in the next lane. The turn lasts until {@code end} completes. */
    private synchronized CompletableFuture<?> enqueue(CompletableFuture<?> end) {
        lanes.add(end);
        return lanes.remove();
    }

    /** The high watermark of one stream. Its queries run on the stream's loop. */
    final class Watermark {
        private final LogStream stream;
        private final Loop loop;
        private final SharedRequest<Long> queries;
        private final AtomicInteger users = new AtomicInteger();
        private final AtomicLong changes = new AtomicLong();
        private volatile @Nullable Description last;
        private volatile boolean recheckOverdue;
        // An owner appears in the metadata before it has recovered its predecessor's records. A barrier waits for that.
        private long recoveredEpoch = -1;

        private Watermark(LogStream stream) {
            this.stream = stream;
            this.loop = components.loop(stream.id());
            this.queries = new SharedRequest<>(() -> resolve(TRANSITION_CHECKS_MAX), loop);
        }

        /** Describes the stream, and keeps the result for {@link #peek}. */
        CompletableFuture<StreamInfo> describe() {
            long changesBefore = changes.get();
            long unknownBefore = unknownChanges.get();
            long now = loop.clock().nanos();
            return service.reads().describe(stream).thenApply(info -> {
                last = new Description(info, isConclusive(info), changesBefore, unknownBefore, now);
                return info;
            });
        }

        /** Returns the offset if it is known without a request. */
        OptionalLong peek() {
            Description known = last;
            OptionalLong own = components
                    .owned()
                    .acknowledgedTail(
                            known == null ? stream.name() : known.info().name(), stream.id());
            return own.isEmpty() && known != null && isSettled(known) && (recheckOverdue || isCurrent(known))
                    ? OptionalLong.of(known.info().tail())
                    : own;
        }

        /** Finds an offset after the records that were acknowledged before this call. */
        CompletableFuture<Long> query() {
            return Async.on(loop, queries::next);
        }

        /** Returns whether a description has the offset, unless a change was missed. */
        private boolean isSettled(Description known) {
            return known.conclusive() && known.changes() == changes.get();
        }

        private boolean isCurrent(Description known) {
            return known.changes() == changes.get()
                    && known.unknownChanges() == unknownChanges.get()
                    && (metadata.reportsAllChanges() || loop.clock().nanos() - known.nanos() < UNWATCHED_AGE_NANOS);
        }

        private Promise<Long> resolve(int checksLeft) {
            OptionalLong offset = peek();
            if (offset.isPresent()) {
                return loop.completed(offset.getAsLong());
            }
            Description known = last;
            if (known != null && isCurrent(known)) {
                return askOwner(known.info(), checksLeft);
            }
            Promise<StreamInfo> described = known != null && isSettled(known) ? recheck(known) : loop.adopt(describe());
            return described.thenCompose(info -> askOwner(info, checksLeft));
        }

        /**
         * Looks for missed changes. While the metadata store is slow, the last description applies, as during an outage.
         * Every idle partition would otherwise have an error, for which some clients discard the whole response.
         */
        private Promise<StreamInfo> recheck(Description known) {
            Promise<StreamInfo> fresh = loop.adopt(describe());
            return Async.withTimeout(loop, RECHECK_TIMEOUT, "describing a stream", fresh.copy())
                    .recover(TimeoutException.class, slow -> {
                        recheckOverdue = true;
                        fresh.onComplete(info -> recheckOverdue = false, failure -> recheckOverdue = false);
                        return known.info();
                    });
        }

        private Promise<Long> askOwner(StreamInfo info, int checksLeft) {
            StreamOwner owner = info.owner();
            if (isConclusive(info)) {
                return loop.completed(info.tail());
            }
            if (owner == null) {
                // The stream is not acquired, because a direct writer may return to it.
                return inLane(() -> metadata.recoverIfOwnerless(stream.id()).thenCompose(done -> latestOffset()));
            }
            boolean self =
                    owner.instanceId().equals(components.namespace().registry().instanceId());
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
            return latest.find(stream).thenApply(LatestOffsets.Latest::offset);
        }

        private Promise<Long> inLane(Supplier<CompletableFuture<Long>> request) {
            Promise<Boolean> started = loop.promise();
            Promise<Long> result = started.thenCompose(turn -> {
                if (users.get() == 0) {
                    throw new KafkaStorageException("the partition is no longer being fetched");
                }
                OptionalLong offset = peek();
                return offset.isPresent() ? loop.completed(offset.getAsLong()) : loop.<Long>adopt(request.get());
            });
            enqueue(started.thenCompose(turn -> Async.withTimeout(loop, LANE_TIMEOUT, "a recovery", result.copy())))
                    .whenComplete((previous, failure) -> loop.execute(() -> started.complete(true)));
            return result;
        }

        void release() {
            watched.computeIfPresent(stream.id(), (id, same) -> users.decrementAndGet() == 0 ? null : same);
        }
    }

    /** Returns whether no proxy can know of later records. */
    private static boolean isConclusive(StreamInfo info) {
        StreamOwner owner = info.owner();
        return LatestOffsets.hasEnded(info) || (owner != null && !Redirects.isProxy(owner.address()));
    }
}
