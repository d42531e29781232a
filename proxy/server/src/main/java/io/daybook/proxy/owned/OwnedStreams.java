package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.proxy.wire.Redirects;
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
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Appends for whoever asks. The first append to a stream makes this proxy its owner, or another one whose turn it is; when none has come for a while the stream is given back. What it is asked may come
 * from any thread; the rest belongs to the loop.
 *
 * <p>Writers are cached by name, but a request is only ever served by the writer of its stream's id. A request without
 * an id first has its name resolved in the metadata store, because the cache learns of changes late. A request with an
 * id needs no such read: deleting a stream fences its writer.
 */
public final class OwnedStreams implements AutoCloseable {
    private static final Duration TIDY_INTERVAL_MAX = Duration.ofSeconds(1);
    private static final int WAITING_MAX = 10_000; // for each stream
    private static final int RESOLVING_MAX = 100_000; // for all streams
    private static final long WAITING_BYTES_MAX = 64 << 20; // for all
    private static final int GIVEN_AT_ONCE = 2; // so that none of them is away for long

    private final Namespace namespace;
    private final Limits limits;
    private final Loop loop;
    private final String self;
    private final OtherProxies proxies;
    private final Placement placement;
    private final Probation probation;
    private final Quotas quotas;
    private final OwnedMetrics metrics;
    private final TreeMap<String, Owned> streams = new TreeMap<>();
    private final TreeMap<String, CompletableFuture<Void>> closing = new TreeMap<>(); // given back, but not quite yet
    private final NameChanges names;
    private final StreamRequests requests;
    // Requests whose id differs from that of the cached writer, by name and id, while the name is resolved
    private final TreeMap<String, List<StreamTask<?>>> rechecking = new TreeMap<>();
    private int resolving; // requests that wait for the id of their stream
    private long waitingBytes; // in requests for streams that are being opened
    private long countedNanos;
    private long bytesPerSecond; // until then
    private boolean draining;
    private boolean closed;

    /** A proxy without others. */
    public OwnedStreams(Namespace namespace, Duration idleMax, Loop loop) {
        this(namespace, Limits.idle(idleMax), "", OtherProxies.NONE, loop);
    }

    /** @param self the address of this proxy, as {@code namespace} has it */
    public OwnedStreams(Namespace namespace, Limits limits, String self, OtherProxies proxies, Loop loop) {
        this.namespace = namespace;
        this.requests = new StreamRequests(namespace);
        this.limits = limits;
        this.self = self;
        this.proxies = proxies;
        this.loop = loop;
        this.metrics = new OwnedMetrics(namespace.metrics());
        this.quotas = new Quotas(limits, loop, metrics);
        this.probation = new Probation(loop.clock());
        this.countedNanos = loop.clock().nanos();
        this.placement = new Placement(namespace, self, proxies, loop);
        this.names = new NameChanges(namespace, loop, this::checkNames);
        Balancer balancer = new Balancer(this, loop);
        loop.execute(() -> {
            placement.watch();
            balancer.begin();
            tidyLater();
        });
    }

    /**
     * Which stream is meant, and by whom.
     *
     * @param name its name
     * @param id its identity, where the caller knows it, else 0: a name may have come to mean another stream
     * @param gone address of a proxy that does not answer the caller, and is not to have the stream; or an empty word
     * @param waits whether that proxy has gone for good, so that a stream that it has will soon be free
     * @param caller who appends, for quotas
     */
    public record Target(String name, long id, String gone, boolean waits, String caller) {

        public Target(String name, long id, String gone) {
            this(name, id, gone, true, "");
        }

        /** The stream of that name, whatever it is. */
        public static Target named(String name) {
            return new Target(name, 0, "");
        }

        public Target withId(long next) {
            return new Target(name, next, gone, waits, caller);
        }

        /** Returns this target for a caller that has found the proxy at {@code address} unreachable. */
        public Target withGone(String address) {
            return new Target(name, id, address, waits, caller);
        }

