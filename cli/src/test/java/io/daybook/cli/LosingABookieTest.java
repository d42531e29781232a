package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.file.FileTrees;
import io.daybook.base.tls.TlsConfig;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.config.ConfigOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.tls.DevCertificates;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands for a bookie that has lost its disks: {@code rejoin} with the same id, and {@code replace}. */
@Timeout(120)
@Tag("cli")
class LosingABookieTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    @Test
    void allowsRejoinAfterDiskLossOnceOtherBookiesHaveAllEntries() throws IOException {
        try (EmbeddedBookies cluster =
                EmbeddedBookies.start(EmbeddedBookies.Options.of(3).in(directory))) {
            String uri = cluster.uri().toString();
            append(uri, "3/3/3");
            String bookie = cluster.id(0).value();
            runOnBookieMachine(cluster, "rejoin", bookie).assertFailed(ExitCode.CONFLICT, "a bookie is running");
            cluster.stop(0);
            assertThat(runOnBookieMachine(cluster, "rejoin", bookie)
                            .assertSucceeded(1)
                            .err())
                    .contains("has all its directories");
            FileTrees.delete(directory.resolve("bookie-0/data"));

            CommandOutcome refused = runOnBookieMachine(cluster, "start");
            assertThat(refused.code()).isEqualTo(ExitCode.FAILED);
            assertThat(refused.err())
                    .contains("has no cookie though bookie " + bookie + " keeps data there")
                    .contains(": daybook bookie rejoin " + bookie + " --journal ")
                    .containsPattern("bookie-0/data +none")
                    .containsPattern("metadata +" + bookie);
            cluster.stop(1);
            // The third bookie has a copy of every entry.
            runOnBookieMachine(cluster, "rejoin", bookie).assertSucceeded(2);
            runOnBookieMachine(cluster, "rejoin", bookie, "--off").assertSucceeded(1);
            cluster.stop(2);
            CommandOutcome unsure = runOnBookieMachine(cluster, "rejoin", bookie);
            assertThat(unsure.code()).isEqualTo(ExitCode.REFUSED);
            assertThat(unsure.text()).containsPattern("0 +0 +1 +bookie b\\d does not respond, bookie b\\d does not");
            cluster.restart(1);
            cluster.restart(2);

            runOnBookieMachine(cluster, "rejoin", bookie, "--dry-run").assertSucceeded(2);
            assertThatThrownBy(() -> cluster.restart(0)).isInstanceOf(BookieException.Refused.class);
            runOnBookieMachine(cluster, "rejoin", cluster.address(0).toString()).assertSucceeded(2);
            assertThat(operations(uri)).containsPattern(bookie + " +rejoins without lost data");
            cluster.restart(0);

            assertThat(cluster.bookie(0).id()).hasToString(bookie);
            assertThat(operations(uri)).doesNotContain("rejoins");
            cluster.stop(0);
            FileTrees.delete(directory.resolve("bookie-0"));
            // The permission covered only the earlier loss.
            assertThatThrownBy(() -> cluster.restart(0))
                    .isInstanceOf(BookieException.Refused.class)
                    .hasMessageContaining("though bookie " + bookie + " keeps data there");
        }
    }

    @Test
    void rejoinUsesTheBookiesCertificateWhenTlsIsRequired() throws IOException {
        DevCertificates certificates = DevCertificates.openOrCreate(directory.resolve("certificates"));
        List<Map<String, String>> secured = new ArrayList<>();
        EmbeddedBookies.Options options = EmbeddedBookies.Options.of(3)
                .in(directory)
                .tuned(chosen -> {
                    Map<String, String> settings =
                            new LinkedHashMap<>(certificates.nextBookieSettings(chosen.layout()));
                    // Only the bookies use TLS in this cluster.
                    settings.keySet().removeIf(key -> key.startsWith("metadata.tls."));
                    secured.add(Map.copyOf(settings));
                    settings.put("metadata.uri", chosen.metadata().toString());
                    settings.put("memory", chosen.memory().toString());
                    settings.put("bookie.port", Integer.toString(chosen.bind().port()));
                    settings.put(
                            "bookie.journal.directory",
                            chosen.journal().directory().toString());
                    settings.put(
                            "bookie.storage.directories",
                            chosen.storage().directories().get(0).toString());
                    return new ConfigOptions().bookie(settings);
                });
        try (EmbeddedBookies cluster = EmbeddedBookies.start(options)) {
            TlsConfig commands =
                    DevCertificates.clientSettings(certificates.directory()).files();
            append(
                    cluster.uri().toString(),
                    "3/3/2",
                    "--set",
                    "client.tls.mode=required",
                    "--set",
                    "client.tls.certificate=" + commands.certificate(),
                    "--set",
                    "client.tls.authorities=" + commands.authorities());
            cluster.stop(0);
            FileTrees.delete(directory.resolve("bookie-0/data"));
            List<String> words = new ArrayList<>(List.of(cluster.id(0).value()));
            secured.get(0).forEach((key, value) -> words.addAll(List.of("--set", key + "=" + value)));

            CommandOutcome rejoin = runOnBookieMachine(cluster, "rejoin", words.toArray(String[]::new));

            assertThat(rejoin.code()).as(rejoin.err() + rejoin.text()).isZero();
            assertThat(rejoin.err()).contains("may start without the data that it lost");
        }
    }

    @Test
    void reReplicatesAndDecommissionsLostBookie() {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(4)) {
            String uri = cluster.uri().toString();
            for (int i = 0; i < 4; i++) {
                append(uri, "3/3/3");
            }
            String only = append(uri, "1/1/1");
            String info =
                    daybook(uri, "ledger", "info", only).assertSucceeded(0).text();
            int lost = 0;
            while (!info.contains(cluster.id(lost).value())) {
                lost++;
            }
            String bookie = cluster.id(lost).value();
            daybook(uri, "bookie", "replace", bookie).assertFailed(ExitCode.REFUSED, bookie + " is up");
            cluster.crash(lost);

            CommandOutcome needed = daybook(uri, "bookie", "replace", bookie);
            assertThat(needed.code()).isEqualTo(ExitCode.REFUSED);
            assertThat(needed.text()).containsPattern(only + " +0 +1 +no other bookie has them");
            daybook(uri, "ledger", "delete", only, "--yes").assertSucceeded(1);
            daybook(uri, "bookie", "recover", bookie, "--dry-run").assertSucceeded(2);
            assertThat(daybook(uri, "bookie", "recover", bookie).code()).isZero();
            assertThat(daybook(uri, "bookie", "list").assertSucceeded(0).text()).contains(bookie + " ");
            daybook(uri, "bookie", "replace", bookie, "--dry-run").assertSucceeded(2);
            CommandOutcome replaced =
                    daybook(uri, "bookie", "replace", cluster.address(lost).toString());

            assertThat(replaced.code()).as(replaced.err()).isZero();
            assertThat(replaced.err()).contains("bookie " + bookie + " is decommissioned");
            assertThat(daybook(uri, "bookie", "list").assertSucceeded(0).text()).doesNotContain(bookie + " ");
            daybook(uri, "cluster", "audit", "--copies").assertSucceeded(0);
        }
    }

    private static String append(String uri, String replication, String... more) {
        List<String> words =
                new ArrayList<>(List.of("ledger", "append", "--replication", replication, "--metadata", uri));
        words.addAll(List.of(more));
        return CommandOutcome.daybook("a\nb\n".getBytes(StandardCharsets.UTF_8), words.toArray(String[]::new))
                .assertSucceeded(0)
                .text()
                .strip();
    }

    private static String operations(String uri) {
        return daybook(uri, "cluster", "operations").assertSucceeded(0).text();
    }

    private static CommandOutcome daybook(String uri, String... words) {
        List<String> all = new ArrayList<>(List.of(words));
        all.addAll(List.of("--metadata", uri));
        return CommandOutcome.daybook(all.toArray(String[]::new));
    }

    /** Runs a command for bookie 0, with that bookie's directories and port. */
    private CommandOutcome runOnBookieMachine(EmbeddedBookies cluster, String command, String... more) {
        List<String> words = new ArrayList<>(List.of("bookie", command));
        words.addAll(List.of(more));
        words.addAll(List.of("--journal", directory.resolve("bookie-0/journal").toString()));
        words.addAll(List.of("--data", directory.resolve("bookie-0/data").toString()));
        words.addAll(List.of("--port", Integer.toString(cluster.address(0).port())));
        return daybook(cluster.uri().toString(), words.toArray(String[]::new));
    }
}
