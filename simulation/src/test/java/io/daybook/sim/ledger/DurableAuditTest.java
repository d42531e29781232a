package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.repair.RepairConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.ledger.metadata.repair.RepairSettings;
import io.daybook.sim.SimWorld;
import io.netty.util.ResourceLeakDetector;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the auditor's pending work survives a change of auditor. The bookies in this test never request repairs
 * themselves.
 */
final class DurableAuditTest {
    private static final Duration SHORT_WAIT = Duration.ofSeconds(20);
    private static final Duration LONG_WAIT = Duration.ofMinutes(2);
    private static final BookieId B2 = new BookieId("b2");

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();

    @BeforeEach
    void disableLeakDetection() {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(level);
    }

    private static void wipe(RepairTestCluster cluster, BookieId bookie) {
        cluster.bookie(bookie).loseData(0);
        cluster.bookie(bookie).node().restart();
    }

    /**
     * The periodic ledger check covers only closed ledgers, so the repair of the open one depends on the stored
     * incarnation.
     */
    @Test
    void refillsBookieWipedWhileNoAuditorRan() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId closed = cluster.closedLedger(Replication.DEFAULT, 5);
        LedgerWriter open = cluster.writer(Replication.DEFAULT, 5);
        wipe(cluster, B2);
        cluster.world.runFor(SHORT_WAIT);

        cluster.repair(LONG_WAIT);
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.entries(B2, closed)).hasSize(5);
        assertThat(cluster.entries(B2, open.ledger())).hasSize(5);
    }

    @Test
    void refillsBookieWipedWhileRepairWasOff() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        RepairSettings repair = new RepairSettings(cluster.world.node("admin").metaStore(), cluster.layout);
        cluster.repair(LONG_WAIT);
        cluster.world.runFor(SHORT_WAIT);
        cluster.world.await(repair.setEnabled(false, cluster.loop));
        wipe(cluster, B2);
        cluster.world.runFor(SHORT_WAIT);
        cluster.world.node("m1").crash();
        cluster.repair(LONG_WAIT);
        cluster.world.runFor(LONG_WAIT);

        cluster.world.await(repair.setEnabled(true, cluster.loop));
        cluster.world.runFor(SHORT_WAIT);

        assertThat(cluster.entries(B2, ledger)).hasSize(5);
    }

    @Test
    void restartsRefillAfterSecondWipe() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 200);
        cluster.repair(new RepairConfig(true, LONG_WAIT, DataSize.bytes(100), false));
        cluster.world.runFor(SHORT_WAIT);
        wipe(cluster, B2);
        cluster.world.runFor(Duration.ofSeconds(1));
        cluster.world.runUntil(() -> cluster.entries(B2, ledger).size() >= 5, LONG_WAIT);
        // Copies are sent in groups. Let this one finish, so that the wipe falls into the pause before the next.
        cluster.world.runFor(Duration.ofSeconds(1));
        assertThat(cluster.entries(B2, ledger)).hasSizeBetween(5, 100);

        // Expire the old registration immediately, so that the slow copy does not notice the restart.
        cluster.world.metadata().expireSession(B2.value());
        wipe(cluster, B2);
        cluster.world.runFor(Duration.ofMinutes(10));

        assertThat(cluster.entries(B2, ledger)).hasSize(200);
        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    void repairsMovedLedgerWhenItsNewBookieIsLost() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        cluster.repair(Duration.ZERO);
        BookieId target = cluster.join("");
        cluster.world.runFor(SHORT_WAIT);
        cluster.command(B2, orders -> orders.withReadOnly(true));
        cluster.world.await(cluster.drain(B2).step(false));
        cluster.world.runFor(SHORT_WAIT);
        assertThat(cluster.metadata(ledger).lastFragment().bookies()).contains(target);

        cluster.bookie(target).crash();
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.metadata(ledger).lastFragment().bookies()).doesNotContain(target);
    }

    @Test
    void accumulatesDowntimeAcrossAuditors() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        BookieId lost = cluster.metadata(ledger).lastFragment().bookies().get(0);
        cluster.bookie(lost).crash();

        for (int auditor = 1; auditor <= 6; auditor++) {
            cluster.repair(LONG_WAIT);
            cluster.world.runFor(Duration.ofMinutes(1));
            cluster.world.node("m" + auditor).crash();
        }

        assertThat(cluster.metadata(ledger).lastFragment().bookies()).doesNotContain(lost);
    }

    @Test
    void keepsOpenLedgerOfWipedBookieMarkedWithoutFencing() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        cluster.repair(LONG_WAIT);
        cluster.world.runFor(SHORT_WAIT);
        wipe(cluster, B2);
        cluster.world.runFor(Duration.ofMinutes(5));

        assertThat(cluster.metadata(writer.ledger()).state()).isEqualTo(LedgerState.OPEN);
        assertThat(cluster.mark(writer.ledger()).obstacle()).contains("b2 stays suspect until the ledger is closed");
        cluster.append(writer, 5);
        cluster.world.await(writer.close());
        cluster.world.runFor(LONG_WAIT);

        assertThat(cluster.entries(B2, writer.ledger())).hasSize(10);
        assertThat(cluster.marked()).isEmpty();
    }

    /** The writer cannot reach the metadata store, so it cannot replace the lost bookie. */
    @Test
    void doesNotFenceActiveWriter() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerWriter writer = cluster.writer(Replication.DEFAULT, 5);
        cluster.world.network().cutBoth("writer", SimWorld.METADATA);
        cluster.join("");
        cluster.repair(Duration.ZERO);
        cluster.bookie(B2).crash();

        for (int i = 0; i < 12; i++) {
            cluster.append(writer, 1);
            cluster.world.runFor(Duration.ofSeconds(10));
        }

        assertThat(cluster.metadata(writer.ledger()).state()).isEqualTo(LedgerState.OPEN);
        assertThat(cluster.marked()).containsExactly(writer.ledger());
    }

    @Test
    void keepsMarkIfNewReasonArrivesDuringRepair() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        cluster.mark(List.of(ledger), "b2");
        var inFlight = cluster.mark(ledger);

        cluster.world.await(cluster.marks.add(ledger, List.of(B2), RepairReason.LEAVING, 0, cluster.loop));

        assertThat(cluster.world.await(cluster.marks.remove(inFlight, cluster.loop)))
                .isFalse();
    }
}
