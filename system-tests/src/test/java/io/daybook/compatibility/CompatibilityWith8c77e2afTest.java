package io.daybook.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.index.StoppedIndex;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.tools.JournalInspection;
import io.daybook.bookie.tools.JournalInspection.FileSummary;
import io.daybook.bookie.tools.StoppedBookie;
import io.daybook.cli.BulkFiles;
import io.daybook.cli.SingleCopyLoad;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.LedgerClients;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens a crashed bookie that 8c77e2af wrote with journal format version 1, and continues it with bulk files. The
 * fixture and its source are in the resource directory {@code 8c77e2af}; see docs/internals/changing-the-api.md.
 */
@Timeout(120)
final class CompatibilityWith8c77e2afTest {
    // The prefixes of the entries, by ledger id.
    private static final List<String> LEDGERS = List.of("flushed", "journaled", "fenced");
    private static final int FENCED_LEDGER = 2;
    private static final int ENTRIES = 40;

    @TempDir
    Path directory;

    @Test
    void keepsOldDataUnderBulkLoad() throws IOException {
        Fixture.unpack("8c77e2af", directory);
        EmbeddedBookies.Options options =
                EmbeddedBookies.Options.of(0).in(directory).tuned(BulkFiles::withSmallFiles);
        try (EmbeddedBookies cluster = EmbeddedBookies.start(options)) {
            BookieConfig config = BookieConfig.in(directory.resolve("bookie-0"), cluster.uri(), 0);
            Layout layout = config.layout();
            checkJournalHasRecordsAndUnusedFile(config);

            cluster.add();
            SingleCopyLoad load;
            try (LedgerClient client = connect(cluster)) {
                load = SingleCopyLoad.bulk(client, 4 << 10);
                Awaiting.until(
                        "a file is adopted",
                        () -> !BulkFiles.in(layout.entries()).isEmpty());
                load.finish();
            }
            cluster.stop(0);
            cluster.restart(0);
            try (LedgerClient client = connect(cluster)) {
                load.verify(client);
                for (int ledger = 0; ledger < LEDGERS.size(); ledger++) {
                    checkOldLedger(client, ledger);
                }
            }

            cluster.stop(0);
            assertThat(Layout.identity(layout.data())).content().contains("incarnation: 1\n");
            try (StoppedIndex index = StoppedIndex.open(layout.index())) {
                // The ledger is closed, so this test has not fenced it again.
                assertThat(index.index().ledger(FENCED_LEDGER).fenced()).isTrue();
            }
        }
    }

    private static void checkJournalHasRecordsAndUnusedFile(BookieConfig config) throws IOException {
        try (StoppedBookie bookie = StoppedBookie.open(config)) {
            JournalInspection journal = JournalInspection.run(bookie, config.journal(), null);
            FileSummary newest = journal.files().getLast();

            assertThat(journal.end().records()).isGreaterThan(2 * ENTRIES);
            assertThat(newest.file()).isGreaterThan(journal.end().file());
        }
    }

    private static void checkOldLedger(LedgerClient client, int ledger) {
        try (LedgerReader reader =
                client.openAndRecover(new LedgerId(ledger), OpenOptions.DEFAULT).join()) {
            assertThat(reader.readBytes(0, reader.lastAddConfirmed()).join())
                    .map(bytes -> new String(bytes, UTF_8))
                    .isEqualTo(IntStream.range(0, ENTRIES)
                            .mapToObj(i -> LEDGERS.get(ledger) + "-" + i + " ".repeat(1000))
                            .toList());
        }
    }

    private static LedgerClient connect(EmbeddedBookies cluster) {
        return LedgerClients.connect(cluster.uri().toString()).join();
    }
}
