package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamWriter;
import io.daybook.suite.NumberProperty;
import io.daybook.suite.Soak;
import io.daybook.suite.TestPorts;
import io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills or gracefully stops one of three proxies while clients append to many streams and others tail them.
 * Checks that each record is stored and delivered exactly once and in order, and prints the append latencies.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class ProxyKillTest {
    private static final int PROXIES = 3;
    // The appends in flight per stream.
    private static final int OUTSTANDING = 2;
    // The delay between two appends.
    private static final Executor APPEND_DELAY = CompletableFuture.delayedExecutor(1_000, TimeUnit.MILLISECONDS);

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final List<DaybookProcess> proxies = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();
    private volatile boolean finished;
    private volatile List<Long> latencies = Collections.synchronizedList(new ArrayList<>());

    /** The appends of one client to one stream. */
    private final class Load {
        private final String stream;
        private final StreamWriter writer;
        private final AtomicLong next = new AtomicLong();
        private final List<CompletableFuture<?>> chains = new ArrayList<>();
        // The start time of the most recently acknowledged append.
        private volatile long lastAcknowledgedStartNanos = System.nanoTime();

        Load(Daybook daybook, String stream) {
            this.stream = stream;
            daybook.createIfMissing(stream);
            this.writer = daybook.async().openWriter(stream).join();
        }

        void begin() {
            for (int i = 0; i < OUTSTANDING; i++) {
                chains.add(append());
            }
        }

        private synchronized CompletableFuture<?> append() {
            if (finished) {
                return CompletableFuture.completedFuture(null);
            }
            long began = System.nanoTime();
            long number = next.getAndIncrement();
            return writer.append(LogRecord.of(Long.toString(number))).thenComposeAsync(result -> {
                assertThat(result.firstOffset()).isEqualTo(number);
                latencies.add(System.nanoTime() - began);
                lastAcknowledgedStartNanos = began;
                return CompletableFuture.supplyAsync(this::append, APPEND_DELAY).thenCompose(next -> next);
            });
        }

        long check(Daybook daybook) {
            // Throws if an append has failed.
            chains.forEach(CompletableFuture::join);
            long expected = 0;
            try (LogReader reader = daybook.openReader(stream)) {
                for (ReadRecord record : reader.toTail()) {
                    assertThat(record.offset()).isEqualTo(expected);
                    assertThat(record.text()).isEqualTo(Long.toString(expected++));
                }
            }
            assertThat(expected).as("records of %s", stream).isEqualTo(next.get());
            return expected;
        }
    }

    @Test
    @Tag("process")
    void killsAndDrainsLoseAndDuplicateNothing() throws Exception {
        run(NumberProperty.asSeed("daybook.seed", 1), 10, 10, 1, 1);
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void manyKillsAndDrainsLoseAndDuplicateNothing() {
        // A kill and a drain take about 40 seconds together.
        int each = 1 + (int) Soak.share(4).toSeconds() / 40;
        Soak.once("ProxyKillTest", seed -> run(seed, 200, 500, each, each));
    }

    private void run(long seed, int streams, int connections, int kills, int drains) throws Exception {
        System.out.println("ProxyKillTest seed " + seed);
        Random random = new Random(seed);
        // Use the cheap level of leak detection, because this test measures performance.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        try (EmbeddedBookies cluster = EmbeddedBookies.start(3);
                AutoCloseable _proxies = this::stopProxies) {
            // The proxies are stopped first, while the cluster is still running.
            for (int i = 0; i < PROXIES; i++) {
                proxies.add(start(cluster, Integer.toString(TestPorts.reserve()), i));
            }
            try (Daybook daybook = Daybook.connect("daybook://" + String.join(",", addresses))) {
                List<Load> loads = new ArrayList<>();
                for (int i = 0; i < streams; i++) {
                    loads.add(new Load(daybook, "s" + i));
                }
                loads.forEach(Load::begin);
                List<HttpFollower> followers = new ArrayList<>();
                for (int i = 0; i < connections; i++) {
                    followers.add(new HttpFollower("s" + i % streams, addresses, i));
                }
                followers.forEach(HttpFollower::follow);
                List<Boolean> ends = new ArrayList<>(Collections.nCopies(kills, true));
                ends.addAll(Collections.nCopies(drains, false));
                Collections.shuffle(ends, random);
                List<Long> drained = new ArrayList<>();
                for (boolean kill : ends) {
                    awaitAppends(streams * 10);
                    if (!kill) {
                        // The streams of a killed proxy stall until its session expires. Keep that out of the
                        // measurement.
                        awaitEvery(loads);
                    }
                    int victim = random.nextInt(PROXIES);
                    latencies = Collections.synchronizedList(new ArrayList<>());
                    if (kill) {
                        proxies.get(victim).kill();
                    } else {
                        proxies.get(victim).close();
                        awaitAppends(streams * 10);
                        drained.addAll(List.copyOf(latencies));
                    }
                    String port = addresses.get(victim).replaceAll(".*:", "");
                    proxies.set(victim, start(cluster, port, victim));
                }
                awaitAppends(streams * 10);
                finished = true;
                long records = 0;
                for (Load load : loads) {
                    records += load.check(daybook);
                }
                for (int i = 0; i < connections; i++) {
                    check(followers.get(i), loads.get(i % streams).next.get());
                }
                drained.sort(null);
                System.out.printf(
                        "%d proxies were killed and %d ended in order among %,d records of %d streams, with %d followers; while they ended, appends took %d ms by median and %d ms by p99%n",
                        kills,
                        drains,
                        records,
                        streams,
                        connections,
                        drained.get(drained.size() / 2) / 1_000_000,
                        drained.get((int) Math.ceil(drained.size() * 0.99) - 1) / 1_000_000);
            }
        }
    }

    private void check(HttpFollower follower, long records) throws InterruptedException {
        while (follower.count() < records && follower.problem().isEmpty()) {
            proxies.get(0).process().waitFor(10, TimeUnit.MILLISECONDS);
        }
        follower.stop();
        assertThat(follower.problem()).isEmpty();
        assertThat(follower.count()).isEqualTo(records);
    }

    private void stopProxies() throws Exception {
        for (DaybookProcess proxy : proxies) {
            proxy.close();
        }
    }

    /** Waits until each stream has acknowledged an append that started after this call. */
    private void awaitEvery(List<Load> loads) throws InterruptedException {
        long now = System.nanoTime();
        for (Load load : loads) {
            while (load.lastAcknowledgedStartNanos - now < 0) {
                proxies.get(0).process().waitFor(10, TimeUnit.MILLISECONDS);
            }
        }
    }

    /** Waits until {@code count} more appends have been acknowledged. */
    private void awaitAppends(int count) throws InterruptedException {
        int until = latencies.size() + count;
        while (latencies.size() < until) {
            proxies.get(0).process().waitFor(10, TimeUnit.MILLISECONDS);
        }
    }

    private DaybookProcess start(EmbeddedBookies cluster, String port, int index) throws Exception {
        DaybookProcess proxy = DaybookProcess.start(
                directory.resolve("proxy.log"),
                List.of(
                        "proxy",
                        "start",
                        "--port",
                        port,
                        "--metadata",
                        cluster.uri().toString()));
        String address = proxy.awaitReady().replaceAll(".*http=", "");
        if (index == addresses.size()) {
            addresses.add(address);
        }
        return proxy;
    }
}
