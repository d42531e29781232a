package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the other proxies, and decides from their {@link ProxyRanking} which proxy should own which stream.
 *
 * <p>Thread safety: all methods may be called from any thread. The list of proxies is refreshed on the main loop.
 */
final class Placement {
    private static final Duration UNRESPONSIVE_BACKOFF = Duration.ofSeconds(10);

    private final Namespace namespace;
    private final String self;
    private final OtherProxies proxies;
    private final Loop loop;
    private final Map<String, Long> skippedUntilNanos = new ConcurrentSkipListMap<>();
    // The URLs of the other registered proxies.
    private volatile List<String> others = List.of();
    private final RegisteredProxies registered;
    private volatile @Nullable MovePreparation preparation;

    /**
     * Creates the placement of one proxy.
     *
     * @param self the URL of this proxy
     */
    Placement(Namespace namespace, String self, OtherProxies proxies, RegisteredProxies registered, Loop loop) {
        this.namespace = namespace;
        this.self = self;
        this.proxies = proxies;
        this.loop = loop;
        this.registered = registered;
    }

    /** Applies a change of the registrations. The next proxy at the address of one that has ended starts without a backoff. */
    void onRegistrationsChanged() {
        List<String> before = others;
        setOthers(List.of());
        skippedUntilNanos.keySet().retainAll(before);
    }

    private void setOthers(List<String> unreported) {
        others = Stream.concat(registered.addresses().stream(), unreported.stream())
                .filter(address -> Redirects.isProxy(address) && !address.equals(self))
                .distinct()
                .sorted()
                .toList();
    }

    /**
     * Adds the proxies whose registration has not been reported yet. Never fails: while the metadata store is unavailable, the previous list stays in use.
     */
    Promise<Void> refresh() {
        return loop.<List<String>>adopt(namespace.processes())
                .thenAccept(this::setOthers)
                .recover(Exception.class, unavailable -> null);
    }

    /** Returns the other proxies, except those that have recently failed to respond. */
    List<String> others() {
        skippedUntilNanos.values().removeIf(until -> until <= loop.clock().nanos());
        return others.stream()
                .filter(proxy -> !skippedUntilNanos.containsKey(proxy))
                .toList();
    }

    /** Returns the other proxies in the order of preference for {@code stream}. */
    List<String> othersFor(String stream) {
        return ProxyRanking.sorted(stream, others());
    }

    /** Returns the proxies that are preferred to this one for {@code stream}, in the order of preference. */
    List<String> preferredToSelf(String stream) {
        List<String> all = new ArrayList<>(others());
        all.add(self);
        List<String> sorted = ProxyRanking.sorted(stream, all);
        return sorted.subList(0, sorted.indexOf(self));
    }

    void prepareMovesWith(MovePreparation next) {
        preparation = next;
    }

    /** Calls {@link MovePreparation#prepare}, if this proxy has a preparation. */
    CompletableFuture<Void> prepareMove(@Nullable String stream, CompletableFuture<?> moved) {
        MovePreparation current = preparation;
        return current == null ? CompletableFuture.completedFuture(null) : current.prepare(stream, moved);
    }

    /**
     * Runs a voluntary hand-over after its preparation.
     *
     * @param stream the name of the stream, or null for all streams
     * @param caller the current loop, on which {@code handOver} runs
     */
    <T extends @Nullable Object> Promise<T> move(@Nullable String stream, Loop caller, Supplier<Promise<T>> handOver) {
        if (preparation == null) {
            return handOver.get();
        }
        CompletableFuture<Void> moved = new CompletableFuture<>();
        return caller.<Void>adopt(prepareMove(stream, moved))
                .thenCompose(prepared -> handOver.get())
                .whenComplete((result, failure) -> moved.complete(null));
    }

    /**
     * Offers a stream to one proxy after another. Completes with the proxy that has accepted it, or with the empty
     * string if none has. Fails with Owned if some process already owns the stream.
     *
     * @param handedOver see {@link OtherProxies#take}
     * @param caller the current loop, on which the promise completes
     */
    Promise<String> offer(String stream, List<String> candidates, boolean handedOver, Loop caller) {
        if (candidates.isEmpty()) {
            return caller.completed("");
        }
        String proxy = candidates.get(0);
        return caller.adopt(registered.whileRegistered(proxy, proxies.take(proxy, stream, handedOver)))
                .thenApply(taken -> proxy)
                .recoverWith(Exception.class, failure -> {
                    if (failure instanceof StreamException.Owned) {
                        return caller.failed(failure);
                    }
                    if (failure instanceof StreamException known && known.outcome() == Outcome.UNKNOWN) {
                        skippedUntilNanos.put(proxy, loop.clock().nanos() + UNRESPONSIVE_BACKOFF.toNanos());
                    }
                    return offer(stream, candidates.subList(1, candidates.size()), handedOver, caller);
                });
    }

    /**
     * Refreshes the list of proxies. Completes with the state of this proxy, followed by the states of the other
     * proxies that respond.
     */
    Promise<List<ProxyState>> states(Supplier<Promise<ProxyState>> ownState) {
        return refresh()
                .thenCompose(refreshed -> Async.map(
                        loop,
                        others(),
                        Integer.MAX_VALUE,
                        other -> proxies.state(other).exceptionally(unreachable -> null)))
                .thenCompose(states -> ownState.get()
                        .thenApply(own -> Stream.concat(
                                        Stream.of(own), states.stream().filter(Objects::nonNull))
                                .toList()));
    }
}
