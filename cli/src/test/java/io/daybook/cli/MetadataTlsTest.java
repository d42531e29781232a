package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.tls.TlsConfig;
import io.daybook.bookie.embedded.EmbeddedZooKeeper;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.tls.DevCertificates;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.Daybook;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that commands and Java clients apply {@code metadata.tls.*}. */
@Tag("cli")
class MetadataTlsTest {
    @Test
    void connectsWithTheRightAuthorityAndNamesAWrongOne(@TempDir Path directory) {
        DevCertificates ours = DevCertificates.openOrCreate(directory.resolve("ours"));
        DevCertificates theirs = DevCertificates.openOrCreate(directory.resolve("theirs"));
        try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory.resolve("zk"), 0, ours.zooKeeperFiles())) {
            String uri = server.uri().toString();

            CommandOutcome rejected = init(uri, settings(theirs));
            assertThat(rejected.code()).isEqualTo(ExitCode.FAILED);
            assertThat(rejected.err()).contains("not signed by a CA", "metadata.tls.authorities");
            assertThat(init(uri, settings(ours)).code()).isZero();

            LedgerClients.connect(uri, settings(ours)).join().close();
            try (Daybook daybook = Daybook.connect(uri, settings(ours))) {
                assertThat(daybook).isNotNull();
            }
        }
    }

    private static CommandOutcome init(String uri, Map<String, String> settings) {
        List<String> words = new ArrayList<>(List.of("cluster", "init", "--metadata", uri));
        settings.forEach((key, value) -> words.addAll(List.of("--set", key + "=" + value)));
        return CommandOutcome.daybook(words.toArray(String[]::new));
    }

    private static Map<String, String> settings(DevCertificates certificates) {
        TlsConfig files =
                DevCertificates.clientSettings(certificates.directory()).files();
        return Map.of(
                "metadata.tls.mode", "required",
                "metadata.tls.certificate", String.valueOf(files.certificate()),
                "metadata.tls.authorities", String.valueOf(files.authorities()));
    }
}
