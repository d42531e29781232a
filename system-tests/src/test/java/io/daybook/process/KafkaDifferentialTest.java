package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.daybook.benchmarks.compare.KafkaCluster;
import io.daybook.benchmarks.compare.ReleaseDownload;
import io.daybook.benchmarks.compare.StockRelease.Product;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.differential.AclSequence;
import io.daybook.differential.CallSequence;
import io.daybook.differential.EdgeCases;
import io.daybook.differential.ListedDifference;
import io.daybook.suite.NumberProperty;
import io.daybook.suite.Soak;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Compares a proxy process with a stock Kafka broker. Only the differences that the manual lists are permitted. */
final class KafkaDifferentialTest {
    private static final int FIXED_SEEDS = 4;
    private static final int FIXED_ACL_SEEDS = 8;
    private static final String NEVER_MILLIS = Long.toString(Duration.ofDays(20).toMillis());

    // Kafka's defaults for a single node, without the background tasks that delete data at unpredictable times.
    private static final Map<String, String> KAFKA_SETTINGS = Map.of(
            "auto.create.topics.enable", "true",
            "offsets.topic.replication.factor", "1",
            "offsets.topic.num.partitions", "2",
            "group.initial.rebalance.delay.ms", "0",
            "offsets.retention.check.interval.ms", NEVER_MILLIS,
            "log.retention.check.interval.ms", NEVER_MILLIS,
            "log.retention.ms", "-1",
            "log.cleaner.backoff.ms", NEVER_MILLIS);

    @FunctionalInterface
    private interface WithBrokers {
        void run(String kafka, KafkaProxyProcess proxy) throws Exception;
    }

    @FunctionalInterface
    private interface WithAuthorizers {
        void run(AclSequence.Side kafka, AclSequence.Side daybook) throws Exception;
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final Map<String, String> kafkaSettings = new HashMap<>(KAFKA_SETTINGS);

    @Test
    void theManualListsEveryExemption() throws IOException {
        String manual = Files.readString(Path.of("../docs/reference/kafka.md"));
        int start = manual.indexOf("## Differences from Kafka");
        String list = manual.substring(start, manual.indexOf("\n## ", start)).replaceAll("\\s+", " ");

        assertThat(ListedDifference.values())
                .allSatisfy(listed -> assertThat(list).contains(listed.quote()));
    }

    @Test
    @Tag("kafka")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void fixedSeedsShowOnlyListedDifferences() throws Exception {
        long first = NumberProperty.asSeed("daybook.seed", 1);
        withBrokers((kafka, proxy) -> {
            EdgeCases.compare(first - 1, kafka, proxy.kafkaAddress());
            compareSeeds(first, kafka, proxy);
        });
    }

