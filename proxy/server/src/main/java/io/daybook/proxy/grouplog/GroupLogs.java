package io.daybook.proxy.grouplog;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.SystemStreams;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.StreamTransfers;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Manages the <em>group streams</em>, the system streams that hold the state of all consumer groups, like the
 * partitions of Kafka's {@code __consumer_offsets}. The proxy that owns a stream coordinates its groups. A stream is
 * created when a client first looks for its coordinator. The owner keeps the stream until it is drained, stops or
 * fails, or until the {@link GroupLogBalancer} moves the stream.
 *
 * <p>Thread safety: all methods may be called from any thread. The state is confined to the main loop.
 */
public final class GroupLogs implements AutoCloseable {
    /** The number of streams. It can never change, because it determines the stream of each group. */
    public static final int COUNT = 16;

    private static final Logger LOG = LoggerFactory.getLogger(GroupLogs.class);

    // A watch reports new streams. The interval only bounds the delay after a failed listing.
    private static final Duration DISCOVERY_INTERVAL = Duration.ofSeconds(30);
    private static final Duration OWNER_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration COORDINATORS_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration OWNER_POLL_INTERVAL = Duration.ofMillis(50);

    /**
     * Receives the changes of ownership, on the main loop. For each stream, acquisitions and losses alternate. The
     * methods must neither block nor throw.
     */
    public interface Listener {
        /**
         * Reports that the namespace has group streams. It is called at most once.
         *
         * @return a future that completes when the listener can serve groups. Until then, no stream is acquired.
         */
        default CompletableFuture<Void> prepare() {
            return CompletableFuture.completedFuture(null);
        }

        /** Reports that this proxy has become the owner of a stream. The listener must load {@code log}. */
        void onAcquired(GroupLog log);

        /** Reports that this proxy no longer owns the stream of {@code log}, which {@link #onAcquired} received. */
        void onLost(GroupLog log);
    }

    private final Namespace namespace;
    private final SystemStreams system;
    private final StreamTransfers transfers;
    private final ProxyComponents components;
    private final Loop loop;
    private final String self;
    private final SnapshotPolicy policy;
    private final Listener listener;
    private final PeriodicTask discovery;
    private final GroupLogSuccession succession;
    private final GroupLogBalancer balancer;

    // The streams that are known to exist, by index.
    private final TreeMap<Integer, GroupLogOwnership> streams = new TreeMap<>();

    // The lookups in flight, which concurrent requests share.
    private final TreeMap<Integer, Promise<String>> lookups = new TreeMap<>();

    private final List<Runnable> stopWatches = new ArrayList<>();

    private boolean discovered;
    private boolean prepared;
    private boolean started;
    private boolean closed;

    /**
     * Creates the group logs of a proxy, with the default snapshot policy.
     *
     * @param components the components of the proxy
     * @param self the URL of the proxy
     * @param listener receives the streams that the proxy acquires after {@link #start}
     */
    public GroupLogs(ProxyComponents components, String self, Listener listener) {
        this(components, self, SnapshotPolicy.DEFAULT, listener);
    }

    /**
     * Creates the group logs of a proxy.
     *
     * @param components the components of the proxy
     * @param self the URL of the proxy
     * @param policy when to write snapshots
     * @param listener receives the streams that the proxy acquires after {@link #start}
     */
    public GroupLogs(ProxyComponents components, String self, SnapshotPolicy policy, Listener listener) {
        this.namespace = components.namespace();
        this.system = namespace.systemStreams();
        this.transfers = components.owned().transfers();
        this.components = components;
        this.loop = components.loop();
        this.self = self;
        this.policy = policy;
        this.listener = listener;
        this.succession = new GroupLogSuccession(self);
        this.balancer = new GroupLogBalancer(streams.values(), succession, namespace, loop);
        this.discovery = new PeriodicTask(loop, "the search for group streams", DISCOVERY_INTERVAL, this::discover);
    }

    /** Starts to acquire the streams that have no owner. */
    public void start() {
        loop.execute(() -> {
            if (!closed && !started) {
                started = true;
                transfers.addDrainParticipant(this::applyAcceptance);
                stopWatches.add(system.watchNames(discovery::trigger));
                stopWatches.add(namespace.registry().subscribe(Redirects::isProxy, this::onProxiesChanged)::close);
                stopWatches.add(system.watchConnection(connected -> balancer.onConnectionChanged()));
                balancer.start();
                discovery.start(Duration.ZERO);
                applyAcceptance();
            }
        });
    }

    /**
     * Finds the coordinator of the groups in a stream, and creates the stream if it does not exist.
     *
     * @param index the number of the stream
     * @return a future with the URL of the owning proxy, which may still be loading, or may have failed and still be
     *     registered. It fails with Unavailable if no proxy acquires the stream soon.
     * @throws IndexOutOfBoundsException unless {@code index} is from 0 to {@link #COUNT} - 1
     */
    public CompletableFuture<String> coordinator(int index) {
        Objects.checkIndex(index, COUNT);
        return Async.on(loop, () -> {
            Promise<String> running = lookups.get(index);
            if (running != null) {
                return running.copy();
            }
            Promise<String> lookup = Async.withTimeout(
                            loop, OWNER_TIMEOUT, "opening a group stream", openOrCreate(index))
                    .recover(TimeoutException.class, late -> {
                        throw new StreamException.Unavailable(
                                Outcome.NOT_APPLIED, String.valueOf(late.getMessage()), late);
                    })
                    .thenCompose(stream -> awaitOwner(stream, Deadline.after(loop.clock(), OWNER_TIMEOUT)));
            lookups.put(index, lookup);
            return lookup.whenComplete((owner, failure) -> lookups.remove(index));
        });
    }

