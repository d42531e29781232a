package io.daybook.bookie.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import io.daybook.bookie.server.SecurityConfig;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests StartTLS between Daybook and BookKeeper 4.17.3, in both directions. */
@Timeout(120)
@Tag("interop")
final class StockTlsTest {
    @TempDir
    static Path directory;

    private static TestAuthority authority;
    private static TestAuthority foreign;
    private static EmbeddedBookies cluster;
    private static StockProcess stock;

    @BeforeAll
    static void start() throws IOException {
        authority = new TestAuthority(directory, "authority");
        foreign = new TestAuthority(Files.createDirectory(directory.resolve("foreign")), "foreign");
        Path rules = Files.writeString(directory.resolve("rules"), "subject/stock write read recover");
        SecurityConfig compatible = new SecurityConfig(
                new TlsSettings(TlsMode.COMPATIBLE, authority.peer("bookie/b1")), rules, null, false);
        cluster = EmbeddedBookies.start(EmbeddedBookies.Options.of(1).tuned(config -> config.withSecurity(compatible)));
        stock = StockProcess.start(directory, "StockTls", List.of(cluster.uri().toString(), directory.toString()));
    }

    @AfterAll
    static void stop() throws IOException {
        stock.close();
        cluster.close();
    }

    private static String say(String what, Path own, Path trusted, String last) throws IOException {
        stock.say("%s %s %s %s %s".formatted(what, own, own, trusted, last));
        return stock.line();
    }

    @Test
    void servesStockClientOverTls() throws IOException {
        Path own = authority.issueForMachine("stock");

        assertThat(say("client", own, authority.file(), "v3"))
                .as(stock.errors())
                .isEqualTo("READ 100");
        assertThat(say("client", own, authority.file(), "v2"))
                .as(stock.errors())
                .isEqualTo("READ 100");
    }

    @Test
    void rejectsStockClientWithCertificateOfAnotherCa() throws IOException {
        assertThat(say("client", foreign.issueForMachine("stock"), authority.file(), "v3"))
                .isEqualTo("REFUSED");
        assertThat(say("client", authority.issueForMachine("stranger"), authority.file(), "v3"))
                .as("known, but without a role")
                .isEqualTo("REFUSED");
    }

    @Test
    void connectsToStockBookieOverTls() throws Exception {
        try (EmbeddedBookies metadata = EmbeddedBookies.start(0);
                StockProcess other = StockProcess.start(
                        directory, "StockTls", List.of(metadata.uri().toString(), directory.toString()))) {
            Path its = authority.issueForMachine("stock-bookie");
            int port = TestPorts.reserve();
            other.say("bookie %s %s %s %d".formatted(its, its, authority.file(), port));
            assertThat(other.line()).as(other.errors()).isEqualTo("READY");
            TlsConfig files = authority.peer("client/app").withOldVersions(true);

            ClientConfig client = ClientConfig.DEFAULT.withTls(new TlsSettings(TlsMode.REQUIRED, files));

            int read = 0;
            for (int attempt = 1; read == 0; attempt++) {
                try {
                    read = OneLedger.appendAndRead(metadata.uri(), client, 100);
                } catch (ExecutionException late) {
                    // The stock bookie's first handshake can exceed the client's timeout.
                    assertThat(attempt).as(late.toString()).isLessThan(5);
                }
            }
            assertThat(read).isEqualTo(100);
        }
    }
}
