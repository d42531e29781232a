package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.repair.CopyAudit;
import io.daybook.bookie.repair.CopyAudit.OnlyCopies;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.sim.SimNode;
import io.netty.util.ResourceLeakDetector;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the check for entries that would be lost if one bookie were removed. */
final class OnlyCopiesTest {
    private static final BookieId LOST_BOOKIE = new BookieId("b1");

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
    private RepairTestCluster cluster;
    private CopyAudit audit;

    @BeforeEach
    void disableLeakDetection() {
        // A crashed node does not release its buffers.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(level);
    }

    private void start(int bookies) {
        cluster = new RepairTestCluster(bookies);
        SimNode admin = cluster.world.node("auditor");
        audit = new CopyAudit(cluster.world.await(RepairAccess.open(
                ClientConfig.DEFAULT,
                ClientNode.CLUSTER,
                admin.metaStore(),
                admin.transport(),
                admin.loop("main"),
                admin.entropy())));
    }

    private List<OnlyCopies> onlyOn(BookieId bookie, LedgerId ledger) {
        return cluster.world.await(audit.onlyOn(bookie, ledger));
    }

    @Test
    void reportsNothingIfOtherBookiesHaveEveryEntry() {
        start(3);
        LedgerId ledger = cluster.closedLedger(new Replication(3, 2, 2), 7);
        cluster.bookie(LOST_BOOKIE).crash();
        cluster.world.runFor(Duration.ofMinutes(1));

        assertThat(onlyOn(LOST_BOOKIE, ledger)).isEmpty();
        assertThat(cluster.world.await(audit.ledgersOn(LOST_BOOKIE)))
                .isEqualTo(new CopyAudit.BookieLedgers(List.of(ledger), true));
    }

    @Test
    void reportsEntriesWhoseOtherBookieDoesNotRespond() {
        start(3);
        LedgerId ledger = cluster.closedLedger(new Replication(3, 2, 2), 7);
        List<BookieId> bookies = cluster.metadata(ledger).lastFragment().bookies();
        cluster.bookie(bookies.get(0)).crash();
        cluster.bookie(bookies.get(1)).crash();
        cluster.world.runFor(Duration.ofMinutes(1));

        String why = "bookie %s does not respond".formatted(bookies.get(1));
        // Entry n is on the slots n and n + 1, modulo 3.
        assertThat(onlyOn(bookies.get(0), ledger))
                .containsExactly(
                        new OnlyCopies(ledger, 0, 0, why),
                        new OnlyCopies(ledger, 3, 3, why),
                        new OnlyCopies(ledger, 6, 6, why));
    }

    @Test
    void reportsEntriesWithASingleCopy() {
        start(1);
        LedgerId ledger = cluster.closedLedger(new Replication(1, 1, 1), 5);

        assertThat(onlyOn(LOST_BOOKIE, ledger))
                .containsExactly(new OnlyCopies(ledger, 0, 4, "no other bookie has them"));
    }

    /**
     * An acknowledged entry is only known to be on an ack quorum of bookies, which may include the one to be removed.
     */
    @Test
    void reportsAnOpenLedgerUnlessItsAckQuorumGuaranteesAnotherCopy() {
        start(3);
        LedgerId ackQuorumTwo = cluster.writer(new Replication(3, 3, 2), 5).ledger();
        LedgerId ackQuorumOne = cluster.writer(new Replication(3, 3, 1), 5).ledger();

        assertThat(onlyOn(LOST_BOOKIE, ackQuorumTwo)).isEmpty();
        assertThat(onlyOn(LOST_BOOKIE, ackQuorumOne)).singleElement().satisfies(only -> {
            assertThat(only.last()).isEqualTo(-1);
            assertThat(only.why()).contains("ledger recover " + ackQuorumOne);
        });
        cluster.world.network().cutBoth("auditor", "b2");
        assertThat(onlyOn(LOST_BOOKIE, ackQuorumTwo)).hasSize(1);
    }
}
