package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.suite.NumberProperty;
import io.netty.buffer.Unpooled;
import io.netty.util.ResourceLeakDetector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a bookie with many ledgers ({@code -Ddaybook.ledgers}, default 100,000) starts quickly, and sends hardly
 * more requests to ZooKeeper than a bookie with a tenth as many ledgers.
 */
@Tag("benchmark")
@Timeout(value = 2, unit = TimeUnit.HOURS)
class ManyLedgersTest {
    private static final int MANY = NumberProperty.asInt("daybook.ledgers", 100_000);
    private static final int CHANGES = 1_000;
    private static final int OUTSTANDING = 500;
    private static final Duration MEASURED_DURATION = Duration.ofMinutes(2);
    private static final Duration GC_WAIT = Duration.ofSeconds(20);
    private static final Duration START_MAX = Duration.ofSeconds(5);
    private static final long INDEX_MAX = 64 << 20;
    private static final Map<String, String> LARGE_HEAP = Map.of(DaybookProcess.HEAP, "3g");

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final Deque<LedgerId> ledgers = new ConcurrentLinkedDeque<>();
    private String metadata = "";
    private AdminPort admin = new AdminPort("", Path.of(""));
    private Duration started = Duration.ZERO;

    @Test
    void startupTimeAndZooKeeperLoadDoNotGrowWithTheLedgerCount() throws Exception {
        // Use the cheap level of leak detection, because this test measures performance.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        try (DaybookProcess zooKeeper = DaybookProcess.start(
                directory.resolve("zookeeper.log"),
                LARGE_HEAP,
                List.of("zookeeper", "--data", directory.resolve("zookeeper").toString(), "--port", "0"))) {
            metadata = zooKeeper.awaitReady().replaceAll(".*metadata=(\\S+).*", "$1");
            try (DaybookProcess init = DaybookProcess.start(
                    directory.resolve("init.log"), List.of("cluster", "init", "--metadata", metadata))) {
                assertThat(init.exitCode()).isZero();
            }
            try (DaybookProcess bookie = startBookie();
                    LedgerClient client = LedgerClients.connect(metadata).join()) {
                create(client, MANY / 10);
                double few = measureZooKeeperCallsPerHour(client);
                create(client, MANY - MANY / 10);
                double many = measureZooKeeperCallsPerHour(client);
                System.out.printf(
                        "calls to ZooKeeper per hour, without lists: %,.0f with %,d ledgers, %,.0f with %,d%n",
                        few, MANY / 10, many, MANY);
                assertThat(many).isLessThanOrEqualTo(1.2 * few);
                bookie.kill();
            }
            try (DaybookProcess bookie = startBookie();
                    LedgerClient client = LedgerClients.connect(metadata).join()) {
                report("with all ledgers, after a crash");
                delete(client, MANY);
                awaitRounds(3);
                assertThat(bookie.process().isAlive()).isTrue();
            }
            try (DaybookProcess bookie = startBookie()) {
                report("with all of them deleted");
                assertThat(index()).isLessThan(INDEX_MAX);
                assertThat(bookie.process().isAlive()).isTrue();
            }
        }
    }

    private void report(String when) throws IOException {
        System.out.printf("%s: ready after %d ms, index of %d MiB%n", when, started.toMillis(), index() >> 20);
        assertThat(started).isLessThan(START_MAX);
    }

    private long index() throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("bookie/data"))) {
            return files.filter(file -> file.toString().contains("index"))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private void create(LedgerClient client, int count) {
        long began = System.nanoTime();
        repeatConcurrently(
                count,
                () -> client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1)))
                        .thenCompose(writer -> writer.append(
                                        Unpooled.copyLong(writer.ledger().value()))
                                .thenCompose(entry -> writer.close())
                                .thenRun(() -> ledgers.add(writer.ledger()))));
        System.out.printf("%,d ledgers made in %d s%n", count, (System.nanoTime() - began) / 1_000_000_000);
    }

    private void delete(LedgerClient client, int count) {
        long began = System.nanoTime();
        repeatConcurrently(count, () -> client.delete(ledgers.remove(), OpenOptions.DEFAULT));
        System.out.printf("%,d ledgers deleted in %d s%n", count, (System.nanoTime() - began) / 1_000_000_000);
    }

    private static void repeatConcurrently(int count, Supplier<CompletableFuture<?>> action) {
        Semaphore permits = new Semaphore(OUTSTANDING);
        Deque<Throwable> failures = new ConcurrentLinkedDeque<>();
        for (int i = 0; i < count && failures.isEmpty(); i++) {
            permits.acquireUninterruptibly();
            action.get().whenComplete((done, failure) -> {
                if (failure != null) {
                    failures.add(failure);
                }
                permits.release();
            });
        }
        permits.acquireUninterruptibly(OUTSTANDING);
        assertThat(new ArrayDeque<>(failures)).isEmpty();
    }

    /**
     * Returns the bookie's ZooKeeper reads and writes per hour, not counting listings, while garbage collection runs
     * and some ledgers are created and deleted.
     */
    private double measureZooKeeperCallsPerHour(LedgerClient client) throws Exception {
        // Wait until garbage collection has seen all earlier ledgers.
        awaitRounds(2);
        long began = System.nanoTime();
        double before = calls();
        create(client, CHANGES);
        delete(client, CHANGES);
        new CompletableFuture<@Nullable Void>()
                .completeOnTimeout(null, began + MEASURED_DURATION.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS)
                .join();
        return (calls() - before) * Duration.ofHours(1).toNanos() / (System.nanoTime() - began);
    }

    private double calls() throws Exception {
        return admin.metric("daybook_metadata_seconds_count\\{[^}]*kind=\"(?:read|write)\".*");
    }

    private void awaitRounds(int more) throws Exception {
        double wanted = admin.metric("daybook_gc_seconds_count.*") + more;
        while (admin.metric("daybook_gc_seconds_count.*") < wanted) {
            new CompletableFuture<@Nullable Void>()
                    .completeOnTimeout(null, 1, TimeUnit.SECONDS)
                    .join();
        }
    }

    private DaybookProcess startBookie() throws Exception {
        long began = System.nanoTime();
        DaybookProcess bookie = DaybookProcess.bookie(
                directory.resolve("bookie"),
                metadata,
                "bookie.id=b1",
                "bookie.gc.wait=%ds".formatted(GC_WAIT.toSeconds()));
        admin = new AdminPort(bookie.awaitReady().replaceAll(".*admin=", ""), directory.resolve("bookie/data"));
        started = Duration.ofNanos(System.nanoTime() - began);
        return bookie;
    }
}
