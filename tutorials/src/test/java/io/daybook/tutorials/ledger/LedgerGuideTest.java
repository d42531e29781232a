package io.daybook.tutorials.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.BlockingLedgerWriter;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.client.LedgerClients;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the programs of docs/develop/ledgers.md against a real cluster, and checks what they print. */
@Timeout(120)
final class LedgerGuideTest {
    private static EmbeddedBookies cluster;
    private static String uri;

    private final PrintStream originalOut = System.out;
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        uri = cluster.uri().toString();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void captureOutput() {
        System.setOut(new PrintStream(output, true, UTF_8));
    }

    @AfterEach
    void restoreOutput() {
        System.setOut(originalOut);
    }

    @Test
    void aLedgerIsWrittenAndReadBack() {
        WriteAndReadLedger.main(new String[] {uri});

        assertThat(printed()).containsExactly("wrote entries 0 to 999", "read 1000 entries, the last is 'entry 999'");
    }

    @Test
    void tailingFollowsAnOpenLedgerUntilItIsClosed() {
        try (LedgerClient client = LedgerClients.connect(uri).join()) {
            CompletableFuture<Void> tailing;
            try (BlockingLedgerWriter writer =
                    client.create(LedgerOptions.ORDERED).join().blocking()) {
                tailing = CompletableFuture.runAsync(
                        () -> TailLedger.main(new String[] {uri, writer.ledger().toString()}));
                writer.append("first".getBytes(UTF_8));
                await().forever().until(() -> !printed().isEmpty() || tailing.isDone());
                writer.append("second".getBytes(UTF_8));
            }
            tailing.join();
        }

        assertThat(printed()).containsExactly("0: first", "1: second");
    }

    @Test
    void recoveryFencesTheWriter() {
        RecoverLedger.main(new String[] {uri});

        assertThat(printed())
                .containsExactly(
                        "the ledger ends at entry 0", "the leader was fenced, and its last append is NOT_APPLIED");
    }

    private List<String> printed() {
        return output.toString(UTF_8).lines().toList();
    }
}
