package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.stream.ReadRecord;
import io.daybook.suite.NumberProperty;
import io.daybook.suite.Soak;
import io.netty.util.ResourceLeakDetector;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Kills, pauses and drains one of three proxies after another, while a stock producer writes 16 partitions and a group
 * of three stock consumers for each group protocol reads them. Checks that no acknowledged record or commit is lost,
 * that no record is duplicated or reordered, and that no consumer is reset. Prints how long the clients paused.
 */
final class KafkaFailoverTest {
    private static final int PROXIES = 3;
    private static final int PARTITIONS = 16;
    private static final String TOPIC = "numbers";
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

    private enum Fault {
        /** SIGKILL. The proxy is restarted when the clients have resumed without it. */
        KILL,
        /** SIGKILL and an immediate restart, usually before the old session has expired. */
        KILL_AND_RESTART,
        /** SIGSTOP for less than the session timeout. */
        SHORT_PAUSE,
        /** SIGSTOP until the clients have resumed without the proxy, which then wakes up as a former owner. */
        LONG_PAUSE,
        /** {@code daybook proxy drain}. */
        DRAIN,
        /** SIGTERM, which drains the proxy before it exits. */
        STOP
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    @RegisterExtension
    private final TestResources resources = new TestResources();

    private final CompletableFuture<String> firstProblem = new CompletableFuture<>();
    private final List<KafkaGroupLoad> groups = new ArrayList<>();
    private final Map<String, Progress> operations = new LinkedHashMap<>();
    // For each fault and operation, the longest pause after each occurrence of the fault.
    private final Map<Fault, Map<String, List<Duration>>> pauses = new TreeMap<>();

