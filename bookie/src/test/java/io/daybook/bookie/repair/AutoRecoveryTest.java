package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.repair.RepairSettings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class AutoRecoveryTest {

    @Test
    void reReplicatesCopiesOfLostBookie() {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(RepairBench.idle(4));
                RepairBench bench = new RepairBench(cluster.uri())) {
            List<LedgerId> ledgers = new ArrayList<>();
            for (int entries : new int[] {0, 1, 7, 100}) {
                ledgers.add(bench.sealed(Replication.DEFAULT, entries));
                ledgers.add(bench.sealed(new Replication(3, 2, 2), entries));
            }
            // Placement is random, and the lost bookie must have both an empty ledger and entries.
            List<BookieId> withEntries =
                    bench.record(ledgers.get(6)).lastFragment().bookies();
            BookieId gone = bench.record(ledgers.get(0)).lastFragment().bookies().stream()
                    .filter(withEntries::contains)
                    .findFirst()
                    .orElseThrow();
            cluster.crash(cluster.numberOf(gone));
            AutoRecovery firstRecovery = bench.repair(new BookieId("one"));
            AutoRecovery secondRecovery = bench.repair(new BookieId("other"));

            bench.awaitRepaired(ledgers, gone);

            for (int i = 0; i < ledgers.size(); i += 2) {
                assertThat(bench.copies(ledgers.get(i))).isEqualTo(3 * new int[] {0, 1, 7, 100}[i / 2]);
                assertThat(bench.copies(ledgers.get(i + 1))).isEqualTo(2 * new int[] {0, 1, 7, 100}[i / 2]);
            }
            assertThat(firstRecovery.progress().entries()
                            + secondRecovery.progress().entries())
                    .isPositive();
            assertThat(bench.status().auditor()).isIn(new BookieId("one"), new BookieId("other"));
        }
    }

    @Test
    void findsAndRepairsUnreportedMissingCopies() {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(RepairBench.idle(4));
                RepairBench bench = new RepairBench(cluster.uri())) {
            LedgerId ledger = bench.sealed(Replication.DEFAULT, 7);
            // The metadata now lists a bookie that has no copies.
            bench.assignToEmptyBookie(ledger);
            CopyAudit audit = new CopyAudit(bench.access());
            assertThat(Awaiting.real(audit.of(ledger)).missing()).hasSize(1);

            bench.repair(new BookieId("one"));

            bench.until(() -> audit.of(ledger).thenApply(CopyAudit.Copies::isComplete));
            assertThat(bench.copies(ledger)).isEqualTo(21);
        }
    }

    @Test
    void doesNotReplaceBookieDuringMaintenance() {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(RepairBench.idle(5));
                RepairBench bench = new RepairBench(cluster.uri())) {
            // An add that the crash interrupted would keep the ledger marked until the maintenance ends.
            LedgerId ledger = bench.sealed(new Replication(3, 3, 3), 7);
            List<BookieId> bookies = bench.record(ledger).lastFragment().bookies();
            BookieId inMaintenance = bookies.get(0);
            BookieId lost = bookies.get(1);
            OperatorCommandStore commands = new OperatorCommandStore(
                    bench.access().store(), bench.access().store().cluster());
            Awaiting.real(
                    commands.update(inMaintenance, before -> before.withMaintenance(Long.MAX_VALUE), bench.loop()));
            cluster.crash(cluster.numberOf(inMaintenance));
            cluster.crash(cluster.numberOf(lost));
            AutoRecovery recovery = bench.repair(new BookieId("one"));

            bench.awaitRepaired(List.of(ledger), lost);

            assertThat(bench.record(ledger).lastFragment().bookies()).contains(inMaintenance);
            assertThat(recovery.progress().entries()).isEqualTo(7);

            // Ends the maintenance window.
            Awaiting.real(commands.update(inMaintenance, before -> before.withMaintenance(1), bench.loop()));
            RepairSettings repairSwitch = new RepairSettings(
                    bench.access().store(), bench.access().store().cluster());
            Awaiting.real(repairSwitch.setEnabled(false, bench.loop()));
            // Disabling and enabling repair makes the auditor run a round immediately.
            Awaiting.real(repairSwitch.setEnabled(true, bench.loop()));
            bench.awaitRepaired(List.of(ledger), inMaintenance);
        }
    }
}
