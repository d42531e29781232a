package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.gc.GcConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class MovedCopiesTest {

    @Test
    void dropsReReplicatedCopiesAfterBookieReturns() {
        EmbeddedBookies.Options options = RepairBench.idle(4)
                .tuned(config -> config.withGc(new GcConfig(Duration.ofSeconds(1), Duration.ofMillis(100))));
        try (EmbeddedBookies cluster = EmbeddedBookies.start(options);
                RepairBench bench = new RepairBench(cluster.uri())) {
            LedgerId moved = bench.sealed(Replication.DEFAULT, 7);
            BookieId absentBookie = bench.record(moved).lastFragment().bookies().get(0);
            cluster.crash(cluster.numberOf(absentBookie));
            bench.repair(new BookieId("one"));
            bench.awaitRepaired(List.of(moved), absentBookie);

            cluster.restart(cluster.numberOf(absentBookie));
            Awaiting.until("the client has seen the registration", () -> canUseFourBookies(bench));
            // This ledger is on all bookies and cannot be moved, so the bookie keeps it.
            LedgerId other = bench.sealed(new Replication(4, 4, 4), 7);

            bench.until(() -> bench.storesLedger(absentBookie, moved).thenApply(known -> !known));
            assertThat(bench.copies(moved)).isEqualTo(21);
            assertThat(bench.copies(other)).isEqualTo(28);
        }
    }

    private static boolean canUseFourBookies(RepairBench bench) {
        try {
            bench.sealed(new Replication(4, 4, 4), 0);
            return true;
        } catch (LedgerException.NotEnoughBookies notYet) {
            return false;
        }
    }
}
