package io.daybook.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.base.config.DataSize;
import io.daybook.base.config.Release;
import io.daybook.cli.CommandOutcome;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades ZooKeeper, three bookies and two proxies from an earlier release by the steps of docs/operate/upgrade.md,
 * and then rolls the proxies and ZooKeeper back. Clients of both releases append all the time. No append may fail, and
 * every record must be stored once and in order.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@Tag("interop")
@SuppressWarnings("NullAway.Init") // JUnit and the test set them
class RollingUpgradeTest {
    private static final Executor APPEND_DELAY = CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(3);
    private static final String TABLE = "table";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private Path earlier;
    private boolean hasArchive;
    private final List<Integer> kafkaPorts = new ArrayList<>();
    private @Nullable KafkaProducer<String, String> producer;
    private String uri;
    private final List<Server> servers = new ArrayList<>();
    private final List<Load> loads = new ArrayList<>();
    private final Map<String, Long> longestNanosByStep = new ConcurrentHashMap<>();
    private final List<String> steps = new ArrayList<>();
    private volatile String step = "start";
    private volatile boolean finished;

    /** A server that keeps its port and directories across restarts. */
    private final class Server {
        private final String name;
        private final List<String> arguments;
        private final String port = Integer.toString(TestPorts.reserve());
        private @Nullable DaybookProcess process;

        Server(String name, String... arguments) {
            this.name = name;
            this.arguments = List.of(arguments);
            servers.add(0, this);
        }

        /** Stops the server gracefully if it runs, starts the given release, and returns the ready line. */
        String restart(boolean current) throws IOException, InterruptedException {
            stop();
            List<String> all =
                    Stream.concat(arguments.stream(), Stream.of("--port", port)).toList();
            Path log = directory.resolve(name + ".log");
            process = current ? DaybookProcess.start(log, all) : DaybookProcess.startRelease(earlier, log, all);
            return process.awaitReady();
        }

        void stop() throws InterruptedException {
            if (process != null) {
                process.close();
            }
        }
    }

    /** Appends numbered records to one stream, one after another. */
    private final class Load {
        private final String stream;
        private final AtomicLong completed = new AtomicLong();
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private final LongFunction<CompletableFuture<?>> append;

        Load(String stream, LongFunction<CompletableFuture<?>> append) {
            this.stream = stream;
            this.append = append;
            loads.add(this);
        }

        void next() {
            if (finished) {
                ended.complete(null);
                return;
            }
            long began = System.nanoTime();
            CompletableFuture.completedFuture(completed.get())
                    .thenCompose(number -> append.apply(number).thenRun(() -> {}))
                    .whenComplete((result, failure) -> {
                        if (failure != null) {
                            ended.completeExceptionally(failure);
                            return;
                        }
                        longestNanosByStep.merge(step, System.nanoTime() - began, Math::max);
                        completed.incrementAndGet();
                        APPEND_DELAY.execute(this::next);
                    });
        }
    }

    @Test
    void upgradesAndRollsBackWithoutAFailedAppend() throws Exception {
        upgradeFrom("b5f88e7", "unknown");
    }

    /** The proxies of this release neither respond to pings nor return after an eviction. */
    @Test
    void upgradesFromAReleaseWithoutEvictions() throws Exception {
        upgradeFrom("007ed675", "0.1.0-SNAPSHOT");
    }

    /** The load also uses what this release has added: compaction and the archive, and a Kafka producer. */
    @Test
    void upgradesFromAReleaseWithCompactionAndAnArchive() throws Exception {
        hasArchive = true;
        upgradeFrom("a9b0f047", "0.1.0-SNAPSHOT");
    }

    private void upgradeFrom(String commit, String version) throws Exception {
        earlier = EarlierRelease.jars(commit);
        try {
            run(version);
        } finally {
            finished = true;
            if (producer != null) {
                producer.close(Duration.ZERO);
            }
            for (Server server : servers) {
                server.stop();
            }
        }
    }

