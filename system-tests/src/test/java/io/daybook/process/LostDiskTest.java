package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.client.LedgerClients;
import io.netty.buffer.Unpooled;
import io.netty.util.ResourceLeakDetector;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Removes one of four bookies under load. Checks that the other bookies re-replicate its entries, that they copy few
 * unnecessary entries, and that the repair has little effect on append latency.
 */
@Tag("benchmark")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class LostDiskTest {
    private static final int BOOKIES = 4;
    private static final BookieId LOST = new BookieId("b4");
    private static final int ENTRY_BYTES = 1 << 10;
    private static final int INITIAL_LEDGERS = 40;
    private static final int LEDGER_ENTRIES = 10_000;
    private static final int PER_TICK = 5;
    private static final Duration TICK = Duration.ofMillis(10);
    private static final Duration BASELINE_DURATION = Duration.ofSeconds(30);
    private static final Duration LOST_AFTER = Duration.ofSeconds(20);

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final List<DaybookProcess> bookies = new ArrayList<>();
    private final List<AdminPort> admins = new ArrayList<>();
    private final List<LedgerId> ledgers = new ArrayList<>();
    // The append latencies in nanoseconds. Guarded by this.
    private final List<Long> latencies = new ArrayList<>();
    private @Nullable Throwable failure; // guarded by this

    @Test
    void reReplicatesLostBookieUnderLoad() throws Exception {
        // Use the cheap level of leak detection, because this test measures performance.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        try (EmbeddedBookies zooKeeper = EmbeddedBookies.start(0);
                LedgerClient client =
                        LedgerClients.connect(zooKeeper.uri().toString()).join()) {
            String uri = zooKeeper.uri().toString();
            for (int i = 1; i <= BOOKIES; i++) {
                start(uri, i);
            }
            for (int i = 0; i < INITIAL_LEDGERS; i++) {
                fill(client);
            }
            // Warm up the JIT compiler.
            writeUntil(client, passed(BASELINE_DURATION));
            long baseline = p99(writeUntil(client, passed(BASELINE_DURATION)));

            bookies.get(BOOKIES - 1).kill();
            // From now on, new ledgers are placed only on the remaining bookies.
            writeUntil(client, passed(LOST_AFTER.dividedBy(2)));
            long lost = entriesOf(client);
            double copiedBefore = copied();
            writeUntil(client, () -> ledgersAwaitingRepair() > 0);
            long began = System.nanoTime();
            long repairing = p99(writeUntil(client, () -> ledgersAwaitingRepair() == 0));

            double copied = copied() - copiedBefore;
            System.out.printf(
                    "%,d entries lost a copy, %,.0f were copied in %d s; p99 of appends: %.2f ms before, %.2f ms meanwhile%n",
                    lost, copied, (System.nanoTime() - began) / 1_000_000_000, baseline / 1e6, repairing / 1e6);
            try (DaybookProcess audit = DaybookProcess.start(
                    directory.resolve("audit"), List.of("cluster", "audit", "--copies", "--metadata", uri))) {
                assertThat(audit.output()).isNotEmpty();
                assertThat(audit.exitCode()).as(audit.errors()).isZero();
            }
            assertThat(copied).isBetween((double) lost, 1.1 * lost);
            assertThat(repairing).isLessThanOrEqualTo(2 * baseline);
        } finally {
            for (DaybookProcess bookie : bookies) {
                bookie.kill();
            }
        }
    }

    private void start(String uri, int number) throws IOException {
        Path home = directory.resolve("b" + number);
        DaybookProcess bookie = DaybookProcess.bookie(
                home, uri, "bookie.id=b" + number, "bookie.repair.lost-after=%ds".formatted(LOST_AFTER.toSeconds()));
        bookies.add(bookie);
        admins.add(new AdminPort(bookie.awaitReady().replaceAll(".*admin=", ""), home.resolve("data")));
    }

    private LedgerWriter create(LedgerClient client) {
        LedgerWriter writer = client.create(LedgerOptions.DEFAULT).join();
        ledgers.add(writer.ledger());
        return writer;
    }

    private void fill(LedgerClient client) {
        LedgerWriter writer = create(client);
        CompletableFuture<?> last = CompletableFuture.completedFuture(null);
        for (int i = 0; i < LEDGER_ENTRIES; i++) {
            last = writer.append(Unpooled.wrappedBuffer(new byte[ENTRY_BYTES]));
            if (!writer.writable()) {
                last.join();
            }
        }
        last.join();
        writer.close().join();
    }

    private interface Condition {
        boolean holds() throws Exception;
    }

    private static Condition passed(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        return () -> System.nanoTime() - end >= 0;
    }

    private List<Long> writeUntil(LedgerClient client, Condition end) throws Exception {
        List<Long> taken = new ArrayList<>();
        do {
            taken.addAll(write(client, Duration.ofSeconds(1)));
            // Reading the metrics has a cost, so do it in every phase to keep the phases comparable.
            ledgersAwaitingRepair();
        } while (!end.holds());
        return taken;
    }

    /** Writes a ledger at a constant rate, without waiting for acknowledgements, and returns the append latencies. */
    private List<Long> write(LedgerClient client, Duration time) {
        LedgerWriter writer = create(client);
        long began = System.nanoTime();
        CompletableFuture<?> last = CompletableFuture.completedFuture(null);
        for (int tick = 1; tick <= time.dividedBy(TICK); tick++) {
            for (int i = 0; i < PER_TICK; i++) {
                long startNanos = System.nanoTime();
                last = writer.append(Unpooled.wrappedBuffer(new byte[ENTRY_BYTES]))
                        .whenComplete(
                                (entry, readFailure) -> recordLatency(System.nanoTime() - startNanos, readFailure));
            }
            new CompletableFuture<@Nullable Void>()
                    .completeOnTimeout(null, began + tick * TICK.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS)
                    .join();
        }
        last.join();
        writer.close().join();
        synchronized (this) {
            assertThat(failure).isNull();
            List<Long> taken = List.copyOf(latencies);
            latencies.clear();
            return taken;
        }
    }

    private synchronized void recordLatency(long nanos, @Nullable Throwable readFailure) {
        latencies.add(nanos);
        failure = readFailure == null ? failure : readFailure;
    }

    private static long p99(List<Long> latencies) {
        return latencies.stream().sorted().toList().get((int) (latencies.size() * 0.99));
    }

    /** Returns the number of entries on the lost bookie. Each bookie of an ensemble stores every entry. */
    private long entriesOf(LedgerClient client) {
        long entries = 0;
        for (LedgerId ledger : ledgers) {
            LedgerMetadata record = client.metadata(ledger).join();
            List<Fragment> fragments = record.fragments();
            for (int i = 0; i < fragments.size(); i++) {
                long end = i + 1 < fragments.size() ? fragments.get(i + 1).firstEntry() : record.lastEntry() + 1;
                if (fragments.get(i).bookies().contains(LOST)) {
                    entries += end - fragments.get(i).firstEntry();
                }
            }
        }
        return entries;
    }

    private double copied() throws Exception {
        double copied = 0;
        for (AdminPort admin : admins.subList(0, BOOKIES - 1)) {
            copied += admin.metric("daybook_repair_copied_entries_total(?:\\{.*})?");
        }
        return copied;
    }

    /** Returns the number of ledgers that wait for repair, according to the auditor's metric. */
    private double ledgersAwaitingRepair() throws Exception {
        double count = 0;
        for (AdminPort admin : admins.subList(0, BOOKIES - 1)) {
            count = Math.max(count, admin.metric("daybook_repair_marked_ledgers(?:\\{.*})?"));
        }
        return count;
    }
}
