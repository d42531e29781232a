package io.daybook.cli.bench;

import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the argument checks of {@code bench failover}, which run before any process is started. */
final class BenchFailoverTest {
    @Test
    void rejectsAPlanThatCannotBeMeasured() {
        failover("--rounds 0").assertFailed(ExitCode.USAGE, "rounds", "0");
        failover("--streams 0").assertFailed(ExitCode.USAGE, "streams", "0");
        failover("--only kill-restart,kill-restart").assertFailed(ExitCode.USAGE, "twice");
        failover("--with floor").assertFailed(ExitCode.USAGE, "--with kafka");
        failover("--only flood").assertFailed(ExitCode.USAGE, "none, kill, kill-restart, ");
    }

    @Test
    void rejectsOptionsThatWouldHaveNoEffect() {
        failover("--only kill --streams 10").assertFailed(ExitCode.USAGE, "--streams", "kill-many");
        failover("--only kill --outage 1s").assertFailed(ExitCode.USAGE, "--outage", "zookeeper-down");
        failover("--only bookie-kill --with kafka").assertFailed(ExitCode.USAGE, "--with", "brokers");
        failover("--stock-class-path libs").assertFailed(ExitCode.USAGE, "--with kafka");
    }

    @Test
    void rejectsADirectoryThatItCannotUse(@TempDir Path directory) throws IOException {
        String file = Files.createFile(directory.resolve("file")).toString();

        for (String option : List.of("--data", "--logs")) {
            CommandOutcome.daybook("bench", "failover", option, file).assertFailed(ExitCode.USAGE, option, "writable");
        }
    }

    private static CommandOutcome failover(String options) {
        return CommandOutcome.daybook(("bench failover " + options).split(" ", -1));
    }
}
