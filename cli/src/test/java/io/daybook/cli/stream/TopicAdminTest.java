package io.daybook.cli.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Daybook;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes topics with the commands, in a namespace that has a default retention and an archive. */
@Tag("cli")
class TopicAdminTest {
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

    @Test
    void createsChangesGrowsAndDeletesAllPartitions() {
        run("topic create orders --partitions 2 --add-config compression.type=zstd")
                .assertSucceeded(0);
        assertThat(run("topic config orders --archive on --retention-age 30d -o json")
                        .assertSucceeded(0)
                        .text())
                .contains(
                        "\"compression.type\":\"zstd\"",
                        "\"remote.storage.enable\":\"true\"",
                        "\"retention.ms\":\"2592000000\"");
        run("topic grow orders --partitions 3 --dry-run").assertSucceeded(1);
        assertThat(configs("orders")).hasSize(2);
        run("topic grow orders --partitions 3").assertSucceeded(0);

        assertThat(configs("orders"))
                .hasSize(3)
                .allMatch(config -> config.archive().enabled() && config.eventTimes());
        run("topic config orders --delete-config retention.ms").assertSucceeded(0);
        assertThat(configs("orders")).map(StreamConfig::retention).containsOnly(WEEK);

        run("topic delete orders").assertFailed(ExitCode.USAGE, "3 partitions", "--yes");
        run("stream delete orders --yes").assertFailed(ExitCode.REFUSED, "'daybook topic delete orders");
        run("topic delete orders --yes").assertSucceeded(1);
        assertThat(daybook.list("orders")).isEmpty();
        run("topic delete orders --yes").assertFailed(ExitCode.NOT_FOUND, "no topic 'orders'");
    }

    @Test
    void refusesANewReplicationForWhichTheClusterIsTooSmall() {
        run("topic create narrow --partitions 2").assertSucceeded(0);

        run("topic config narrow --replication 5/5/3").assertFailed(ExitCode.REFUSED, "needs 5 bookies");

        assertThat(configs("narrow")).allMatch(config -> config.replication().ensemble() == 3);
    }

    @Test
    void deletingAConfigGivesATableNoAgeLimit() {
        run("stream create sized --compact --retention-size 1GiB").assertSucceeded(1);

        run("topic config sized --delete-config retention.ms").assertFailed(ExitCode.REFUSED, "deletes keys");

        assertThat(daybook.describe("sized").config().retention().ageMax()).isZero();

        run("topic config sized --add-config retention.ms=-1").assertSucceeded(0);
        run("topic config sized --delete-config retention.ms").assertFailed(ExitCode.REFUSED, "deletes keys");

        // A table that has an age limit returns to the default, as in Kafka.
        run("topic config sized --retention-age 365d").assertSucceeded(0);
        run("topic config sized --delete-config retention.ms").assertSucceeded(0);
        assertThat(daybook.describe("sized").config().retention().ageMax()).isEqualTo(WEEK.ageMax());
    }

    @Test
    void aSuspendedRetentionGainsNoAgeLimit() {
        run("stream create paused --compact --retention-size 1GiB").assertSucceeded(1);
        run("topic config paused --add-config cleanup.policy=compact").assertSucceeded(0);

        run("topic config paused --delete-config retention.ms").assertSucceeded(0);
        run("topic config paused --add-config cleanup.policy=compact,delete").assertSucceeded(0);

        assertThat(daybook.describe("paused").config().retention()).isEqualTo(Retention.of(DataSize.parse("1GiB")));
    }

    @Test
    void aTableThatKafkaClientsHaveConfiguredReturnsToTheDefaultAge() {
        run("topic create windowed --add-config cleanup.policy=compact,delete --add-config retention.ms=-1")
                .assertSucceeded(0);

        run("topic config windowed --delete-config retention.ms").assertSucceeded(0);

        assertThat(daybook.describe("windowed").config().retention()).isEqualTo(WEEK);
    }