    @Test
    @Tag("kafka")
    @Timeout(value = 8, unit = TimeUnit.MINUTES)
    void compactedTopicsHaveTheSameRecordsAndOffsets() throws Exception {
        kafkaSettings.put("log.cleaner.backoff.ms", "200");
        withBrokers((kafka, proxy) -> {
            CompactedTopic expected = CompactedTopic.write(kafka, "CreateTime");
            CompactedTopic actual = CompactedTopic.write(proxy.kafkaAddress(), "CreateTime");
            actual.requestCompaction(proxy.metadata());
            expected.awaitCompaction();
            actual.awaitCompaction();

            for (int from = 0; from < CompactedTopic.RECORDS; from += 271) {
                assertThat(actual.read(from)).isEqualTo(expected.read(from));
            }
            assertThat(actual.listOffsets()).isEqualTo(expected.listOffsets());
        });
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void freshSeedsShowOnlyListedDifferences() throws Exception {
        Duration duration = Duration.ofSeconds(
                NumberProperty.asLong("daybook.seconds", Soak.share(2).toSeconds()));
        withBrokers(
                (kafka, proxy) -> Soak.repeat("KafkaDifferentialTest", duration, seed -> compare(seed, kafka, proxy)));
    }

    @Test
    @Tag("kafka")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void fixedSeedsAllowAndDenyTheSame() throws Exception {
        long first = NumberProperty.asSeed("daybook.seed", 1);
        withAuthorizers((kafka, daybook) -> assertAll(LongStream.range(first, first + FIXED_ACL_SEEDS)
                .mapToObj(seed -> () -> AclSequence.compare(seed, kafka, daybook))));
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void freshSeedsAllowAndDenyTheSame() throws Exception {
        Duration duration = Duration.ofSeconds(
                NumberProperty.asLong("daybook.seconds", Soak.share(1).toSeconds()));
        withAuthorizers((kafka, daybook) ->
                Soak.repeat("KafkaDifferentialTest", duration, seed -> AclSequence.compare(seed, kafka, daybook)));
    }

    private void withAuthorizers(WithAuthorizers test) throws Exception {
        System.out.println("KafkaDifferentialTest: the brokers log to " + directory);
        try (var kafka = new AuthorizingKafka(directory);
                var bookies = EmbeddedBookies.start(3)) {
            kafka.start();
            String metadata = bookies.uri().toString();
            SecuredProxies.daybook("access", "allow", "admin", "--metadata", metadata);
            SecuredProxies.daybook("access", "allow", "admin", "--to", "security", "--metadata", metadata);
            SecuredProxies.addUser("admin", metadata);
            try (var proxy = new KafkaProxyProcess(directory.resolve("proxy.log"), metadata, "proxy.kafka.sasl=true");
                    Admin onKafka = Admin.create(kafka.adminSettings());
                    Admin onDaybook = Admin.create(SecuredProxies.login(
                            proxy.kafkaAddress(), "SCRAM-SHA-512", "admin", SecuredProxies.PASSWORD))) {
                test.run(
                        new AclSequence.Side(kafka.address(), onKafka),
                        new AclSequence.Side(proxy.kafkaAddress(), onDaybook));
            }
        }
    }

    private void compareSeeds(long first, String kafka, KafkaProxyProcess proxy) {
        assertAll(LongStream.range(first, first + FIXED_SEEDS).mapToObj(seed -> () -> compare(seed, kafka, proxy)));
    }

    private void compare(long seed, String kafka, KafkaProxyProcess proxy) throws IOException, InterruptedException {
        try {
            CallSequence.compare(seed, kafka, proxy.kafkaAddress(), kill -> restart(proxy, kill));
        } catch (AssertionError failure) {
            dumpThreads(proxy.process().process().pid(), "proxy-" + seed, failure);
            dumpThreads(ProcessHandle.current().pid(), "bookies-" + seed, failure);
            System.out.printf(
                    "Seed %s failed; the fixed seeds repeat it with -Ddaybook.seed=%s. Logs and thread dumps are in %s. The proxy logged:%n%s",
                    seed, seed, directory, Files.readString(directory.resolve("proxy.log")));
            throw failure;
        }
    }

    private static void restart(KafkaProxyProcess proxy, boolean kill) throws IOException, InterruptedException {
        if (kill) {
            proxy.process().kill();
        } else {
            // There is no fallback to SIGKILL, so a shutdown that hangs fails the step.
            Process process = proxy.process().process();
            process.destroy();
            process.waitFor();
        }
        proxy.restart();
    }

    private void withBrokers(WithBrokers test) throws Exception {
        System.out.println("KafkaDifferentialTest: the brokers log to " + directory);
        ReleaseDownload download = new ReleaseDownload(Path.of(".."), Product.KAFKA);
        if (!download.isComplete()) {
            download.run(System.getenv().getOrDefault("DAYBOOK_MAVEN_OPTS", ""));
        }
        try (var kafka = new KafkaCluster(download.release(), directory);
                var bookies = EmbeddedBookies.start(3);
                var proxy = new KafkaProxyProcess(
                        directory.resolve("proxy.log"), bookies.uri().toString())) {
            test.run(kafka.start(1, kafkaSettings), proxy);
        }
    }

    /** Writes the threads of a JVM to a file beside the logs. A failure to do so is added to {@code failure}. */
    private void dumpThreads(long pid, String name, AssertionError failure) throws InterruptedException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        try {
            Process dump = new ProcessBuilder(jcmd, Long.toString(pid), "Thread.print")
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve(name + ".threads").toFile())
                    .start();
            if (!dump.waitFor(1, TimeUnit.MINUTES)) {
                dump.destroyForcibly();
            }
        } catch (IOException notStarted) {
            failure.addSuppressed(notStarted);
        }
    }
}
