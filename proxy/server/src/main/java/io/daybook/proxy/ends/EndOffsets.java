package io.daybook.proxy.ends;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.ConcurrencyLimit;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the ends of streams. The tail that readers see is not enough, because the bookies learn of an acknowledgement
 * late, or never if the writer crashes. {@link EndState} says which process knows the end.
 *
 * <p>A single request uses {@link #latest}. A consumer that needs the end with every fetch uses a {@link Watermark},
 * which relies on a cached description. For each fetch, {@link #confirmOwners} checks that no writer has been missed.
 *
 * <p>Thread safety: thread-safe.
 */
public final class EndOffsets implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EndOffsets.class);

    /** Twice the default age at which Kafka clients refresh their metadata. */
    private static final Duration DISCOVERY_TIME = Duration.ofMinutes(10);

    /** How many recoveries and barriers run concurrently. Streams with waiting appends must not queue behind them. */
    private static final int RECOVERIES_MAX = 16;

    /** The requests to the owner of a stream. */
    public interface Owners {
        /** Writes to the stream, and completes with its end. Acquires the stream if it has no live owner. */
        CompletableFuture<Long> barrier(StreamInfo stream);

        /** Completes with the offset after the records that another proxy's writer has acknowledged. */
        CompletableFuture<Long> acknowledged(StreamInfo stream, StreamOwner owner);
    }

    private final ProxyComponents components;
    private final Watermark.Sources sources;
    private final HistoryPrefetcher history;
    private final Map<StreamId, Watermark> watched = new ConcurrentHashMap<>();

    public EndOffsets(ProxyComponents components, Owners owners) {
        this.components = components;
        OwnerCheck ownerCheck = new OwnerCheck(components);
        this.sources = new Watermark.Sources(
                components,
                owners,
                new LatestOffsets(components, owners),
                ownerCheck,
                new EpochCheck(components.namespace().cache()::surveyEpochs, components.loop()),
                new OutageScope(components, ownerCheck),
                new ConcurrencyLimit(RECOVERIES_MAX, Duration.ofSeconds(1), Duration.ofHours(1)));
        this.history = new HistoryPrefetcher(components.loop());
    }

    /** Starts the background checks that watermarks need. They run until {@link #close}. */
    public void startWatching() {
        sources.ownerCheck().start();
        sources.outages().start();
        // The subscription ends with the namespace.
        components.namespace().cache().subscribe(new MetadataCache.Listener() {
            @Override
            public void onStreamChanged(StreamId id) {
                Watermark watermark = watched.get(id);
                if (watermark != null) {
                    watermark.onChanged();
                }
            }

            @Override
            public void onUnknownChanges() {
                sources.ownerCheck().onNotificationsLost();
            }
        });
    }

    /** Finds the end of a stream with requests that start after this call. Concurrent callers share them. */
    public CompletableFuture<End> latest(LogStream stream) {
        return sources.latest().find(stream.id());
    }

    /**
     * Checks whether an offset is beyond the end of a stream. A consumer gives up such an offset, so no cache takes
     * part: a cached tail can come from bookies that the writer has replaced. Fails with Deleted or Unavailable.
     */
    public CompletableFuture<Boolean> isBeyondEnd(LogStream stream, long offset) {
        LogStream uncached = components.namespace().stream(stream.name(), stream.id(), OptionalLong.empty());
        return uncached.describe()
                .thenCompose(info -> offset <= info.tail()
                        ? CompletableFuture.completedFuture(false)
                        : sources.latest().confirm(info, uncached::describe).handle((end, thrown) -> {
                            Throwable failure = thrown == null ? null : Futures.cause(thrown);
                            if (failure == null
                                    && (end.certain() || sources.latest().stateOf(info) == EndState.DIRECT_WRITER)) {
                                return offset > end.offset();
                            }
                            if (failure != null
                                    && (failure instanceof StreamException.Deleted
                                            || !(failure instanceof StreamException))) {
                                throw new CompletionException(failure);
                            }
                            throw new StreamException.Unavailable(
                                    StreamException.Outcome.NOT_APPLIED,
                                    "cannot check the position against the tail of stream %s; retry the request: %s"
                                            .formatted(
                                                    stream.name(),
                                                    failure == null ? "it has a new writer" : failure.getMessage()),
                                    failure);
                        }));
    }

    /** Starts the check whose result a fetch passes to its watermarks. Never fails. */
    public CompletableFuture<Boolean> confirmOwners() {
        return sources.ownerCheck().check();
    }

    public DeferredCheck deferredCheck() {
        return sources.ownerCheck().deferred();
    }

    public OutageScope outages() {
        return sources.outages();
    }

    /** Returns the watermark that the readers of a stream share. The caller must {@link #release} it once. */
    public Watermark acquire(LogStream stream) {
        return Objects.requireNonNull(watched.compute(stream.id(), (id, existing) -> {
            Watermark watermark = existing == null ? new Watermark(stream, sources, history.add(stream)) : existing;
            watermark.retain();
            return watermark;
        }));
    }

    public void release(LogStream stream) {
        watched.computeIfPresent(stream.id(), (id, watermark) -> watermark.release() ? null : watermark);
    }

    /**
     * Keeps the offsets of a new stream known, because running consumer groups may first ask for them during an outage.
     */
    public void expectConsumers(LogStream stream) {
        Watermark watermark = acquire(stream);
        Loop loop = components.loop(stream.id());
        Async.on(loop, () -> {
                    loop.schedule(DISCOVERY_TIME.toNanos(), () -> release(stream));
                    return loop.adopt(confirmOwners()).thenCompose(checked -> watermark.describe());
                })
                .onComplete(
                        info -> {},
                        failure -> LOG.debug("cannot describe stream {}: {}", stream.name(), failure.getMessage()));
    }

    /** Returns whether a stream has a watermark, and has been described. */
    public boolean isKnown(LogStream stream) {
        Watermark watermark = watched.get(stream.id());
        return watermark != null && watermark.isDescribed();
    }

    /**
     * Returns the result of a lookup. If that is slow, and the stream is idle and confirmed to be unchanged, derives
     * the result from its last description. Only the metadata store can describe a stream without an open segment.
     *
     * @param needsEnd whether the result must include all records; otherwise it needs no confirmation during an outage
     */
    public <T> CompletableFuture<T> orLastKnown(
            LogStream stream, CompletableFuture<T> lookup, boolean needsEnd, Function<StreamInfo, T> derive) {
        Watermark watermark = watched.get(stream.id());
        return watermark == null ? lookup : watermark.orLastKnown(lookup, needsEnd, derive);
    }

    @Override
    public void close() {
        sources.outages().close();
        sources.ownerCheck().close();
    }
}
