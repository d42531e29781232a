package io.daybook.sim.stream;

import io.daybook.base.exec.Async;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.OtherProxies;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.PingResult;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The requests of one simulated proxy to the others. Messages are delayed, and one response in twenty is lost. */
public final class SimProxyLinks implements OtherProxies {
    private static final Duration TIMEOUT = Duration.ofSeconds(7);
    private static final Duration PING_TIMEOUT = Duration.ofSeconds(2);

    private final SimWorld sim;
    private final SimRandom random;
    private final String caller;
    private final Function<String, @Nullable OwnedStreams> proxies;
    private final BooleanSupplier callerAlive;

    /**
     * Creates the links of {@code caller}.
     *
     * @param proxies returns the proxy at an address, or null while none runs there
     */
    public SimProxyLinks(
            SimWorld sim,
            SimRandom random,
            String caller,
            Function<String, @Nullable OwnedStreams> proxies,
            BooleanSupplier callerAlive) {
        this.sim = sim;
        this.random = random;
        this.caller = caller;
        this.proxies = proxies;
        this.callerAlive = callerAlive;
    }

    /** Deletes the registration of a proxy without a challenge, as the worst possible failure detector would. */
    public static void evict(SimWorld sim, NamespaceLayout layout, OwnedStreams proxy) {
        SimNode evictor = sim.node("evictor");
        evictor.metaStore()
                .delete(layout.instance(proxy.ping().instanceId()), MetaStore.ANY_VERSION, evictor.loop("main"))
                .whenComplete((deleted, failure) -> sim.note("evictor", "evicts", failure == null ? 1 : 0, 0));
    }

    /** Drops the messages from one node to another for a while. */
    static void partition(SimWorld sim, String from, String to, long nanos) {
        sim.network().cut(from, to);
        sim.later(nanos, () -> sim.network().heal(from, to));
    }

    @Override
    public CompletableFuture<Void> take(String address, String stream, boolean handed) {
        return call(address, proxy -> proxy.transfers().take(stream, handed));
    }

    @Override
    public CompletableFuture<Void> give(String address, String stream, String to) {
        return call(address, proxy -> proxy.transfers().give(stream, to));
    }

    @Override
    public CompletableFuture<ProxyState> state(String address) {
        return call(address, OwnedStreams::state);
    }

    @Override
    public CompletableFuture<PingResult> ping(String address) {
        CompletableFuture<PingResult> response = new CompletableFuture<>();
        sim.later(delayNanos(), () -> {
            OwnedStreams proxy = proxies.apply(address);
            if (isCut(caller, address) || isCut(address, caller)) {
                sim.later(PING_TIMEOUT.toNanos(), () -> timeOut(response, address));
            } else if (proxy == null) {
                response.complete(PingResult.REFUSED);
            } else {
                // The loop does not run while its process is paused.
                Async.delay(sim.node(address).loop("pings"), Duration.ZERO)
                        .thenRun(() -> response.complete(proxy.ping()));
                sim.later(PING_TIMEOUT.toNanos(), () -> timeOut(response, address));
            }
        });
        return response;
    }

    @Override
    public CompletableFuture<Boolean> canStore(String address) {
        CompletableFuture<Boolean> response = call(address, OwnedStreams::canStore);
        sim.later(PING_TIMEOUT.toNanos(), () -> timeOut(response, address));
        return response;
    }

    private boolean isCut(String from, String to) {
        return sim.network().isCut(from, to);
    }

    private void timeOut(CompletableFuture<?> response, String address) {
        if (callerAlive.getAsBoolean() && !response.isDone()) {
            response.completeExceptionally(new StreamException.Unavailable(
                    Outcome.UNKNOWN, "%s got no response from %s".formatted(caller, address), null));
        }
    }

    @Override
    public Appends appends(String address, Target stream, int hops) {
        return new SimSession(sim, random, () -> proxies.apply(address), stream, hops);
    }

    private <T> CompletableFuture<T> call(String address, Function<OwnedStreams, CompletableFuture<T>> request) {
        CompletableFuture<T> response = new CompletableFuture<>();
        sim.later(delayNanos(), () -> {
            OwnedStreams proxy = proxies.apply(address);
            if (proxy != null && !isCut(caller, address)) {
                request.apply(proxy).whenComplete(sim.checked((result, failure) -> {
                    if (!isCut(address, caller)) {
                        respond(response, result, failure);
                    }
                }));
            }
        });
        sim.later(TIMEOUT.toNanos(), () -> timeOut(response, address));
        return response;
    }

    private <T> void respond(CompletableFuture<T> response, T result, @Nullable Throwable failure) {
        if (random.below(20) == 0) {
            return;
        }
        sim.later(delayNanos(), () -> {
            if (failure == null) {
                response.complete(result);
            } else {
                response.completeExceptionally(failure);
            }
        });
    }

    private long delayNanos() {
        return random.magnitude(100_000, 50_000_000);
    }
}
