package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.LedgerClients;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class BookieRemovalTest {

    @Test
    void aBookieIsDrainedStoppedAndDecommissioned() {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(4)) {
            String uri = cluster.uri().toString();
            for (int i = 0; i < 4; i++) {
                Ran.daybook("a\nb\n".getBytes(StandardCharsets.UTF_8), "ledger", "append", "--metadata", uri)
                        .fine(0);
            }
            String bookie = cluster.id(1).value();

            decommission(uri, bookie).refused(ExitCode.REFUSED, bookie + " is up", "bookie drain");
            Ran.daybook("cluster", "repair", "--off", "--metadata", uri).fine(1);
            Ran.daybook("bookie", "drain", bookie, "--metadata", uri).refused(ExitCode.REFUSED, "cluster repair --on");
            Ran.daybook("cluster", "repair", "--on", "--metadata", uri).fine(1);
            assertThat(Ran.daybook("bookie", "drain", bookie, "--metadata", uri)
                            .fine(50)
                            .text())
                    .contains("is empty");
            cluster.stop(1);

            decommission(uri, cluster.address(1).toString()).fine(1);
            decommission(uri, bookie).refused(ExitCode.NOT_FOUND, "no bookie " + bookie);
            Ran.daybook("cluster", "audit", "--copies", "--metadata", uri).fine(0);

            String needed = cluster.id(0).value();
            cluster.stop(0);
            decommission(uri, needed).refused(ExitCode.REFUSED, "ledgers still need bookie " + needed);
        }
    }

    @Test
    void aDrainReportsLedgersThatWaitForADeadWriter() throws Exception {
        PrintStream before = System.err;
        try (EmbeddedBookies cluster = EmbeddedBookies.start(4);
                LedgerClient client =
                        LedgerClients.connect(cluster.uri().toString()).join()) {
            LedgerWriter writer = client.create(LedgerOptions.DEFAULT).join();
            writer.append(Unpooled.wrappedBuffer(new byte[] {1})).join();
            String bookie = client.metadata(writer.ledger())
                    .join()
                    .lastFragment()
                    .bookies()
                    .get(0)
                    .value();
            writer.abandon();
            WatchedOutput heard = new WatchedOutput("'daybook ledger recover " + writer.ledger() + "'");
            System.setErr(new PrintStream(heard, true, StandardCharsets.UTF_8));

            CompletableFuture<Integer> drained = CompletableFuture.supplyAsync(() -> Main.execute(
                    "bookie", "drain", bookie, "--metadata", cluster.uri().toString()));
            heard.words.get(1, TimeUnit.MINUTES);
            client.openAndRecover(writer.ledger(), OpenOptions.DEFAULT).join().close();

            assertThat(drained.get(1, TimeUnit.MINUTES)).isZero();
        } finally {
            System.setErr(before);
        }
    }

    /** An output stream that completes the future {@link #words} once the expected text has been written. */
    private static final class WatchedOutput extends ByteArrayOutputStream {
        private final CompletableFuture<String> words = new CompletableFuture<>();
        private final String expected;

        WatchedOutput(String expected) {
            this.expected = expected;
        }

        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
            super.write(bytes, offset, length);
            if (toString(StandardCharsets.UTF_8).contains(expected)) {
                words.complete(expected);
            }
        }
    }

    private static Ran decommission(String uri, String bookie) {
        return Ran.daybook("bookie", "decommission", bookie, "--metadata", uri);
    }
}
