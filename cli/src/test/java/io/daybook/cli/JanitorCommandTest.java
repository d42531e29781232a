package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the settings that {@code cluster janitor} rejects before it connects. */
class JanitorCommandTest {

    @ParameterizedTest
    @CsvSource({
        "janitor.admin.bind=0.0.0.0, the admin port is plaintext",
        "janitor.admin.tls=true, set janitor.tls.certificate",
        "janitor.tls.certificate=janitor.pem, set janitor.admin.tls",
        "janitor.metrics.cursors-max=-1, janitor.metrics.cursors-max",
        "proxy.admin.port=8082, has no effect on a janitor"
    })
    void rejectsUnsafeAndIneffectiveSettings(String setting, String message) {
        // The malformed URI ensures that the command cannot reach any cluster.
        CommandOutcome outcome = CommandOutcome.daybook("cluster", "janitor", "--metadata", "none", "--set", setting);

        assertThat(outcome.code()).as(outcome.err()).isEqualTo(ExitCode.USAGE);
        assertThat(outcome.err()).contains(message);
    }

    @Test
    void rejectsTheFileOfATlsBookieWithoutAClientCertificate(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(
                directory.resolve("bookie.yaml"),
                "bookie: {tls: {mode: required, certificate: b1.pem, authorities: authority.pem}}");

        CommandOutcome outcome =
                CommandOutcome.daybook("cluster", "janitor", "--metadata", "none", "--config", file.toString());

        assertThat(outcome.code()).as(outcome.err()).isEqualTo(ExitCode.USAGE);
        assertThat(outcome.err()).contains("the bookies require TLS");
    }
}
