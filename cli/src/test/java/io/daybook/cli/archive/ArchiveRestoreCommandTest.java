package io.daybook.cli.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.LogRecord;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores the archive of one running cluster into another. The old one has three records, and a group at offset 2. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("cli")
final class ArchiveRestoreCommandTest {
    private static final long GAP = 1L << 40;
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final OffsetAndMetadata COMMITTED = new OffsetAndMetadata(2, "note");

    @TempDir
    private Path directory;

    private Path archive;
    private EmbeddedBookies old;
    private ProxyProcess oldProxy;
    private EmbeddedBookies next;

    @BeforeEach
    void start() throws Exception {
        archive = directory.resolve("archive");
        old = EmbeddedBookies.start(3);
        next = EmbeddedBookies.start(3);
        ok(old, "archive init " + archive);
        ok(old, "topic create orders --partitions 2 --archive on");
        oldProxy = startProxy(old);
        for (int i = 0; i < 3; i++) {
            append(old, "orders");
        }
        try (Admin admin = admin(oldProxy)) {
            admin.alterConsumerGroupOffsets("billing", Map.of(ORDERS, COMMITTED))
                    .all()
                    .get();
        }
        Awaiting.until(
                "the commit is visible",
                () -> run(old, "group describe billing").text().contains("orders"));
        Awaiting.until("the janitor has started", () -> run(old, "archive run").code() == ExitCode.OK);
    }

    @AfterEach
    void stop() {
        oldProxy.close();
        old.close();
        next.close();
    }

    @Test
    void restoresAfterADisasterWhileProxiesRun() throws Exception {
        run(next, "archive restore " + archive).assertFailed(ExitCode.USAGE, "--yes");
        run(next, "archive restore --yes " + directory).assertFailed(ExitCode.NOT_FOUND, "is not an archive");
        run(next, "archive restore --no-gap --yes " + archive).assertFailed(ExitCode.REFUSED, "archive run --final");
        run(old, "archive restore --namespace other --read-only --yes " + archive)
                .assertFailed(ExitCode.CONFLICT, "another cluster");
        assertThat(ok(next, "archive restore --dry-run -o json " + archive).text())
                .contains("\"lastOffset\":2,\"lastTime\":\"20", "\"nextOffset\":" + (3 + GAP));
        Path hidden = Files.move(archive.resolve("namespace"), directory.resolve("namespace"));
        CommandOutcome incomplete = run(next, "archive restore --dry-run " + archive);
        assertThat(incomplete.code()).isEqualTo(ExitCode.PROBLEMS);
        assertThat(incomplete.err()).contains("'namespace' is missing");
        Files.move(hidden, archive.resolve("namespace"));
        ok(old, "archive status");

        try (ProxyProcess proxy = startProxy(next)) {
            assertThat(ok(next, "archive restore --yes " + archive).err())
                    .contains("restored 2 streams and 1 offsets", "skip=removed", "resume-gc");
            assertThat(committed(proxy)).isEqualTo(COMMITTED);
            assertThat(append(next, "orders")).isEqualTo(3 + GAP);
            assertThat(ok(next, "stream read orders").lines()).hasSize(4);
            assertThat(run(old, "archive status").text()).contains("another cluster has taken it over");

            ok(next, "stream check orders --records");
            ok(next, "cluster resume-gc --yes");
            ok(next, "archive run");
            ok(next, "archive check --checksums");
            assertThat(committed(proxy)).isEqualTo(COMMITTED);
        }
    }

    @Test
    void movesWithoutAGap() throws Exception {
        ok(old, "archive run --final");
        assertThat(ok(old, "archive status").err()).contains("appends are blocked");
        ok(old, "archive run --cancel-final");
        assertThat(append(old, "orders")).isEqualTo(3);
        run(next, "archive restore --no-gap --yes " + archive).assertFailed(ExitCode.REFUSED, "no final mark");

        ok(old, "archive run --final");
        ok(next, "archive restore --no-gap --yes " + archive);

        assertThat(append(next, "orders")).isEqualTo(4);
        run(old, "archive run --cancel-final").assertFailed(ExitCode.REFUSED, "another cluster has taken it over");
    }

    @Test
    void restoresABackupWithoutItsBookiesInOneCommand() throws Exception {
        ok(old, "stream create local");
        append(old, "local");
        Path backup = directory.resolve("backup");
        ok(old, "cluster backup " + backup);
        run(next, "cluster restore --bookies-lost --load-only --yes " + backup)
                .assertFailed(ExitCode.USAGE, "--load-only");

        assertThat(ok(next, "cluster restore --bookies-lost --yes " + backup).err())
                .contains("1 streams of the backup are not in the archive, and have lost all their records: local");

        assertThat(append(next, "local")).isEqualTo(1 + GAP);
        assertThat(append(next, "orders")).isEqualTo(3 + GAP);
        try (ProxyProcess proxy = startProxy(next)) {
            assertThat(committed(proxy)).isEqualTo(COMMITTED);
        }
    }

    @Test
    void showsTheExposureOfAnOpenSegment() {
        assertThat(ok(old, "archive status orders/1 -o json").text()).contains("\"exposureSeconds\":0");
        try (Daybook daybook = Daybook.connect(old.uri().toString());
                LogWriter writer = daybook.openWriter("orders/1")) {
            writer.append(LogRecord.of("x"));
            Awaiting.until(
                    "the record has an age",
                    () -> ok(old, "archive status orders/1 -o json")
                            .text()
                            .matches("(?s).*\"exposureSeconds\":[1-9].*"));
        }
    }

    private static ProxyProcess startProxy(EmbeddedBookies cluster) {
        return ProxyProcess.start(ProxyProcess.Config.of(
                cluster.uri(),
                ProxyConfig.builder().kafka(KafkaPortConfig.at(0)).build()));
    }

    private static Admin admin(ProxyProcess proxy) {
        return Admin.create(
                Map.of("bootstrap.servers", proxy.kafkaAddress().orElseThrow().toString()));
    }

    private static OffsetAndMetadata committed(ProxyProcess proxy) throws Exception {
        try (Admin admin = admin(proxy)) {
            return admin.listConsumerGroupOffsets("billing")
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .get(ORDERS);
        }
    }

    private static long append(EmbeddedBookies cluster, String stream) {
        try (Daybook daybook = Daybook.connect(cluster.uri().toString());
                LogWriter writer = daybook.openWriter(stream)) {
            return writer.append("x").firstOffset();
        }
    }

    private static CommandOutcome run(EmbeddedBookies cluster, String line) {
        return CommandOutcome.daybook(
                Stream.concat(Stream.of(line.split(" ")), Stream.of("--metadata=" + cluster.uri()))
                        .toArray(String[]::new));
    }

    private static CommandOutcome ok(EmbeddedBookies cluster, String line) {
        CommandOutcome outcome = run(cluster, line);
        assertThat(outcome.code()).as(outcome.text() + outcome.err()).isZero();
        return outcome;
    }
}
