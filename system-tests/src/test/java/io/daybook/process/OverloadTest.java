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
import io.daybook.suite.NumberProperty;
import io.netty.buffer.Unpooled;
import io.netty.util.ResourceLeakDetector;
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
 * Offers a bookie twice the load that it can sustain, for {@code -Ddaybook.minutes} (default 1). Checks that the bookie
 * stays within its memory limit, and that every failure is a typed {@code LedgerException}.
 *
 * <p>In addition to the appends, ledgers are recovered and read from disk, so that all caches are full.
 */
@Tag("benchmark")
@Timeout(value = 1, unit = TimeUnit.HOURS)
class OverloadTest {
    private static final Duration RUN = Duration.ofMinutes(NumberProperty.asLong("daybook.minutes", 1));
    private static final Duration TICK = Duration.ofMillis(10);
    // Each ledger is written for this long and then deleted, so that the disk does not fill up.
    private static final Duration ROUND_DURATION = Duration.ofSeconds(20);
    // Together, the windows of these clients exceed the bookie's memory.
    private static final int CLIENTS = 6;
    private static final int ENTRY_BYTES = 4 << 10;
    private static final int READ_BYTES = 1 << 20;
    // A rate so high that appends are limited only by the clients' windows.
    private static final long UNLIMITED = Integer.MAX_VALUE;
    // The memory limit of the whole bookie process.
    private static final long MEMORY_LIMIT_BYTES = 512L << 20;
    // The JVM is sized as in a 512 MiB container, but the bookie's caches are as large as in a bigger container.
    private static final String JAVA_OPTIONS = "-XX:MaxRAM=512m -XX:MaxDirectMemorySize=256m";

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final AtomicLong acknowledged = new AtomicLong();
    // The number of failures by exception type.
    private final Map<String, AtomicLong> refusals = new ConcurrentHashMap<>();
    // The failures that are not a LedgerException. Guarded by itself.
    private final List<Throwable> untypedFailures = new ArrayList<>();
    private final AtomicLong read = new AtomicLong();
    // The readers of the previous round's ledgers.
    private List<Scan> scans = List.of();

    @Test
    void staysWithinItsMemory() throws Exception {
        // Use the cheap level of leak detection, because this test measures performance.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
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
                // Establish the connection now, before the client's loop is overloaded.
                writers.get(i)
                        .append(Unpooled.wrappedBuffer(new byte[ENTRY_BYTES]))
                        .join();
            }
            long sustained = load(clients, writers, UNLIMITED);
            assertThat(sustained).as("entries/s; refused: %s", refusals).isPositive();
            acknowledged.set(0);
            refusals.clear();

            // Use the best round so far as the sustained rate, because the machine may have been busy during the first.
            long began = System.nanoTime();
            while (System.nanoTime() - began < RUN.toNanos()) {
                sustained = Math.max(sustained, load(clients, writers, 2 * sustained));
                System.out.printf(
                        "%,d entries/s at best, %d MiB at most%n", sustained, bookie.residentBytesMax() >> 20);
            }

            System.out.printf(
                    "%,d entries/s are sustained; asked for twice as many for %s, the bookie took %,d/s, gave %,d/s to readers and had at most %d MiB of memory; refused: %s%n",
                    sustained,
                    RUN,
                    rate(acknowledged.get(), began),
                    rate(read.get(), began),
                    bookie.residentBytesMax() >> 20,
                    refusals);
            assertThat(bookie.process().isAlive()).isTrue();
            assertThat(untypedFailures).isEmpty();
            assertThat(refusals)
                    .as("rejected requests, which prove that the bookie was overloaded")
                    .isNotEmpty();
            assertThat(read).as("entries read").hasPositiveValue();
            assertThat(bookie.residentBytesMax()).isLessThan(MEMORY_LIMIT_BYTES * 11 / 10);
        } finally {
            clients.forEach(LedgerClient::close);
        }
    }

    /**
     * Runs one round: offers {@code perSecond} appends per second without waiting for acknowledgements, with one ledger
     * per client. Returns the acknowledged appends per second.
     */
    private long load(List<LedgerClient> clients, List<LedgerWriter> writers, long perSecond) {
        long began = System.nanoTime();
        long before = acknowledged.get();
        long offered = 0;
        for (long tick = 1; System.nanoTime() - began < ROUND_DURATION.toNanos(); tick++) {
            long due = perSecond * tick * TICK.toMillis() / 1_000;
            boolean full = false;
            while (offered < due && !full) {
                full = !append(writers.get((int) (offered++ % writers.size()))) && perSecond == UNLIMITED;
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

    /**
     * Ends a ledger's round. If {@code takenOver}, {@code other} recovers the ledger and reads it during the next
     * round; otherwise the ledger is deleted. Waits for the writer's window to empty, because this JVM does not have
     * enough memory for the windows of several rounds.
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

    /** Waits for {@code call} and returns its result. If the call fails, counts the failure and returns null. */
    private <T extends @Nullable Object> @Nullable T outcome(CompletableFuture<T> call) {
        count(call.handle((value, failure) -> failure).join());
        return call.isCompletedExceptionally() ? null : call.join();
    }

    /** Reads a ledger from its first entry as fast as possible, until the end or a failed read. */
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

    /** Starts an append, and returns whether the client accepted it. */
    private boolean append(LedgerWriter writer) {
        CompletableFuture<Long> append = writer.append(Unpooled.wrappedBuffer(new byte[ENTRY_BYTES]));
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
            synchronized (untypedFailures) {
                untypedFailures.add(failure);
            }
        }
    }

    private static LedgerWriter create(LedgerClient client) {
        return client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1)))
                .join();
    }
}