    /**
     * Waits a short time until every existing stream has a coordinator.
     *
     * @param servedHere given the index of a stream that this proxy owns, tests whether its coordinator is active
     * @param reachable given the URL of another owner, tests whether clients know that proxy as a broker
     * @return a future that completes on the main loop, with false if some stream still has no coordinator
     */
    public CompletableFuture<Boolean> awaitCoordinators(IntPredicate servedHere, Predicate<String> reachable) {
        BooleanSupplier complete = () -> discovered
                && streams.entrySet().stream()
                        .allMatch(each -> each.getValue().isOwner()
                                ? servedHere.test(each.getKey())
                                : each.getValue().otherOwner().filter(reachable).isPresent());
        return Async.on(loop, () -> poll(complete, Deadline.after(loop.clock(), COORDINATORS_TIMEOUT)));
    }

    private Promise<Boolean> poll(BooleanSupplier condition, Deadline deadline) {
        boolean holds = condition.getAsBoolean();
        return holds || closed || deadline.expired(loop.clock())
                ? loop.completed(holds)
                : Async.delay(loop, OWNER_POLL_INTERVAL).thenCompose(waited -> poll(condition, deadline));
    }

    private Promise<GroupLogOwnership> openOrCreate(int index) {
        GroupLogOwnership known = streams.get(index);
        if (known != null) {
            return loop.completed(known);
        }
        return loop.<LogStream>adopt(namespace
                        .defaults()
                        .thenCompose(defaults -> system.openOrCreate(
                                GroupLogFormat.streamName(index), GroupLogFormat.streamConfig(defaults))))
                .thenApply(stream -> add(index, stream));
    }

    private Promise<String> awaitOwner(GroupLogOwnership ownership, Deadline deadline) {
        LogStream stream = ownership.stream();
        return ownership.owner().thenCompose(owner -> {
            if (owner.isPresent()) {
                return loop.completed(owner.get());
            }
            if (closed || deadline.expired(loop.clock())) {
                throw StreamException.Unavailable.notApplied(
                        "no proxy owns stream %s at the moment; retry shortly".formatted(stream.name()));
            }
            return Async.delay(loop, OWNER_POLL_INTERVAL).thenCompose(waited -> awaitOwner(ownership, deadline));
        });
    }

    private void onProxiesChanged(List<ProcessRegistry.Registration> proxies) {
        succession.onProxiesChanged(proxies);
        balancer.onProxiesChanged(proxies);
        streams.values().forEach(GroupLogOwnership::onSuccessionChanged);
    }

    private Promise<Void> discover() {
        if (streams.size() == COUNT) {
            discovered = true;
            return loop.completed(null);
        }
        return loop.<List<LogStream>>adopt(system.list()).thenAccept(found -> {
            for (LogStream stream : found) {
                int index = GroupLogFormat.indexOf(stream.name());
                if (index >= 0) {
                    add(index, stream);
                }
            }
            discovered = true;
        });
    }

    private GroupLogOwnership add(int index, LogStream stream) {
        GroupLogOwnership ownership = streams.get(index);
        if (ownership == null) {
            ownership = new GroupLogOwnership(index, stream, components, self, policy, succession, listener);
            streams.put(index, ownership);
            if (closed) {
                ownership.close();
            } else if (isAccepting()) {
                ownership.accept();
            } else if (streams.size() == 1) {
                // Prepare the listener only once, for the first stream. When it is ready, all streams are accepted.
                prepareListener();
            }
        }
        return ownership;
    }

    private void prepareListener() {
        loop.<Void>adopt(listener.prepare())
                .onComplete(
                        ready -> {
                            prepared = true;
                            applyAcceptance();
                        },
                        failure -> LOG.atLevel(closed ? Level.DEBUG : Level.ERROR)
                                .setCause(failure)
                                .log("this proxy cannot coordinate Kafka groups"));
    }

    private boolean isAccepting() {
        return started && prepared && !closed && !transfers.isDraining();
    }

    /** Competes for all streams if {@link #isAccepting}. Otherwise releases them, and completes after the release. */
    private Promise<Void> applyAcceptance() {
        List<GroupLogOwnership> all = List.copyOf(streams.values());
        if (isAccepting()) {
            all.forEach(GroupLogOwnership::accept);
            return loop.completed(null);
        }
        return Async.forEach(loop, all, COUNT, GroupLogOwnership::decline);
    }

    /** Starts to release all streams. A proxy that stops gracefully has already released them in its drain. */
    @Override
    public void close() {
        discovery.close();
        balancer.close();
        loop.execute(() -> {
            closed = true;
            stopWatches.forEach(Runnable::run);
            streams.values().forEach(GroupLogOwnership::close);
        });
    }
}
