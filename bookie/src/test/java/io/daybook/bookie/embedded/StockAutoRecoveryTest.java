package io.daybook.bookie.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.repair.AutoRecovery;
import io.daybook.bookie.repair.RepairBench;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs BookKeeper's auto-recovery and Daybook's on one Daybook cluster. Each repairs the ledgers that the other marks.
 */
@Tag("interop")
@Timeout(180)
final class StockAutoRecoveryTest {
    private static final int ENTRIES = 20;

    @TempDir
    private Path directory;

    @Test
    void stockAutoRecoveryRepairsLedgersThatDaybookMarked() throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(RepairBench.idle(4));
                RepairBench bench = new RepairBench(cluster.uri())) {
            LedgerId ledger = bench.sealed(Replication.DEFAULT, ENTRIES);
            BookieId lost = crashOneOf(cluster, bench, ledger);
            RepairMarks marks = new RepairMarks(
                    bench.access().store(), bench.access().store().cluster());
            Awaiting.real(marks.prepare(bench.loop()));
            Awaiting.real(marks.add(ledger, List.of(lost), RepairReason.GONE, 1, bench.loop()));

            try (StockProcess stock = stock(cluster.uri().toString())) {
                bench.awaitRepaired(List.of(ledger), lost);

                assertThat(stock.running()).as(stock.errors()).isTrue();
            }
            assertThat(bench.copies(ledger)).isEqualTo(3 * ENTRIES);
        }
    }

    @Test
    void daybookRepairsLedgersThatAStockAuditorMarked() throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(RepairBench.idle(4));
                RepairBench bench = new RepairBench(cluster.uri());
                StockProcess stock = stock(cluster.uri().toString(), "audit")) {
            bench.until(() -> bench.statusNow().thenApply(status -> status.auditor() != null));
            LedgerId ledger = bench.sealed(Replication.DEFAULT, ENTRIES);
            AutoRecovery ours = bench.repair(new BookieId("ours"));
            BookieId lost = crashOneOf(cluster, bench, ledger);

            bench.awaitRepaired(List.of(ledger), lost);

            assertThat(bench.copies(ledger)).isEqualTo(3 * ENTRIES);
            assertThat(ours.progress().entries()).isEqualTo(ENTRIES);
            assertThat(bench.status().auditor()).isEqualTo(new BookieId("stock"));
            assertThat(stock.running()).as(stock.errors()).isTrue();
        }
    }

    private StockProcess stock(String... arguments) throws Exception {
        StockProcess stock = StockProcess.start(directory, "StockAutoRecovery", List.of(arguments));
        assertThat(stock.line()).as(stock.errors()).isEqualTo("READY");
        return stock;
    }

    private static BookieId crashOneOf(EmbeddedBookies cluster, RepairBench bench, LedgerId ledger) {
        BookieId lost = bench.record(ledger).lastFragment().bookies().get(0);
        cluster.crash(cluster.numberOf(lost));
        return lost;
    }
}
