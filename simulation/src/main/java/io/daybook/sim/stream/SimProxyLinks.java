package io.daybook.sim.stream;

import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.OtherProxies;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.ProxyState;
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
    public Appends appends(String address, Target stream, int hops) {
        return new SimSession(sim, random, () -> proxies.apply(address), stream, hops);
    }

    private <T> CompletableFuture<T> call(String address, Function<OwnedStreams, CompletableFuture<T>> request) {
        CompletableFuture<T> response = new CompletableFuture<>();
        sim.later(delayNanos(), () -> {
            OwnedStreams proxy = proxies.apply(address);
            if (proxy != null) {
                request.apply(proxy).whenComplete(sim.checked((result, failure) -> respond(response, result, failure)));
            }
        });
        sim.later(TIMEOUT.toNanos(), () -> {
            if (callerAlive.getAsBoolean()) {
                response.completeExceptionally(new StreamException.Unavailable(
                        Outcome.UNKNOWN, "%s got no response from %s".formatted(caller, address), null));
            }
        });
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
