package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.SharedRequest;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.memory.StreamMemory;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests that need a stream's writer, such as appends. The first request for a stream makes this proxy its
 * owner, unless {@link Placement} prefers another proxy. The stream is released when it has had no request for
 * {@link Limits#idleRelease}.
 *
 * <p>Each loop has a {@link StreamShard}, and a request goes to the shard that its stream id hashes to. The rate limits
 * and the limit on waiting requests apply to all shards together. Placement, balancing and drains run on the main loop,
 * which is the first loop.
 *
 * <p>A request by name needs no lookup if this proxy owns a stream of that name. A rename or a deletion first fences
 * the writer, so a request with an outdated name fails as not applied, and is repeated after a lookup.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public final class OwnedStreams implements AutoCloseable {
    private static final Duration CLEANUP_INTERVAL_MAX = Duration.ofSeconds(1);

    private static final Duration NAME_CHECK_TIMEOUT = Duration.ofSeconds(1);

    private final Namespace namespace;
    private final Loops loops;
    private final String self;
    private final OtherProxies proxies;
    private final Placement placement;
    private final WaitingBudget waiting;
    private final Quotas.Rates rates;
    private final List<StreamShard> shards;
    private final OwnershipTables tables;
    private final OwnershipContext context;
    private final StreamTransfers transfers;
    private final Balancer balancer;
    private final PeriodicTask cleanup;
    private final CountBalancer countBalancer;
    private final RegisteredProxies registered;
    private final RecoveryForReaders readerRecovery;
    private final SharedRequest<Boolean> bookieChecks;
    private final List<ProcessRegistry.Subscription> subscriptions;
    private volatile @Nullable FailureDetector detector;
    private volatile @Nullable CutOffDetector cutOffDetector;
    private final AtomicLong registrationChanges = new AtomicLong(1);
    private final Map<String, Long> ownedIds = new ConcurrentHashMap<>();

    /** Creates a service that runs on one loop, and starts its background tasks. */
    public OwnedStreams(Namespace namespace, Limits limits, String self, OtherProxies proxies, Loop loop) {
        this(namespace, limits, self, proxies, new Loops(List.of(loop)));
    }

    /** Creates the service with the default memory budget for this JVM's heap, and starts its background tasks. */
    public OwnedStreams(Namespace namespace, Limits limits, String self, OtherProxies proxies, Loops loops) {
        this(
                namespace,
                limits,
                self,
                proxies,
                ProxyMemory.of(ProxyMemory.affordable(), loops.of(0).clock()).streams(),
                loops);
    }

    /**
     * Creates the service and starts its background tasks.
     *
     * @param self the URL of this proxy, under which {@code namespace} is registered
     * @param loops the loops of {@code namespace}, so that a request runs on the loop of its stream's writer
     */
    public OwnedStreams(
            Namespace namespace, Limits limits, String self, OtherProxies proxies, StreamMemory memory, Loops loops) {
        // The watch of the whole namespace spares each writer its own watches and lease renewals.
        MetadataCache cache = namespace.cache();
        Loop main = loops.of(0);
        this.namespace = namespace;
        this.self = self;
        this.proxies = proxies;
        this.loops = loops;
        this.bookieChecks = new SharedRequest<>(() -> main.adopt(namespace.reachesBookies()), main);
        this.registered = new RegisteredProxies(proxies, main);
        this.placement = new Placement(namespace, self, proxies, registered, main);
        OwnerWaits waits = new OwnerWaits(registered, proxies, main);
        WriterOpener opener = new WriterOpener(self, namespace.registry().instanceId(), waits);
        this.waiting = new WaitingBudget(namespace.metrics());
        this.rates = new Quotas.Rates(limits, main.clock());
        List<OwnershipTable> allTables = new ArrayList<>();
        List<StreamShard> allShards = new ArrayList<>();
        for (Loop loop : loops.all()) {
            OwnedMetrics metrics = new OwnedMetrics(namespace.metrics());
            OwnershipTable table =
                    new OwnershipTable(namespace, self, placement, opener, memory, ownedIds, metrics, loop);
            allTables.add(table);
            allShards.add(
                    new StreamShard(table, new Quotas(rates, loop, metrics), waiting, new StreamRequests(namespace)));
        }
        this.shards = List.copyOf(allShards);
        this.tables = new OwnershipTables(allTables, loops);
        this.context = new OwnershipContext(namespace, self, proxies, registered, placement, tables, main);
        this.transfers = new StreamTransfers(context);
        this.countBalancer = new CountBalancer(context);
        this.readerRecovery = new RecoveryForReaders(context);
        this.balancer = new Balancer(tables, placement, main);
        Duration interval = Collections.min(List.of(limits.idleRelease().dividedBy(2), CLEANUP_INTERVAL_MAX));
        this.cleanup = new PeriodicTask(main, "the release of idle streams", () -> interval, () -> {
            rates.removeIdle();
            tables.forEach(table -> table.releaseIdle(limits.idleRelease()));
            return main.completed(null);
        });
        registered.addListener((current, ended) -> {
            registrationChanges.incrementAndGet();
            placement.onRegistrationsChanged();
            waits.onRegistrationsChanged();
        });
        this.subscriptions =
                List.of(cache.subscribe(waits), namespace.registry().subscribe(Redirects::isProxy, registered::update));
        readerRecovery.start();
        balancer.start();
        countBalancer.start();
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

        /** Returns this target for a caller that cannot reach {@link #unreachableProxy}, which may still be alive. */
        public Target presumingAlive() {
            return new Target(name, id, unreachableProxy, false, caller);
        }

        /** Returns the URL of the proxy that is presumed dead, or the empty string. */
        String deadProxy() {
            return presumedDead ? unreachableProxy : "";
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
        return stream.id() != 0
                ? CompletableFuture.completedFuture(stream)
                : lookUp(stream, bytes, name -> namespace.open(name).thenApply(LogStream::id));
    }

    private CompletableFuture<Target> lookUp(
            Target stream, long bytes, Function<String, CompletableFuture<StreamId>> lookup) {
        if (!waiting.tryReserveLookup(bytes)) {
            return CompletableFuture.failedFuture(waiting.reject(stream.name()));
        }
        return lookup.apply(stream.name())
                .whenComplete((id, failure) -> waiting.releaseLookup(bytes))
                .thenApply(id -> stream.withId(id.value()));
    }

    /**
     * Runs {@code attempt} with a target that has an id. If the caller gave no id, a cached one is used. If the cached
     * id is outdated, the attempt fails as not applied, and runs again with the current id.
     *
     * @param bytes how much memory the request holds while it waits
     */
    public <T> CompletableFuture<T> withId(Target stream, long bytes, Function<Target, CompletableFuture<T>> attempt) {
        if (stream.id() != 0) {
            return attempt.apply(stream);
        }
        Function<Target, CompletableFuture<T>> checked = target -> attempt.apply(target)
                .exceptionallyCompose(failure -> repeatIfNameMoved(stream, target.id(), failure, bytes, attempt));
        Long owned = ownedIds.get(stream.name());
        return owned != null
                ? checked.apply(stream.withId(owned))
                : lookUp(stream, bytes, namespace.cache()::recentId).thenCompose(checked);
    }

    /**
     * Handles the failure of a request by name that was sent to the stream {@code assumedId} without a lookup. Repeats
     * the request if it was not applied, and the name may now belong to a different stream.
     */
    public <T> CompletableFuture<T> repeatIfNameMoved(
            Target named,
            long assumedId,
            Throwable thrown,
            long bytes,
            Function<Target, CompletableFuture<T>> attempt) {
        if (!(Futures.cause(thrown) instanceof StreamException failure) || failure.outcome() != Outcome.NOT_APPLIED) {
            return CompletableFuture.failedFuture(thrown);
        }
        return switch (failure.code()) {
            case NOT_FOUND, DELETED -> identify(named, bytes).thenCompose(attempt);
            // The writer raises these without the bookies, so it may have missed a rename or deletion. Check the name,
            // but with a timeout, so that a metadata outage does not hold up the failure.
            case INVALID, TOO_LARGE, SEALED ->
                Async.withTimeout(loops.of(assumedId), NAME_CHECK_TIMEOUT, "looking up a name", identify(named, bytes))
                        .recover(TimeoutException.class, slow -> named.withId(assumedId))
                        .thenCompose(target -> target.id() == assumedId
                                ? CompletableFuture.failedFuture(failure)
                                : attempt.apply(target));
            default -> CompletableFuture.failedFuture(thrown);
        };
    }

    /**
     * Starts the {@link FailureDetector} and the {@link CutOffDetector}, and allows other proxies to evict this one.
     * Call it once, when this proxy responds to pings.
     *
     * @param failureTimeout how long a proxy can be silent before it is evicted
     */
    public void detectFailures(Duration failureTimeout) {
        FailureDetector created = new FailureDetector(context, failureTimeout);
        detector = created;
        context.loop().run(created::start);
        CutOffDetector bookieChecks = new CutOffDetector(context, transfers, failureTimeout);
        cutOffDetector = bookieChecks;
        bookieChecks.start();
    }

    /** Checks whether this proxy accepts streams and reaches the bookies. Concurrent callers share a check. */
    public CompletableFuture<Boolean> canStore() {
        return transfers.isDraining()
                ? CompletableFuture.completedFuture(false)
                : Async.on(loops.of(0), bookieChecks::next);
    }

    /** Returns the response to a ping, without waiting for any loop. */
    public PingResult ping() {
        FailureDetector running = detector;
        return new PingResult(
                namespace.registry().instanceId(),
                running != null && running.isStalled(),
                registrationChanges.get() + tables.acquisitions());
    }

    /** Pings the other registered proxies, and returns the results by address. */
    public Map<String, CompletableFuture<PingResult>> pingOthers() {
        return registered.addresses().stream()
                .filter(address -> !address.equals(self))
                .collect(Collectors.toMap(address -> address, proxies::ping));
    }

    /** Returns the outcome of {@code call}, but fails with Unavailable (outcome unknown) if the proxy deregisters. */
    public <T> CompletableFuture<T> whileRegistered(String proxy, CompletableFuture<T> call) {
        return registered.whileRegistered(proxy, call);
    }

    /** Returns whether this proxy has an open writer under this name. */
    public boolean owns(String name) {
        return ownedIds.containsKey(name);
    }

    /**
     * Returns the offset after the last acknowledged record of a stream, or nothing if this proxy does not own it.
     * Unlike {@link #barrier}, this needs no write, and does not detect a takeover that the writer has not noticed.
     */
    public OptionalLong acknowledgedTail(String name, StreamId id) {
        if (ownedIds.getOrDefault(name, 0L) != id.value()) {
            return OptionalLong.empty();
        }
        long tail = namespace.cache().acknowledgedTail(id);
        // The writer may have closed meanwhile.
        return owns(name) ? OptionalLong.of(tail) : OptionalLong.empty();
    }

    /** Returns whether an owner is a registered proxy, and no successor has registered at its address. */
    public boolean isRunning(StreamOwner owner) {
        return registered.contains(owner.instanceId())
                && registered.all().stream()
                        .filter(proxy -> proxy.address().equals(owner.address()))
                        .allMatch(proxy -> proxy.instanceId().equals(owner.instanceId()));
    }

    /** Returns whether a proxy is registered and has not failed to respond recently. */
    public boolean isAvailable(String proxy) {
        return placement.others().contains(proxy);
    }

    boolean isRegistered(String proxy) {
        return registered.addresses().contains(proxy);
    }

    /** Resolves a session's stream. A session cannot switch streams later, so a barrier verifies a cached id. */
    private CompletableFuture<Target> identifyForSession(Target stream) {
        Long owned = ownedIds.get(stream.name());
        return owned == null
                ? identify(stream, 0)
                : barrier(stream.withId(owned))
                        .thenApply(tail -> stream.withId(owned))
                        .exceptionallyCompose(outdated -> identify(stream, 0));
    }

    /** Appends as {@link StreamWriter#append} does. Also fails with Owned if another process owns the stream. */
    public CompletableFuture<AppendResult> append(Target stream, List<LogRecord> records, AppendOptions options) {
        return submit(stream, Appends.bytes(records), writer -> writer.append(records, options));
    }

    /**
     * Appends without a retry after a loss of ownership. This is for callers that have several appends in flight and
     * keep them in order themselves.
     *
     * @param stream a target that has an id
     * @param paced whether the caller applies the rate limits itself
     * @param refusal called just before the append; returns the failure with which to reject the append, or null
     */
    CompletableFuture<AppendResult> appendOnce(
            Target stream,
            List<LogRecord> records,
            AppendOptions options,
            boolean paced,
            Supplier<@Nullable StreamException> refusal) {
        return shards.get(loops.indexOf(stream.id())).submit(stream, Appends.bytes(records), false, paced, writer -> {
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
        return newSession(stream, hops, false, false);
    }

    /**
     * Starts a session for a caller that slows its client down. Its appends wait for space in full queues, and are not
     * delayed or rejected by rate limits. The caller must limit their memory.
     *
     * @param followsOwner whether to forward the appends if another proxy owns the stream; if so, the client must not
     *     retry them
     * @param pause called in each {@link Appends#append} with how long the client must pause, which may be zero
     * @param exempt called in each {@link Appends#append}; returns true if the rate limits do not count that append
     */
    public Appends openPacedSession(
            Target stream, boolean followsOwner, Consumer<Duration> pause, BooleanSupplier exempt) {
        Appends ordered = newSession(stream, 0, true, followsOwner);
        return new Appends() {
            @Override
            public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
                if (!exempt.getAsBoolean()) {
                    pause.accept(rates.charge(stream.name(), stream.caller(), Appends.bytes(records)));
                }
                return ordered.append(records, options);
            }

            @Override
            public void close() {
                ordered.close();
            }
        };
    }

    private Appends newSession(Target stream, int hops, boolean paced, boolean followsOwner) {
        Function<Target, Appends> open = target ->
                new OrderedAppends(this, proxies, self, target, hops, paced, followsOwner, loops.of(target.id()));
        return stream.id() != 0 ? open.apply(stream) : new AppendsByName(() -> identifyForSession(stream), loops, open);
    }

    /** Calls {@link StreamWriter#lastSequence} on the stream's writer. */
    public CompletableFuture<Long> lastSequence(Target stream, long producer) {
        return submit(stream, 0, writer -> writer.lastSequence(producer));
    }

    /** Calls {@link StreamWriter#resolve} on the stream's writer. */
    public CompletableFuture<Optional<AppendResult>> resolve(Target stream, AppendAttempt attempt) {
        return submit(stream, 0, writer -> writer.resolve(attempt));
    }

    /** Calls {@link StreamWriter#barrier} on the stream's writer. */
    public CompletableFuture<Long> barrier(Target stream) {
        return submit(stream, 0, StreamWriter::barrier);
    }

    /** Calls {@link StreamWriter#fence} on the stream's writer. */
    public CompletableFuture<Long> fence(Target stream, long value) {
        return submit(stream, 0, writer -> writer.fence(value));
    }

    /** Calls {@link StreamWriter#execute} on the stream's writer. */
    public CompletableFuture<Long> execute(Target stream, WriterCommand command) {
        return submit(stream, 0, writer -> writer.execute(command));
    }

    /** Acquires a stream from any owner, and makes the caller its leader; see {@link WriterClaim#forClient}. */
    public CompletableFuture<Takeover> takeOver(Target stream, long expectedEpoch) {
        return takeOver(stream, WriterClaim.forClient(expectedEpoch));
    }

    /** Acquires a stream with a claim of the kind FOR_CLIENT. */
    public CompletableFuture<Takeover> takeOver(Target stream, WriterClaim claim) {
        return identify(stream, 0)
                .thenCompose(this::awaitMetadataIfOwned)
                .thenCompose(target -> shards.get(loops.indexOf(target.id())).takeOver(target, claim));
    }

    /**
     * Waits for the metadata store if this proxy owns the stream. A takeover first closes this proxy's writer, which
     * could not be opened again during a metadata outage.
     */
    private CompletableFuture<Target> awaitMetadataIfOwned(Target target) {
        return ownedIds.containsKey(target.name())
                ? namespace
                        .find(new StreamId(target.id()))
                        .thenApply(found -> target)
                        // The takeover itself reports a missing stream.
                        .exceptionallyCompose(failure -> Futures.cause(failure) instanceof StreamException.Unavailable
                                ? CompletableFuture.failedFuture(failure)
                                : CompletableFuture.completedFuture(target))
                : CompletableFuture.completedFuture(target);
    }

    /** Seals a stream, which permanently prevents further appends. */
    public CompletableFuture<Void> seal(Target stream) {
        return submit(stream, 0, StreamWriter::seal);
    }

    /** Seals a stream, and describes the same stream afterwards. */
    public CompletableFuture<StreamInfo> sealAndDescribe(Target stream) {
        return submit(stream, 0, writer -> writer.seal().thenApply(done -> writer.stream()))
                .thenCompose(id -> namespace.stream(stream.name(), id, OptionalLong.empty())
                        .describe());
    }

    private <T> CompletableFuture<T> submit(
            Target stream, long bytes, Function<StreamWriter, CompletableFuture<T>> step) {
        if (stream.id() == 0) {
            return Futures.own(withId(stream, bytes, target -> submit(target, bytes, step)));
        }
        return shards.get(loops.indexOf(stream.id())).submit(stream, bytes, true, false, step);
    }

    /** Returns the URL of this proxy, which is recorded as the owner of its streams. */
    public String self() {
        return self;
    }

    /** Returns the operations that move streams between this proxy and others. */
    public StreamTransfers transfers() {
        return transfers;
    }

    /** Returns the sorted names of the streams that this proxy owns. */
    public CompletableFuture<List<String>> ownedNames() {
        return tables.collect(table ->
                        table.owned().stream().map(stream -> stream.name).toList())
                .thenApply(names -> names.stream().distinct().sorted().toList());
    }

    public CompletableFuture<ProxyState> state() {
        return tables.state();
    }

    /** Returns the states of all proxies that respond, this one first. */
    public CompletableFuture<List<ProxyState>> states() {
        return placement.states(tables::state);
    }

    /**
     * Releases all streams, after storing the appends in flight. A stream that is being opened is released as soon as
     * it is open.
     */
    @Override
    public void close() {
        tables.forEach(table -> {
            table.closed = true;
            table.owned().forEach(table::release);
        });
        subscriptions.forEach(ProcessRegistry.Subscription::close);
        readerRecovery.close();
        FailureDetector running = detector;
        if (running != null) {
            running.close();
        }
        CutOffDetector bookieChecks = cutOffDetector;
        if (bookieChecks != null) {
            bookieChecks.close();
        }
        balancer.close();
        cleanup.close();
        countBalancer.close();
    }
}
