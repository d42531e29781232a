package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.manual.ManualPage;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.LogRecord;
import io.daybook.stream.WriterOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs every command of docs/migrate/distributedlog.md against the released DistributedLog, while an application writes. */
@Tag("interop")
@Timeout(value = 15, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DistributedLogMigrationTest {
    private static final Path GUIDE = Path.of("../docs/migrate/distributedlog.md");
    private static final int SEGMENT_RECORDS = 200;
    private static final String QUICK_START = "-XX:TieredStopAtLevel=1";

    @TempDir
    private Path directory;

    private final List<String> orders = Collections.synchronizedList(new ArrayList<>());
    private final List<Process> copiers = new ArrayList<>();
    private final Set<String> usedBlocks = new HashSet<>();
    private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
    private List<String> blocks;
    private Tool shell;

    @AfterEach
    void stop() {
        load.shutdownNow();
        copiers.forEach(Process::destroyForcibly);
    }

    @Test
    void movesToDaybookAndBackWithoutLosingSkippingOrDuplicatingARecord() throws Exception {
        try (var source = new DistributedLogCluster(directory.resolve("source"), 1, QUICK_START);
                var target = new InstalledCluster(directory.resolve("target"))) {
            String metadata = target.start(QUICK_START);
            shell = target.environment("-Xmx64m").with("JAVA_TOOL_OPTIONS=" + QUICK_START, "sh", "-ec");
            readGuide(source, metadata);
            String use = "use " + source.uri("messaging");
            var writer = source.startApplication("zkSessionTimeoutSeconds=10");
            var other = source.startApplication();
            orders.addAll(writer.run("bind " + source.uri("messaging") + " /ledgers", use, "write orders 50 10"));
            List<String> history = other.run(use, "write history 10000 4000", "close history", "fill 16 4 1000000");

            try (Daybook daybook = Daybook.connect(metadata)) {
                assertThat(run("--dry-run").succeeded()).containsPattern("history +planned +10,?000");
                assertThat(daybook.list("")).isEmpty();

                Future<?> writing =
                        load.scheduleWithFixedDelay(() -> writeOrders(writer), 0, 200, TimeUnit.MILLISECONDS);
                Process follower = copyWithKills(daybook);
                List<String> late = other.run("write created/late 3 10", "end created/late", "close created/late");
                await("a new log is copied", () -> tail(daybook, "created/late") == 3);
                assertThat(writing).as("the writer has not failed").isNotDone();
                writing.cancel(false);
                load.submit(() -> orders.addAll(writer.run("write orders 1 10")))
                        .get();
                writer.kill();
                int consumed = orders.indexOf(other.run("resume orders billing").get(0));

                cutOver(follower);

                assertThat(DistributedLogCluster.records(daybook.openReader("orders")))
                        .isEqualTo(orders);
                assertThat(DistributedLogCluster.records(daybook.openReader("history")))
                        .isEqualTo(history);
                assertThat(DistributedLogCluster.records(daybook.openReader("created/late")))
                        .isEqualTo(late);
                assertThat(daybook.list("log-")).hasSize(16).allMatch(name -> tail(daybook, name) == 4);
                assertThat(consumed).isPositive();
                assertThat(DistributedLogCluster.records(daybook.openReader("orders", "billing")))
                        .isEqualTo(orders.subList(consumed, orders.size()));
                verifyAndMoveBack(daybook, other);
            }
            assertThat(usedBlocks).containsExactlyInAnyOrderElementsOf(blocks);
        }
    }

    private void writeOrders(DistributedLogCluster.Application writer) {
        orders.addAll(writer.run("write orders 7 300", "write-set orders 3"));
        writer.run("commit orders billing " + orders.get(orders.size() - 32));
        if (orders.size() % SEGMENT_RECORDS == 0) {
            writer.run("close orders");
        }
    }

    /** Kills one copier after its first append and one while it follows, and returns a third. */
    private Process copyWithKills(Daybook daybook) throws Exception {
        Process first = startCopier();
        await("the copy has started", () -> tail(daybook, "history") > 0);
        kill(first);
        Process second = startCopier();
        awaitFollowing(daybook);
        kill(second);
        Process third = startCopier();
        awaitFollowing(daybook);
        return third;
    }

    private void cutOver(Process follower) throws Exception {
        Tool.Exit refused = run("--cutover");
        assertThat(refused.status()).as(refused.errors()).isEqualTo(7);
        assertThat(refused.output()).containsPattern("orders +failed").containsPattern("history +cutover");

        run("RecoverLogs").succeeded();
        assertThat(run("--cutover").succeeded()).containsPattern("orders +cutover");
        assertThat(follower.waitFor()).as(copierOutput()).isZero();
        assertThat(run("migrate offset").succeeded()).isEqualTo("2\n");
        run("--retention-age").succeeded();
    }

    private void verifyAndMoveBack(Daybook daybook, DistributedLogCluster.Application application) throws Exception {
        try (LogWriter writer = daybook.openWriter("orders", WriterOptions.ORDERED)) {
            long txid = daybook.txids("orders").last().orElseThrow();
            for (int i = 0; i < 250; i++) {
                writer.append(LogRecord.of(new byte[] {(byte) i}).withTxid(++txid));
            }
            assertThat(run("--verify").succeeded())
                    .containsPattern("orders +cutover")
                    .contains("billing");
            writer.append(LogRecord.of("").withTxid(txid));
        }

        run("stream seal").succeeded();
        run("CopyBack").succeeded();
        run("CopyBack").succeeded();

        assertThat(withoutPositions(application.run("read orders")))
                .hasSize(orders.size() + 251)
                .isEqualTo(withoutPositions(DistributedLogCluster.records(daybook.openReader("orders"))));
    }

    private static List<String> withoutPositions(List<String> records) {
        return records.stream()
                .map(record -> record.substring(record.indexOf('/')))
                .toList();
    }

    private void readGuide(DistributedLogCluster source, String metadata) throws IOException {
        String text = Files.readString(GUIDE)
                .replace("zk+hierarchical://daybook.example.com:2181/ledgers", metadata)
                .replace("distributedlog://dlog.example.com:2181/messaging", source.uri("messaging"))
                .replace("/opt/bookkeeper/lib/*", source.classPath());
        assertThat(text).doesNotContain("example.com");
        blocks = ManualPage.parse(GUIDE.toString(), text).code();
        source.writeSettings(directory.resolve("dlog.properties"));
        for (String program : List.of("RecoverLogs.java", "CopyBack.java")) {
            Files.copy(GUIDE.resolveSibling(program), directory.resolve(program));
        }
    }

    private String block(String text) {
        List<String> matches =
                blocks.stream().filter(block -> block.contains(text)).toList();
        assertThat(matches).as("the blocks with '%s'", text).hasSize(1);
        usedBlocks.addAll(matches);
        return matches.get(0);
    }

    private Tool script(String commands) {
        return shell.with("cd '" + directory + "'\n" + block("export") + commands);
    }

    private Tool.Exit run(String text) throws Exception {
        Tool.Exit exit = script(block(text)).run();
        assertThat(exit.output() + exit.errors()).doesNotContain("ledger-password");
        return exit;
    }

    private Process startCopier() throws IOException {
        Files.deleteIfExists(directory.resolve("copier.log"));
        Process copier = script("exec " + block("--follow")).start(directory.resolve("copier.log"));
        copiers.add(copier);
        return copier;
    }

    private String copierOutput() throws IOException {
        return Files.readString(directory.resolve("copier.log"));
    }

    private static void kill(Process copier) throws InterruptedException {
        ProcessHandle reader = copier.children().findFirst().orElseThrow();
        copier.destroyForcibly().waitFor();
        // A process that has exited has no command, even before its new parent has reaped it.
        Awaiting.until(
                "the reader process exits", () -> reader.info().arguments().isEmpty());
    }

    private void awaitFollowing(Daybook daybook) {
        await("the copier follows", () -> copierOutput().contains("following the logs"));
        int nextRoll = (orders.size() / SEGMENT_RECORDS + 1) * SEGMENT_RECORDS;
        await("a new segment is copied", () -> tail(daybook, "orders") > nextRoll);
    }

    private void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what).pollInSameThread().atMost(Duration.ofMinutes(5)).until(() -> {
            assertThat(copiers.getLast().isAlive()).as(copierOutput()).isTrue();
            return condition.call();
        });
    }

    private static long tail(Daybook daybook, String stream) {
        return daybook.list(stream).isEmpty() ? 0 : daybook.describe(stream).tail();
    }
}
