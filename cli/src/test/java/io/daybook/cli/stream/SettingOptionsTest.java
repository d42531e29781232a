package io.daybook.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Daybook;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sets the settings of streams with the commands, in a namespace that has a default retention. */
@Tag("cli")
class SettingOptionsTest {
    private static final Retention WEEK = Retention.of(Duration.ofDays(7));

    @TempDir
    private static Path archive;

    private static EmbeddedBookies cluster;
    private static Daybook daybook;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        daybook = Daybook.connect(cluster.uri().toString());
        daybook.setDefaults(StreamConfig.DEFAULT.withRetention(WEEK));
        run("archive init " + archive).assertSucceeded(3);
    }

    @AfterAll
    static void stop() {
        daybook.close();
        cluster.close();
    }

    /** Every setting gets a value that is not its default. A new setting fails this test until it has options. */
    @Test
    void createsAndChangesAndShowsEverySetting() throws ReflectiveOperationException {
        run("stream create all --event-times --txid-mode application --initial-offset 17")
                .assertSucceeded(0);
        List<String> changes = List.of(
                "--replication 2/2/2",
                "--digest crc32",
                "--codec zstd",
                "--segment-size 3MiB",
                "--segment-age 5m",
                "--record-size 4MiB",
                "--record-size 2MiB",
                "--batch-size 3MiB",
                "--fence-required",
                "--property schema=v2",
                "--compact",
                "--compaction-lag-min 1h",
                "--compaction-lag-max 2h",
                "--compaction-dirty-ratio 0.25",
                "--tombstone-retention 3h",
                "--retention-age 9d",
                "--retention-size 7GiB",
                "--retention-unread",
                "--retention-unread-size 8GiB",
                "--archive on",
                "--keep-local 1d",
                "--exposure-max 5m",
                "--keep-local-size 6GiB");

        for (String change : changes) {
            List<String> before = settings("all");
            run("stream config all " + change).assertSucceeded(1);
            assertThat(settings("all")).as(change).isNotEqualTo(before);
        }

        assertAllDiffer(daybook.describe("all").config(), StreamConfig.DEFAULT);
        assertThat(settings("all"))
                .contains("txidMode APPLICATION", "initialOffset 17", "eventTimes true", "fenceRequired true");
        run("stream create copy --event-times --txid-mode application --initial-offset 17 "
                        + String.join(" ", changes).replace("--record-size 4MiB ", ""))
                .assertSucceeded(0);
        assertThat(daybook.describe("copy").config())
                .isEqualTo(daybook.describe("all").config());
    }

    private static void assertAllDiffer(Record actual, Record defaults) throws ReflectiveOperationException {
        for (RecordComponent setting : actual.getClass().getRecordComponents()) {
            if (setting.getAccessor().isAnnotationPresent(Internal.class)) {
                continue;
            }
            Object value = setting.getAccessor().invoke(actual);
            Object initial = setting.getAccessor().invoke(defaults);
            assertThat(value).as("%s", setting).isNotEqualTo(initial);
            if (value instanceof Record policy && policy.getClass().getPackage() == StreamConfig.class.getPackage()) {
                assertAllDiffer(policy, (Record) initial);
            }
        }
    }

    @Test
    void givesATableOnlyTheLimitsThatItsCommandNames() {
        assertThat(run("stream create prices --compact").assertSucceeded(0).text())
                .doesNotContain("warning");
        run("stream append stock --create --compact").assertSucceeded(2);
        run("stream create sized --compact --retention-size 1GiB").assertSucceeded(0);

        assertThat(retention("prices")).isEqualTo(retention("stock")).isEqualTo(Retention.FOREVER);
        assertThat(retention("sized")).isEqualTo(Retention.of(DataSize.gibibytes(1)));
    }

    @Test
    void saysThatCompactionEndsTheRetentionAndWarnsAboutBoth() {
        run("stream create events").assertSucceeded(0);

        assertThat(run("stream config events --compact").assertSucceeded(1).err())
                .contains("retention (7d) no longer applies");
        assertThat(retention("events")).isEqualTo(Retention.FOREVER);

        run("stream config events --retention-age 7d").assertSucceeded(0);
        run("stream config events --compact --codec none").assertSucceeded(0);
        assertThat(retention("events")).isEqualTo(WEEK);
        String remedy = run("stream info events").text().replaceAll("(?s).*\nwarning .*run 'daybook ([^']*)'.*", "$1");
        assertThat(CommandOutcome.daybook(remedy.split(" ", -1))
                        .assertSucceeded(0)
                        .text())
                .doesNotContain("warning");
    }

    @Test
    void rejectsValuesThatDoNotFitTheStream() {
        run("stream create plain").assertSucceeded(0);

        run("stream config plain --batch-size 128KiB").assertFailed(ExitCode.USAGE, "record size");
        run("stream config plain --record-size 5MiB").assertFailed(ExitCode.USAGE, "4MiB");
        run("stream config plain --tombstone-retention 1h").assertFailed(ExitCode.USAGE, "--compact");
        run("stream append plain --create --initial-offset 5").assertFailed(ExitCode.CONFLICT, "fixed at creation");
        run("stream config plain --batch-size 128KiB --record-size 1KiB").assertSucceeded(0);
    }

    @Test
    void appendsWhatTheSettingsOfTheStreamAllow() {
        String value = "x".repeat(3 << 19);
        String append = "stream append %s --create --metadata " + cluster.uri();

        CommandOutcome.daybook(
                        value.getBytes(UTF_8),
                        append.formatted("large --record-size 2MiB").split(" ", -1))
                .assertSucceeded(1);
        CommandOutcome.daybook(
                        "{\"value\":\"a\",\"txid\":42}".getBytes(UTF_8),
                        append.formatted("numbered --txid-mode application --format json")
                                .split(" ", -1))
                .assertSucceeded(1);

        assertThat(run("stream read large").text().strip()).hasSize(value.length());
        assertThat(settings("numbered")).contains("lastTxid 42");
    }

    @Test
    void warnsOnceThatAStreamReplacesTheTxidsOfTheInput() {
        CommandOutcome append = CommandOutcome.daybook(
                "{\"value\":\"a\",\"txid\":42}\n{\"value\":\"b\",\"txid\":43}".getBytes(UTF_8),
                ("stream append timed --create --format json --metadata " + cluster.uri()).split(" ", -1));

        assertThat(append.assertSucceeded(2).err()).containsOnlyOnce("--txid-mode application");
    }

    private static List<String> settings(String stream) {
        return run("stream info " + stream).lines().stream()
                .map(line -> line.replaceAll(" +", " "))
                .toList();
    }

    private static Retention retention(String stream) {
        return daybook.describe(stream).config().retention();
    }

    private static CommandOutcome run(String command) {
        return CommandOutcome.daybook((command + " --metadata " + cluster.uri()).split(" ", -1));
    }
}
