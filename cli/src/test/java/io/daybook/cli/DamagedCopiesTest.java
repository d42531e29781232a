package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that commands detect a damaged copy, do not count it as a replica, and request its repair. */
@Tag("process")
@Timeout(120)
class DamagedCopiesTest {

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private String uri = "";

    @Test
    void repairsDamagedCopyAndNeverCountsItAsReplica() throws IOException {
        try (EmbeddedBookies cluster =
                EmbeddedBookies.start(EmbeddedBookies.Options.of(2).in(directory))) {
            uri = cluster.uri().toString();
            String damaged = cluster.id(0).value();
            String intact = cluster.id(1).value();
            byte[] entries = "a\nb\n".getBytes(StandardCharsets.UTF_8);
            String ledger = CommandOutcome.daybook(
                            entries, "ledger", "append", "--replication", "2/2/2", "--metadata", uri)
                    .assertSucceeded(0)
                    .text()
                    .strip();
            String empty = cluster.id(cluster.add()).value();
            cluster.stop(2);
            run("cluster", "repair", "--off").assertSucceeded(1);
            run("cluster", "audit").assertSucceeded(0);
            run("cluster", "audit", "--repair").assertFailed(ExitCode.USAGE, "--repair needs --copies");
            assertThat(run("bookie", "scrub", damaged, "-o", "json").text())
                    .contains("\"entries\":2", "\"damagedLedgers\":0");

            cluster.stop(0);
            run("bookie", "scrub", damaged).assertFailed(ExitCode.UNAVAILABLE, "is down");
            assertThat(problems("cluster", "audit")).containsPattern(damaged + " +DOWN");
            try (RandomAccessFile log = new RandomAccessFile(
                    directory
                            .resolve("bookie-0/data/entries/entries-000000000001.log")
                            .toFile(),
                    "rw")) {
                log.seek(60);
                log.writeBytes("XXXX");
            }
            assertThat(onFiles(0, "inspect", "entrylog").err()).contains("is reported to the cluster");

            cluster.restart(0);
            assertThat(problems("cluster", "audit", "--copies", "--no-verify")).contains("may have lost entries");
            assertThat(problems("bookie", "scrub", damaged)).containsPattern(ledger + " +has damaged");
            assertThat(problems("cluster", "audit")).containsPattern(damaged + " +SUSPECT");

            cluster.stop(1);
            assertRefused(run("bookie", "replace", intact), damaged);
            assertRefused(run("bookie", "decommission", empty), damaged);
            run("bookie", "decommission", empty, "--no-verify").assertSucceeded(1);

            cluster.restart(1);
            assertThat(problems("cluster", "audit", "--copies", "--repair")).contains("1 are marked for repair");
            // The repair starts immediately, and the bookies of this JVM log to the same standard error.
            CommandOutcome enabled = run("cluster", "repair", "--on");
            assertThat(enabled.code()).isZero();
            assertThat(enabled.err()).contains("repair is on");
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> run("bookie", "scrub", damaged).code() == ExitCode.OK);
            assertThat(run("cluster", "audit", "--copies").code()).isZero();
        }
    }

    private static void assertRefused(CommandOutcome ran, String damaged) {
        assertThat(ran.code()).as(ran.err()).isEqualTo(ExitCode.REFUSED);
        assertThat(ran.text()).contains("bookie " + damaged + " cannot read its copy");
    }

    /** Returns the output of a command that must find problems. */
    private String problems(String... words) {
        CommandOutcome ran = run(words);
        assertThat(ran.code()).as(ran.text() + ran.err()).isEqualTo(ExitCode.PROBLEMS);
        return ran.text();
    }

    private CommandOutcome onFiles(int bookie, String command, String argument) {
        Path home = directory.resolve("bookie-" + bookie);
        String journal = home.resolve("journal").toString();
        return run(
                "bookie",
                command,
                argument,
                "--journal",
                journal,
                "--data",
                home.resolve("data").toString());
    }

    private CommandOutcome run(String... words) {
        List<String> all = new ArrayList<>(List.of(words));
        all.addAll(List.of("--metadata", uri));
        return CommandOutcome.daybook(all.toArray(String[]::new));
    }
}
