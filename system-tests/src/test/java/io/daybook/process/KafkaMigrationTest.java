package io.daybook.process;

import static io.daybook.process.KafkaMigrationLoad.PARTITIONS;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.benchmarks.compare.KafkaCluster;
import io.daybook.benchmarks.compare.ReleaseDownload;
import io.daybook.benchmarks.compare.StockRelease.Product;
import io.daybook.process.KafkaMigrationLoad.Application;
import io.daybook.process.KafkaMigrationLoad.Content;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/migrate/kafka.md from a released Kafka broker to Daybook and back.
 *
 * <p>The group "current" has caught up at each cutover, and "lagging" has not. The group "idle" first runs on Daybook,
 * and "dormant" after the return. The offsets of these two precede the first copied record, so they cannot be
 * translated.
 */
@Tag("kafka")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class KafkaMigrationTest {
    private static final long LOG_START = 5_000;

    // The last partition is empty until the cutover.
    private static final List<TopicPartition> BUSY = PARTITIONS.subList(0, 3);
    private static final TopicPartition FIRST = BUSY.get(0);

    private static final Map<String, String> KAFKA_SETTINGS = Map.of(
            "offsets.topic.replication.factor", "1",
            "offsets.topic.num.partitions", "1",
            "transaction.state.log.replication.factor", "1",
            "transaction.state.log.min.isr", "1",
            "transaction.state.log.num.partitions", "1",
            "group.initial.rebalance.delay.ms", "0",
            "log.retention.ms", "-1",
            "log.cleaner.min.compaction.lag.ms", Long.toString(Long.MAX_VALUE / 2));

    private final KafkaMigrationLoad load = new KafkaMigrationLoad();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private KafkaMigrationGuide guide;

    @Test
    void movesToDaybookAndBackWithoutLosingOrSkippingARecord() throws Exception {
        Programs.require(Programs.installed("kcat") != null, "kcat is not installed");
        System.out.println("KafkaMigrationTest: the servers log to " + directory);
        ReleaseDownload download = new ReleaseDownload(Path.of(".."), Product.KAFKA);
        if (!download.isComplete()) {
            download.run(System.getenv().getOrDefault("DAYBOOK_MAVEN_OPTS", ""));
        }
        try (var broker = new KafkaCluster(download.release(), directory);
                var sandbox = new KafkaSandbox(directory);
                var kafka = new Side(broker.start(1, KAFKA_SETTINGS));
                var daybook = new Side(sandbox.broker());
                load) {
            guide = new KafkaMigrationGuide(directory.resolve("guide"), kafka.address(), daybook.address());
            writeHistory(kafka);
            guide.run("> clusters.properties").succeeded();

            Process mirror = copyWithAKill(sandbox, kafka, daybook);
            cutOver(mirror, kafka, daybook);
            moveBack(sandbox, kafka, daybook);

            assertThat(guide.unusedCommands()).isEmpty();
        }
    }

    /** Writes deleted, aborted and committed records, tombstones, and a record above the default size limits. */
    private void writeHistory(Side kafka) throws Exception {
        Admin admin = kafka.admin();
        admin.createTopics(List.of(
                        new NewTopic("orders", 2, (short) 1).configs(Map.of("max.message.bytes", "3000000")),
                        new NewTopic("customers", 2, (short) 1)
                                .configs(Map.of(
                                        "cleanup.policy", "compact,delete", "min.compaction.lag.ms", "86400000"))))
                .all()
                .get();
        try (var producer = KafkaMigrationLoad.producer(
                kafka.address(),
                Map.of(
                        "transactional.id",
                        "history",
                        "max.request.size",
                        3_000_000,
                        "max.in.flight.requests.per.connection",
                        1))) {
            producer.initTransactions();
            producer.beginTransaction();
            for (TopicPartition partition : PARTITIONS) {
                var aborted = new ProducerRecord<>(partition.topic(), partition.partition(), "key", "aborted");
                producer.send(aborted).get();
                for (int i = 0; i < LOG_START; i++) {
                    var unused = producer.send(aborted);
                }
            }
            producer.flush();
            producer.abortTransaction();
            producer.beginTransaction();
            for (int i = 0; i < 1_500; i++) {
                load.send(producer, BUSY.get(i % BUSY.size()), i % 10 == 0 ? null : "history\n" + i);
            }
            load.send(producer, BUSY.get(0), "x".repeat(2_000_000));
            producer.commitTransaction();
        }
        admin.deleteRecords(forAll(RecordsToDelete.beforeOffset(LOG_START)))
                .all()
                .get();
        for (String group : List.of("current", "lagging", "idle", "dormant")) {
            admin.alterConsumerGroupOffsets(group, forAll(new OffsetAndMetadata(LOG_START)))
                    .all()
                    .get();
        }
    }

    private Process copyWithAKill(KafkaSandbox sandbox, Side kafka, Side daybook) throws Exception {
        Application producer = load.produce(kafka.address(), BUSY);
        load.consume(kafka.address(), "current", "classic");
        Application lagging = load.consume(kafka.address(), "lagging", "consumer");
        Process first = startMirror(sandbox, "to-daybook");
        // A group that is still reading is always translated eventually. One that has fallen behind may not be.
        await("an offset is translated", () -> daybook.offsets("lagging").getOrDefault(FIRST, 0L) > 0);
        await("a position is stored", () -> hasStoredPosition(daybook, FIRST));

        first.destroyForcibly().waitFor();
        awaitMoreRecords();
        assertThat(guide.run("caught-up.sh kafka daybook").output())
                .contains("behind")
                .doesNotContain("caught up");
        Map<TopicPartition, Long> ends = daybook.ends();
        Process second = startMirror(sandbox, "to-daybook");
        await("the copy resumes", () -> !daybook.ends().equals(ends));

        stopApplications(producer, lagging);
        return second;
    }

    private void cutOver(Process mirror, Side kafka, Side daybook) throws Exception {
        // An open transaction hides any records after it from MirrorMaker.
        try (var producer = KafkaMigrationLoad.producer(
                kafka.address(), Map.of("transactional.id", "open", "transaction.timeout.ms", 900_000))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("customers", 1, "key", "aborted"))
                    .get();
            assertThat(guide.run("caught-up.sh kafka daybook").output())
                    .contains("customers:1 has an open transaction")
                    .doesNotContain("caught up");
            producer.abortTransaction();
        }
        await(
                "the copy catches up",
                () -> guide.run("caught-up.sh kafka daybook").status() == 0);
        List<Content> copy = KafkaMigrationLoad.readAll(daybook.address());
        System.out.printf("Daybook has %d copies of %d records%n", copy.size(), load.sent.size());
        assertAllSent(copy.stream().distinct().toList());
        assertThat(copy).as("a copy that resumed after the kill").containsOnlyOnce(load.sent.get(0));
        awaitTranslation(daybook, BUSY);
        assertThat(daybook.offsets("lagging").get(FIRST))
                .isStrictlyBetween(0L, daybook.ends().get(FIRST));
        assertThat(guide.run("\"$daybook\" --describe").succeeded()).contains("current");
        mirror.destroy();
        mirror.waitFor();

        assertThat(daybook.offsets("idle")).isEmpty();
        guide.run("fill-offsets.sh kafka daybook").succeeded();
        assertThat(daybook.offsets("current")).isEqualTo(daybook.ends()).isNotEqualTo(kafka.offsets("current"));
        guide.run("compare.sh kafka daybook").succeeded();
    }

    private void moveBack(KafkaSandbox sandbox, Side kafka, Side daybook) throws Exception {
        Application producer = load.produce(daybook.address(), PARTITIONS);
        awaitMoreRecords();
        // If this replaced the offsets of the cutover, the way back would skip the new records.
        assertThat(guide.run("fill-offsets.sh kafka daybook").failed()).contains("cutover.txt");
        load.consume(daybook.address(), "current", "classic");
        load.consume(daybook.address(), "idle", "classic");
        Application lagging = load.consume(daybook.address(), "lagging", "consumer");
        awaitDelivery("current", "lagging", "idle");

        guide.run("< cutover.txt").succeeded();
        Map<TopicPartition, Long> ends = kafka.ends();
        Process mirror = startMirror(sandbox, "to-kafka");
        await("the copy starts", () -> !kafka.ends().equals(ends));
        stopApplications(producer, lagging);
        await(
                "the copy catches up",
                () -> guide.run("caught-up.sh daybook kafka").status() == 0);
        awaitTranslation(kafka, PARTITIONS);
        mirror.destroy();
        mirror.waitFor();

        // This has the effect of offsets that expire while the applications use Daybook.
        kafka.admin().deleteConsumerGroups(List.of("dormant")).all().get();
        guide.run("fill-offsets.sh daybook kafka").succeeded();
        assertAllSent(KafkaMigrationLoad.readAll(kafka.address()));

        load.produce(kafka.address(), PARTITIONS);
        awaitMoreRecords();
        for (String group : List.of("current", "lagging", "idle", "dormant")) {
            load.consume(kafka.address(), group, "classic");
        }
        awaitDelivery("current", "lagging", "idle", "dormant");

        Tool.Exit uncopied = guide.run("compare.sh kafka daybook");
        assertThat(uncopied.status()).isNotZero();
        assertThat(uncopied.output()).containsPattern("orders:0: +[1-9]\\d* missing");
    }

    private Process startMirror(KafkaSandbox sandbox, String direction) throws IOException {
        return sandbox.start(directory.resolve(direction + ".log"), guide.server("mirror-maker.sh " + direction));
    }

    private static boolean hasStoredPosition(Side daybook, TopicPartition partition) throws Exception {
        String suffix = "\"partition\":%d,\"topic\":\"%s\"}]".formatted(partition.partition(), partition.topic());
        return Tool.of("kcat", "-C", "-b", daybook.address(), "-t", "mm2-offsets.kafka.internal")
                .run("-e", "-X", "fetch.wait.max.ms=1", "-q", "-f", "%k\\n")
                .succeeded()
                .lines()
                .anyMatch(key -> key.contains("MirrorSourceConnector") && key.endsWith(suffix));
    }

    private void stopApplications(Application producer, Application lagging) throws Exception {
        lagging.stop();
        awaitMoreRecords();
        producer.stop();
        awaitDelivery("current");
        load.stopAll();
    }

    /** Asserts that each partition has exactly the records that were sent to it, in their order. */
    private void assertAllSent(List<Content> records) {
        assertThat(records.size()).as("the number of records").isEqualTo(load.sent.size());
        assertThat(records.stream().collect(groupingBy(Content::partition)))
                .isEqualTo(load.sent.stream().collect(groupingBy(Content::partition)));
    }

    private void awaitMoreRecords() {
        int count = load.sent.size();
        await("more records are sent", () -> load.sent.size() > count + 20);
    }

    private void awaitDelivery(String... groups) {
        List<Content> sent = List.copyOf(load.sent);
        for (String group : groups) {
            await(group + " receives every record", () -> load.received(group).containsAll(sent));
        }
    }

    private static void awaitTranslation(Side target, List<TopicPartition> partitions) throws Exception {
        Map<TopicPartition, Long> ends = partitions.stream().collect(toMap(each -> each, target.ends()::get));
        await("the current group has no lag", () -> target.offsets("current").equals(ends));
    }

    /** Waits longer than {@code Awaiting}, because MirrorMaker can take over a minute to start on a busy machine. */
    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollInterval(Duration.ofMillis(250))
                .atMost(Duration.ofMinutes(4))
                .until(condition);
    }

    private static <T> Map<TopicPartition, T> forAll(T value) {
        return PARTITIONS.stream().collect(toMap(partition -> partition, partition -> value));
    }

    /** One of the two clusters. */
    private record Side(String address, Admin admin) implements AutoCloseable {
        Side(String address) {
            this(address, Admin.create(Map.of("bootstrap.servers", address)));
        }

        Map<TopicPartition, Long> ends() throws Exception {
            return admin.listOffsets(forAll(OffsetSpec.latest())).all().get().entrySet().stream()
                    .collect(toMap(Map.Entry::getKey, end -> end.getValue().offset()));
        }

        Map<TopicPartition, Long> offsets(String group) throws Exception {
            return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().entrySet().stream()
                    .collect(
                            toMap(Map.Entry::getKey, commit -> commit.getValue().offset()));
        }

        @Override
        public void close() {
            admin.close();
        }
    }
}