    private void run(String earlierVersion) throws Exception {
        Server zooKeeper = new Server(
                "zookeeper", "zookeeper", "--data", directory.resolve("zk").toString());
        uri = zooKeeper.restart(false).replaceFirst("ready metadata=(\\S+).*", "$1");
        assertThat(earlierCommand("cluster", "init", "--metadata", uri).exitCode())
                .isZero();
        List<Server> bookies = Stream.of("b1", "b2", "b3").map(this::bookie).toList();
        List<Server> proxies = Stream.of("p1", "p2").map(this::proxy).toList();
        for (Server server : Stream.concat(bookies.stream(), proxies.stream()).toList()) {
            server.restart(false);
        }
        String addresses = "127.0.0.1:%s,127.0.0.1:%s".formatted(proxies.get(0).port, proxies.get(1).port);

        try (Daybook client = Daybook.connect("daybook://" + addresses);
                DaybookProcess oldClient =
                        earlierCommand("stream", "append", "old-client", "--create", "--proxy", addresses)) {
            startLoads(client, oldClient);
            if (hasArchive) {
                startArchivedLoads(client);
                startKafkaLoad();
            }
            assertThat(awaitHealthy()).contains("version  " + earlierVersion);

            restart("upgrade", zooKeeper, true);
            for (Server bookie : bookies) {
                CommandOutcome check = CommandOutcome.daybook(
                        "bookie", "ok-to-stop", bookie.name, "--wait", "3min", "--metadata", uri);
                assertThat(check.code()).as(check.text() + check.err()).isZero();
                assertThat(restart("upgrade", bookie, true))
                        .contains(earlierVersion.equals(Release.VERSION) ? earlierVersion : "(mixed)");
            }
            restart("upgrade", proxies.get(0), true);
            assertThat(restart("upgrade", proxies.get(1), true)).contains("version  " + Release.VERSION + "\n");
            for (Server server : List.of(proxies.get(0), proxies.get(1), zooKeeper)) {
                restart("roll back", server, false);
            }
            if (hasArchive) {
                // The index was written by a newer RocksDB.
                restart("roll back", bookies.getFirst(), false);
                assertThat(directory.resolve("b1.log")).content().doesNotContain("rebuilding");
            }

            finished = true;
            loads.forEach(load -> assertThat(load.ended).as(load.stream).succeedsWithin(STEP_TIMEOUT));
            oldClient.process().getOutputStream().close();
            assertThat(oldClient.exitCode()).as(oldClient.errors()).isZero();
            if (hasArchive) {
                checkArchiveAndFeatures(client);
            }
            report(loads.stream().mapToLong(load -> verify(client, load)).sum());
        }
    }

    private Server bookie(String name) {
        String home = directory.resolve(name).toString();
        return new Server(
                name, "bookie", "start", "--metadata", uri, "--journal", home + "/journal", "--data", home + "/data");
    }

    private Server proxy(String name) {
        if (!hasArchive) {
            return new Server(name, "proxy", "start", "--metadata", uri);
        }
        int kafkaPort = TestPorts.reserve();
        kafkaPorts.add(kafkaPort);
        return new Server(name, "proxy", "start", "--metadata", uri, "--set", "proxy.kafka.port=" + kafkaPort);
    }

    private DaybookProcess earlierCommand(String... arguments) throws IOException {
        return DaybookProcess.startRelease(earlier, directory.resolve("commands.log"), List.of(arguments));
    }

