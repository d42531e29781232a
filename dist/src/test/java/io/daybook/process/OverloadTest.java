package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Futures;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import io.netty.buffer.Unpooled;
import io.netty.util.ResourceLeakDetector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A bookie that is asked for twice what it can do, for {@code -Ddaybook.minutes}, one unless told, stays within its memory and fails nobody in a way that has no
 * name. Beside the appends, ledgers are taken over and read from the disk, so that all its caches are full.
 */
@Tag("benchmark")
@Timeout(value = 1, unit = TimeUnit.HOURS)
class OverloadTest {
    private static final Duration RUN = Duration.ofMinutes(Long.getLong("daybook.minutes", 1));
    private static final Duration TICK = Duration.ofMillis(10);
    // A ledger is deleted after this, so that the disk has room for the rest
    private static final Duration LEDGER = Duration.ofSeconds(20);
    private static final int CLIENTS = 6; // their windows alone are more than the bookie's memory
    private static final int ENTRY = 4 << 10;
    private static final int READ_BYTES = 1 << 20;
    private static final long UNLIMITED = Integer.MAX_VALUE; // appends a second: as many as the clients take
    private static final long BUDGET = 512L << 20; // for all of the process
    // Java as in a container of that size, but with all the caches of a larger one
    private static final String JAVA_OPTIONS = "-XX:MaxRAM=512m -XX:MaxDirectMemorySize=256m";

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final AtomicLong acknowledged = new AtomicLong();
    private final Map<String, AtomicLong> refusals = new ConcurrentHashMap<>(); // by their type
    private final List<Throwable> nameless = new ArrayList<>(); // guarded by itself
    private final AtomicLong read = new AtomicLong();
    private List<Scan> scans = List.of(); // of the ledgers of the round before

    @Test
    void staysWithinItsMemory() throws Exception {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE); // as in production: this is a measurement
        List<LedgerClient> clients = new ArrayList<>();
        List<LedgerWriter> writers = new ArrayList<>();
        try (EmbeddedBookies zooKeeper = EmbeddedBookies.start(0);
                DaybookProcess bookie = DaybookProcess.launchedBookie(
                        JAVA_OPTIONS,
                        directory.resolve("bookie"),
                        zooKeeper.uri().toString(),
                        "bookie.gc.wait=20s")) {
            bookie.awaitReady();
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(LedgerClients.connect(zooKeeper.uri().toString()).join());
                writers.add(create(clients.get(i)));
                // connects while its loop has time for that
                writers.get(i).append(Unpooled.wrappedBuffer(new byte[ENTRY])).join();
            }
            long sustained = load(clients, writers, UNLIMITED);
            assertThat(sustained).as("entries/s; refused: %s", refusals).isPositive();
            acknowledged.set(0);
            refusals.clear();

            // Its best round so far counts: the machine may have been busy during the first
            long began = System.nanoTime();
            while (System.nanoTime() - began < RUN.toNanos()) {
                sustained = Math.max(sustained, load(clients, writers, 2 * sustained));
                System.out.printf("%,d entries/s at best, %d MiB at most%n", sustained, residentMax(bookie) >> 20);
            }

