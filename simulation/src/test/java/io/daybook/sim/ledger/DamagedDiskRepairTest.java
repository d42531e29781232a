package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.ConfigTree;
import io.daybook.base.exec.Loops;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.repair.CopyAudit;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieLoops;
import io.daybook.bookie.server.BookieSeams;
import io.daybook.bookie.server.BookieServer;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.repair.BookieStateStore;
import io.daybook.ledger.metadata.repair.CopyRisks;
import io.daybook.ledger.metadata.repair.ScrubState;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests repair with two full bookie servers whose simulated disks are wiped or damaged. */
final class DamagedDiskRepairTest {
    private static final Duration SHORT_WAIT = Duration.ofSeconds(30);
    private static final Duration LOST_AFTER = Duration.ofDays(1);
    private static final Replication TWO_COPIES = new Replication(2, 2, 2);
    private static final Path DIRECTORY = Path.of("/bookie");
    private static final BookieId D1 = new BookieId("d1");
    private static final BookieId D2 = new BookieId("d2");

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
    private final RepairTestCluster cluster = new RepairTestCluster(0);
    private final SimWorld world = cluster.world;
    private final SimNode operator = world.node("operator");
    private final RepairAccess access = world.await(RepairAccess.open(
            ClientConfig.DEFAULT,
            ClientNode.CLUSTER,
            operator.metaStore(),
            operator.transport(),
            operator.loop("main"),
            operator.entropy()));
    private final CopyAudit audit = new CopyAudit(access);
    private final BookieStateStore<ScrubState> scrubs = ScrubState.in(operator.metaStore(), cluster.layout);
    private final Map<BookieId, BookieServer> servers = new TreeMap<>();

    @BeforeEach
    void startBookies() {
        // A crashed node does not release its buffers.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        start(D1);
        start(D2);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(level);
    }

    private void start(BookieId bookie) {
        startWithoutWaiting(bookie);
        world.runFor(Duration.ofSeconds(1));
    }

    private void startWithoutWaiting(BookieId bookie) {
        SimNode node = world.node(bookie.value());
        Map<String, Object> settings = Map.of(
                "bookie.folder",
                DIRECTORY,
                "bookie.bind",
                node.name(),
                "bookie.id",
                node.name(),
                "bookie.accept-data-loss",
                true,
                "bookie.journal.file-size-max",
                "1MiB",
                "bookie.storage.flush-interval",
                "5s",
                "metadata.uri",
                ClientNode.CLUSTER);
        Loops serving = node.loops("db", 1);
        BookieSeams seams = new BookieSeams(
                new BookieLoops(
                        serving,
                        node.loop("control"),
                        node.loop("journal"),
                        node.loop("files"),
                        node.loop("flush"),
                        node.loops("read", 1)),
                node.transport(5 << 20, serving),
                node.disk(),
                node.metaStore(),
                node.entropy(),
                node.host(),
                layout -> () -> {},
                EntryIndex::heap,
                new UnpooledByteBufAllocator(false));
        servers.put(bookie, world.await(BookieServer.start(BookieConfig.from(ConfigTree.of("test", settings)), seams)));
    }

    private void stop(BookieId bookie) {
        world.await(Objects.requireNonNull(servers.get(bookie)).stop());
        world.node(bookie.value()).crash();
        world.node(bookie.value()).restart();
        world.runFor(Duration.ofSeconds(1));
    }

    private void wipe(BookieId bookie) {
        stop(bookie);
        world.node(bookie.value()).disk().wipe(DIRECTORY);
        start(bookie);
    }

    /** Damages the first block that the bookie has flushed. */
    private void corruptFirstBlock(BookieId bookie) {
        world.runFor(Duration.ofSeconds(10));
        world.node(bookie.value()).disk().flipBit(DIRECTORY.resolve("data/entries/entries-000000000001.log"), 60);
    }

    private CopyAudit.Copies verify(LedgerId ledger) {
        return Objects.requireNonNull(world.await(audit.verify(ledger)));
    }

    private CopyRisks risks() {
        return world.await(CopyRisks.read(access.store(), cluster.layout, access.registry(), operator.loop("main")));
    }

    private long downBookies() {
        return cluster.metrics.series().stream()
                .filter(series -> series.name().equals("daybook.repair.down.bookies"))
                .mapToLong(series -> series.value())
                .sum();
    }

    private ScrubState scrub(BookieId bookie) {
        world.await(scrubs.update(bookie, ScrubState::requested, operator.loop("main")));
        world.runFor(Duration.ofSeconds(2));
        return world.await(scrubs.read(bookie, operator.loop("main")));
    }

    @Test
    void doesNotCountDamagedCopyAsReplica() {
        LedgerId ledger = cluster.closedLedger(TWO_COPIES, 5);
        corruptFirstBlock(D1);

        assertThat(world.await(audit.onlyOn(D2, ledger)))
                .containsExactly(new CopyAudit.OnlyCopies(ledger, 0, 4, "bookie d1 cannot read its copy"));
        assertThat(world.await(audit.onlyOn(D1, ledger))).isEmpty();
        assertThat(world.await(audit.unreadable(ledger))).isEmpty();

        stop(D2);
        assertThat(world.await(audit.unreadable(ledger))).hasSize(1);
    }

