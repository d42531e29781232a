package io.daybook.sim.stream;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs simulated proxies with a full {@link StreamService}, and delivers the requests of clients and other proxies to
 * them. A request can be delayed or duplicated, and its response can be lost.
 */
final class SimProxies {
    private static final Caller CALLER = Caller.unrestricted("client");
    private static final long TIMEOUT_NANOS = Duration.ofSeconds(20).toNanos();
    private static final long DUPLICATE_DELAY_NANOS_MAX =
            Duration.ofSeconds(200).toNanos();

    private final StreamWorld world;
    private final SimWorld sim;
    private final SimRandom random;
    private final List<String> names;
    private final TreeMap<String, Proxy> running = new TreeMap<>();
    private final TreeMap<String, Integer> starts = new TreeMap<>();
    private final TreeMap<String, EndProbe> probes = new TreeMap<>();
    private boolean reliable;
    private Duration failureTimeout = Duration.ofSeconds(2);

    private record Proxy(Namespace namespace, OwnedStreams owned, StreamService service) {}

    SimProxies(StreamWorld world, List<String> names) {
        this.world = world;
        this.sim = world.sim;
        this.random = sim.random("proxies");
        this.names = names;
    }

    /** Sets the failure timeout of the proxies that start from now on. Zero turns failure detection off. */
    void failureTimeout(Duration timeout) {
        failureTimeout = timeout;
    }

    /** Stops losing and duplicating messages, and makes the proxies that start from now on keep idle streams. */
    void beReliable() {
        reliable = true;
    }

    void kill(String name) {
        starts.merge(name, 1, Integer::sum);
        running.remove(name);
        probes.remove(name);
        if (sim.node(name).alive()) {
            sim.node(name).kill();
        }
    }

    /** Deletes the registration of a running proxy, as a failure detector that wrongly presumes it dead would. */
    void evict(String name) {
        OwnedStreams owned = owned(name);
        if (owned != null) {
            SimProxyLinks.evict(sim, world.layout(), owned);
        }
    }

    /** Cuts the running processes of these proxies off from the bookies, and ends any earlier cut-off. */
    void cutOffFromBookies(List<String> cut) {
        List<Loop> loops = cut.stream()
                .filter(running::containsKey)
                .flatMap(name -> world.loops(name).all().stream())
                .toList();
        world.ledgers.cutOff(loop -> loops.contains(IsolatedLoop.unwrap(loop)));
    }

    boolean isRegistered(String name) {
        OwnedStreams owned = owned(name);
        return owned != null
                && sim.metadata().node(world.layout().instance(owned.ping().instanceId())) != null;
    }

    /** Returns the namespace of a running proxy. */
    Namespace namespace(String name) {
        return Objects.requireNonNull(running.get(name), name).namespace();
    }

    /** Starts a proxy, and kills it first if it is running or starting. */
    void restart(String name) {
        if (starts.containsKey(name)) {
            kill(name);
            sim.node(name).restart();
        }
        int start = starts.merge(name, 1, Integer::sum);
        Duration timeout = failureTimeout;
        Loops loops = world.loops(name);
        world.open(name)
                .thenAccept(namespace -> loops.of(0).run(() -> {
                    SimProxyLinks links = new SimProxyLinks(
                            sim, random, name, this::owned, () -> starts.getOrDefault(name, 0) == start);
                    Duration idle = !reliable && random.flip() ? Duration.ofSeconds(2) : Duration.ofMinutes(10);
                    OwnedStreams owned = new OwnedStreams(namespace, Limits.idle(idle), name, links, loops);
                    if (!timeout.isZero()) {
                        owned.detectFailures(timeout);
                    }
                    SharedTails tails = new SharedTails(
                            namespace,
                            loops,
                            ProxyMemory.of(
                                    DataSize.mebibytes(64), sim.node(name).clock()));
                    ProxyComponents components = new ProxyComponents(namespace, owned, tails, loops);
                    StreamService service = new StreamService(components, new SimForwarder(linkOf(name)));
                    running.put(name, new Proxy(namespace, owned, service));
                }));
    }

    /** Returns the probe of a proxy, or null while it is down or starting. */
    @Nullable
    EndProbe endProbe(String name) {
        Proxy proxy = running.get(name);
        return proxy == null ? null : probes.computeIfAbsent(name, first -> new EndProbe(sim, proxy.service()));
    }

    @Nullable
    OwnedStreams owned(String name) {
        Proxy proxy = running.get(name);
        return proxy == null ? null : proxy.owned();
    }

    /** Stops losing and duplicating messages, and starts the proxies that are down. */
    void heal() {
        reliable = true;
        for (String name : names) {
            Proxy proxy = running.get(name);
            if (proxy == null) {
                restart(name);
            } else {
                proxy.owned().transfers().resume();
            }
        }
    }

    /** Sends an idempotent request of a client to any proxy. */
    <T> CompletableFuture<T> call(BiFunction<StreamService, Caller, CompletableFuture<T>> request) {
        String name = names.get(random.below(names.size()));
        if (!reliable && random.below(15) == 0) {
            sim.later(
                    random.magnitude(1_000_000, DUPLICATE_DELAY_NANOS_MAX),
                    () -> send(name, service -> request.apply(service, CALLER)));
        }
        return send(name, service -> request.apply(service, CALLER));
    }

    /** Sends a request of a client to one proxy, at most once. */
    <T> CompletableFuture<T> callOnce(String name, BiFunction<StreamService, Caller, CompletableFuture<T>> request) {
        return send(name, service -> request.apply(service, CALLER));
    }

    private SimForwarder.Link linkOf(String sender) {
        return new SimForwarder.Link() {
            @Override
            public <T> CompletableFuture<T> send(String to, Function<StreamService, CompletableFuture<T>> request) {
                return SimProxies.this.send(to, service -> {
                    CompletableFuture<T> response =
                            sim.network().isCut(sender, to) ? new CompletableFuture<>() : request.apply(service);
                    return sim.network().isCut(to, sender) ? new CompletableFuture<>() : response;
                });
            }
        };
    }

    private <T> CompletableFuture<T> send(String name, Function<StreamService, CompletableFuture<T>> request) {
        CompletableFuture<T> response = new CompletableFuture<>();
        sim.later(delayNanos(), () -> {
            Proxy proxy = running.get(name);
            if (proxy == null) {
                response.completeExceptionally(
                        new StreamException.Unavailable(Outcome.NOT_APPLIED, name + " is down", null));
                return;
            }
            request.apply(proxy.service()).whenComplete(sim.checked((result, failure) -> {
                // A killed process sends no response, although its closed loops fail the request.
                if ((reliable || random.below(30) > 0) && proxy.equals(running.get(name))) {
                    sim.later(delayNanos(), () -> complete(response, result, failure));
                }
            }));
        });
        sim.later(
                TIMEOUT_NANOS,
                () -> response.completeExceptionally(
                        new StreamException.Unavailable(Outcome.UNKNOWN, name + " does not respond", null)));
        return response;
    }

    private static <T> void complete(CompletableFuture<T> response, T result, @Nullable Throwable failure) {
        if (failure == null) {
            response.complete(result);
        } else {
            response.completeExceptionally(Futures.cause(failure));
        }
    }

    private long delayNanos() {
        return random.magnitude(100_000, 50_000_000);
    }
}
