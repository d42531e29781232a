package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.netty.util.ResourceLeakDetector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how soon, and in which order, repair workers process the marks of under-replicated ledgers. */
final class RepairMarkDiscoveryTest {
    private static final Duration ONE_POLL = Duration.ofSeconds(11);

    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();

    @BeforeEach
    void disableLeakDetection() {
        // A crashed node does not release its buffers.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(level);
    }

    /** The parent nodes of a mark are created one at a time, and only the first triggers a watch. */
    @Test
    void findsMarkSoonEvenIfParentNodesAreCreatedSlowly() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        cluster.repair(Duration.ofDays(1));
        // Wait until the worker has backed off to one poll per minute.
        cluster.world.runFor(Duration.ofMinutes(5));

        String directory = ClientNode.CLUSTER.root() + "/underreplication/ledgers/0000";
        cluster.world.await(cluster.world.node("admin").metaStore().ensure(directory, cluster.loop));
        cluster.world.runFor(Duration.ofSeconds(1));
        cluster.mark(List.of(ledger), "b1");
        cluster.world.runFor(Duration.ofSeconds(25));

        assertThat(cluster.marked()).isEmpty();
    }

    /** A crash or a backup can leave parent nodes behind. A mark below them triggers no watch. */
    @Test
    void findsMarkSoonBelowAnEmptyParentNode() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        cluster.repair(Duration.ofDays(1));
        cluster.world.runFor(Duration.ofMinutes(5));
        String directory = ClientNode.CLUSTER.root() + "/underreplication/ledgers/0000";
        cluster.world.await(cluster.world.node("admin").metaStore().ensure(directory, cluster.loop));
        cluster.world.runFor(ONE_POLL);

        cluster.mark(List.of(ledger), "b1");
        cluster.world.runFor(ONE_POLL);

        assertThat(cluster.marked()).isEmpty();
    }

    /** The end of a repair triggers polls too, which can all run before the next mark exists. */
    @Test
    void findsMarkSoonThatIsCreatedWhileTheLastOneIsRemoved() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        cluster.repair(Duration.ofDays(1));
        String directory = ClientNode.CLUSTER.root() + "/underreplication/ledgers/0000";
        cluster.mark(List.of(ledger), "b1");
        for (int i = 0; cluster.world.metadata().node(directory) != null; i++) {
            assertThat(i).isLessThan(200_000);
            cluster.world.runFor(Duration.ofNanos(100_000));
        }
        cluster.world.await(cluster.world.node("admin").metaStore().ensure(directory, cluster.loop));
        cluster.world.runFor(Duration.ofMillis(100));

        cluster.mark(List.of(ledger), "b1");
        cluster.world.runFor(ONE_POLL);

        assertThat(cluster.marked()).isEmpty();
    }

    /** A restore corrects the ensembles of a ledger, and then renews its mark. */
    @Test
    void endsTheBackoffOfABlockedRepairWhenItsMarkIsRenewed() {
        RepairTestCluster cluster = new RepairTestCluster(3);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 5);
        Fragment actual = cluster.metadata(ledger).lastFragment();
        List<BookieId> outdated = new ArrayList<>(actual.bookies());
        outdated.set(0, new BookieId("removed"));
        cluster.setFragments(ledger, List.of(new Fragment(0, outdated)));
        cluster.repair(Duration.ofDays(1));
        cluster.world.await(cluster.marks.add(ledger, outdated, RepairReason.INCOMPLETE, 0, cluster.loop));
        cluster.world.runFor(Duration.ofMinutes(12));
        cluster.setFragments(ledger, List.of(actual));
        cluster.world.runFor(Duration.ofMinutes(1));
        assertThat(cluster.mark(ledger).obstacle()).contains("removed");

        cluster.world.await(cluster.marks.renew(ledger, actual.bookies(), RepairReason.INCOMPLETE, 0, cluster.loop));
        cluster.world.runFor(ONE_POLL);

        assertThat(cluster.marked()).isEmpty();
    }

    @Test
    @Tag("extended")
    void repairsLedgersWithFewestCopiesFirstInLargeBacklog() {
        RepairTestCluster cluster = new RepairTestCluster(6);
        List<LedgerId> urgent = new ArrayList<>();
        List<LedgerId> others = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            if (i % 50 == 0) {
                urgent.add(cluster.emptyOn(1, 2, 3));
            } else {
                others.add(cluster.emptyOn(1, 3, 4));
            }
        }
        cluster.mark(urgent, "b1", "b2");
        cluster.mark(others, "b1");
        cluster.bookies.get(0).crash();
        cluster.bookies.get(1).crash();
        cluster.world.runFor(Duration.ofMinutes(1));

        cluster.repair(Duration.ofDays(1));
        List<LedgerId> remaining = cluster.marked();
        while (remaining.stream().anyMatch(urgent::contains)) {
            cluster.world.runFor(Duration.ofMillis(1));
            remaining = cluster.marked();
        }

        assertThat(remaining).hasSizeGreaterThan(others.size() - 100);
        cluster.world.runFor(Duration.ofMinutes(2));
        assertThat(cluster.marked()).isEmpty();
    }
}
