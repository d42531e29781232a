package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.daybook.base.exec.Async;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.gc.GcConfig;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.session.ClientLoop;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("cli")
class RebalanceCommandTest {
    private static final String RECORDS =
            IntStream.range(0, 50).mapToObj(i -> "record " + i + "\n").collect(Collectors.joining());

    private String uri = "";

    @Test
    void movesLedgersToNewBookiesAndReadsThemAfterTheOldCopiesAreDropped() throws IOException {
        GcConfig noDelay = GcConfig.builder().absenceConfirmation(Duration.ZERO).build();
        try (EmbeddedBookies cluster =
                        EmbeddedBookies.start(EmbeddedBookies.Options.of(3).tuned(config -> config.withGc(noDelay)));
                Connection connection = Connection.open(cluster.uri().toString(), ClientConfig.DEFAULT)) {
            uri = cluster.uri().toString();
            List<String> ledgers = IntStream.range(0, 4).mapToObj(i -> append()).toList();
            for (int k = 0; k < 3; k++) {
                cluster.add();
                cluster.bookie(k).readOnly(true).join();
                // Without a delay, garbage collection would compete with the moves for the repair locks.
                run("bookie", "gc", cluster.id(k).value(), "--suspend").assertSucceeded(5);
            }

            JsonNode planned = rebalance("--dry-run");
            assertThat(planned.get("ledgers").asInt()).isEqualTo(2);
            assertThat(rebalance("--dry-run")).isEqualTo(planned);
            JsonNode done = rebalance();
            assertThat(done.get("bytes")).isEqualTo(planned.get("bytes"));
            assertThat(done.get("balanced").asBoolean()).isTrue();
            assertThat(run("cluster", "rebalance").assertSucceeded(5).text()).contains("moved copies of 0 ledgers");

            try (RepairAccess access = connection.repairs()) {
                for (int k = 0; k < 3; k++) {
                    BookieId old = cluster.id(k);
                    run("bookie", "gc", old.value(), "--resume").assertSucceeded(5);
                    // Garbage collection finds only the ledgers that have been flushed, which this command causes.
                    run("bookie", "gc", old.value()).assertSucceeded(5);
                    Awaitility.await()
                            .atMost(Duration.ofMinutes(1))
                            .until(() -> ledgers.stream()
                                            .filter(ledger -> stores(access, old, ledger))
                                            .count()
                                    == 2);
                }
            }
            for (String ledger : ledgers) {
                assertThat(run("ledger", "read", ledger).assertSucceeded(1).text())
                        .isEqualTo(RECORDS);
            }
            run("cluster", "audit", "--copies").assertSucceeded(5);
        }
    }

    @Test
    void refusesWhileRepairIsOffOrTheRateIsTooLow() {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1)) {
            uri = cluster.uri().toString();

            run("cluster", "rebalance", "--rate", "1KiB").assertFailed(ExitCode.USAGE, "at least 64KiB");
            run("cluster", "repair", "--off").assertSucceeded(1);
            run("cluster", "rebalance").assertFailed(ExitCode.REFUSED, "cluster repair --on");
        }
    }

    private static boolean stores(RepairAccess access, BookieId bookie, String ledger) {
        ClientLoop client = access.clientLoop();
        Request read = Request.Read.plain(io.daybook.ledger.protocol.Tag.V2, Long.parseLong(ledger), 0);
        return Async.on(
                        client.loop(),
                        () -> client.bookies()
                                .call(bookie, read, Response.Read.class, Duration.ofSeconds(30))
                                .thenApply(response -> {
                                    response.release();
                                    return !response.status().isDefinitelyAbsent();
                                }))
                .join();
    }

    private String append() {
        return CommandOutcome.daybook(
                        RECORDS.getBytes(StandardCharsets.UTF_8),
                        "ledger",
                        "append",
                        "--replication",
                        "3/3/3",
                        "--metadata",
                        uri)
                .assertSucceeded(0)
                .text()
                .strip();
    }

    private JsonNode rebalance(String... options) throws IOException {
        String[] words = Stream.concat(Stream.of("cluster", "rebalance", "-o", "json"), Stream.of(options))
                .toArray(String[]::new);
        return new ObjectMapper().readTree(run(words).assertSucceeded(20).text());
    }

    private CommandOutcome run(String... words) {
        return CommandOutcome.daybook(
                Stream.concat(Stream.of(words), Stream.of("--metadata", uri)).toArray(String[]::new));
    }
}