        public Target by(String next) {
            return new Target(name, id, gone, waits, next);
        }

        /** For a caller who cannot reach {@link #gone}, although that may be well. */
        public Target notWaiting() {
            return new Target(name, id, gone, false, caller);
        }

        Target waiting() {
            return new Target(name, id, gone, true, caller);
        }
    }

    /**
     * Adds the id of the stream to a target that has none. A caller that retries or forwards a request does this first,
     * so that all attempts mean the same stream. Fails with NotFound, Throttled, Unavailable.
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
                "too much waits already until stream %s can be written; come again in a moment"
                        .formatted(stream.name()));
    }

    /** Appends as {@link StreamWriter#append} does. Fails with Owned, too, if another process has the stream and keeps it. */
    public CompletableFuture<AppendResult> append(Target stream, List<LogRecord> records, AppendOptions options) {
        return ask(stream, Appends.bytes(records), true, writer -> writer.append(records, options));
    }

    /** As the other, but does not try again: for callers who have handed in more behind it, and keep it in order themselves. */
    public CompletableFuture<AppendResult> appendOnce(Target stream, List<LogRecord> records, AppendOptions options) {
        return appendOnce(stream, records, options, () -> null);
    }

    /** @param refusal asked when its turn has come: why it is not to be appended, or null */
    CompletableFuture<AppendResult> appendOnce(
            Target stream,
            List<LogRecord> records,
            AppendOptions options,
            Supplier<@Nullable StreamException> refusal) {
        return ask(stream, Appends.bytes(records), false, writer -> {
            StreamException refused = refusal.get();
            return refused == null ? writer.append(records, options) : CompletableFuture.failedFuture(refused);
        });
    }

    /**
     * Many appends of one caller. If he cannot reach the owner, which is the proxy that {@code stream} says to be gone, this proxy hands them on.
     *
     * @param hops how many proxies have handed them on already
     */
    public Appends inOrder(Target stream, int hops) {
        return new OrderedAppends(this, proxies, self, stream, hops, loop);
    }

    /** {@link StreamWriter#lastSequence}. */
    public CompletableFuture<Long> lastSequence(Target stream, long producer) {
        return ask(stream, 0, true, writer -> writer.lastSequence(producer));
    }

    /** {@link StreamWriter#resolve}. */
    public CompletableFuture<Optional<AppendResult>> resolve(Target stream, AppendAttempt attempt) {
        return ask(stream, 0, true, writer -> writer.resolve(attempt));
    }

    /** {@link StreamWriter#barrier}. */
    public CompletableFuture<Long> barrier(Target stream) {
        return ask(stream, 0, true, StreamWriter::barrier);
    }

    /** {@link StreamWriter#fence}. */
    public CompletableFuture<Long> fence(Target stream, long value) {
        return ask(stream, 0, true, writer -> writer.fence(value));
    }

    /** Ends a stream for good. */
    public CompletableFuture<Void> seal(Target stream) {
        return ask(stream, 0, true, StreamWriter::seal);
    }

    /** Seals a stream, and describes the same stream afterwards. */
    public CompletableFuture<StreamInfo> sealAndDescribe(Target stream) {
        return ask(stream, 0, true, writer -> writer.seal().thenApply(done -> writer.stream()))
                .thenCompose(id -> namespace.stream(stream.name(), id, OptionalLong.empty())
                        .describe());
    }

    private <T> CompletableFuture<T> ask(
            Target stream, long bytes, boolean again, Function<StreamWriter, CompletableFuture<T>> step) {
        Promise<T> answer = loop.promise();
        StreamTask<T> request = new StreamTask<>(stream, bytes, again, step, answer);
        loop.run(() -> quotas.admit(stream, bytes, () -> identifyAndServe(request), answer::completeExceptionally));
        return answer;
    }

    private <T> void identifyAndServe(StreamTask<T> request) {
        if (request.target().id() != 0 || closed) {
            serve(request);
            return;
        }
        loop.<Target>adopt(identify(request.target(), request.bytes()))
                .onComplete(target -> serve(request.withTarget(target)), request.answer()::completeExceptionally);
    }

