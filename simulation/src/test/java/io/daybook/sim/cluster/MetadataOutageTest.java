package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests a stream during a metadata outage with complete bookies, which look up ledgers in the metadata. */
class MetadataOutageTest {
    private static final StreamConfig SMALL_SEGMENTS =
            StreamConfig.DEFAULT.withCodec(Codec.NONE).withSegmentSizeMax(DataSize.kibibytes(64));
    private static final int RECORD_BYTES = 4_000;

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world);
    private final Namespace namespace =
            world.await(cluster.connect(cluster.newNode("writer"))).namespace();

    @Test
    void appendsContinueInTheSegmentThatWasPreparedBeforeTheOutage() {
        world.await(namespace.create("s", SMALL_SEGMENTS));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        while (world.await(namespace.describe("s")).segments().size() < 2) {
            append(writer);
        }
        assertThat(world.await(namespace.describe("s")).segments().get(1).state())
                .isEqualTo("NEXT");
        world.metadata().outage(true);

        // These records are more than one segment holds.
        for (int i = 0; i < 20; i++) {
            append(writer);
        }
    }

    @Test
    void rollsToASegmentOnFailedBookiesOnlyAfterTheOutage() {
        world.await(namespace.create("s", SMALL_SEGMENTS.withReplication(new Replication(2, 2, 2))));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer);
        List<BookieId> current =
                cluster.ledgers().values().iterator().next().lastFragment().bookies();
        while (world.await(namespace.describe("s")).segments().size() < 2) {
            append(writer);
        }
        BookieId onlyInSuccessor = cluster.ledgers().values().stream()
                .flatMap(ledger -> ledger.lastFragment().bookies().stream())
                .filter(bookie -> !current.contains(bookie))
                .findFirst()
                .orElseThrow();
        world.metadata().outage(true);
        world.runFor(world.metadata().sessionTimeout().dividedBy(3));
        cluster.bookie(onlyInSuccessor).node().kill();

        for (int i = 0; i < 20; i++) {
            append(writer);
        }

        world.metadata().outage(false);
        world.runFor(Duration.ofSeconds(10));
        append(writer);
        assertThat(world.await(namespace.describe("s")).segments().get(0).state())
                .isEqualTo("CLOSED");
    }

    @Test
    void repeatsTheRollOfAnIdleSegmentUntilALedgerCanBeCreated() {
        LogStream stream = world.await(namespace.create("s"));
        append(world.await(namespace.openWriter("s")));
        List<BookieId> ensemble =
                cluster.ledgers().values().iterator().next().fragments().get(0).bookies();
        SimNode spare = cluster.bookies().stream()
                .filter(bookie -> !ensemble.contains(bookie.id()))
                .findFirst()
                .orElseThrow()
                .node();
        spare.kill();
        world.runFor(Duration.ofSeconds(30));
        world.await(stream.configure(config -> config.withReplication(new Replication(5, 3, 2))));
        world.runFor(Duration.ofSeconds(30));

        spare.restart();
        world.runFor(Duration.ofMinutes(1));

        assertThat(world.await(namespace.describe("s")).segments().get(0).state())
                .isEqualTo("CLOSED");
    }

    @Test
    void replacesAFailedBookieThatReturnsReadOnlyToAnIdleWriter() {
        world.await(namespace.create("s"));
        append(world.await(namespace.openWriter("s")));
        List<BookieId> ensemble =
                cluster.ledgers().values().iterator().next().lastFragment().bookies();
        BookieId leaving = ensemble.get(0);
        SimNode operator = cluster.newNode("operator");
        List<ClusterBookie> stopped = cluster.bookies().stream()
                .filter(bookie -> bookie.id().equals(leaving) || !ensemble.contains(bookie.id()))
                .toList();
        stopped.forEach(bookie -> bookie.node().kill());
        world.runFor(Duration.ofSeconds(28));
        world.await(new OperatorCommandStore(operator.metaStore(), cluster.layout())
                .update(leaving, commands -> commands.withReadOnly(true), operator.loop("tool")));

        stopped.stream()
                .sorted(Comparator.comparing(bookie -> bookie.id().equals(leaving)))
                .forEach(bookie -> bookie.node().restart());
        world.runFor(Duration.ofMinutes(1));

        assertThat(cluster.ledgers().values())
                .filteredOn(ledger -> !ledger.closed())
                .isNotEmpty()
                .allSatisfy(
                        ledger -> assertThat(ledger.lastFragment().bookies()).doesNotContain(leaving));
    }

    private void append(StreamWriter writer) {
        CompletableFuture<AppendResult> appended = writer.append(LogRecord.of(new byte[RECORD_BYTES]));
        world.runFor(Duration.ofMillis(200));
        assertThat(appended).isCompleted();
    }
}
