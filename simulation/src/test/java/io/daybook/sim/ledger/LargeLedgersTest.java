package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.repair.CopyAudit;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.sim.SimNode;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Looks for missing copies in ledgers of which bookies list a part at a time. */
final class LargeLedgersTest {
    private static final int ENTRIES = 2_500_000;

    private final RepairedCluster cluster = new RepairedCluster(3);
    private final LedgerId ledger = cluster.sealedWithout(ENTRIES);
    private final SimNode admin = cluster.world.node("auditor");

    @Test
    void everyPartIsCompared() {
        cluster.bookies.get(0).put(ledger, 5);
        cluster.bookies.get(0).put(ledger, ENTRIES - 1);
        CopyAudit audit = new CopyAudit(cluster.world.await(RepairAccess.open(
                ClientConfig.DEFAULT,
                ClientNode.CLUSTER,
                admin.metaStore(),
                admin.transport(),
                admin.loop("main"),
                admin.entropy())));

        CopyAudit.Copies copies = cluster.world.await(audit.of(ledger));

        assertThat(copies.missing())
                .isEqualTo(Map.of(
                        new BookieId("b1"), ENTRIES - 2L,
                        new BookieId("b2"), (long) ENTRIES,
                        new BookieId("b3"), (long) ENTRIES));
    }

    @Test
    void theAuditorFindsWhatNobodyNoted() {
        RepairLocks locks = new RepairLocks(admin.metaStore(), cluster.layout, new BookieId("auditor"));
        cluster.world.await(cluster.marks.prepare(cluster.loop));
        cluster.world.await(locks.take(ledger, admin.loop("main"))); // so that nobody repairs it

        cluster.repair(Duration.ofDays(1));
        cluster.world.runFor(Duration.ofMinutes(1));

        assertThat(cluster.marked()).containsExactly(ledger);
    }
}
