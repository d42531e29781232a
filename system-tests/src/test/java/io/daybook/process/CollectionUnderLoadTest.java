package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import io.netty.buffer.Unpooled;
import io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the effect of garbage collection on append latency. Writers append as fast as the bookie accepts, and nine
 * of ten ledgers are deleted again.
 */
@Tag("benchmark")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class CollectionUnderLoadTest {
    // Each pair is one phase without garbage collection and one with it.
    private static final int PAIRS = 6;
    private static final Duration PHASE = Duration.ofSeconds(10);
    private static final int WRITERS = 10;
    // The appends in flight per writer.
    private static final int OUTSTANDING = 20;
    private static final int ENTRY_BYTES = 1 << 10;
    private static final int LEDGER_ENTRIES = 20_000;

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    // The append latencies without (index 0) and with (index 1) garbage collection. Guarded by this.
    private final LongStream.Builder[] latencies = {LongStream.builder(), LongStream.builder()};
    // The index into {@code latencies}, or -1 between measurements. Guarded by this.
    private int phase = -1;
    private boolean finished; // guarded by this

    @Test
    void raisesTheP99LatencyByAtMostHalf() throws Exception {
        // Use the cheap level of leak detection, because this test measures performance.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        try (EmbeddedBookies zooKeeper = EmbeddedBookies.start(0);
                DaybookProcess bookie = DaybookProcess.bookie(
                        directory.resolve("bookie"), zooKeeper.uri().toString());
                LedgerClient client =
                        LedgerClients.connect(zooKeeper.uri().toString()).join()) {
            AdminPort admin =
                    new AdminPort(bookie.awaitReady().replaceAll(".*admin=", ""), directory.resolve("bookie/data"));
            CompletableFuture<?>[] loads = new CompletableFuture<?>[WRITERS];
            for (int i = 0; i < WRITERS; i++) {
                loads[i] = new Load(client, i > 0).begin();
            }
            admin.sendCommand("gc/suspend_compaction");
            // Warm up the JIT compiler, and accumulate garbage.
            sleep(PHASE.multipliedBy(2));
            for (int i = 0; i < PAIRS; i++) {
                measure(0);
                admin.sendCommand("gc/resume_compaction");
                admin.sendCommand("gc");
                measure(1);
                admin.sendCommand("gc/suspend_compaction");
            }
            synchronized (this) {
                finished = true;
            }
            CompletableFuture.allOf(loads).join();
            double freed = admin.metric("daybook_compaction_freed_bytes_total(?:\\{.*})?");
            long without = p99(0);
            long with = p99(1);
            System.out.printf(
                    "p99 of appends: %.2f ms without garbage collection, %.2f ms with it; %,.0f MB freed%n",
                    without / 1e6, with / 1e6, freed / 1e6);
            assertThat(freed).isGreaterThan(1e9);
            assertThat(with).isLessThanOrEqualTo(without * 3 / 2);
        }
    }

    private void measure(int now) {
        synchronized (this) {
            phase = now;
        }
        sleep(PHASE);
        synchronized (this) {
            phase = -1;
        }
    }

    private static void sleep(Duration time) {
        new CompletableFuture<@Nullable Void>()
                .completeOnTimeout(null, time.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    private synchronized long p99(int of) {
        long[] sorted = latencies[of].build().sorted().toArray();
        return sorted[(int) (sorted.length * 0.99)];
    }

    private synchronized boolean recordLatency(long nanos) {
        if (phase >= 0) {
            latencies[phase].add(nanos);
        }
        return !finished;
    }

    /** A writer that fills one ledger after another. */
    private final class Load {
        private final LedgerClient client;
        private final boolean deletes;
        private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

        Load(LedgerClient client, boolean deletes) {
            this.client = client;
            this.deletes = deletes;
        }

        CompletableFuture<@Nullable Void> begin() {
            client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1)))
                    .thenAccept(this::fill)
                    .exceptionally(this::failed);
            return ended;
        }

        private void fill(LedgerWriter writer) {
            CompletableFuture<?>[] chains = new CompletableFuture<?>[OUTSTANDING];
            for (int i = 0; i < OUTSTANDING; i++) {
                CompletableFuture<Boolean> chain = new CompletableFuture<>();
                chains[i] = chain;
                append(writer, LEDGER_ENTRIES / OUTSTANDING, chain);
            }
            CompletableFuture.allOf(chains)
                    .thenCompose(all -> writer.close())
                    .thenCompose(closed -> deletes
                            ? client.delete(writer.ledger(), OpenOptions.DEFAULT)
                            : CompletableFuture.<@Nullable Void>completedFuture(null))
                    .thenRun(() -> {
                        if (Boolean.TRUE.equals(chains[0].join())) {
                            begin();
                        } else {
                            ended.complete(null);
                        }
                    })
                    .exceptionally(this::failed);
        }

        private void append(LedgerWriter writer, int left, CompletableFuture<Boolean> chain) {
            long began = System.nanoTime();
            writer.append(Unpooled.wrappedBuffer(new byte[ENTRY_BYTES])).whenComplete((entry, failure) -> {
                if (failure != null) {
                    chain.completeExceptionally(failure);
                    return;
                }
                boolean more = recordLatency(System.nanoTime() - began);
                if (more && left > 1) {
                    append(writer, left - 1, chain);
                } else {
                    chain.complete(more);
                }
            });
        }

        private @Nullable Void failed(Throwable failure) {
            ended.completeExceptionally(failure);
            return null;
        }
    }
}