            System.out.printf(
                    "%,d entries/s are sustained; asked for twice as many for %s, the bookie took %,d/s, gave %,d/s to readers and had at most %d MiB of memory; refused: %s%n",
                    sustained,
                    RUN,
                    rate(acknowledged.get(), began),
                    rate(read.get(), began),
                    residentMax(bookie) >> 20,
                    refusals);
            assertThat(bookie.process().isAlive()).isTrue();
            assertThat(nameless).isEmpty();
            assertThat(refusals)
                    .as("refusals, without which it was not overloaded")
                    .isNotEmpty();
            assertThat(read).as("entries read").hasPositiveValue();
            assertThat(residentMax(bookie)).isLessThan(BUDGET * 11 / 10);
        } finally {
            clients.forEach(LedgerClient::close);
        }
    }

    /** Asks for so many appends a second, whether they are answered or not, for the life of one ledger each; says how many a second were stored. */
    private long load(List<LedgerClient> clients, List<LedgerWriter> writers, long perSecond) {
        long began = System.nanoTime();
        long before = acknowledged.get();
        long asked = 0;
        for (long tick = 1; System.nanoTime() - began < LEDGER.toNanos(); tick++) {
            long due = perSecond * tick * TICK.toMillis() / 1_000;
            boolean full = false;
            while (asked < due && !full) {
                full = !append(writers.get((int) (asked++ % writers.size()))) && perSecond == UNLIMITED;
            }
            new CompletableFuture<@Nullable Void>()
                    .completeOnTimeout(null, began + tick * TICK.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS)
                    .join();
        }
        long stored = rate(acknowledged.get() - before, began);
        scans.forEach(Scan::end);
        scans = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            end(writers.get(i), clients.get((i + 1) % CLIENTS), i % 2 == 0);
            writers.set(i, create(clients.get(i)));
        }
        return stored;
    }

    private static long rate(long count, long sinceNanos) {
        return Math.round(count * 1e9 / (System.nanoTime() - sinceNanos));
    }

    /** The most it has had resident since it began, bytes. */
    private static long residentMax(DaybookProcess bookie) throws IOException {
        String status = Files.readString(Path.of("/proc/" + bookie.process().pid(), "status"));
        return Long.parseLong(status.replaceAll("(?s).*VmHWM:\\s*(\\d+) kB.*", "$1")) << 10;
    }

    /**
     * Has {@code other} take the ledger over and read it for a round, or else delete it. Waits for the writer's window to empty: this process has no memory for
     * those of several rounds.
     */
    private void end(LedgerWriter writer, LedgerClient other, boolean takenOver) {
        LedgerReader reader = takenOver ? outcome(other.openAndRecover(writer.ledger(), OpenOptions.DEFAULT)) : null;
        outcome(writer.close());
        if (reader != null) {
            scans.add(new Scan(other, reader));
        } else {
            delete(other, writer.ledger());
        }
    }

    private void delete(LedgerClient client, LedgerId ledger) {
        client.delete(ledger, OpenOptions.DEFAULT).whenComplete((deleted, failure) -> count(failure));
    }

    /** Null if it failed. */
    private <T extends @Nullable Object> @Nullable T outcome(CompletableFuture<T> call) {
        count(call.handle((value, failure) -> failure).join());
        return call.isCompletedExceptionally() ? null : call.join();
    }

    /** Reads a ledger from its first entry on, as fast as the bookie answers, until it ends or a read fails. */
    private final class Scan {
        private final LedgerClient client;
        private final LedgerReader reader;

        Scan(LedgerClient client, LedgerReader reader) {
            this.client = client;
            this.reader = reader;
            from(0);
        }

        private void from(long first) {
            if (first > reader.lastAddConfirmed()) {
                return;
            }
            reader.readBatch(first, Integer.MAX_VALUE, READ_BYTES).whenComplete((entries, failure) -> {
                count(failure);
                if (entries != null) {
                    entries.close();
                    read.addAndGet(entries.size());
                    from(first + entries.size());
                }
            });
        }

        void end() {
            reader.close();
            delete(client, reader.ledger());
        }
    }

    /** Whether the client took it. */
    private boolean append(LedgerWriter writer) {
        CompletableFuture<Long> append = writer.append(Unpooled.wrappedBuffer(new byte[ENTRY]));
        boolean taken = !append.isCompletedExceptionally();
        append.whenComplete((entry, failure) -> {
            if (failure == null) {
                acknowledged.incrementAndGet();
            } else {
                count(failure);
            }
        });
        return taken;
    }

    private void count(@Nullable Throwable failure) {
        if (failure != null && Futures.cause(failure) instanceof LedgerException typed) {
            refusals.computeIfAbsent(typed.getClass().getSimpleName(), type -> new AtomicLong())
                    .incrementAndGet();
        } else if (failure != null) {
            synchronized (nameless) {
                nameless.add(failure);
            }
        }
    }

    private static LedgerWriter create(LedgerClient client) {
        return client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1)))
                .join();
    }
}
