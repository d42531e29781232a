package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.service.Appended;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamRef;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.writer.WriterConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Segments that start while one of three bookies is down. Default timeouts, simulated time. */
@Tag("process")
class DegradedSegmentTest {
    private static final LogRecord RECORD = LogRecord.of("record");
    private static final Duration SESSION_EXPIRY = Duration.ofSeconds(15);

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world, 1, true, WriterConfig.DEFAULT);
    private final SimNode clientNode = cluster.newNode("client");
    private final SimCluster.Client connection = world.await(cluster.connect(clientNode));
    private final Namespace client = connection.namespace();
    private final ClusterBookie missing = cluster.bookies().get(2);

    @BeforeEach
    void keepTwoBookies() {
        cluster.bookies().stream().skip(3).forEach(bookie -> bookie.node().kill());
        world.runFor(SESSION_EXPIRY);
        missing.node().kill();
        world.runFor(SESSION_EXPIRY);
        world.await(client.create("s"));
    }

    @Test
    void continuesTheStreamOfAFailedProxy() {
        cluster.proxies().forEach(each -> each.restartWithFailureTimeout(Duration.ofSeconds(2)));
        world.runFor(SESSION_EXPIRY);
        ClusterProxy owner = cluster.proxies().get(0);
        world.await(owner.streams().transfers().fetch("s"));
        promptly(appendAt(owner));

        owner.node().kill();
        world.runFor(Duration.ofSeconds(1));

        assertThat(promptly(appendAt(cluster.proxies().get(1))).result().firstOffset())
                .isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"returns", "returns empty", "is replaced"})
    void getsItsThirdCopiesWhenTheBookie(String outcome) {
        cluster.proxies().forEach(each -> each.node().kill());
        appendAsNewWriter();
        StreamWriter writer = appendAsNewWriter();
        world.runFor(Duration.ofMinutes(3));
        assertThat(cluster.ledgers()).as("an idle writer keeps its ledger").hasSize(2);

        ClusterBookie third = outcome.equals("is replaced") ? cluster.bookies().get(3) : missing;
        if (outcome.equals("returns empty")) {
            third.wipe();
        }
        third.node().restart();
        for (int minute = 0; minute < 12; minute++) {
            promptly(writer.append(RECORD));
            world.runFor(Duration.ofMinutes(1));
        }

        for (long ledger : cluster.ledgers().keySet()) {
            assertThat(third.flushedEntries(ledger))
                    .as("ledger %d", ledger)
                    .isEqualTo(cluster.bookies().get(0).flushedEntries(ledger));
        }
        cluster.bookies().get(0).node().kill();
        assertThat(promptly(writer.append(RECORD)).firstOffset()).isEqualTo(14);
    }

    @Test
    void keepsEveryRecordIfEachWriterLacksAnotherBookie() {
        for (int round = 0; round < 6; round++) {
            assertThat(appendAsNewWriter().assignedTail()).isEqualTo(round + 1);
            cluster.bookies().get(round % 3).node().crash();
            cluster.bookies().get((round + 2) % 3).node().restart();
            world.runFor(SESSION_EXPIRY);
        }
    }

    @ParameterizedTest
    @CsvSource({"3, 2, 2", "4, 3, 3"})
    void shrinksAStripedEnsemble(int ensemble, int writeQuorum, int shrunk) {
        world.await(client.configure(
                "s",
                config -> config.toBuilder()
                        .replication(new Replication(ensemble, writeQuorum, 2))
                        .build()));

        appendAsNewWriter();

        assertThat(cluster.ledgers().values())
                .map(LedgerMetadata::replication)
                .containsExactly(new Replication(shrunk, writeQuorum, 2));
    }

    @ParameterizedTest
    @CsvSource({
        "crashes, false",
        "crashes, true",
        "hangs, false",
        "hangs, true",
        "is unreachable, false",
        "is unreachable, true"
    })
    void continuesAnOpenStripedSegmentWhenABookie(String fault, boolean takeover) {
        cluster.proxies().forEach(each -> each.node().kill());
        missing.node().restart();
        world.runFor(SESSION_EXPIRY);
        world.await(client.configure("s", config -> config.withReplication(new Replication(3, 2, 2))));
        StreamWriter writer = appendAsNewWriter();

        switch (fault) {
            case "crashes" -> missing.node().kill();
            case "hangs" -> missing.node().pause(Duration.ofHours(1));
            default -> world.network().cutBoth(clientNode.name(), missing.node().name());
        }

        if (takeover) {
            writer = within(SESSION_EXPIRY, client.openWriter("s", WriterOptions.takingOver()));
        }
        List<LogRecord> records = IntStream.range(0, 20)
                .mapToObj(i -> LogRecord.of(i + "large enough for its own entry".repeat(5_000)))
                .toList();
        records.stream().map(writer::append).toList().forEach(append -> within(SESSION_EXPIRY, append));
        world.await(writer.close());

        assertThat(cluster.ledgers().values())
                .map(LedgerMetadata::replication)
                .endsWith(new Replication(2, 2, 2))
                .hasSizeLessThanOrEqualTo(3);
        assertThat(readAfterFirst()).isEqualTo(records);

        missing.node().kill();
        cluster.bookies().get(3).node().restart();
        world.runFor(Duration.ofMinutes(30));
        cluster.bookies().get(0).node().kill();
        assertThat(readAfterFirst()).as("after the repair").isEqualTo(records);
    }

    @ParameterizedTest
    @CsvSource({"4, 3", "3, 2"})
    void keepsAllHealthyBookiesWhenItLeavesOutRegisteredOnes(int ensemble, int writeQuorum) {
        List<ClusterBookie> failing = cluster.bookies().subList(2, 4);
        failing.forEach(bookie -> bookie.node().restart());
        world.runFor(SESSION_EXPIRY);
        failing.forEach(bookie -> bookie.node().kill());
        world.await(client.configure("s", config -> config.withReplication(new Replication(4, 4, 2))));
        appendAsNewWriter();
        world.runFor(Duration.ofSeconds(1));
        LedgerOptions striped = LedgerOptions.DEFAULT.withReplication(new Replication(ensemble, writeQuorum, 2));

        for (int i = 0; i < 10; i++) {
            assertThat(world.await(connection.ledgers().createWithAckQuorum(striped))
                            .metadata()
                            .lastFragment()
                            .bookies())
                    .hasSize(writeQuorum)
                    .contains(
                            cluster.bookies().get(0).id(),
                            cluster.bookies().get(1).id());
        }
        assertThat(world.await(connection.ledgers().canCreate(striped.replication())))
                .as("another owner would not know of the failures")
                .isFalse();
    }

    @Test
    void keepsAStripedSegmentRecoverableWithManyBatchesInFlight() {
        missing.node().restart();
        world.runFor(SESSION_EXPIRY);
        world.await(client.configure("s", config -> config.withReplication(new Replication(3, 2, 2))));
        StreamWriter writer = openEagerWriter();
        missing.node().pause(Duration.ofHours(1));

        appendManyBatches(writer).forEach(append -> within(Duration.ofMinutes(1), append));
    }

    @Test
    void keepsAStripedSegmentRecoverableWithTheBatchesOfAFailedOne() {
        missing.node().restart();
        world.runFor(SESSION_EXPIRY);
        StreamWriter writer = openEagerWriter();
        LedgerId first = new LedgerId(cluster.ledgers().firstKey());
        cluster.bookies()
                .forEach(bookie -> world.network().cut("other", bookie.node().name()));
        List<CompletableFuture<?>> appends = appendManyBatches(writer);
        world.await(client.configure("s", config -> config.withReplication(new Replication(3, 2, 2))));
        world.await(connection.ledgers().openAndRecover(first, OpenOptions.DEFAULT))
                .close();

        missing.node().pause(Duration.ofHours(1));
        world.network().healAll();

        appends.forEach(append -> within(Duration.ofMinutes(1), append));
    }

    private StreamWriter openEagerWriter() {
        WriterConfig eager = WriterConfig.builder()
                .targetBatchSize(DataSize.kibibytes(1))
                .inflightBatchesMin(1_000)
                .inflightBatchesMax(1_000)
                .build();
        Namespace other = world.await(cluster.connect(
                        cluster.newNode("other"), cluster.namespaceConfig().withWriter(eager)))
                .namespace();
        StreamWriter writer = promptly(other.openWriter("s"));
        promptly(writer.append(RECORD));
        return writer;
    }

    private List<CompletableFuture<?>> appendManyBatches(StreamWriter writer) {
        List<CompletableFuture<?>> appends = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            appends.add(writer.append(LogRecord.of(new byte[1024])));
            world.runFor(Duration.ofMillis(1));
        }
        return appends;
    }

    private List<LogRecord> readAfterFirst() {
        long tail = world.await(client.describe("s")).tail();
        List<LogRecord> records = new ArrayList<>();
        try (StreamReader reader = world.await(client.openReader("s", StartPosition.offset(1)))) {
            while (reader.offset() < tail) {
                within(SESSION_EXPIRY, reader.next()).forEach(read -> records.add(read.content()));
            }
        }
        return records;
    }

    @ParameterizedTest
    @CsvSource({"3, 3, 3", "3, 3, 1", "20, 3, 2"})
    void needsQuorumsForAppendsAndRecoveryAndAClusterThatIsLargeEnough(int ensemble, int writeQuorum, int ackQuorum) {
        Replication replication = new Replication(ensemble, writeQuorum, ackQuorum);

        assertThat(world.await(connection.ledgers().canCreate(replication))).isFalse();
        assertThatThrownBy(() -> world.await(
                        connection.ledgers().createWithAckQuorum(LedgerOptions.DEFAULT.withReplication(replication))))
                .isInstanceOf(LedgerException.NotEnoughBookies.class);
    }

    @Test
    void rollsWithoutFillingAReadOnlyBookie() {
        setReadOnly(true);
        missing.node().restart();
        world.runFor(SESSION_EXPIRY);
        StreamWriter writer = appendAsNewWriter();
        long first = cluster.ledgers().firstKey();
        promptly(writer.roll());
        promptly(writer.append(RECORD));
        world.runFor(Duration.ofMinutes(2));
        assertThat(missing.flushedLedgers()).isEmpty();

        setReadOnly(false);
        world.runFor(Duration.ofMinutes(2));
        assertThat(missing.flushedEntries(first))
                .isNotEmpty()
                .isEqualTo(cluster.bookies().get(0).flushedEntries(first));
    }

    @Test
    void expectsTheBookieThatHasLeftLast() {
        ClusterBookie last = cluster.bookies().get(4);
        last.node().restart();
        world.runFor(SESSION_EXPIRY);
        last.node().kill();
        world.runFor(SESSION_EXPIRY);

        LedgerWriter writer = world.await(connection.ledgers().createWithAckQuorum(LedgerOptions.DEFAULT));
        assertThat(writer.metadata().lastFragment().bookies()).contains(last.id());
    }

    @Test
    void doesNotApplyToOtherLedgers() {
        assertThatThrownBy(() -> world.await(connection.ledgers().create(LedgerOptions.DEFAULT)))
                .isInstanceOf(LedgerException.NotEnoughBookies.class);
    }

    private void setReadOnly(boolean readOnly) {
        world.await(new OperatorCommandStore(connection.store(), cluster.layout())
                .update(missing.id(), commands -> commands.withReadOnly(readOnly), connection.loop()));
    }

    private StreamWriter appendAsNewWriter() {
        StreamWriter writer = promptly(client.openWriter("s", WriterOptions.takingOver()));
        promptly(writer.append(RECORD));
        return writer;
    }

    private static CompletableFuture<Appended> appendAt(ClusterProxy proxy) {
        return proxy.service()
                .writes()
                .append(Caller.unrestricted("client"), StreamRef.named("s"), List.of(RECORD), AppendOptions.DEFAULT);
    }

    private <T> T promptly(CompletableFuture<T> result) {
        return within(Duration.ofSeconds(2), result);
    }

    private <T> T within(Duration limit, CompletableFuture<T> result) {
        assertThat(world.runUntil(result::isDone, limit))
                .as("completes in time")
                .isTrue();
        return world.await(result);
    }
}