    private void startLoads(Daybook client, DaybookProcess oldClient) {
        for (int i = 0; i < 6; i++) {
            // Small segments make some writers try to roll while a bookie or ZooKeeper is down.
            String stream = (i < 2 ? "rolling-" : "steady-") + i;
            client.create(
                    stream,
                    i < 2 ? StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)) : StreamConfig.DEFAULT);
            StreamWriter writer = openWriter(client, stream);
            new Load(stream, number -> writer.append(LogRecord.of(text(number)))).next();
        }
        new Load("old-client", number -> {
                    try {
                        oldClient.type(text(number));
                        return CompletableFuture.completedFuture(null);
                    } catch (IOException exited) {
                        return CompletableFuture.failedFuture(new UncheckedIOException(exited));
                    }
                })
                .next();
    }

    private static StreamWriter openWriter(Daybook client, String stream) {
        return client.async()
                .openWriter(stream)
                .orTimeout(STEP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    private void startArchivedLoads(Daybook client) throws IOException, InterruptedException {
        String archive = directory.resolve("archive").toString();
        assertThat(earlierCommand("archive", "init", archive, "--metadata", uri).exitCode())
                .isZero();
        StreamConfig archived = StreamConfig.DEFAULT
                .withSegmentSizeMax(DataSize.kibibytes(64))
                .withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ZERO));
        client.create("archived", archived);
        client.create(TABLE, archived.withCompaction(CompactionPolicy.ON));
        StreamWriter log = openWriter(client, "archived");
        new Load("archived", number -> log.append(LogRecord.of(text(number)))).next();
        StreamWriter table = openWriter(client, TABLE);
        new Load(TABLE, number -> table.append(keyed(number))).next();
    }

    /** Keys that are never updated alternate with keys that are often updated and deleted. */
    private static LogRecord keyed(long number) {
        byte[] key = Long.toString(number % 2 == 0 ? number : number % 50).getBytes(UTF_8);
        return number % 14 == 7
                ? LogRecord.tombstone(key)
                : LogRecord.of(text(number)).withKey(key);
    }

    private void startKafkaLoad() {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                kafkaPorts.stream().map(port -> "127.0.0.1:" + port).toList());
        KafkaProducer<String, String> started =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        producer = started;
        new Load("topic", number -> {
                    CompletableFuture<Void> sent = new CompletableFuture<>();
                    started.send(new ProducerRecord<>("topic", 0, null, text(number)), (metadata, failure) -> {
                        if (failure == null) {
                            sent.complete(null);
                        } else {
                            sent.completeExceptionally(failure);
                        }
                    });
                    return sent;
                })
                .next();
    }

    private void checkArchiveAndFeatures(Daybook client) {
        await("an eviction")
                .atMost(STEP_TIMEOUT)
                .until(() -> client.describe("archived").archive().evictedBytes() > 0);
        try (Cluster cluster =
                Cluster.open(MetadataUri.parse(uri), ClientConfig.DEFAULT).join()) {
            NamespaceFeatures features = new NamespaceFeatures(
                    cluster.store(),
                    NamespaceLayout.of("/daybook", "default"),
                    cluster.loops().of(0));
            assertThat(features.isEnabled(StreamFeature.KAFKA_BATCHES).join())
                    .as("the upgrade has enabled kafka-batches")
                    .isFalse();
        }
    }

    private static String text(long number) {
        StringBuilder text = new StringBuilder().append(number);
        new Random(number).longs(8).forEach(random -> text.append(' ').append(Long.toHexString(random)));
        return text.toString();
    }

    /** Restarts one server, waits until the cluster is healthy and all streams advance, and returns the status. */
    private String restart(String action, Server server, boolean current) throws IOException, InterruptedException {
        step = action + " " + server.name;
        steps.add(step);
        System.out.println(step);
        server.restart(current);
        return awaitHealthy();
    }

    private String awaitHealthy() {
        String[] status = {""};
        await().atMost(STEP_TIMEOUT).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
            CommandOutcome outcome = CommandOutcome.daybook("cluster", "status", "--metadata", uri);
            status[0] = outcome.text();
            // The servers share one disk with other tests, so its speed and free space are not under test.
            assertThat(outcome.lines())
                    .as(step + ": " + outcome.text() + outcome.err())
                    .isNotEmpty()
                    .filteredOn(line -> line.matches("(WARNING|CRITICAL): .*"))
                    .allMatch(line -> line.startsWith("WARNING: The disk of"));
        });
        for (Load load : loads) {
            long target = load.completed.get() + 20;
            await().atMost(STEP_TIMEOUT).until(() -> load.ended.isDone() || load.completed.get() >= target);
            assertThat(load.ended).as("%s after '%s'", load.stream, step).isNotDone();
        }
        return status[0];
    }

    private static long verify(Daybook client, Load load) {
        if (load.stream.equals(TABLE)) {
            return verifyTable(client, load.completed.get());
        }
        long expected = 0;
        try (LogReader reader = client.openReader(load.stream, StartPosition.head())) {
            for (ReadRecord record : reader.toTail()) {
                assertThat(record.offset()).isEqualTo(expected);
                assertThat(record.text()).isEqualTo(text(expected++));
            }
        }
        assertThat(expected).as("records of %s", load.stream).isEqualTo(load.completed.get());
        return expected;
    }

    private static long verifyTable(Daybook client, long appended) {
        Map<String, Long> expected = new HashMap<>();
        LongStream.range(0, appended).forEach(number -> expected.put(key(keyed(number)), number));
        Map<String, Long> newest = new HashMap<>();
        long remaining = 0;
        long previous = -1;
        try (LogReader reader =
                client.openReader(TABLE, StartPosition.head(), ReaderOptions.skipping(Gap.Reason.REMOVED))) {
            for (ReadRecord record : reader.toTail()) {
                assertThat(record.content().value())
                        .isEqualTo(keyed(record.offset()).value());
                assertThat(record.offset()).isGreaterThan(previous);
                previous = record.offset();
                newest.put(key(record.content()), record.offset());
                remaining++;
            }
        }
        assertThat(newest).isEqualTo(expected);
        assertThat(remaining).as("the records that compaction has left").isLessThan(appended);
        return remaining;
    }

    private static String key(LogRecord record) {
        return new String(requireNonNull(record.key()), UTF_8);
    }

    private void report(long records) {
        System.out.printf("verified %,d records of %d streams; no append failed%n", records, loads.size());
        steps.forEach(each -> System.out.printf(
                "%-20s longest append %,6d ms%n", each, longestNanosByStep.getOrDefault(each, 0L) / 1_000_000));
    }
}
