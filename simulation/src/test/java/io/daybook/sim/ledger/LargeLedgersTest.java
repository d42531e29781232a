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

/**
 * Tests the search for missing copies in ledgers that are so large that bookies list their entries in several parts.
 */
final class LargeLedgersTest {
    private static final int ENTRIES = 2_500_000;

    private final RepairTestCluster cluster = new RepairTestCluster(3);
    private final LedgerId ledger = cluster.closedLedgerWithoutCopies(ENTRIES);
    private final SimNode admin = cluster.world.node("auditor");

    @Test
    void comparesAllPartsOfEntryList() {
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
    void findsUnreportedMissingCopies() {
        RepairLocks locks = new RepairLocks(admin.metaStore(), cluster.layout, new BookieId("auditor"));
        cluster.world.await(cluster.marks.prepare(cluster.loop));
        // Hold the repair lock, so that no worker repairs the ledger.
        cluster.world.await(locks.take(ledger, admin.loop("main")));

        cluster.repair(Duration.ofDays(1));
        cluster.world.runFor(Duration.ofMinutes(1));

        assertThat(cluster.marked()).containsExactly(ledger);
    }
}
