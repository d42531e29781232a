package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.seam.HostPort;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.manual.Manual;
import io.netty.buffer.Unpooled;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows the procedure for a failed disk in docs/operate/repair.md, on a bookie with two storage directories. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("process")
class DeadDiskProcessTest {
    private static final LedgerOptions ONE_COPY = LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1));

    private static Path config(Path directory, String uri) throws Exception {
        return Files.writeString(directory.resolve("bookie.yaml"), """
                metadata:
                  uri: %s
                bookie:
                  id: b1
                  port: 0
                  journal:
                    directory: %s
                  storage:
                    directories: [%s, %s]
                    flush-interval: 100ms
                """.formatted(
                        uri, directory.resolve("journal"), directory.resolve("disk1"), directory.resolve("disk2")));
    }

    @Test
    void survivesDiskFailureAndRestartsWithDocumentedCommand(@TempDir Path directory) throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(0)) {
            String uri = cluster.uri().toString();
            Path lost = directory.resolve("disk2");
            Path file = config(directory, uri);
            List<String> start = List.of("bookie", "start", "--config", file.toString());
            LedgerId ledger;
            try (DaybookProcess bookie = DaybookProcess.start(directory.resolve("first"), start);
                    LedgerClient client = LedgerClients.connect(uri).join()) {
                AdminPort admin = new AdminPort(bookie.awaitReady().replaceAll(".*admin=", ""), directory);
                String failed = "daybook_directory_failed\\{[^}]*\"%s\"[^}]*\\}".formatted(lost);
                assertThat(admin.metric(failed)).isZero();
                // Simulate the failure of the disk.
                Files.move(lost, directory.resolve("away"));
                LedgerWriter writer = client.create(ONE_COPY).join();
                ledger = writer.ledger();

                writer.append(Unpooled.copyInt(7)).join();
                bookie.awaitError("storage directory " + lost + " has failed");
                assertThat(admin.metric(failed)).isEqualTo(1);

                assertThat(writer.append(Unpooled.copyInt(8)).join()).isEqualTo(1);
                writer.close().join();
            }

            try (DaybookProcess refused = DaybookProcess.start(directory.resolve("second"), start)) {
                assertThat(refused.exitCode()).isEqualTo(1);
                assertThat(refused.errors()).contains(lost.toString(), "rejoin");
            }

            try (DaybookProcess bookie = DaybookProcess.start(directory.resolve("third"), documentedCommand(file));
                    LedgerClient client = LedgerClients.connect(uri).join()) {
                bookie.awaitReady();
                LedgerReader reader = client.open(ledger, OpenOptions.DEFAULT).join();
                try (LedgerEntries entries = reader.read(0, 1).join()) {
                    assertThat(entries).hasSize(2);
                }
            }
        }
    }

    /** The first storage directory holds the index, so the bookie must restart without it. */
    @Test
    void restartsAutomaticallyAfterFirstDiskFails(@TempDir Path directory) throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(0)) {
            String uri = cluster.uri().toString();
            Path lost = directory.resolve("disk1");
            List<String> start = List.of(
                    "bookie",
                    "start",
                    "--config",
                    config(directory, uri).toString(),
                    "--set",
                    // With such a long flush interval, the appended entries are only in the journal.
                    "bookie.storage.flush-interval=1h");
            try (DaybookProcess bookie = DaybookProcess.start(directory.resolve("log"), start);
                    LedgerClient client = LedgerClients.connect(uri).join()) {
                HostPort address = HostPort.parse(bookie.awaitReady().replaceAll(".* address=(\\S+).*", "$1"));
                LedgerWriter writer = client.create(ONE_COPY).join();
                writer.append(Unpooled.copyInt(7)).join();
                Files.move(lost, directory.resolve("away"));
                bookie.awaitError("storage directory " + lost + " has failed");
                bookie.awaitError("continues as incarnation");

                LedgerWriter next = createOnceThereIsABookie(client);
                assertThat(next.append(Unpooled.copyInt(8)).join()).isZero();
                next.close().join();
                LedgerReader reader =
                        client.open(writer.ledger(), OpenOptions.DEFAULT).join();
                try (LedgerEntries entries = reader.read(0, 0).join()) {
                    assertThat(entries).hasSize(1);
                }
                // The restarted bookie listens on the same address.
                new Socket(address.host(), address.port()).close();
            }
        }
    }

    @Test
    void skipsUnreadableDiskIfNoDataIsLost(@TempDir Path directory) throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(0)) {
            String file = config(directory, cluster.uri().toString()).toString();
            List<String> start = List.of("bookie", "start", "--config", file);
            try (DaybookProcess bookie = DaybookProcess.start(directory.resolve("first"), start)) {
                bookie.awaitReady();
                bookie.process().toHandle().destroy();
                assertThat(bookie.exitCode()).isEqualTo(143);
            }
            Path broken = directory.resolve("disk2");
            Files.move(broken, directory.resolve("away"));
            Files.writeString(broken, "what fails when it is read as a directory");

            try (DaybookProcess rejoin = DaybookProcess.start(
                    directory.resolve("rejoin"), List.of("bookie", "rejoin", "b1", "--config", file))) {
                assertThat(rejoin.exitCode()).as(rejoin.errors()).isZero();
            }

            try (DaybookProcess bookie = DaybookProcess.start(directory.resolve("second"), start)) {
                bookie.awaitReady();
                assertThat(bookie.errors()).contains(broken + " cannot be used and is left out");
            }
        }
    }

    private static LedgerWriter createOnceThereIsABookie(LedgerClient client) {
        return Awaitility.await("a writable bookie")
                .atMost(Duration.ofMinutes(1))
                .ignoreExceptionsMatching(failure -> failure.getCause() instanceof LedgerException.NotEnoughBookies)
                .until(() -> client.create(ONE_COPY).join(), Objects::nonNull);
    }

    private static List<String> documentedCommand(Path config) {
        String command =
                Manual.exampleRunBy(DeadDiskProcessTest.class, "bookie start").strip();
        return List.of(command.replace("./daybook ", "")
                .replace("bookie.yaml", config.toString())
                .split(" "));
    }
}