    private <T> void serve(StreamTask<T> request) {
        if (closed) {
            request.answer()
                    .completeExceptionally(
                            new StreamException.Closed(Outcome.NOT_APPLIED, "this proxy is ending; ask another one"));
            return;
        }
        List<StreamTask<?>> earlier = rechecking.isEmpty() ? null : rechecking.get(recheckKey(request.target()));
        if (earlier != null) {
            awaitRecheck(request, earlier);
            return;
        }
        Owned known = streams.get(request.target().name());
        StreamException trouble = known == null
                ? probation.refusal(request.target().name(), request.target().id())
                : null;
        if (trouble != null) {
            request.answer().completeExceptionally(trouble);
            return;
        }
        Owned owned = known == null ? open(request.target(), false) : known;
        if (owned.writer != null) {
            serve(request, owned, owned.writer);
        } else if (waitingBytes + request.bytes() > WAITING_BYTES_MAX || owned.waiting.size() == WAITING_MAX) {
            request.answer().completeExceptionally(tooManyWaiting(request.target()));
        } else {
            waitingBytes += request.bytes();
            owned.waiting.add(() -> {
                waitingBytes -= request.bytes();
                StreamWriter writer = owned.writer;
                Throwable refusal = owned.refusal;
                if (refusal != null && owned.id == request.target().id()) {
                    request.answer().completeExceptionally(refusal);
                } else if (writer != null) {
                    serve(request, owned, writer);
                } else { // nobody took it, or the refusal concerns another stream of that name
                    serve(request);
                }
            });
        }
    }

    private <T> void serve(StreamTask<T> request, Owned owned, StreamWriter writer) {
        Target target = request.target();
        if (target.id() != writer.stream().value()) {
            recheck(request, owned);
            return;
        }
        owned.underWay++;
        owned.bytes += request.bytes();
        CompletableFuture<T> done = request.step()
                .apply(writer)
                .exceptionallyCompose(failure -> Refusals.confirmed(writer, Futures.cause(failure)));
        onLoop(done, (result, failure) -> {
            owned.underWay--;
            owned.usedNanos = loop.clock().nanos();
            if (failure == null) {
                request.answer().complete(result);
            } else if (request.again() && Refusals.ownershipEnded(failure)) {
                release(target.name(), owned);
                serve(request.forTheLastTime());
            } else {
                request.answer().completeExceptionally(failure);
            }
        });
    }

