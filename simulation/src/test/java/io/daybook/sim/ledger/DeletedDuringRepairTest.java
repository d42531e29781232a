package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.metrics.Metrics;
import io.daybook.bookie.repair.RepairConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.netty.util.ResourceLeakDetector;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a ledger that is deleted while its entries are being re-replicated, so that the copy cannot continue. */
final class DeletedDuringRepairTest {
    private final ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();

    @BeforeEach
    void disableLeakDetection() {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(level);
    }

    @Test
    void doesNotCountAsARepairFailure() {
        RepairTestCluster cluster = new RepairTestCluster(4);
        LedgerId ledger = cluster.closedLedger(Replication.DEFAULT, 1_000);
        List<BookieId> ensemble = cluster.metadata(ledger).lastFragment().bookies();
        cluster.repair(new RepairConfig(true, Duration.ZERO, DataSize.bytes(100), false));
        cluster.bookie(ensemble.get(0)).crash();
        cluster.world.runFor(Duration.ofMinutes(2));
        assertThat(cluster.marked()).containsExactly(ledger);

        cluster.world.await(cluster.client.delete(ledger, OpenOptions.DEFAULT));
        ensemble.subList(1, 3).forEach(source -> cluster.bookie(source).crash());
        cluster.world.runFor(Duration.ofMinutes(10));

        assertThat(cluster.marked()).isEmpty();
        assertThat(cluster.metrics.read()).contains(new Metrics.Reading.Count("daybook.repair.failures", List.of(), 0));
    }
}