    @Test
    void doesNotCountDamagedCopyOfOpenLedgerAsReplica() {
        LedgerWriter writer = cluster.writer(TWO_COPIES, 5);
        corruptFirstBlock(D1);
        cluster.append(writer, 1);

        assertThat(world.await(audit.onlyOn(D2, writer.ledger())))
                .containsExactly(new CopyAudit.OnlyCopies(writer.ledger(), 0, 4, "bookie d1 cannot read its copy"));
        assertThat(verify(writer.ledger()).damaged()).isEqualTo(Map.of(D1, 5L));
    }

    @Test
    void repairsDamageFoundByAudit() {
        LedgerId ledger = cluster.closedLedger(TWO_COPIES, 5);
        cluster.repair(LOST_AFTER);
        corruptFirstBlock(D1);

        CopyAudit.Copies found = verify(ledger);
        assertThat(found.damaged()).isEqualTo(Map.of(D1, 5L));
        assertThat(world.await(audit.requestRepair(found))).isTrue();

        // A new repair worker sees the under-replication mark immediately, long before the bookie itself has confirmed
        // the damage.
        world.runFor(Duration.ofSeconds(1));
        cluster.repair(LOST_AFTER);
        world.runFor(Duration.ofSeconds(2));
        assertThat(verify(ledger).isComplete()).isTrue();
    }

    @Test
    void repairsDamageFoundByRead() {
        LedgerId ledger = cluster.closedLedger(TWO_COPIES, 5);
        cluster.repair(LOST_AFTER);
        corruptFirstBlock(D1);

        assertThat(verify(ledger).isComplete()).isFalse();
        world.runFor(SHORT_WAIT);

        assertThat(verify(ledger).isComplete()).isTrue();
        assertThat(risks().isEmpty()).isTrue();
    }

    @Test
    void repairsDamageFoundByScrubDespiteReadCache() {
        LedgerId ledger = cluster.closedLedger(TWO_COPIES, 5);
        assertThat(scrub(D1))
                .extracting(ScrubState::phase, ScrubState::entries, ScrubState::damaged)
                .containsExactly(ScrubState.Phase.DONE, 5L, List.of());
        assertThat(verify(ledger).isComplete()).isTrue();
        corruptFirstBlock(D1);

        assertThat(scrub(D1).damaged()).containsExactly(ledger);
        world.runFor(SHORT_WAIT);
        assertThat(risks().of(CopyRisks.Kind.SUSPECT)).containsExactly(D1);

        cluster.repair(LOST_AFTER);
        world.runFor(Duration.ofMinutes(2));
        assertThat(risks().isEmpty()).isTrue();
        assertThat(scrub(D1).damaged()).isEmpty();
    }

    @Test
    void marksCopySuspectAtStartupIfDamageWasReportedDuringDowntime() {
        LedgerId ledger = cluster.closedLedger(TWO_COPIES, 5);
        corruptFirstBlock(D1);
        stop(D1);
        world.await(scrubs.update(D1, state -> state.requested(List.of(ledger)), operator.loop("main")));

        // The scrub needs 100 ms to confirm the damage.
        startWithoutWaiting(D1);
        world.runFor(Duration.ofMillis(20));

        assertThat(Objects.requireNonNull(world.await(audit.of(ledger))).suspect())
                .containsExactly(D1);
    }

    @Test
    void requestsRepairAgainIfMarkWasLost() {
        LedgerId ledger = cluster.closedLedger(TWO_COPIES, 5);
        wipe(D1);
        world.runFor(SHORT_WAIT);
        world.await(cluster.marks.remove(cluster.mark(ledger), cluster.loop));

        world.runFor(Duration.ofMinutes(1));

        assertThat(cluster.marked()).containsExactly(ledger);
    }

    @Test
    void reportsDownOrWipedBookieAsRiskWithoutAuditor() {
        LedgerId ledger = cluster.closedLedger(TWO_COPIES, 5);
        assertThat(risks().isEmpty()).isTrue();

        stop(D1);
        assertThat(risks().of(CopyRisks.Kind.DOWN)).containsExactly(D1);
        world.node(D1.value()).disk().wipe(DIRECTORY);
        start(D1);
        assertThat(risks().of(CopyRisks.Kind.WIPED)).containsExactly(D1);
        world.runFor(SHORT_WAIT);
        assertThat(risks().of(CopyRisks.Kind.SUSPECT)).containsExactly(D1);

        cluster.repair(LOST_AFTER);
        world.runFor(Duration.ofMinutes(2));
        assertThat(risks().isEmpty()).isTrue();
        assertThat(verify(ledger).isComplete()).isTrue();
    }

    @Test
    void countsDownBookieInMetricsBeforeLostAfterDelayExpires() {
        cluster.closedLedger(TWO_COPIES, 5);
        cluster.repair(LOST_AFTER);
        world.runFor(SHORT_WAIT);
        assertThat(downBookies()).isZero();

        stop(D1);

        assertThat(downBookies()).isOne();
    }
}
