package io.daybook.ledger.read;

import static io.daybook.ledger.client.ClientWorld.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.ConfigTree;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.ClientWorld;
import io.daybook.ledger.client.FakeBookies;
import io.daybook.ledger.session.ReplicaSelector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests reads that return several entries per response, including those of striped ledgers, and faulty responses. */
final class RangeReaderTest {
    private static final String STRIDED = "durable-fence,striped-batch-read";
    private static final Duration HEDGE_DELAY = ClientConfig.DEFAULT.hedgeDelay();
    // The reader checks for slow responses twice per hedge delay.
    private static final Duration HEDGE_DELAY_ABOUT =
            HEDGE_DELAY.multipliedBy(7).dividedBy(4);

    private final ClientWorld cluster = new ClientWorld(5, 0);

    @AfterEach
    void noResponseBufferLeaks() {
        // The shared empty buffer always has a reference count of 1.
        cluster.bookies
                .fakes
                .values()
                .forEach(fake -> assertThat(fake.lastRecords.refCnt()).isEqualTo(fake.stridedReads == 0 ? 1 : 0));
    }

    @ParameterizedTest
    @CsvSource({"1,1,1", "3,3,2", "3,2,2", "4,2,2", "5,3,2", "4,3,3", "5,4,2"})
    void readsEveryReplicationWithFewRequests(int ensemble, int writeQuorum, int ackQuorum) {
        LedgerReader reader = reader(ensemble, new Replication(ensemble, writeQuorum, ackQuorum), 3000);

        assertThat(texts(await(reader.read(7, 2999)))).isEqualTo(expected(7, 2999));
        assertThat(texts(await(reader.readBatch(100, 50, 1 << 20)))).isEqualTo(expected(100, 149));
        assertThat(texts(await(reader.read(42, 42)))).isEqualTo(expected(42, 42));

        assertThat(total(fake -> fake.stridedReads)).isBetween(1, 4 * ensemble);
        // Single reads are used only for the one-entry range and for opening the ledger.
        assertThat(total(fake -> fake.reads)).isLessThanOrEqualTo(1 + writeQuorum);
        assertThat(total(fake -> fake.batchReads)).isZero();
    }

    @Test
    void readsStripedLedgerEntryByEntryFromBookKeeper() {
        cluster.register("b1", STRIDED);
        cluster.register("b2", STRIDED);
        cluster.register("b3", "");
        LedgerReader reader = reader(0, new Replication(3, 2, 2), 60);

        assertThat(texts(await(reader.read(0, 59)))).isEqualTo(expected(0, 59));

        assertThat(total(fake -> fake.stridedReads)).isZero();
        assertThat(total(fake -> fake.reads)).isGreaterThanOrEqualTo(60);
    }

    @Test
    void readsUnstripedLedgerInBatchesFromBookKeeper() {
        cluster.register("b1", STRIDED);
        cluster.register("b2", "");
        cluster.register("b3", "");
        LedgerReader reader = reader(0, new Replication(3, 3, 2), 3000);

        assertThat(texts(await(reader.read(0, 2999)))).isEqualTo(expected(0, 2999));
        cluster.bookies.fake("b2").down = true;
        cluster.bookies.fake("b3").down = true;
        assertThat(texts(await(reader.read(0, 2999)))).isEqualTo(expected(0, 2999));

        assertThat(cluster.bookies.fake("b2").batchReads + cluster.bookies.fake("b3").batchReads)
                .isPositive();
        assertThat(cluster.bookies.fake("b1").stridedReads).isPositive();
        assertThat(cluster.bookies.fake("b1").batchReads).isZero();
    }

    @Test
    void readsCorruptEntryOfRangeFromAnotherReplica() {
        LedgerReader reader = reader(3, new Replication(3, 3, 2), 200);
        for (String bookie : List.of("b1", "b2")) {
            cluster.bookies.fake(bookie).damage(reader.ledger().value(), 90);
        }

        assertThat(texts(await(reader.read(0, 199)))).isEqualTo(expected(0, 199));
    }

    @Test
    void endsStripedBatchBeforeLostEntry() {
        LedgerReader reader = reader(3, new Replication(3, 2, 2), 20);
        cluster.bookies
                .fakes
                .values()
                .forEach(fake -> fake.forget(reader.ledger().value(), 9));

        assertThat(texts(await(reader.readBatch(0, 20, 1 << 20)))).isEqualTo(expected(0, 8));
        assertThatThrownBy(() -> await(reader.readBatch(9, 11, 1 << 20))).isInstanceOf(LedgerException.DataLost.class);
    }

