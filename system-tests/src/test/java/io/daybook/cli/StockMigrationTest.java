package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.embedded.StockProcess;
import io.daybook.cli.support.ExitCode;
import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Migrates a cluster from BookKeeper to Daybook and back, one bookie at a time as docs/migrate/bookkeeper.md describes,
 * while a BookKeeper client writes and reads. The client need not be told to reopen its ledgers: its writers are never
 * idle, and it opens a ledger for each read.
 */
@Tag("interop")
@Timeout(600)
final class StockMigrationTest {
    private static final int BOOKIES = 3;
    private static final Duration AUDIT_TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    private Path directory;

    @Test
    void migratesAllBookiesToDaybookAndBackUnderLoad() throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(0)) {
            String uri = cluster.uri().toString();
            List<String> old = addresses();
            try (StockProcess before = stockBookies(uri, old);
                    StockProcess client = StockProcess.start(directory, "StockLoad", List.of(uri))) {
                assertThat(client.line()).as(client.errors()).isEqualTo("READY");
                run(uri, "cluster", "audit");
                // No auto-recovery has run yet, so this command has to create its nodes.
                run(uri, "cluster", "repair", "--lost-after", "30min");
                for (int k = 0; k < BOOKIES; k++) {
                    cluster.add();
                    drain(uri, old.get(k)).assertFailed(ExitCode.REFUSED, "forceReadOnlyBookie=true");
                    CommandOutcome.daybook("bookie", "readonly", old.get(k), "--metadata", uri)
                            .assertFailed(ExitCode.REFUSED, "forceReadOnlyBookie=true");
                    tell(before, "stop " + k, "STOPPED");
                    tell(before, "readonly " + k, "STARTED");
                    drain(uri, old.get(k)).assertSucceeded(50);
                    tell(before, "stop " + k, "STOPPED");
                    decommission(uri, old.get(k));
                }
                before.close();
                // Under load, an audit can find a copy or a repair that is still in flight.
                await().atMost(AUDIT_TIMEOUT).untilAsserted(() -> run(uri, "cluster", "audit", "--copies", "--repair"));
                int ledgers = ledgers(client);

                List<String> back = addresses();
                try (StockProcess after = stockBookies(uri, back)) {
                    for (int k = 0; k < BOOKIES; k++) {
                        run(uri, "bookie", "readonly", cluster.id(k).value());
                        drain(uri, cluster.id(k).value()).assertSucceeded(50);
                        cluster.stop(k);
                        decommission(uri, cluster.id(k).value());
                    }
                    assertThat(ledgers(client)).isGreaterThan(ledgers);
                    client.say("end");
                    String sum = client.line();

                    // The three numbers are the failed writes, the failed reads and the lost entries.
                    assertThat(sum).as(client.errors()).endsWith(" 0 0 0");
                    assertThat(after.running()).as(after.errors()).isTrue();
                }
            }
        }
    }

    private static List<String> addresses() {
        return TestPorts.reserve(BOOKIES).stream()
                .map(port -> "127.0.0.1:" + port)
                .toList();
    }

    private StockProcess stockBookies(String uri, List<String> addresses) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(uri, directory.toString()));
        addresses.forEach(address -> arguments.add(address.substring(address.indexOf(':') + 1)));
        StockProcess bookies = StockProcess.start(directory, "StockBookies", arguments);
        assertThat(bookies.line()).as(bookies.errors()).isEqualTo("READY");
        return bookies;
    }

    private static void tell(StockProcess process, String line, String response) throws IOException {
        process.say(line);
        assertThat(process.line()).as(process.errors()).isEqualTo(response);
    }

    private static int ledgers(StockProcess client) throws IOException {
        client.say("far");
        String line = client.line();
        assertThat(line).as(client.errors()).isNotNull();
        return Integer.parseInt(line);
    }

    private static void run(String uri, String... command) {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of("--metadata", uri));
        CommandOutcome.daybook(arguments.toArray(String[]::new)).assertSucceeded(50);
    }

    private static CommandOutcome drain(String uri, String bookie) {
        return CommandOutcome.daybook("bookie", "drain", bookie, "--metadata", uri);
    }

    private static void decommission(String uri, String bookie) {
        CommandOutcome.daybook("bookie", "decommission", bookie, "--metadata", uri)
                .assertSucceeded(1);
    }
}
