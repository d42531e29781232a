package io.daybook.bookie.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the unmodified ("stock") BookKeeper 4.17.3 client in a separate process against Daybook bookies. */
@Timeout(180)
final class StockInteropTest {
    private static final int ENTRIES = 2_000;

    @TempDir
    static Path directory;

    private static EmbeddedBookies cluster;
    private static StockProcess client;

    @BeforeAll
    static void start() throws IOException {
        cluster = EmbeddedBookies.start(4);
        String uri = cluster.uri().toString().replace(',', ';');
        client = StockProcess.start(directory, "StockClient", List.of(uri, "" + ENTRIES));
    }

    @AfterAll
    static void stop() throws IOException {
        client.close();
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"v3, CRC32C", "v2, CRC32"})
    void allStockClientOperationsWorkOnDaybookBookies(String wire, String digest) throws IOException {
        work(wire, digest);
    }

    @ParameterizedTest
    @Tag("interop")
    @CsvSource({"v3, CRC32", "v3, DUMMY", "v3, MAC", "v2, MAC", "v2, CRC32C", "v2, DUMMY"})
    void allStockClientOperationsWorkWithTheOtherDigests(String wire, String digest) throws IOException {
        work(wire, digest);
    }

    private static void work(String wire, String digest) throws IOException {
        List<String> said = new ArrayList<>();
        int stopped = -1;
        client.say(wire + " " + digest);
        for (String line = client.line(); line != null; line = client.line()) {
            if (line.startsWith("STOP ")) {
                stopped = cluster.numberOf(new BookieId(line.substring(5)));
                cluster.stop(stopped);
                client.say("stopped");
            } else {
                said.add(line);
            }
            if (line.equals("DONE")) {
                break;
            }
        }
        if (stopped >= 0) {
            cluster.restart(stopped);
        }

        List<String> expected =
                new ArrayList<>(List.of("READ " + ENTRIES, "POLLED", "FORCED", "FENCED", "CHANGED", "DELETED", "DONE"));
        if (wire.equals("v2")) {
            // Protocol v2 supports neither long polls nor force.
            expected.removeAll(List.of("POLLED", "FORCED"));
        }
        assertThat(said).as(client.errors()).isEqualTo(expected);
    }
}