    /** The simulator fails the test if an exception reaches a loop. */
    @Test
    void closesOnlyAffectedReaderOnUnexpectedException() {
        LedgerReader reader = reader(3, new Replication(3, 3, 2), 20);
        cluster.world.tolerate(IllegalStateException.class::isInstance);
        cluster.bookies.fakes.values().forEach(fake -> fake.silent = true);
        CompletableFuture<LedgerEntries> read = reader.read(0, 0);
        cluster.world.runFor(Duration.ofMillis(1));

        // The exception is thrown in the timer that sends the speculative read.
        cluster.bookies.callsThrow = true;

        assertThatThrownBy(() -> await(read))
                .isInstanceOf(LedgerException.ProtocolBroken.class)
                .hasMessageContaining("internal error");
    }

    @Test
    void doesNotReportEntryWithOnlyCorruptCopiesAsAbsent() {
        LedgerReader reader = reader(3, new Replication(3, 2, 2), 200);
        for (String bookie : List.of("b1", "b2", "b3")) {
            var entries = cluster.bookies.fake(bookie).ledger(reader.ledger().value()).entries;
            if (entries.containsKey(90L)) {
                cluster.bookies.fake(bookie).damage(reader.ledger().value(), 90);
            }
        }

        assertThatThrownBy(() -> await(reader.read(0, 199)))
                .isInstanceOf(LedgerException.DataLost.class)
                .hasMessageContaining("entry 90 ")
                .hasMessageContaining("2 with a damaged copy");
    }

    @Test
    void discardsOnlyLastEntryOfTruncatedResponse() {
        LedgerReader reader = reader(3, new Replication(3, 3, 2), 200);
        cluster.bookies.fake("b1").truncateResponsesBy = 3;
        cluster.bookies.fake("b2").truncateResponsesBy = 25;

        assertThat(texts(await(reader.read(0, 199)))).isEqualTo(expected(0, 199));
    }

    @Test
    void readsMissingEntriesFromAnotherBookie() {
        LedgerReader reader = reader(3, new Replication(3, 2, 2), 200);
        for (long entry = 20; entry < 40; entry++) {
            cluster.bookies.fake("b1").forget(reader.ledger().value(), entry);
        }

        assertThat(texts(await(reader.read(0, 199)))).isEqualTo(expected(0, 199));
    }

