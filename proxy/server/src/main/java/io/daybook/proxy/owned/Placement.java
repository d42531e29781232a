package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** The other proxies, and which of them is to have which stream. All of them compute the same from the names alone, and when one comes or goes only its own streams move. Belongs to the loop. */
final class Placement {
    private static final Duration LOOK_INTERVAL = Duration.ofSeconds(5);
    private static final Duration SILENCE = Duration.ofSeconds(10);

    private final Namespace namespace;
    private final String self;
    private final OtherProxies proxies;
    private final Loop loop;
    private final TreeMap<String, Long> silentUntilNanos = new TreeMap<>();
    private List<String> others = List.of(); // proxies that run
    private boolean over;

    /** @param self the address of this proxy */
    Placement(Namespace namespace, String self, OtherProxies proxies, Loop loop) {
        this.namespace = namespace;
        this.self = self;
        this.proxies = proxies;
        this.loop = loop;
    }

    /** Looks for other proxies now and then. */
    void watch() {
        if (!over) {
            Futures.whenDone(look(), loop, (done, failure) -> loop.schedule(LOOK_INTERVAL.toNanos(), this::watch));
        }
    }

    /** Looks for other proxies; completes in any case. While the metadata store does not answer, those from before count. */
    Promise<Void> look() {
        Promise<Void> looked = loop.promise();
        Futures.whenDone(
                namespace.processes(),
                loop,
                (addresses, failure) -> loop.run(() -> {
                    if (addresses != null) {
                        others = addresses.stream()
                                .filter(address -> Redirects.isProxy(address) && !address.equals(self))
                                .toList();
                    }
                    looked.complete(null);
                }));
        return looked;
    }

    /** Those that run and answer. */
    List<String> others() {
        silentUntilNanos.values().removeIf(until -> until <= loop.clock().nanos());
        return others.stream()
                .filter(proxy -> !silentUntilNanos.containsKey(proxy))
                .toList();
    }

    /** The other proxies, the best place for {@code stream} first. */
    List<String> othersFor(String stream) {
        return sorted(stream, others());
    }

    /** Those of the other proxies that are a better place for {@code stream} than this one. */
    List<String> betterThanThis(String stream) {
        List<String> all = new ArrayList<>(others());
        all.add(self);
        List<String> sorted = sorted(stream, all);
        return sorted.subList(0, sorted.indexOf(self));
    }

    /** Asks one after the other. Completes with the one that takes the stream, or an empty word; fails with Owned if somebody has it. */
    Promise<String> offer(String stream, List<String> to, boolean handed) {
        Promise<String> taken = loop.promise();
        offer(stream, to.iterator(), handed, taken);
        return taken;
    }

    private void offer(String stream, Iterator<String> to, boolean handed, Promise<String> taken) {
        if (!to.hasNext()) {
            taken.complete("");
            return;
        }
        String proxy = to.next();
        Futures.whenDone(
                proxies.take(proxy, stream, handed),
                loop,
                (done, failure) -> loop.run(() -> {
                    if (failure == null) {
                        taken.complete(proxy);
                    } else if (failure instanceof StreamException.Owned) {
                        taken.completeExceptionally(failure);
                    } else {
                        if (failure instanceof StreamException known && known.outcome() == Outcome.UNKNOWN) {
                            silentUntilNanos.put(proxy, loop.clock().nanos() + SILENCE.toNanos());
                        }
                        offer(stream, to, handed, taken);
                    }
                }));
    }

    /** How the others are doing that answer, behind {@code own}. */
    CompletableFuture<List<ProxyState>> states(ProxyState own) {
        CompletableFuture<List<ProxyState>> states = CompletableFuture.completedFuture(new ArrayList<>(List.of(own)));
        for (String other : others()) {
            states = states.thenCombine(proxies.state(other).handle((state, silence) -> state), (found, state) -> {
                if (state != null) {
                    found.add(state);
                }
                return found;
            });
        }
        return states;
    }

    private static List<String> sorted(String stream, List<String> proxies) {
        TreeMap<Long, String> byWeight = new TreeMap<>();
        for (String proxy : proxies) {
            byWeight.put(ProducerSequence.idOf(proxy + " " + stream), proxy);
        }
        return List.copyOf(byWeight.values());
    }

    void close() {
        over = true;
    }
}
