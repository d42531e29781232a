package io.daybook.cli.migrate;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests the checks of the arguments. The {@code interop} suite runs the commands against DistributedLog. */
class MigrateCommandTest {
    private static final String SOURCE = "distributedlog://127.0.0.1:0/logs";

    @Test
    void rejectsWrongArgumentsBeforeConnecting() {
        migrate("zk://127.0.0.1:0/logs").assertFailed(ExitCode.USAGE, "distributedlog://HOST:PORT/PATH");
        migrate(SOURCE, "--follow", "--cutover").assertFailed(ExitCode.USAGE, "only one");
        migrate(SOURCE, "--prefix", ".").assertFailed(ExitCode.USAGE, "--prefix");
        migrate(SOURCE, "--source-config", "missing").assertFailed(ExitCode.USAGE, "--source-config");
        CommandOutcome.daybook("migrate", "offset", "orders", "1:2")
                .assertFailed(ExitCode.USAGE, "'1:2' is not a DLSN");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void rejectsSettingsThatDistributedLogWouldMisread(String charset, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("settings"), "\uFEFFdigestPw=a", Charset.forName(charset));
        SourceOptions options =
                CommandLine.populateCommand(new SourceOptions(), SOURCE, "--source-config", file.toString());

        assertThatThrownBy(options::read).hasMessageContaining("byte order mark");
    }

    private static CommandOutcome migrate(String... arguments) {
        return CommandOutcome.daybook(Stream.concat(Stream.of("migrate", "distributedlog"), Stream.of(arguments))
                .toArray(String[]::new));
    }
}