    @Test
    void appliesTheRetentionToATableOnlyOnRequest() {
        assertThat(run("topic create table --partitions 2 --compact").text()).contains("cleanup.policy=compact}");
        assertThat(run("topic config table --add-config retention.ms=5000").err())
                .contains("does not apply");
        run("topic config table --codec zstd").assertSucceeded(0);
        assertThat(configs("table")).allMatch(config -> config.compaction().enabled() && !config.expiresKeys());

        assertThat(run("topic config table --retention-size 1GiB").text())
                .contains("cleanup.policy=compact,delete", "warning");
        assertThat(configs("table")).map(StreamConfig::retention).containsOnly(Retention.of(DataSize.gibibytes(1)));

        assertThat(run("topic config table --retention-age 0 --retention-size 0")
                        .text())
                .contains("cleanup.policy=compact,")
                .doesNotContain("delete", "warning");
        run("topic config table --no-compact").assertSucceeded(0);
        assertThat(configs("table"))
                .noneMatch(config ->
                        config.compaction().enabled() || config.retention().limited());

        run("topic create changes --partitions 2").assertSucceeded(0);
        assertThat(run("topic config changes --compact").err()).contains("retention (7d) no longer applies");
        assertThat(configs("changes")).allMatch(config -> config.compaction().enabled() && !config.expiresKeys());
    }

    @Test
    void recommendsACommandThatUnifiesMixedPolicies() {
        run("topic create mixed --partitions 2 --compact").assertSucceeded(0);
        run("stream config mixed/1 --retention-age 1d").assertSucceeded(1);
        String both = "topic config mixed --add-config cleanup.policy=compact,delete";

        String refusal = run(both)
                .assertFailed(ExitCode.REFUSED, "different cleanup policies")
                .err();
        run(refusal.replaceAll("(?s).*'daybook (.*? --retention-size 0).*", "$1"))
                .assertSucceeded(0);

        run(both).assertSucceeded(0);
        run("topic config mixed --no-compact --add-config retention.ms=5000").assertSucceeded(0);
        assertThat(configs("mixed")).map(StreamConfig::retention).containsOnly(Retention.of(Duration.ofSeconds(5)));
    }

    @Test
    void saysWhenACommandActsOnOnePartition() {
        run("topic create split --partitions 2").assertSucceeded(0);

        for (String command : List.of(
                "config split --archive on",
                "append split",
                "truncate split --before tail",
                "check split",
                "cursor set split reader 0",
                "cursor list split",
                "cursor delete split reader --yes",
                "seal split/1")) {
            assertThat(run("stream " + command).assertSucceeded(3).err())
                    .as(command)
                    .containsPattern("only partition . of topic split");
        }

        assertThat(run("topic config split").text())
                .contains("different settings")
                .doesNotContain("remote.storage.enable");
        assertThat(run("topic describe split").text()).contains("different settings");
        assertThat(run("topic config split --archive on").text())
                .contains("remote.storage.enable=true")
                .doesNotContain("warning");
    }

    @Test
    void rejectsWhatKafkasCallsReject() {
        run("topic create strict --partitions 2").assertSucceeded(0);

        run("topic create strict").assertFailed(ExitCode.CONFLICT, "already");
        run("topic create a/b").assertFailed(ExitCode.REFUSED, "not a topic name");
        run("topic create wide --partitions 501").assertFailed(ExitCode.REFUSED, "1 to 500");
        run("topic grow strict --partitions 2").assertFailed(ExitCode.REFUSED, "can only grow");
        run("topic config strict --add-config retention=1").assertFailed(ExitCode.REFUSED, "retention.ms");
        run("topic config strict --delete-config retention").assertFailed(ExitCode.REFUSED, "not a topic config");
        run("topic config strict --add-config retention.ms=soon").assertFailed(ExitCode.REFUSED, "soon");
        run("topic config strict --add-config retention.ms=1 --retention-age 1d")
                .assertFailed(ExitCode.REFUSED, "only one way");
        run("topic config strict --keep-local 1d").assertFailed(ExitCode.USAGE, "--archive on");
        assertThat(configs("strict"))
                .containsOnly(StreamConfig.DEFAULT.withRetention(WEEK).withEventTimes(true));
    }

    private static List<StreamConfig> configs(String topic) {
        return daybook.list(topic).stream()
                .map(stream -> daybook.describe(stream).config())
                .toList();
    }

    private static CommandOutcome run(String command) {
        return CommandOutcome.daybook((command + " --metadata " + cluster.uri()).split(" ", -1));
    }
}
