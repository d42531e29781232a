package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import io.netty.buffer.Unpooled;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code daybook bookie start} with a BookKeeper configuration file. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("interop")
class StockConfigProcessTest {

    @Test
    void startsBookieThatAcceptsEntries(@TempDir Path directory) throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(0)) {
            String uri = cluster.uri().toString();
            Path file = Files.writeString(directory.resolve("bk_server.conf"), """
                    bookiePort=0
                    advertisedAddress=127.0.0.1
                    httpServerEnabled=false
                    journalDirectories=%s
                    journalMaxSizeMB=16
                    ledgerDirectories=%s
                    metadataServiceUri=%s
                    """.formatted(
                            directory.resolve("txn"), directory.resolve("data"), uri.replace(',', ';')));
            try (DaybookProcess bookie = DaybookProcess.start(
                            directory.resolve("errors"), List.of("bookie", "start", "--config", file.toString()));
                    LedgerClient client = LedgerClients.connect(uri).join()) {
                assertThat(bookie.awaitReady()).contains("address=127.0.0.1:");
                assertThat(bookie.errors()).contains("bk_server.conf:3: httpServerEnabled has no effect");

                LedgerWriter writer = client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1)))
                        .join();

                assertThat(writer.append(Unpooled.copyInt(7)).join()).isZero();
                assertThat(directory.resolve("txn/journal.mark")).exists();
            }
        }
    }
}
