package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.StreamName;
import io.daybook.proxy.memory.StreamMemory;
import io.daybook.proxy.owned.OwnedStream.State;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The streams of one loop that this proxy owns or is acquiring, by name. This class acquires, hands over and releases
 * streams; {@link OwnedStream} lists the state transitions.
 *
 * <p>Thread safety: confined to its {@link #loop}.
 */
final class OwnershipTable {
    private static final Logger LOG = LoggerFactory.getLogger(OwnershipTable.class);

    /** How long a stream must have had no request before it is released to a direct writer that asks for it. */
    private static final Duration YIELD_IDLE_TIME = Duration.ofSeconds(1);

    /** A stream that has been idle this long is released, not handed over. Its next request finds a new owner. */
    private static final Duration HAND_OVER_IDLE_TIME = Duration.ofMinutes(1);

    /** How many streams {@link #releaseExcess} samples to pick one, and how many it releases in a periodic run. */
    private static final int EVICTION_STEPS_MAX = 64;

    /** How many idle streams are checked at a time. With more, the checks could time out. */
    private static final int IDLE_CHECKS_MAX = 512;

    private final Namespace namespace;
    private final String self;
    private final Placement placement;
    private final WriterOpener opener;
    private final OwnedMetrics metrics;
    private final Loop loop;
    private final OpenBackoff openBackoff;
    private final StreamMemory memory;
    private final Map<String, Long> ownedIds;
    private final TreeMap<String, OwnedStream> streams = new TreeMap<>();

    /** The streams in state OWNED, by id. Those that {@link #releaseExcess} sampled least recently come first. */
    private final Map<Long, OwnedStream> byId = new LinkedHashMap<>();

    /** The released streams whose writers are still closing. A new acquisition of the same name waits for the close. */
    private final TreeMap<String, Promise<Void>> closing = new TreeMap<>();

    /** The idle streams for which {@link #releaseUnlessOutage} is running. */
    private final Set<OwnedStream> checking = new LinkedHashSet<>();

    private long measuredNanos;
    private long bytesPerSecond;

    /** The number of writers that have been opened. Any thread may read it. */
    final AtomicLong acquisitions = new AtomicLong();

    // The numbers of requests that the writers have received and completed.
    long startedRequests;
    long completedRequests;

    /** Whether this proxy declines new streams, and hands over those that it has. */
    boolean draining;

    /** Whether this proxy is stopping. */
    boolean closed;

    /** @param ownedIds the ids of the streams in state OWNED by name, which the tables of all loops share */
    OwnershipTable(
            Namespace namespace,
            String self,
            Placement placement,
            WriterOpener opener,
            StreamMemory memory,
            Map<String, Long> ownedIds,
            OwnedMetrics metrics,
            Loop loop) {
        this.memory = memory;
        this.ownedIds = ownedIds;
        this.namespace = namespace;
        this.self = self;
        this.placement = placement;
        this.opener = opener;
        this.metrics = metrics;
        this.loop = loop;
        this.openBackoff = new OpenBackoff(loop.clock());
        this.measuredNanos = loop.clock().nanos();
    }

    Loop loop() {
        return loop;
    }

    /** Returns whether this proxy has more streams to open than it opens concurrently. */
    boolean hasBacklog() {
        return opener.hasBacklog();
    }

    /** Returns the entry of a stream, or null if there is none. The entry is never in state RELEASED. */
    @Nullable
    OwnedStream get(String name) {
        return streams.get(name);
    }

    /** Returns a snapshot of the streams in state OWNED, sorted by name. */
    List<OwnedStream> owned() {
        return streams.values().stream()
                .filter(stream -> stream.state == State.OWNED)
                .toList();
    }

    /** Returns the names of the streams that are in use, or are being acquired or handed over. */
    List<String> activeNames() {
        return streams.values().stream()
                .filter(stream -> stream.state != State.OWNED || !isIdle(stream, HAND_OVER_IDLE_TIME))
                .map(stream -> stream.name)
                .toList();
    }

    /** Returns the failure to report if the stream recently failed to open and is still in backoff, or null. */
    @Nullable
    StreamException backoffFailure(String name, long id) {
        return streams.containsKey(name) ? null : openBackoff.pendingFailure(name, id);
    }

    /**
     * Adds an entry for a stream that has none, and starts to acquire the stream. The acquisition starts in a later
     * loop task, so that the caller can first add its waiter.
     *
     * @param first the initial state: OFFERING to offer the stream to the preferred proxies first, or OPENING to open
     *     it directly
     */
    OwnedStream acquire(Target target, State first) {
        OwnedStream stream = new OwnedStream(target.name(), target.id(), first);
        stream.deadProxy = target.deadProxy();
        streams.put(stream.name, stream);
        Promise<Void> previousWriter = closing.getOrDefault(stream.name, loop.completed(null));
        Async.delay(loop, Duration.ZERO)
                .thenCompose(started -> previousWriter)
                .thenCompose(released -> offerToPreferredProxies(target, stream))
                .thenCompose(declined -> open(target, stream))
                .onComplete(writer -> onOpened(stream, writer), failure -> onReleased(stream, failure));
        return stream;
    }

    /**
     * Adds an entry for a stream that has none, and acquires the stream for a client that becomes its leader. Any other
     * owner is fenced. If that fails, the requests that have waited start again.
     */
    Promise<Takeover> takeOver(Target target, WriterClaim claim) {
        OwnedStream stream = new OwnedStream(target.name(), target.id(), State.OPENING);
        streams.put(stream.name, stream);
        return closing.getOrDefault(stream.name, loop.completed(null))
                .thenCompose(released ->
                        chargeAndOpen(stream, found -> loop.adopt(found.openWriter(WriterOptions.takingOver(), claim))))
                .thenApply(writer -> {
                    Takeover takeover = new Takeover(writer.epoch(), writer.committedTail());
                    onOpened(stream, writer);
                    return takeover;
                })
                .whenComplete((takeover, failure) -> {
                    if (failure != null) {
                        onReleased(stream, null);
                    }
                });
    }

    /**
     * Reserves the memory of a stream, and opens its writer. Opening verifies that the stream still has the name, so
     * the name is looked up only to explain a failure, or if this table has the same id under another name.
     */
    private Promise<StreamWriter> chargeAndOpen(OwnedStream stream, Function<LogStream, Promise<StreamWriter>> open) {
        // Validating the name rejects system streams, which clients must not reach by their id.
        StreamName name = new StreamName(stream.name);
        releaseExcess(1);
        stream.charged = memory.tryOwn();
        if (!stream.charged) {
            return loop.failed(memory.rejection());
        }
        if (byId.containsKey(stream.id)) {
            return find(stream).thenCompose(found -> {
                OwnedStream renamed = byId.get(stream.id);
                if (renamed != null) {
                    // The watch has not reported the rename yet.
                    release(renamed);
                }
                return open.apply(found);
            });
        }
        return open.apply(namespace.stream(name.value(), new StreamId(stream.id), OptionalLong.empty()))
                .recoverWith(
                        StreamException.class,
                        failure -> failure instanceof StreamException.NotFound
                                        || failure instanceof StreamException.Deleted
                                ? find(stream).thenCompose(found -> loop.failed(failure))
                                : loop.failed(failure));
    }

    private Promise<LogStream> find(OwnedStream stream) {
        return loop.<LogStream>adopt(new StreamRequests(namespace).open(stream.name, stream.id))
                .recoverWith(StreamException.NotFound.class, missing -> failMissingStream(missing, stream.id));
    }

    /**
     * Offers the stream to the proxies that {@link Placement} prefers. Completes normally if this proxy should open the
     * stream, and fails with Owned if another process owns it.
     */
    private Promise<Void> offerToPreferredProxies(Target target, OwnedStream stream) {
        // After a failure, another proxy may reach the bookies that this one does not.
        boolean othersFirst = draining || openBackoff.hasFailed(stream.name, stream.id);
        List<String> preferred = stream.state != State.OFFERING
                ? List.of()
                : othersFirst ? placement.othersFor(stream.name) : placement.preferredToSelf(stream.name);
        List<String> reachable = preferred.stream()
                .filter(proxy -> !proxy.equals(target.unreachableProxy()))
                .toList();
        return placement
                .offer(stream.name, reachable, false, loop)
                .thenAccept(acceptor -> {
                    if (!acceptor.isEmpty() || draining) {
                        throw acceptor.isEmpty() ? Refusals.draining() : Refusals.ownedBy(acceptor);
                    }
                })
                .recoverWith(StreamException.Owned.class, other -> {
                    // The stream will soon be free in two cases: its owner is dead, or this proxy still owns it under
                    // its name from before a rename.
                    String owner = other.owner().address();
                    boolean freeSoon =
                            owner.equals(self) || (target.presumedDead() && owner.equals(target.unreachableProxy()));
                    return freeSoon && !draining ? loop.completed(null) : loop.failed(other);
                });
    }

    private Promise<StreamWriter> open(Target target, OwnedStream stream) {
        stream.state = State.OPENING;
        Promise<StreamWriter> opened =
                chargeAndOpen(stream, found -> opener.open(found, () -> stream.claim, target.deadProxy(), loop));
        return opened.whenComplete((writer, thrown) ->
                openBackoff.recordAttempt(stream.name, stream.id, thrown == null ? null : Futures.cause(thrown)));
    }

    /**
     * Chooses the failure for a missing stream: Deleted if the stream with this id was deleted, which is what its
     * writer would report, and otherwise NotFound.
     */
    private Promise<LogStream> failMissingStream(StreamException.NotFound missing, long id) {
        return loop.adopt(namespace.find(new StreamId(id))).thenCompose(renamed -> loop.failed(missing));
    }

    private void onOpened(OwnedStream stream, StreamWriter writer) {
        stream.state = State.OWNED;
        byId.put(stream.id, stream);
        acquisitions.incrementAndGet();
        ownedIds.put(stream.name, stream.id);
        stream.writer = writer;
        stream.acquiredNanos = loop.clock().nanos();
        stream.lastUsedNanos = stream.acquiredNanos;
        stream.idleCheckNanos = stream.acquiredNanos;
        writer.onReleaseRequested(() -> loop.run(() -> onReleaseRequested(stream)));
        writer.onNameLost(() -> release(stream));
        runWaiters(stream);
        loop.adopt(writer.closed()).onComplete(ended -> onWriterEnded(stream), lost -> {
            if (lost instanceof StreamException.Unavailable) {
                openBackoff.recordWriterFailure(stream.name, stream.id);
            }
            onWriterEnded(stream);
        });
        if (closed) {
            release(stream);
        } else if (draining && stream.state == State.OWNED) {
            handOver(stream, placement.othersFor(stream.name));
        }
    }

    private void onReleaseRequested(OwnedStream stream) {
        if (isIdle(stream, YIELD_IDLE_TIME) && !checking.contains(stream)) {
            releaseUnlessOutage(stream, YIELD_IDLE_TIME);
        }
    }

    private void onWriterEnded(OwnedStream stream) {
        uncharge(stream);
        if (stream.state == State.OWNED) {
            onReleased(stream, null);
        }
    }

    private void uncharge(OwnedStream stream) {
        if (stream.charged) {
            stream.charged = false;
            memory.releaseOwned();
        }
    }

    private void stopServing(OwnedStream stream) {
        if (!stream.heldResponses.isEmpty()) {
            loop.execute(stream::sendHeldResponses);
        }
        if (byId.remove(stream.id, stream)) {
            ownedIds.remove(stream.name, stream.id);
        }
    }

    private void onReleased(OwnedStream stream, @Nullable Throwable failure) {
        if (stream.state == State.OPENING) {
            uncharge(stream);
        }
        stopServing(stream);
        stream.state = State.RELEASED;
        stream.writer = null;
        stream.failure = failure;
        streams.remove(stream.name, stream);
        runWaiters(stream);
    }

    private static void runWaiters(OwnedStream stream) {
        List<Runnable> waiters = List.copyOf(stream.waiters);
        stream.waiters.clear();
        waiters.forEach(Runnable::run);
    }

    /**
     * Closes the writer of a stream in state OWNED, and offers the stream to each of {@code candidates} in turn.
     * Completes with the proxy that has accepted it, or with the empty string if none has. Fails with Owned if another
     * process has acquired the stream meanwhile.
     */
    Promise<String> handOver(OwnedStream stream, List<String> candidates) {
        StreamWriter writer = Objects.requireNonNull(stream.writer, "only an owned stream can be handed over");
        stream.state = State.HANDING_OVER;
        stopServing(stream);
        stream.writer = null;
        long startNanos = loop.clock().nanos();
        Promise<String> result = loop.promise();
        Promise<String> offered =
                close(writer).thenCompose(released -> placement.offer(stream.name, candidates, true, loop));
        Futures.whenDone(offered, loop, (acceptor, failure) -> {
            metrics.recordHandOver(acceptor, loop.clock().nanos() - startNanos);
            onReleased(stream, acceptor == null || acceptor.isEmpty() ? failure : Refusals.ownedBy(acceptor));
            result.follow(offered);
        });
        return result;
    }

    /** Closes the writer of a stream, after the appends in flight. Does nothing unless the stream is in state OWNED. */
    void release(OwnedStream stream) {
        StreamWriter writer = stream.writer;
        if (writer != null) {
            onReleased(stream, null);
            Promise<Void> released = close(writer);
            closing.put(stream.name, released);
            released.thenRun(() -> closing.remove(stream.name, released));
        }
    }

    /**
     * Moves a stream to the proxy {@code to}, unless too few bookies are available for the next owner's segment. Fails
     * with Unavailable during an outage of the metadata store.
     */
    Promise<Void> rebalance(OwnedStream stream, String to) {
        return loop.<Boolean>adopt(namespace.canOpenSegment(new StreamId(stream.id)))
                .recover(StreamException.Deleted.class, deleted -> false)
                .thenCompose(movable -> movable
                        ? placement.move(stream.name, loop, () -> giveUp(stream, List.of(to)))
                        : loop.completed(null));
    }

    /** Hands a stream over if it is in use, and otherwise only releases it. Completes when its writer has closed. */
    Promise<Void> giveUp(OwnedStream stream, List<String> candidates) {
        if (stream.state == State.OWNED && !isIdle(stream, HAND_OVER_IDLE_TIME)) {
            return handOver(stream, candidates)
                    .recover(StreamException.Owned.class, other -> "")
                    .thenRun(() -> {});
        }
        release(stream);
        return closing.getOrDefault(stream.name, loop.completed(null)).copy();
    }

    /**
     * Releases up to {@code countMax} streams while memory is short. Each is the least recently used of a sample, and
     * must have been idle for at least a second: releasing a busy stream would only add segments.
     */
    private void releaseExcess(long countMax) {
        for (long count = Math.min(countMax, memory.excessStreams() - closing.size() - checking.size());
                count > 0;
                count--) {
            List<OwnedStream> sample =
                    byId.values().stream().limit(EVICTION_STEPS_MAX).toList();
            OwnedStream oldest = sample.stream()
                    .filter(stream -> isIdle(stream, YIELD_IDLE_TIME) && !checking.contains(stream))
                    .min(Comparator.comparingLong(stream -> stream.lastUsedNanos))
                    .orElse(null);
            sample.forEach(stream -> byId.put(stream.id, byId.remove(stream.id)));
            if (oldest == null) {
                return;
            }
            releaseUnlessOutage(oldest, YIELD_IDLE_TIME);
        }
    }

    /** Closes a writer, and ignores a failure: the ownership ends anyway, and the next owner recovers the stream. */
    private Promise<Void> close(StreamWriter writer) {
        return loop.<Void>adopt(writer.close()).exceptionally(lost -> null);
    }

    /** Releases the streams that have had no request for {@code idleTimeout}, and forgets old failures to open. */
    void releaseIdle(Duration idleTimeout) {
        metrics.owned.set(streams.size());
        openBackoff.removeExpired();
        long now = loop.clock().nanos();
        byId.values().stream()
                .filter(stream -> isIdle(stream, idleTimeout)
                        && now - stream.idleCheckNanos >= idleTimeout.toNanos()
                        && !checking.contains(stream))
                .limit(Math.max(0, IDLE_CHECKS_MAX - checking.size()))
                .toList()
                .forEach(stream -> releaseUnlessOutage(stream, idleTimeout));
        releaseExcess(EVICTION_STEPS_MAX);
    }

    /** Releases an idle stream, unless an outage of the metadata store or bookies would prevent reopening it. */
    private void releaseUnlessOutage(OwnedStream stream, Duration idleTimeout) {
        stream.idleCheckNanos = loop.clock().nanos();
        checking.add(stream);
        Promise<Boolean> check = loop.<Boolean>adopt(namespace.canOpenSegment(new StreamId(stream.id)))
                .recover(StreamException.class, failure -> !(failure instanceof StreamException.Unavailable));
        Futures.whenDone(check, loop, (releasable, failure) -> {
            checking.remove(stream);
            if (releasable == null) {
                LOG.warn("cannot check whether the idle stream {} can be released", stream.name, failure);
            } else if (releasable) {
                releaseIfIdle(stream, idleTimeout);
            } else {
                LOG.debug("the idle stream {} stays until the metadata store and enough bookies respond", stream.name);
            }
        });
    }

    private void releaseIfIdle(OwnedStream stream, Duration idleTime) {
        if (isIdle(stream, idleTime)) {
            release(stream);
        }
    }

    private boolean isIdle(OwnedStream stream, Duration idleTime) {
        return stream.requestsInFlight == 0 && loop.clock().nanos() - stream.lastUsedNanos >= idleTime.toNanos();
    }

    /** Returns the append rate of each stream since the previous call. */
    List<Balancer.Load> measureLoad() {
        long now = loop.clock().nanos();
        double seconds = Math.max(1, now - measuredNanos) / 1e9;
        measuredNanos = now;
        List<Balancer.Load> loads = new ArrayList<>();
        for (OwnedStream stream : streams.values()) {
            loads.add(new Balancer.Load(
                    stream.name,
                    (long) (stream.appendedBytes / seconds),
                    Duration.ofNanos(now - stream.acquiredNanos)));
            stream.appendedBytes = 0;
        }
        bytesPerSecond = loads.stream().mapToLong(Balancer.Load::bytesPerSecond).sum();
        return loads;
    }

    /** Returns this table's part of the proxy's state, with the load that was last measured. */
    ProxyState state() {
        return new ProxyState(self, streams.size(), bytesPerSecond, draining);
    }
}
