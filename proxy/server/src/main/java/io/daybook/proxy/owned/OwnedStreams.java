package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests that need a stream's writer, such as appends. The first request for a stream makes this proxy its
 * owner, unless {@link Placement} prefers another proxy. The stream is released when it has had no request for
 * {@link Limits#idleRelease}.
 *
 * <p>Writers are cached by stream name, but a request is served only by a writer whose stream id matches the request's.
 * If a request has no id, its name is first resolved in the metadata store, because the cache may not yet reflect a
 * deletion or rename. A request with an id needs no such read, because deleting a stream fences its writer.
 *
 * <p>Thread safety: public methods may be called from any thread. All state is confined to the loop.
 */
public final class OwnedStreams implements AutoCloseable {
    private static final Duration CLEANUP_INTERVAL_MAX = Duration.ofSeconds(1);
    // Maximum number of requests that wait for one stream.
    private static final int WAITING_MAX = 10_000;
    // Maximum number of requests, over all streams, that wait for their stream name to be resolved.
    private static final int RESOLVING_MAX = 100_000;
    // Maximum size of all waiting requests together.
    private static final long WAITING_BYTES_MAX = 64 << 20;

    private final Namespace namespace;

    private final Loop loop;
    private final String self;
    private final OtherProxies proxies;
    private final Placement placement;
    private final OwnershipTable table;
    private final StreamTransfers transfers;
    private final Balancer balancer;
    private final PeriodicTask cleanup;
    private final Quotas quotas;
    private final OwnedMetrics metrics;

    private final NameChanges nameChanges;
    private final StreamRequests requests;
    // Requests that wait for their stream name to be resolved again, because their stream id differs from the id of the
    // cached writer. The key is built by recheckKey().
    private final TreeMap<String, List<StreamTask<?>>> rechecking = new TreeMap<>();
    // The number of requests that wait for their stream name to be resolved.
    private int resolving;
    // The size of the requests that wait for a name to be resolved or for a stream to be acquired.
    private long waitingBytes;

    /**
     * Creates the service and starts its background tasks.
     *
     * @param self the URL of this proxy, under which {@code namespace} is registered
     */
    public OwnedStreams(Namespace namespace, Limits limits, String self, OtherProxies proxies, Loop loop) {
        this.namespace = namespace;
        this.requests = new StreamRequests(namespace);

        this.self = self;
        this.proxies = proxies;
        this.loop = loop;
        this.metrics = new OwnedMetrics(namespace.metrics());
        this.quotas = new Quotas(limits, loop, metrics);
        this.placement = new Placement(namespace, self, proxies, loop);
        this.table = new OwnershipTable(namespace, self, placement, metrics, loop);
        this.transfers = new StreamTransfers(table, placement, proxies, loop);
        this.nameChanges = new NameChanges(namespace, loop, table::releaseRenamed);
        this.balancer = new Balancer(table, placement, transfers, loop);
        Duration interval = Collections.min(List.of(limits.idleRelease().dividedBy(2), CLEANUP_INTERVAL_MAX));
        this.cleanup = new PeriodicTask(loop, "the release of idle streams", () -> interval, () -> {
            quotas.removeIdle();
            table.releaseIdle(limits.idleRelease());
            return loop.completed(null);
        });
        placement.start();
        balancer.start();
        cleanup.start(interval);
    }

    /**
     * The stream that a request addresses, with details about the caller.
     *
     * @param name the name of the stream
     * @param id the id of the stream, or 0 if the caller does not know it. The id protects against a name that now
     *     refers to another stream.
     * @param unreachableProxy the URL of a proxy that the caller cannot reach, and that must therefore not be offered
     *     the stream; or the empty string
     * @param presumedDead whether to assume that the unreachable proxy is dead, and to wait until its streams are free
     * @param caller the name of the caller, for quotas
     */
    public record Target(String name, long id, String unreachableProxy, boolean presumedDead, String caller) {

        public Target(String name, long id, String unreachableProxy) {
            this(name, id, unreachableProxy, true, "");
        }

        /** Returns a target for whichever stream has this name. */
        public static Target named(String name) {
            return new Target(name, 0, "");
        }

        public Target withId(long next) {
            return new Target(name, next, unreachableProxy, presumedDead, caller);
        }

        /** Returns this target for a caller that has found the proxy at {@code address} unreachable. */
        public Target withUnreachableProxy(String address) {
            return new Target(name, id, address, presumedDead, caller);
        }

        public Target withCaller(String next) {
            return new Target(name, id, unreachableProxy, presumedDead, next);
        }

        /**
         * Returns this target for a caller that cannot reach {@link #unreachableProxy}, although that proxy may be
         * alive.
         */
        public Target presumingAlive() {
            return new Target(name, id, unreachableProxy, false, caller);
        }

        Target presumingDead() {
            return new Target(name, id, unreachableProxy, true, caller);
        }
    }

    /**
     * Adds the stream id to a target that has none. A caller that retries or forwards a request does this first, so
     * that all attempts address the same stream. Fails with NotFound, Throttled or Unavailable.
     *
     * @param bytes how much memory the request holds while it waits
     */
    public CompletableFuture<Target> identify(Target stream, long bytes) {
        if (stream.id() != 0) {
            return CompletableFuture.completedFuture(stream);
        }
        return Async.on(loop, () -> {
            if (waitingBytes + bytes > WAITING_BYTES_MAX || resolving == RESOLVING_MAX) {
                throw tooManyWaiting(stream);
            }
            waitingBytes += bytes;
            resolving++;
            return loop.<LogStream>adopt(namespace.open(stream.name()))
                    .whenComplete((found, failure) -> {
                        waitingBytes -= bytes;
                        resolving--;
                    })
                    .thenApply(found -> stream.withId(found.id().value()));
        });
    }

    private StreamException tooManyWaiting(Target stream) {
        metrics.tooManyWaiting.increment();
        return new StreamException.Throttled(
                "too many requests are waiting for stream %s to become writable; retry shortly"
                        .formatted(stream.name()));
    }

    /** Appends as {@link StreamWriter#append} does. Also fails with Owned if another process owns the stream. */
    public CompletableFuture<AppendResult> append(Target stream, List<LogRecord> records, AppendOptions options) {
        return submit(stream, Appends.bytes(records), true, writer -> writer.append(records, options));
    }

    /**
     * Appends without a retry after a loss of ownership. This is for callers that have several appends in flight and
     * keep them in order themselves.
     *
     * @param refusal called just before the append; returns the failure with which to reject the append, or null
     */
    CompletableFuture<AppendResult> appendOnce(
            Target stream,
            List<LogRecord> records,
            AppendOptions options,
            Supplier<@Nullable StreamException> refusal) {
        return submit(stream, Appends.bytes(records), false, writer -> {
            StreamException refused = refusal.get();
            return refused == null ? writer.append(records, options) : CompletableFuture.failedFuture(refused);
        });
    }

    /**
     * Starts a session of ordered appends by one caller. If the owner of the stream is the target's unreachable proxy,
     * this proxy forwards the appends to the owner.
     *
     * @param hops how many proxies have already forwarded the session
     */
    public Appends openSession(Target stream, int hops) {
        return new OrderedAppends(this, proxies, self, stream, hops, loop);
    }

    /** Calls {@link StreamWriter#lastSequence} on the stream's writer. */
    public CompletableFuture<Long> lastSequence(Target stream, long producer) {
        return submit(stream, 0, true, writer -> writer.lastSequence(producer));
    }

    /** Calls {@link StreamWriter#resolve} on the stream's writer. */
    public CompletableFuture<Optional<AppendResult>> resolve(Target stream, AppendAttempt attempt) {
        return submit(stream, 0, true, writer -> writer.resolve(attempt));
    }

    /** Calls {@link StreamWriter#barrier} on the stream's writer. */
    public CompletableFuture<Long> barrier(Target stream) {
        return submit(stream, 0, true, StreamWriter::barrier);
    }

    /** Calls {@link StreamWriter#fence} on the stream's writer. */
    public CompletableFuture<Long> fence(Target stream, long value) {
        return submit(stream, 0, true, writer -> writer.fence(value));
    }

    /** Seals a stream, which permanently prevents further appends. */
    public CompletableFuture<Void> seal(Target stream) {
        return submit(stream, 0, true, StreamWriter::seal);
    }

    /** Seals a stream, and describes the same stream afterwards. */
    public CompletableFuture<StreamInfo> sealAndDescribe(Target stream) {
        return submit(stream, 0, true, writer -> writer.seal().thenApply(done -> writer.stream()))
                .thenCompose(id -> namespace.stream(stream.name(), id, OptionalLong.empty())
                        .describe());
    }

    private <T> CompletableFuture<T> submit(
            Target stream, long bytes, boolean mayRetry, Function<StreamWriter, CompletableFuture<T>> step) {
        Promise<T> result = loop.promise();
        StreamTask<T> request = new StreamTask<>(stream, bytes, mayRetry, step, result);
        loop.run(() -> quotas.admit(stream, bytes, () -> identifyAndServe(request), result::completeExceptionally));
        return result;
    }

    private <T> void identifyAndServe(StreamTask<T> request) {
        if (request.target().id() != 0 || table.closed) {
            serve(request);
            return;
        }
        loop.<Target>adopt(identify(request.target(), request.bytes()))
                .onComplete(target -> serve(request.withTarget(target)), request.response()::completeExceptionally);
    }

    private <T> void serve(StreamTask<T> request) {
        if (table.closed) {
            request.response()
                    .completeExceptionally(new StreamException.Closed(
                            Outcome.NOT_APPLIED, "this proxy is stopping; use another proxy"));
            return;
        }
        List<StreamTask<?>> earlier = rechecking.isEmpty() ? null : rechecking.get(recheckKey(request.target()));
        if (earlier != null) {
            awaitRecheck(request, earlier);
            return;
        }
        Target target = request.target();
        OwnedStream existing = table.get(target.name());
        StreamException backoff = existing == null ? table.backoffFailure(target.name(), target.id()) : null;
        if (backoff != null) {
            request.response().completeExceptionally(backoff);
            return;
        }
        OwnedStream owned = existing == null ? table.acquire(target, OwnedStream.State.OFFERING) : existing;
        if (owned.writer != null) {
            serve(request, owned, owned.writer);
        } else if (waitingBytes + request.bytes() > WAITING_BYTES_MAX || owned.waiters.size() == WAITING_MAX) {
            request.response().completeExceptionally(tooManyWaiting(request.target()));
        } else {
            waitingBytes += request.bytes();
            owned.waiters.add(() -> {
                waitingBytes -= request.bytes();
                StreamWriter writer = owned.writer;
                Throwable refusal = owned.failure;
                if (refusal != null && owned.id == request.target().id()) {
                    request.response().completeExceptionally(refusal);
                } else if (writer != null) {
                    serve(request, owned, writer);
                } else {
                    // Start again: either no proxy accepted the hand-over, or the failure concerns another stream with
                    // the same name.
                    serve(request);
                }
            });
        }
    }

    private <T> void serve(StreamTask<T> request, OwnedStream owned, StreamWriter writer) {
        Target target = request.target();
        if (target.id() != writer.stream().value()) {
            recheck(request, owned);
            return;
        }
        owned.requestsInFlight++;
        owned.appendedBytes += request.bytes();
        CompletableFuture<T> done = request.operation()
                .apply(writer)
                .exceptionallyCompose(failure -> Refusals.failAfterOwnershipCheck(writer, Futures.cause(failure)));
        onLoop(done, (result, failure) -> {
            owned.requestsInFlight--;
            owned.lastUsedNanos = loop.clock().nanos();
            if (failure == null) {
                request.response().complete(result);
            } else if (request.mayRetry() && Refusals.ownershipEnded(failure)) {
                table.release(owned);
                serve(request.withoutRetry());
            } else {
                request.response().completeExceptionally(failure);
            }
        });
    }

    /**
     * Resolves the name to find out whether the request or the cached writer is out of date. Later requests for the
     * same stream wait behind this one, so that they keep their order.
     */
    private void recheck(StreamTask<?> request, OwnedStream cached) {
        Target target = request.target();
        List<StreamTask<?>> queue = rechecking.get(recheckKey(target));
        if (queue != null) {
            awaitRecheck(request, queue);
            return;
        }
        List<StreamTask<?>> waiting = new ArrayList<>(List.of(request));
        waitingBytes += request.bytes();
        rechecking.put(recheckKey(target), waiting);
        onLoop(requests.open(target.name(), target.id()), (found, failure) -> {
            rechecking.remove(recheckKey(target));
            waiting.forEach(each -> waitingBytes -= each.bytes());
            if (failure == null) {
                table.release(cached);
                waiting.forEach(this::serve);
            } else {
                Throwable refusal =
                        failure instanceof StreamException.NotFound ? StreamRequests.replaced(target.name()) : failure;
                waiting.forEach(each -> each.response().completeExceptionally(refusal));
            }
        });
    }

    private void awaitRecheck(StreamTask<?> request, List<StreamTask<?>> queue) {
        if (waitingBytes + request.bytes() > WAITING_BYTES_MAX || queue.size() == WAITING_MAX) {
            request.response().completeExceptionally(tooManyWaiting(request.target()));
        } else {
            waitingBytes += request.bytes();
            queue.add(request);
        }
    }

    private static String recheckKey(Target target) {
        return target.id() + " " + target.name();
    }

    private <T extends @Nullable Object> void onLoop(
            CompletableFuture<T> future, BiConsumer<@Nullable T, @Nullable Throwable> next) {
        Futures.whenDone(future, loop, (value, failure) -> loop.run(() -> next.accept(value, failure)));
    }

    /** Returns the operations that move streams between this proxy and others. */
    public StreamTransfers transfers() {
        return transfers;
    }

    /** Returns the sorted names of the streams that this proxy owns. */
    public CompletableFuture<List<String>> ownedNames() {
        return Async.on(
                loop,
                () -> loop.completed(
                        table.owned().stream().map(stream -> stream.name).toList()));
    }

    /** Returns the state of this proxy. */
    public CompletableFuture<ProxyState> state() {
        return Async.on(loop, () -> loop.completed(table.state()));
    }

    /** Returns the states of all proxies that respond, this one first. */
    public CompletableFuture<List<ProxyState>> states() {
        return Async.on(loop, () -> placement.states(table::state));
    }

    /**
     * Releases all streams, after storing the appends in flight. A stream that is being opened is released as soon as
     * it is open.
     */
    @Override
    public void close() {
        loop.run(() -> {
            table.closed = true;
            table.owned().forEach(table::release);
        });
        placement.close();
        balancer.close();
        cleanup.close();
        nameChanges.close();
    }
}
