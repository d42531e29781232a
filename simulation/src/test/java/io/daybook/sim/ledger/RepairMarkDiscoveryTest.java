package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.netty.util.ResourceLeakDetector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how soon, and in which order, repair workers process the marks of under-replicated ledgers. */
final class RepairMarkDiscoveryTest {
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

    @Test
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