    @Test
    @Tag("kafka")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void losesAndDuplicatesNothingAndResetsNoConsumer() throws Exception {
        run(NumberProperty.asSeed("daybook.seed", 1), Fault.values().length, Duration.ZERO);
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void survivesManyFaults() {
        Duration duration = Duration.ofSeconds(
                NumberProperty.asLong("daybook.seconds", Soak.share(3).toSeconds()));
        Soak.once("KafkaFailoverTest", seed -> run(seed, 1, duration));
    }

    /** Injects at least the given number of faults, and more until {@code duration} has passed. */
    private void run(long seed, int faults, Duration duration) throws Exception {
        System.out.printf("KafkaFailoverTest seed %d; the proxies log to %s%n", seed, directory);
        // Use the cheap level of leak detection, because this test measures pauses.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        // The clients log a warning for each retry.
        Logger clientLog = (Logger) LoggerFactory.getLogger("org.apache.kafka");
        Level level = clientLog.getLevel();
        clientLog.setLevel(Level.ERROR);
        resources.own(() -> clientLog.setLevel(level));
        String metadata = resources.own(EmbeddedBookies.start(3)).uri().toString();
        List<KafkaProxyProcess> proxies = new ArrayList<>();
        for (int i = 0; i < PROXIES; i++) {
            proxies.add(resources.own(new KafkaProxyProcess(directory.resolve("proxy-" + i + ".log"), metadata)));
        }
        String bootstrap = proxies.stream().map(KafkaProxyProcess::kafkaAddress).collect(Collectors.joining(","));
        Admin admin = resources.own(Admin.create(Map.of("bootstrap.servers", bootstrap)));
        KafkaProducerLoad producer = startClients(admin, bootstrap);
        awaitResumed();

        injectFaults(admin, proxies, new Random(seed), faults, duration);

        producer.finish();
        for (KafkaGroupLoad group : groups) {
            await(
                    "group %s has committed all records".formatted(group.protocol),
                    () -> IntStream.range(0, PARTITIONS).allMatch(i -> group.committed(i) == producer.sent(i)));
            group.checkStoredOffsets();
        }
        assertThat(firstProblem).isNotDone();
        printPauses(checkStreams(metadata, producer));
    }

    private KafkaProducerLoad startClients(Admin admin, String bootstrap) throws Exception {
        admin.createTopics(List.of(new NewTopic(TOPIC, Optional.of(PARTITIONS), Optional.empty())))
                .all()
                .get();
        KafkaProducerLoad producer =
                resources.own(new KafkaProducerLoad(bootstrap, TOPIC, PARTITIONS, firstProblem::complete));
        operations.put("produce", producer.progress);
        for (String protocol : List.of("classic", "consumer")) {
            KafkaGroupLoad group = resources.own(
                    new KafkaGroupLoad(bootstrap, admin, TOPIC, PARTITIONS, protocol, firstProblem::complete));
            groups.add(group);
            operations.put("commit (%s)".formatted(protocol), group.commits);
            operations.put("poll (%s)".formatted(protocol), group.deliveries);
        }
        return producer;
    }

    private void injectFaults(
            Admin admin, List<KafkaProxyProcess> proxies, Random random, int faults, Duration duration)
            throws Exception {
        long endNanos = System.nanoTime() + duration.toNanos();
        List<Fault> remaining = new ArrayList<>();
        for (int injected = 0; injected < faults || System.nanoTime() - endNanos < 0; injected++) {
            // Each kind of fault occurs once before any occurs again.
            if (remaining.isEmpty()) {
                remaining.addAll(List.of(Fault.values()));
                Collections.shuffle(remaining, random);
            }
            Fault fault = remaining.remove(0);
            int victim = chooseVictim(admin, proxies, random);
            operations.values().forEach(Progress::takeLongestPause);
            System.out.printf("%tT %s of proxy %d%n", System.currentTimeMillis(), fault, victim);
            inject(fault, proxies.get(victim));
            awaitResumed();
            operations.forEach((name, progress) -> pauses.computeIfAbsent(fault, absent -> new LinkedHashMap<>())
                    .computeIfAbsent(name, absent -> new ArrayList<>())
                    .add(progress.takeLongestPause()));
            for (KafkaGroupLoad group : groups) {
                group.checkStoredOffsets();
            }
            runFor(Duration.ofMillis(random.nextInt(3_000)));
        }
    }

    /** Chooses the coordinator of a group or the leader of a partition. A restarted proxy may own nothing. */
    private int chooseVictim(Admin admin, List<KafkaProxyProcess> proxies, Random random) throws Exception {
        String group = groups.get(random.nextInt(groups.size())).protocol;
        int partition = random.nextInt(PARTITIONS);
        Node node = random.nextBoolean()
                ? admin.describeConsumerGroups(List.of(group))
                        .all()
                        .get()
                        .values()
                        .iterator()
                        .next()
                        .coordinator()
                : admin.describeTopics(List.of(TOPIC))
                        .allTopicNames()
                        .get()
                        .values()
                        .iterator()
                        .next()
                        .partitions()
                        .get(partition)
                        .leader();
        return proxies.stream().map(KafkaProxyProcess::kafkaAddress).toList().indexOf(node.host() + ":" + node.port());
    }

    private void inject(Fault fault, KafkaProxyProcess proxy) throws Exception {
        switch (fault) {
            case KILL -> {
                proxy.process().kill();
                awaitResumed();
                proxy.restart();
            }
            case KILL_AND_RESTART -> {
                proxy.process().kill();
                proxy.restart();
            }
            case SHORT_PAUSE -> {
                proxy.process().signal("STOP");
                runFor(Duration.ofSeconds(2));
                proxy.process().signal("CONT");
            }
            case LONG_PAUSE -> {
                proxy.process().signal("STOP");
                runFor(Duration.ofSeconds(15));
                awaitResumed();
                proxy.process().signal("CONT");
            }
            case DRAIN -> {
                proxy.drain();
                awaitResumed();
                proxy.drain("--end");
            }
            case STOP -> {
                proxy.process().close();
                awaitResumed();
                proxy.restart();
            }
        }
    }

    /** Waits until every partition and consumer has completed an operation that started after this call. */
    private void awaitResumed() {
        long now = System.nanoTime();
        operations.forEach((name, progress) -> await(name + " has resumed", () -> progress.resumedSince(now)));
    }

    private void runFor(Duration duration) {
        long endNanos = System.nanoTime() + duration.toNanos();
        await("the time has passed", () -> System.nanoTime() - endNanos >= 0);
    }

    /** Waits for a condition, and fails as soon as a client reports a problem. */
    private void await(String description, BooleanSupplier condition) {
        Awaitility.await(description)
                .atMost(RECOVERY_TIMEOUT)
                .until(() -> firstProblem.isDone() || condition.getAsBoolean());
        assertThat(firstProblem.getNow("")).isEmpty();
    }

    /** Reads the partitions from the bookies, without a proxy, and returns the number of records. */
    private static long checkStreams(String metadata, KafkaProducerLoad producer) {
        long records = 0;
        try (Daybook daybook = Daybook.connect(metadata)) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                String stream = partition == 0 ? TOPIC : TOPIC + "/" + partition;
                long expected = 0;
                try (LogReader reader = daybook.openReader(stream)) {
                    for (ReadRecord record : reader.toTail()) {
                        assertThat(ByteBuffer.wrap(record.value()).getLong()).isEqualTo(expected++);
                    }
                }
                assertThat(expected).as("the records of %s", stream).isEqualTo(producer.sent(partition));
                records += expected;
            }
        }
        return records;
    }

    private void printPauses(long records) {
        System.out.printf("%,d records; the longest pause after a fault, as median / maximum in ms:%n", records);
        System.out.printf("%-18s%6s", "fault", "times");
        operations.keySet().forEach(name -> System.out.printf("%20s", name));
        pauses.forEach((fault, byOperation) -> {
            System.out.printf(
                    "%n%-18s%6d",
                    fault.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                    byOperation.values().iterator().next().size());
            for (List<Duration> each : byOperation.values()) {
                Collections.sort(each);
                System.out.printf(
                        "%20s",
                        each.get(each.size() / 2).toMillis() + " / "
                                + each.getLast().toMillis());
            }
        });
        System.out.println();
    }
}
