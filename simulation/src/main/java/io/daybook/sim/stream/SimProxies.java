package io.daybook.sim.stream;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loops;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.SharedTails;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Proxies with the whole {@link StreamService}, and the requests that clients and other proxies send to it. A request can
 * be delayed or duplicated, and its response can be lost.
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
    private boolean reliable;

    private record Proxy(OwnedStreams owned, StreamService service) {}

    SimProxies(StreamWorld world, List<String> names) {
        this.world = world;
        this.sim = world.sim;
        this.random = sim.random("proxies");
        this.names = names;
    }

    /** Starts a proxy, and kills it first if it is running or starting. */
    void restart(String name) {
        int start = starts.merge(name, 1, Integer::sum);
        running.remove(name);
        if (start > 1) {
            sim.node(name).kill();
            sim.node(name).restart();
        }
        Loops loops = world.loops(name);
        world.open(name)
                .thenAccept(namespace -> loops.of(0).run(() -> {
                    SimProxyLinks links = new SimProxyLinks(
                            sim, random, name, this::owned, () -> starts.getOrDefault(name, 0) == start);
                    Duration idle = random.flip() ? Duration.ofSeconds(2) : Duration.ofMinutes(10);
                    OwnedStreams owned = new OwnedStreams(namespace, Limits.idle(idle), name, links, loops);
                    SharedTails tails = new SharedTails(
                            namespace,
                            loops,
                            ProxyMemory.of(
                                    DataSize.mebibytes(64), sim.node(name).clock()));
                    running.put(
                            name,
                            new Proxy(
                                    owned,
                                    new StreamService(
                                            new ProxyComponents(namespace, owned, tails, loops),
                                            new SimForwarder(this::send))));
                }));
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
                if (reliable || random.below(30) > 0) {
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
