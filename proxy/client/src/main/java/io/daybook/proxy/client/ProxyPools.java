package io.daybook.proxy.client;

import io.daybook.base.exec.FailureHandler;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Threads;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.time.Clock;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsContexts;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.netty.channel.ChannelException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The event loops of one client, each with its own connections to the proxies. A stream uses the loop that its id
 * hashes to. Threads are started and connections are opened on first use.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
final class ProxyPools {
    private static final Duration TERMINATION_TIMEOUT = Duration.ofSeconds(2);

    private final Metrics metrics = new Metrics();
    private final ExecutorService blockingWork = Threads.singleThread("db-proxy-client-connect");
    private final @Nullable TlsContexts tls;
    private final List<ProxyPool> pools;
    private final Loops loops;

    /**
     * Creates the pools. Throws TlsException if the TLS files cannot be used, and Unavailable if a loop cannot be
     * created. Nothing stays open then.
     */
    ProxyPools(List<HostPort> addresses, ProxyClientConfig config, Clock clock) {
        this(addresses, config, clock, (index, threads) -> new ProxyClientLoop(index, threads, clock));
    }

    /** Creates the pools with the loops that {@code newLoop} returns for each index. */
    ProxyPools(
            List<HostPort> addresses,
            ProxyClientConfig config,
            Clock clock,
            BiFunction<Integer, ThreadFactory, ProxyClientLoop> newLoop) {
        TlsConfig files = config.tls();
        BearerToken token = new BearerToken(config.tokenFile(), clock);
        this.tls = files == null ? null : TlsContexts.open(files, ProxyClientLoop.NAME);
        ThreadFactory threads = Threads.factory(ProxyClientLoop.NAME, FailureHandler.logging());
        AtomicInteger preferred = new AtomicInteger();
        Set<HostPort> silent = ConcurrentHashMap.newKeySet();
        List<ProxyPool> created = new ArrayList<>();
        for (int index = 0; index < config.loops(); index++) {
            ProxyClientLoop loop;
            try {
                loop = newLoop.apply(index, threads);
            } catch (ChannelException noSelector) {
                release(created);
                throw new StreamException.Unavailable(
                        Outcome.NOT_APPLIED,
                        "cannot create %d event loops for the proxy client: %s; raise the limit on open files, or lower client.loops"
                                .formatted(
                                        config.loops(), Objects.requireNonNullElse(noSelector.getCause(), noSelector)),
                        noSelector);
            }
            ChannelSource channels = new ChannelSource(loop, tls, files != null && files.oldVersions(), blockingWork);
            ProxyClientMetrics loopMetrics = new ProxyClientMetrics(metrics);
            String tag = Integer.toString(index);
            metrics.counter("daybook.client.loop.append.bytes", loopMetrics.acknowledgedBytes::value, "loop", tag);
            metrics.counter("daybook.client.loop.cpu.milliseconds", loop.cpuTime()::millis, "loop", tag);
            created.add(new ProxyPool(addresses, preferred, silent, config, token, loop, channels, loopMetrics));
        }
        this.pools = List.copyOf(created);
        this.loops = new Loops(pools.stream().<Loop>map(ProxyPool::loop).toList());
    }

    /** Returns the pool for the calls that have no stream id. */
    ProxyPool main() {
        return pools.get(0);
    }

    ProxyPool of(StreamId stream) {
        return pools.get(loops.indexOf(stream.value()));
    }

    List<ProxyPool> all() {
        return pools;
    }

    Metrics metrics() {
        return metrics;
    }

    /** Closes all connections and stops all threads. Must not be called on a loop. */
    void close() {
        CompletableFuture<?>[] terminated =
                pools.stream().map(pool -> Futures.own(pool.shutDown())).toArray(CompletableFuture<?>[]::new);
        // A channel that is still connecting or shutting down submits tasks to its loop, so the loop must outlive it.
        main().loop().await(CompletableFuture.allOf(terminated), TERMINATION_TIMEOUT);
        release(pools);
    }

    private void release(List<ProxyPool> stopped) {
        stopped.forEach(pool -> pool.loop().close());
        blockingWork.shutdownNow();
        if (tls != null) {
            tls.close();
        }
    }
}