    /**
     * Resolves the name to find out whether the request or the cached writer is out of date. Later requests for the
     * same stream wait behind this one, so that they keep their order.
     */
    private void recheck(StreamTask<?> request, Owned cached) {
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
                release(target.name(), cached);
                waiting.forEach(this::serve);
            } else {
                Throwable refusal =
                        failure instanceof StreamException.NotFound ? StreamRequests.replaced(target.name()) : failure;
                waiting.forEach(each -> each.answer().completeExceptionally(refusal));
            }
        });
    }

    private void awaitRecheck(StreamTask<?> request, List<StreamTask<?>> queue) {
        if (waitingBytes + request.bytes() > WAITING_BYTES_MAX || queue.size() == WAITING_MAX) {
            request.answer().completeExceptionally(tooManyWaiting(request.target()));
        } else {
            waitingBytes += request.bytes();
            queue.add(request);
        }
    }

    private static String recheckKey(Target target) {
        return target.id() + " " + target.name();
    }

    /** @param here whether no other proxy is to have it */
    private Owned open(Target target, boolean here) {
        Owned owned = new Owned();
        owned.id = target.id();
        owned.offered = !here;
        streams.put(target.name(), owned);
        CompletableFuture<Void> before = closing.getOrDefault(target.name(), CompletableFuture.completedFuture(null));
        loop.execute(() -> onLoop(before, (ended, lost) -> place(target, owned))); // when the caller has begun to wait
        return owned;
    }

    /** Offers the stream to those whose turn it is rather than ours, and else opens it. */
    private void place(Target target, Owned owned) {
        String stream = target.name();
        List<String> better =
                !owned.offered ? List.of() : draining ? placement.othersFor(stream) : placement.betterThanThis(stream);
        List<String> reachable =
                better.stream().filter(proxy -> !proxy.equals(target.gone())).toList();
        onLoop(placement.offer(stream, reachable, false), (taken, failure) -> {
            boolean freeSoon = failure instanceof StreamException.Owned other
                    && (target.waits() && other.owner().address().equals(target.gone())
                            || other.owner().address().equals(self)) // under the name it had before
                    && !draining;
            if (freeSoon) {
                openHere(target, owned);
            } else if (taken == null) {
                known(stream, owned, null, failure);
            } else if (!taken.isEmpty()) {
                known(stream, owned, null, Refusals.ownedBy(taken));
            } else if (draining) {
                known(stream, owned, null, Refusals.ending());
            } else {
                openHere(target, owned);
            }
        });
    }

    private void openHere(Target target, Owned owned) {
        owned.offered = false;
        String gone = target.waits() ? target.gone() : "";
        Promise<StreamWriter> opened = loop.<LogStream>adopt(requests.open(target.name(), target.id()))
                .thenCompose(stream -> {
                    owned.id = stream.id().value();
                    return Opening.writer(stream, gone, self);
                });
        onLoop(opened, (writer, refusal) -> {
            if (refusal instanceof StreamException.Owned other
                    && other.owner().address().equals(self)) {
                // The writer is still cached under an earlier name, because the check after the rename missed it.
                checkNames();
            }
            probation.tried(target.name(), owned.id, refusal);
            known(target.name(), owned, writer, refusal);
        });
    }

    /** Tells those who wait who has the stream. */
    private void known(String stream, Owned owned, @Nullable StreamWriter writer, @Nullable Throwable refusal) {
        owned.writer = writer;
        owned.refusal = refusal;
        owned.sinceNanos = loop.clock().nanos();
        owned.usedNanos = owned.sinceNanos;
        if (writer == null) {
            streams.remove(stream, owned);
        } else {
            onLoop(writer.closed(), (ended, lost) -> {
                if (owned.writer == writer) {
                    streams.remove(stream, owned);
                }
            });
        }
        List<Runnable> waited = List.copyOf(owned.waiting);
        owned.waiting.clear();
        waited.forEach(Runnable::run);
        if (writer != null && closed) {
            release(stream, owned);
        } else if (writer != null && draining) {
            give(stream, owned, placement.othersFor(stream));
        }
    }

    private <T extends @Nullable Object> void onLoop(
            CompletableFuture<T> future, BiConsumer<@Nullable T, @Nullable Throwable> next) {
        Futures.whenDone(future, loop, (value, failure) -> loop.run(() -> next.accept(value, failure)));
    }

    // ---- handing over

    /** Becomes the owner of a stream that is free: see {@link OtherProxies#take}. */
    public CompletableFuture<Void> take(String stream, boolean handed) {
        Promise<Void> answer = loop.promise();
        loop.run(() -> take(stream, handed, answer));
        return answer;
    }

    private void take(String stream, boolean handed, Promise<Void> answer) {
        Owned present = streams.get(stream);
        StreamException trouble = present == null ? probation.refusal(stream, 0) : null;
        if (trouble != null || closed || draining || present != null && present.offered && !handed) {
            answer.completeExceptionally(trouble == null ? Refusals.ending() : trouble);
        } else if (present != null && present.offered) {
            present.waiting.add(() -> take(stream, true, answer)); // what was asked is out of date
        } else {
            Owned owned = present == null ? open(Target.named(stream), true) : present;
            if (owned.writer != null) {
                answer.complete(null);
            } else {
                owned.waiting.add(() -> {
                    if (owned.writer != null) {
                        if (handed) {
                            owned.writer.barrier(); // so that a segment is ready when those come who append to it
                        }
                        answer.complete(null);
                    } else {
                        answer.completeExceptionally(owned.refusal == null ? Refusals.ending() : owned.refusal);
                    }
                });
            }
        }
    }

    /** As {@link #take}; if another proxy has the stream, that one hands it over. */
    public CompletableFuture<Void> fetch(String stream) {
        return take(stream, true).exceptionallyCompose(failure -> {
            String owner = Futures.cause(failure) instanceof StreamException.Owned owned
                    ? owned.owner().address()
                    : "";
            return Redirects.isProxy(owner)
                    ? proxies.give(owner, stream, self)
                    : CompletableFuture.failedFuture(failure);
        });
    }

    /** Hands a stream that is ours to the proxy at {@code to}. Who appends meanwhile waits, and is then told where it is. Fails with Unavailable if it is not ours, or that proxy takes none. */
    public CompletableFuture<Void> give(String stream, String to) {
        Promise<Void> answer = loop.promise();
        onLoop(placement.look(), (looked, impossible) -> {
            Owned owned = streams.get(stream);
            if (owned == null || owned.writer == null || !placement.others().contains(to)) {
                answer.completeExceptionally(new StreamException.Unavailable(
                        Outcome.NOT_APPLIED,
                        placement.others().contains(to)
                                ? "stream %s is not with this proxy now; ask again in a moment".formatted(stream)
                                : "no proxy of this cluster is at %s".formatted(to),
                        null));
                return;
            }
            onLoop(give(stream, owned, List.of(to)), (taken, failure) -> {
                if (to.equals(taken)) {
                    answer.complete(null);
                } else {
                    answer.completeExceptionally(
                            failure != null
                                    ? failure
                                    : new StreamException.Unavailable(
                                            Outcome.NOT_APPLIED,
                                            "the proxy at %s takes no streams now".formatted(to),
                                            null));
                }
            });
        });
        return answer;
    }

    /** Hands all streams to other proxies and takes no more, until {@link #resume}. Completes when none is left here. */
    public CompletableFuture<Void> drain() {
        Promise<Void> drained = loop.promise();
        loop.run(() -> {
            draining = true;
            onLoop(placement.look(), (looked, impossible) -> {
                ArrayDeque<String> left = new ArrayDeque<>(streams.keySet());
                List<CompletableFuture<Void>> lines = new ArrayList<>();
                for (int i = 0; i < GIVEN_AT_ONCE; i++) {
                    lines.add(giveAll(left));
                }
                onLoop(
                        CompletableFuture.allOf(lines.toArray(new CompletableFuture<?>[0])),
                        (all, bug) -> drained.complete(null));
            });
        });
        return drained;
    }

    /** Gives one after the other. */
    private Promise<Void> giveAll(ArrayDeque<String> left) {
        Promise<Void> done = loop.promise();
        giveNext(left, done);
        return done;
    }

    private void giveNext(ArrayDeque<String> left, Promise<Void> done) {
        while (draining && !closed && !left.isEmpty()) {
            String stream = left.remove();
            Owned owned = streams.get(stream);
            if (owned != null && owned.writer != null) { // one that is being opened is given away then
                onLoop(give(stream, owned, placement.othersFor(stream)), (taken, failure) -> giveNext(left, done));
                return;
            }
        }
        done.complete(null);
    }

    /** Names of the streams that are ours now, in order. */
    public CompletableFuture<List<String>> names() {
        Promise<List<String>> names = loop.promise();
        loop.run(() -> names.complete(streams.entrySet().stream()
                .filter(each -> each.getValue().writer != null)
                .map(Map.Entry::getKey)
                .toList()));
        return names;
    }

    /** How this proxy is doing. */
    public CompletableFuture<ProxyState> state() {
        Promise<ProxyState> state = loop.promise();
        loop.run(() -> state.complete(new ProxyState(self, streams.size(), bytesPerSecond, draining)));
        return state;
    }

    /** What has been appended to each stream since the last call. */
    List<Balancer.Load> measure() {
        long now = loop.clock().nanos();
        double seconds = Math.max(1, now - countedNanos) / 1e9;
        countedNanos = now;
        List<Balancer.Load> loads = new ArrayList<>();
        streams.forEach((stream, owned) -> {
            loads.add(new Balancer.Load(
                    stream, (long) (owned.bytes / seconds), Duration.ofNanos(now - owned.sinceNanos)));
            owned.bytes = 0;
        });
        bytesPerSecond = loads.stream().mapToLong(Balancer.Load::bytesPerSecond).sum();
        return loads;
    }

    boolean isClosed() {
        return closed;
    }

    /** How all proxies are doing that answer, this one first. */
    public CompletableFuture<List<ProxyState>> states() {
        return placement.look().thenCompose(looked -> state()).thenCompose(placement::states);
    }

    /** Takes streams again. */
    public CompletableFuture<Void> resume() {
        Promise<Void> resumed = loop.promise();
        loop.run(() -> {
            draining = false;
            resumed.complete(null);
        });
        return resumed;
    }

    /** Completes with the one of {@code to} that has the stream now, or an empty word if none took it; fails with Owned if another process did. */
    private Promise<String> give(String stream, Owned owned, List<String> to) {
        Promise<String> given = loop.promise();
        StreamWriter writer = Objects.requireNonNull(owned.writer, "it is ours");
        owned.writer = null;
        owned.offered = true;
        long began = loop.clock().nanos();
        onLoop(
                writer.close(),
                (ended, lost) -> onLoop(placement.offer(stream, to, true), (taken, failure) -> {
                    metrics.handed(taken, loop.clock().nanos() - began);
                    known(
                            stream,
                            owned,
                            null,
                            taken == null ? failure : taken.isEmpty() ? null : Refusals.ownedBy(taken));
                    if (taken == null) {
                        given.completeExceptionally(failure);
                    } else {
                        given.complete(taken);
                    }
                }));
        return given;
    }

    // ---- giving back

    private void tidyLater() {
        if (!closed) {
            long often = Math.min(limits.idleRelease().dividedBy(2).toNanos(), TIDY_INTERVAL_MAX.toNanos());
            loop.schedule(often, this::tidy);
        }
    }

    private void tidy() {
        long now = loop.clock().nanos();
        metrics.owned.set(streams.size());
        quotas.tidy();
        probation.tidy();
        new TreeMap<>(streams).forEach((stream, owned) -> {
            StreamWriter writer = owned.writer;
            if (writer == null) {
                return; // still opening
            }
            if (owned.underWay == 0
                    && now - owned.usedNanos >= limits.idleRelease().toNanos()) {
                release(stream, owned);
            }
        });
        tidyLater();
    }

    private void checkNames() {
        new TreeMap<>(streams).forEach((stream, owned) -> {
            if (owned.writer != null) {
                checkName(stream, owned, owned.writer);
            }
        });
    }

    /** Gives {@code owned} back if its name has come to mean another stream, or none. */
    private void checkName(String stream, Owned owned, StreamWriter writer) {
        onLoop(namespace.open(stream), (present, failure) -> {
            boolean other = present != null && !present.id().equals(writer.stream());
            if (other || failure instanceof StreamException.NotFound) {
                release(stream, owned);
            }
        });
    }

    private void release(String stream, Owned owned) {
        StreamWriter writer = owned.writer;
        if (writer != null && streams.remove(stream, owned)) {
            CompletableFuture<Void> ending = writer.close();
            closing.put(stream, ending);
            onLoop(ending, (ended, failure) -> closing.remove(stream, ending));
        }
    }

    /** Gives all streams back; what is under way is stored first. */
    @Override
    public void close() {
        loop.run(() -> {
            closed = true;
            placement.close();
            new TreeMap<>(streams).forEach((stream, owned) -> {
                if (owned.writer != null) { // else once it is open
                    release(stream, owned);
                }
            });
        });
        names.close();
    }
}
