package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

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
    private final PeriodicTask refreshes;

    /** @param self the address of this proxy */
    Placement(Namespace namespace, String self, OtherProxies proxies, Loop loop) {
        this.namespace = namespace;
        this.self = self;
        this.proxies = proxies;
        this.loop = loop;
        this.refreshes = new PeriodicTask(loop, "the refresh of the list of proxies", LOOK_INTERVAL, this::look);
    }

    /** Looks for other proxies now and then. */
    void start() {
        refreshes.start(Duration.ZERO);
    }

    /** Looks for other proxies; completes in any case. While the metadata store does not answer, those from before count. */
    Promise<Void> look() {
        return loop.<List<String>>adopt(namespace.processes())
                .thenAccept(addresses -> others = addresses.stream()
                        .filter(address -> Redirects.isProxy(address) && !address.equals(self))
                        .toList())
                .recover(Exception.class, unavailable -> null);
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
        if (to.isEmpty()) {
            return loop.completed("");
        }
        String proxy = to.get(0);
        return loop.adopt(proxies.take(proxy, stream, handed))
                .thenApply(taken -> proxy)
                .recoverWith(Exception.class, failure -> {
                    if (failure instanceof StreamException.Owned) {
                        return loop.failed(failure);
                    }
                    if (failure instanceof StreamException known && known.outcome() == Outcome.UNKNOWN) {
                        silentUntilNanos.put(proxy, loop.clock().nanos() + SILENCE.toNanos());
                    }
                    return offer(stream, to.subList(1, to.size()), handed);
                });
    }

    /** How the others are doing that answer, behind {@code own}. */
    Promise<List<ProxyState>> states(Supplier<ProxyState> own) {
        return look().thenCompose(refreshed -> Async.map(
                        loop,
                        others(),
                        Integer.MAX_VALUE,
                        other -> proxies.state(other).exceptionally(unreachable -> null)))
                .thenApply(states -> Stream.concat(
                                Stream.of(own.get()), states.stream().filter(Objects::nonNull))
                        .toList());
    }

    private static List<String> sorted(String stream, List<String> proxies) {
        TreeMap<Long, String> byWeight = new TreeMap<>();
        for (String proxy : proxies) {
            byWeight.put(ProducerSequence.idOf(proxy + " " + stream), proxy);
        }
        return List.copyOf(byWeight.values());
    }

    void close() {
        refreshes.close();
    }
}
