package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.embedded.StockProcess;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests audits and repairs on BookKeeper bookies with {@code DbLedgerStorage}, which ignore list requests. */
@Tag("interop")
@Timeout(180)
final class EntryListTest {
    private static final int STOCK = 4;
    private static final int ENTRIES = 99;
    private static final Replication STRIPED = new Replication(3, 2, 2);

    private EmbeddedBookies cluster;
    private StockProcess stock;
    private RepairBench bench;
    private CopyAudit audit;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        Files.writeString(directory.resolve("stock.conf"), """
                ledgerStorageClass=org.apache.bookkeeper.bookie.storage.ldb.DbLedgerStorage
                dbStorage_writeCacheMaxSizeMb=4
                dbStorage_readAheadCacheMaxSizeMb=4
                """);
        cluster = EmbeddedBookies.start(RepairBench.idle(0));
        List<String> arguments = new ArrayList<>(List.of(cluster.uri().toString(), directory.toString()));
        for (int port : TestPorts.reserve(STOCK)) {
            arguments.add("" + port);
        }
        stock = StockProcess.start(directory, "StockBookies", arguments);
        assertThat(stock.line()).as(stock.errors()).isEqualTo("READY");
        bench = new RepairBench(cluster.uri());
        audit = new CopyAudit(bench.access());
    }

    @AfterEach
    void stop() throws IOException {
        bench.close();
        stock.close();
        cluster.close();
    }

    @Test
    void findsAndRefillsMissingCopies() {
        LedgerId ledger = bench.sealed(STRIPED, ENTRIES);
        bench.assignToEmptyBookie(ledger);

        CopyAudit.Copies copies = Awaiting.real(audit.verify(ledger));
        assertThat(copies.unchecked()).isEmpty();
        assertThat(copies.missing()).isEqualTo(Map.of(firstBookie(ledger), ENTRIES * 2L / 3));

        Awaiting.real(audit.requestRepair(copies));
        bench.repair(new BookieId("ours"));
        bench.until(() -> bench.statusNow().thenApply(status -> status.marked() == 0));
        assertThat(bench.copies(ledger)).isEqualTo(2 * ENTRIES);
    }

    @Test
    void findsTheOtherCopiesOfAnOpenLedger() {
        LedgerId ledger = bench.writer(STRIPED, ENTRIES).ledger();
        BookieId bookie = firstBookie(ledger);

        assertThat(Awaiting.real(audit.onlyOn(bookie, ledger))).isEmpty();
        assertThat(Awaiting.real(StopCheck.run(bench.access(), bookie, examined -> {}))
                        .writableAfter())
                .isEqualTo(STOCK - 1);
    }

    @Test
    void doesNotCountCopiesOfUnresponsiveBookiesAsMissing() throws IOException {
        LedgerId ledger = bench.sealed(STRIPED, ENTRIES);
        // The killed bookies stay registered until their sessions expire.
        stock.close();
        bench.until(() -> audit.verify(ledger).thenApply(copies -> {
            assertThat(copies.missing()).isEmpty();
            assertThat(copies.suspect()).isEmpty();
            return copies.unchecked().size() == STRIPED.ensemble();
        }));
    }

    private BookieId firstBookie(LedgerId ledger) {
        return bench.record(ledger).lastFragment().bookies().get(0);
    }
}
