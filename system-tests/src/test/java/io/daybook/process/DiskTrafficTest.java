package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.benchmarks.load.ProcessStats;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.suite.NumberProperty;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures a bookie's write amplification while ledgers are created and deleted. Each test runs for
 * {@code -Ddaybook.minutes} (default 3), and garbage collection runs six times in that period.
 */
@Tag("benchmark")
@Timeout(value = 2, unit = TimeUnit.HOURS)
class DiskTrafficTest {
    private static final Duration RUN = Duration.ofMinutes(NumberProperty.asLong("daybook.minutes", 3));
    private static final Duration LEDGER_DURATION = Duration.ofSeconds(5);
    private static final Duration TICK = Duration.ofMillis(250);
    private static final int ENTRY_BYTES = 64 << 10;

    /** The size of the first four journal files. They are filled with zeros once, which would dominate a short run. */
    private static final long PREALLOCATED_BYTES_MAX = 4 * (64 << 20);

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    /** Each byte is written to the journal, and at most once to an entry log. Compaction moves the live data. */
    @Test
    void amplificationIsLowWhenNineOfTenLedgersAreDeleted() throws Exception {
        assertThat(measureWriteAmplification(
                        8, 10, (int) (RUN.dividedBy(12).toSeconds() / LEDGER_DURATION.toSeconds()), 0))
                .isLessThanOrEqualTo(2.3);
    }

    /** Entries that are deleted before the write cache is flushed are written only to the journal. */
    @Test
    void shortLivedLedgersAreWrittenOnlyToTheJournal() throws Exception {
        assertThat(measureWriteAmplification(2, Integer.MAX_VALUE, 1, PREALLOCATED_BYTES_MAX))
                .isBetween(0.9, 1.3);
    }

    /**
     * Returns the bytes written to disk per byte appended.
     *
     * @param rate the append rate in MiB per second
     * @param keepEvery one in this many ledgers is never deleted
     * @param deleteAfter the number of ledgers that are written before an earlier one is deleted
     * @param preallocatedMax the journal size up to which its growth is not counted
     */
    private double measureWriteAmplification(int rate, int keepEvery, int deleteAfter, long preallocatedMax)
            throws Exception {
        try (EmbeddedBookies zooKeeper = EmbeddedBookies.start(0);
                DaybookProcess bookie = DaybookProcess.bookie(
                        directory.resolve("bookie"),
                        zooKeeper.uri().toString(),
                        "bookie.storage.write-cache=160MiB",
                        "bookie.gc.wait=%ds".formatted(RUN.toSeconds() / 6));
                LedgerClient client =
                        LedgerClients.connect(zooKeeper.uri().toString()).join()) {
            bookie.awaitReady();
            long before = written(bookie);
            long journalBefore = journalBytes();
            long appended = 0;
            Deque<LedgerId> toDelete = new ArrayDeque<>();
            long ledgers = RUN.toSeconds() / LEDGER_DURATION.toSeconds();
            for (long i = 0; i < ledgers; i++) {
                LedgerWriter writer = client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1)))
                        .join();
                if (toDelete.size() >= deleteAfter) {
                    client.delete(toDelete.remove(), OpenOptions.DEFAULT).join();
                }
                appended += write(writer, rate);
                if (i % keepEvery != 0) {
                    toDelete.add(writer.ledger());
                }
            }
            if (preallocatedMax > 0) {
                assertThat(journalFileSizes())
                        .as("journal files under light load")
                        .allMatch(size -> size <= 64 << 20);
            }
            long preallocated = Math.max(0, Math.min(journalBytes(), preallocatedMax) - journalBefore);
            double amplification = (double) (written(bookie) - before - preallocated) / appended;
            System.out.printf(
                    "%,d MiB appended to %d ledgers, one of %d kept: %.2f bytes written for each, not counting %,d MiB of preallocation%n",
                    appended >> 20, ledgers, keepEvery, amplification, preallocated >> 20);
            return amplification;
        }
    }

    private long journalBytes() throws IOException {
        return journalFileSizes().stream().mapToLong(Long::longValue).sum();
    }

    private List<Long> journalFileSizes() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("bookie/journal"))) {
            return files.map(file -> file.toFile().length()).toList();
        }
    }

    private static long written(DaybookProcess bookie) {
        return Objects.requireNonNull(ProcessStats.of(List.of(bookie.process().pid())))
                .diskWritten();
    }

    /** Fills a ledger at a constant rate, closes it, and returns the number of bytes appended. */
    private static long write(LedgerWriter writer, int rate) {
        long bytes = 0;
        long due = System.nanoTime();
        for (long tick = 0; tick < LEDGER_DURATION.dividedBy(TICK); tick++) {
            List<CompletableFuture<?>> appends = new ArrayList<>();
            for (long wanted = (rate << 20) * TICK.toMillis() / 1_000; wanted > 0; wanted -= ENTRY_BYTES) {
                appends.add(writer.append(Unpooled.wrappedBuffer(new byte[ENTRY_BYTES])));
                bytes += ENTRY_BYTES;
            }
            appends.forEach(CompletableFuture::join);
            due += TICK.toNanos();
            new CompletableFuture<@Nullable Void>()
                    .completeOnTimeout(null, due - System.nanoTime(), TimeUnit.NANOSECONDS)
                    .join();
        }
        writer.close().join();
        return bytes;
    }
}