    @Test
    void entriesAboveTheResponseLimitAreReadOneByOne() {
        cluster.register("b1", STRIDED);
        LedgerClient client = cluster.client("c");
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1))));
        String large = "x".repeat(3 << 20);
        for (int i = 0; i < 5; i++) {
            await(writer.append(ClientWorld.payload(large + i)));
        }
        await(writer.close());
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));

        List<String> texts = texts(await(reader.read(0, 4)));

        assertThat(texts).extracting(text -> text.substring(large.length())).containsExactly("0", "1", "2", "3", "4");
    }

    @Test
    void readsOfMissingEntriesShareMetadataRefreshes() {
        for (int i = 1; i <= 3; i++) {
            cluster.register("b" + i, "");
        }
        LedgerClient client = cluster.client("c");
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT.withReplication(new Replication(3, 2, 2))));
        cluster.fill(writer, 10);
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        long before = ClientWorld.metadataReads(client);

        assertThat(texts(await(reader.readUnconfirmed(0, 999)))).isEqualTo(expected(0, 9));

        assertThat(ClientWorld.metadataReads(client) - before).isLessThan(10);
    }

    @Test
    void releasesEntriesOfCancelledRead() {
        LedgerReader reader = reader(3, new Replication(3, 2, 2), 200);
        cluster.bookies.fake("b2").latencyNanos *= 10;
        cluster.bookies.fake("b3").latencyNanos *= 20;
        var range = reader.read(0, 199);
        cluster.world.runUntil(() -> total(fake -> fake.stridedReads) > 0, Duration.ofSeconds(1));
        // By now the reader has received these entries.
        cluster.world.runFor(Duration.ofNanos(100_000));
        assertThat(range).isNotDone();

        range.cancel(true);

        cluster.world.runFor(Duration.ofSeconds(1));
        assertThat(total(fake -> fake.stridedReads)).isGreaterThan(1);
        assertThat(total(fake -> fake.lastRecords.refCnt() * fake.stridedReads)).isZero();
    }

    @Test
    void hedgesReadLongBeforeReadTimeout() {
        LedgerReader reader = reader(3, new Replication(3, 3, 2), 200);
        for (int i = 0; i < 100; i++) {
            // Warm up the latency histogram.
            texts(await(reader.read(0, 199)));
        }
        cluster.bookies.fakes.values().forEach(fake -> fake.silent = true);
        cluster.bookies.fake("b2").silent = false;
        long before = cluster.world.now();

        assertThat(texts(await(reader.read(0, 199)))).isEqualTo(expected(0, 199));

        assertThat(cluster.world.now() - before)
                .isLessThan(Duration.ofMillis(20).toNanos());
    }

    @Test
    void triesUnresponsiveBookieLastAfterOneSlowRead() {
        LedgerReader reader = reader(3, new Replication(3, 3, 2), 3000);
        FakeBookies.Fake hung = preferred(reader);
        hung.silent = true;
        int before = hung.calls;

        // These are too few reads to estimate the usual latency.
        Duration longest = scan(reader, 60);

        assertThat(longest).isBetween(HEDGE_DELAY, HEDGE_DELAY_ABOUT);
        assertThat(hung.calls - before).isEqualTo(1);
    }

    @Test
    void hedgesAfterMaximumDelayWhenBudgetIsExhausted() {
        LedgerReader reader = reader(3, new Replication(3, 3, 2), 3000);
        FakeBookies.Fake hung = preferred(reader);
        // Warm up the latency histogram.
        scan(reader, 100);
        hung.silent = true;
        int before = hung.calls;

        Duration longest = scan(reader, 200);

        assertThat(longest).isBetween(HEDGE_DELAY, HEDGE_DELAY_ABOUT);
        assertThat(hung.calls - before).isBetween(ReplicaSelector.BURST, ReplicaSelector.BURST + 1);
    }

    @Test
    void marksTimedOutBookieAsSlowEvenIfAnotherResponded() {
        LedgerReader reader = reader(3, new Replication(3, 3, 2), 3000);
        FakeBookies.Fake hung = preferred(reader);
        scan(reader, 100);
        hung.silent = true;
        int before = hung.calls;
        assertThat(scan(reader, 1)).isLessThan(HEDGE_DELAY);

        cluster.world.runFor(ClientConfig.DEFAULT.readTimeout().plusSeconds(1));
        scan(reader, 10);

        assertThat(hung.calls - before).isEqualTo(1);
    }

    @Test
    void noResponseExceedsTheClientsFrameSizeLimit() {
        for (int i = 1; i <= 3; i++) {
            cluster.register("b" + i, STRIDED);
        }
        ConfigTree tree = ConfigTree.builder("f")
                .value("client.frame-size-max", "1MiB", 1)
                .build();
        ClientConfig config = ClientConfig.from(tree.section("client"));
        LedgerClient client = cluster.client("c", config);
        // The entries are larger than the reader's initial estimate.
        LedgerReader reader = written(client, new Replication(3, 3, 2), 3000, "entry ".repeat(333));

        assertThat(texts(await(reader.read(0, 2999)))).hasSize(3000);

        assertThat(cluster.bookies.fakes.values())
                .allSatisfy(fake -> assertThat(fake.largestResponse).isLessThanOrEqualTo(config.payloadBytesMax()));
        assertThat(total(fake -> fake.stridedReads)).isBetween(6, 20);
    }

    // ---- helpers

    /** Returns the bookie that is tried first for all entries of a short ledger. */
    private FakeBookies.Fake preferred(LedgerReader reader) {
        texts(await(reader.read(0, 9)));
        List<FakeBookies.Fake> asked = cluster.bookies.fakes.values().stream()
                .filter(fake -> fake.stridedReads > 0)
                .toList();
        assertThat(asked).hasSize(1);
        return asked.get(0);
    }

    /** Reads {@code ranges} ranges in sequence, and returns the duration of the slowest read. */
    private Duration scan(LedgerReader reader, int ranges) {
        long longest = 0;
        for (int range = 0; range < ranges; range++) {
            long before = cluster.world.now();
            assertThat(texts(await(reader.read(range * 10, range * 10 + 9))))
                    .isEqualTo(expected(range * 10, range * 10 + 9));
            longest = Math.max(longest, cluster.world.now() - before);
        }
        return Duration.ofNanos(longest);
    }

    private LedgerReader reader(int newBookies, Replication replication, int entries) {
        for (int i = 1; i <= newBookies; i++) {
            cluster.register("b" + i, STRIDED);
        }
        return written(cluster.client("c"), replication, entries, "entry ");
    }

    private LedgerReader written(LedgerClient client, Replication replication, int entries, String text) {
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT.withReplication(replication)));
        List<CompletableFuture<Long>> appended = new ArrayList<>();
        for (int i = 0; i < entries; i++) {
            appended.add(writer.append(ClientWorld.payload(text + i)));
        }
        appended.forEach(this::await);
        await(writer.close());
        return await(client.open(writer.ledger(), OpenOptions.DEFAULT));
    }

    private int total(java.util.function.ToIntFunction<FakeBookies.Fake> count) {
        return cluster.bookies.fakes.values().stream().mapToInt(count).sum();
    }

    private <T> T await(CompletableFuture<T> future) {
        return cluster.world.await(future);
    }

    private static List<String> expected(int first, int last) {
        List<String> texts = new ArrayList<>();
        for (int i = first; i <= last; i++) {
            texts.add("entry " + i);
        }
        return texts;
    }
}
