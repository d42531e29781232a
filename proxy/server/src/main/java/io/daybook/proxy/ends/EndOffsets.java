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
 * Finds the {@link End} of a stream, which includes every acknowledged record. The tail that readers see can be lower,
 * because the bookies learn of an acknowledgement late, or never if the writer crashes.
 *
 * <p>A single request uses {@link #latest}. A consumer that needs the end with every fetch uses a {@link Watermark},
 * which caches the stream's description (its {@link StreamInfo}). Each fetch calls {@link #confirmOwners} to check that
 * no cached description has missed a new writer.
 *
 * <p>Thread safety: thread-safe.
 */
public final class EndOffsets implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EndOffsets.class);

    /** How long {@link #expectConsumers} keeps a watermark: twice Kafka's default {@code metadata.max.age.ms}. */
    private static final Duration DISCOVERY_TIME = Duration.ofMinutes(10);

    /** Limits the recoveries and barriers for fetches, so that streams with waiting appends do not queue behind. */
    private static final int RECOVERIES_MAX = 16;

    /** The requests to the owner of a stream. */
    public interface Owners {
        /** Writes a barrier through the owner, and completes with the end. Acquires a stream without a live owner. */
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
     * Checks whether an offset is beyond the end of a stream. A consumer discards such an offset, so the check bypasses
     * all caches: a cached tail can come from bookies that the writer has replaced. Fails with Deleted or Unavailable.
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

    /** Runs an {@link OwnerCheck} for one fetch. Pass the result to {@link Watermark#query}. Never fails. */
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
     * Caches the offsets of a new stream for a while, because a running consumer group may first request them during an
     * outage of the metadata store.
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
     * Returns the result of {@code lookup}, or falls back to applying {@code derive} to the last description. The
     * fallback applies if the lookup is slow, and the stream has no open segment and is confirmed to be unchanged. Such
     * a stream needs it because only the metadata store can describe the stream.
     *
     * @param needsEnd whether the result must include all records; if false, an outage waives the confirmation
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
