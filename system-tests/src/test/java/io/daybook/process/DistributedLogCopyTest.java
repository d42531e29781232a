package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.time.SystemClock;
import io.daybook.migrate.copy.CopyContext;
import io.daybook.migrate.copy.DlsnSearch;
import io.daybook.migrate.copy.LogStatus;
import io.daybook.migrate.copy.Migration;
import io.daybook.migrate.copy.Migration.Phase;
import io.daybook.migrate.source.Dlsn;
import io.daybook.migrate.source.SourceConfig;
import io.daybook.migrate.source.SourceException;
import io.daybook.migrate.source.SourceNamespace;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StartPosition;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Copies logs in many states from the released DistributedLog. Each test has its own logs in one namespace. */
@Tag("interop")
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DistributedLogCopyTest {
    private static final String QUICK_START = "-XX:TieredStopAtLevel=1";

    @TempDir
    static Path directory;

    private static DistributedLogCluster cluster;
    private static DistributedLogCluster.Application application;
    private static SourceNamespace source;
    private static Daybook daybook;

    private final List<String> messages = new CopyOnWriteArrayList<>();
    private LongConsumer onProgress = records -> {};

    @BeforeAll
    static void start() throws IOException {
        cluster = new DistributedLogCluster(directory, 1, QUICK_START);
        application = cluster.startApplication();
        application.run("bind " + cluster.uri("logs") + " /ledgers", "use " + cluster.uri("logs"));
        source = open("logs", cluster.classPath());
        daybook = Daybook.of(Namespaces.connect(
                        SharedCluster.uri().toString(),
                        SharedCluster.newNamespace().withAddress(Migration.OWNER_NAME))
                .join());
    }

    @AfterAll
    static void stop() {
        cluster.close();
        source.close();
        daybook.close();
    }

    @Test
    void copiesRecordsSetsAndMetadataAcrossSegments() {
        List<String> written = application.run(
                "write mixed 3 0",
                "write-set mixed 5000",
                "close mixed",
                "open mixed",
                "close mixed",
                "write mixed 9 1040364",
                "write mixed 2000 100",
                "close mixed",
                "metadata mixed schema");

        LogStatus status = copy("mixed");

        assertThat(stored("mixed")).isEqualTo(written).isEqualTo(application.run("read mixed"));
        assertThat(status).isEqualTo(new LogStatus("mixed", "mixed", "copied", 7012, 7012, 7012, 7012, 0, null));
        assertThat(daybook.describe("mixed").config().properties())
                .containsEntry("distributedlog.metadata", "c2NoZW1h");
        assertThat(copy("mixed")).isEqualTo(new LogStatus("mixed", "mixed", "copied", 7012, 7012, 0, 0, 0, null));
    }

    @Test
    void startsCursorsWhereSubscribersWouldResume() {
        List<String> written = application.run("write read 3000 200", "write-set read 4", "close read");
        application.run(
                "commit read early " + written.get(1777),
                "commit read team/in-set " + written.get(3002),
                "resume read new",
                "commit read beyond 9:0:0");

        assertThat(copy("read").subscribers()).isEqualTo(4);

        for (String subscriber : List.of("early", "team/in-set", "new")) {
            assertThat(DistributedLogCluster.records(daybook.openReader("read", subscriber))
                            .subList(0, 1))
                    .isEqualTo(application.run("resume read " + subscriber));
        }
        assertThat(DistributedLogCluster.records(daybook.openReader("read", "beyond")))
                .isEmpty();
        Dlsn serialized =
                Dlsn.parse(application.run("serialize " + written.get(2500)).get(0));
        assertThat(DlsnSearch.translate(daybook.open("read"), serialized)).isEqualTo(2500);
    }

    @Test
    void followsTheTruncationPointAlsoBeyondTheCopy() {
        List<String> written = application.run("write cut 100 100", "close cut");
        application.run("truncate cut " + written.get(13), "close cut");
        copy("cut");
        assertThat(stored("cut")).isEqualTo(written.subList(13, 100));

        application.run("truncate cut " + written.get(57), "close cut");
        copy("cut");
        assertThat(stored("cut")).isEqualTo(written.subList(57, 100));

        List<String> later = application.run("write cut 5 10", "close cut", "write cut 5 10", "close cut");
        application.run("truncate cut " + later.get(5), "close cut", "purge cut " + txid(later.get(5)));
        assertThat(copy("cut").verified()).isEqualTo(5);
        assertThat(stored("cut")).isEqualTo(later.subList(5, 10));
    }

    @Test
    void keepsTruncatedRecordsThatASubscriberWouldStillReceive() {
        List<String> written = application.run("write slow 5 10", "write slow 5 10", "close slow");
        application.run("commit slow behind " + written.get(1), "truncate slow " + written.get(8), "close slow");

        copy("slow");

        assertThat(DistributedLogCluster.records(daybook.openReader("slow", "behind")))
                .isEqualTo(written.subList(5, 10))
                .isEqualTo(application.run("read slow"));
        assertThat(messages).singleElement().asString().contains("'behind'", "truncated");
    }

    @Test
    void keepsTheLastTxidOfAFullyTruncatedLog() {
        List<String> written = application.run("write gone 5 10", "close gone", "truncate gone 2:0:0", "close gone");
        copy("gone");
        assertThat(copy("gone").copied()).isZero();
        assertThat(stored("gone")).isEmpty();
        assertThat(daybook.txids("gone").last()).hasValue(txid(written.get(4)));

        List<String> later = application.run("write gone 2 10", "close gone");
        copy("gone");
        assertThat(stored("gone")).isEqualTo(later);

        List<String> unseen =
                application.run("write gone 3 10", "close gone", "end gone", "truncate gone 9:0:0", "close gone");
        assertThat(copy("gone").copied()).isOne();
        assertThat(stored("gone")).isEmpty();
        assertThat(daybook.txids("gone").last()).hasValue(txid(unseen.get(2)));
        assertThat(daybook.describe("gone").sealed()).isTrue();
    }

    @Test
    void keepsTheLastTxidIfTheTruncatedSegmentsEndWithControlRecords() throws IOException {
        var crashing = cluster.startApplication("writeLockEnabled=false");
        List<String> written =
                crashing.run("use " + cluster.uri("logs"), "write recovered 5 10", "control recovered 9");
        crashing.kill();
        application.run("truncate recovered 1:6:0", "close recovered");
        assertThat(source.describe("recovered").segments().get(0).last())
                .isGreaterThan(Dlsn.parse(written.get(4).split("/", -1)[0]));

        copy("recovered");

        assertThat(stored("recovered")).isEmpty();
        assertThat(daybook.txids("recovered").last()).hasValue(txid(written.get(4)));
        application.run("truncate recovered 2:0:0", "close recovered");
        assertThat(copy("recovered").copied()).isZero();
        assertThat(run(List.of("recovered"), Phase.CUT_OVER, Phase.VERIFY_ALL)
                        .get(0)
                        .state())
                .isEqualTo("cutover");
    }

    @Test
    void searchesEarlierSegmentsForTheLastTxidButNotAcrossAGap() throws Exception {
        var crashing = cluster.startApplication("writeLockEnabled=false");
        crashing.run("use " + cluster.uri("logs"));
        for (String log : List.of("holed", "whole")) {
            crashing.run(
                    "write " + log + " 2 10",
                    "close " + log,
                    "write " + log + " 2 10",
                    "close " + log,
                    "control " + log + " 2");
        }
        crashing.kill();
        application.run("truncate holed 9:0:0", "close holed", "truncate whole 9:0:0", "close whole");
        cluster.deleteNode("/logs/holed/<default>/ledgers/logrecs_000000000000000002");

        assertThat(copy("holed").copied()).isZero();
        assertThat(messages).anyMatch(message -> message.contains("last txid is unknown"));
        assertThat(copy("whole").copied()).isOne();
        assertThat(daybook.txids("whole").last()).hasValue(8);
    }

    @Test
    void sealsEndedLogsAndFindsNestedAndEmptyOnes() {
        List<String> written = application.run(
                "write files/a/.crc 2 10", "end files/a/.crc", "close files/a/.crc", "end files/b", "create files");
        assertThat(source.list()).contains("files", "files/a/.crc", "files/b").doesNotContain("files/a");

        assertThat(run(List.of("files", "files/a/.crc", "files/b"), Phase.CUT_OVER, Phase.VERIFY_ALL))
                .extracting(LogStatus::state)
                .containsOnly("cutover");

        assertThat(stored("files/a/.crc")).isEqualTo(written);
        assertThat(daybook.list("files"))
                .extracting(name -> daybook.describe(name).sealed())
                .containsExactly(false, true, true);
    }

    @Test
    void keepsDecreasingTxidsInAHeaderAlsoAfterResuming() {
        List<String> written =
                application.run("txid 100", "write down 1 10", "txid 7", "write down 1 10", "write down 1 10");
        assertThat(copy("down").state()).isEqualTo("live");
        written.addAll(application.run("write down 1 10", "txid 200", "write down 1 10", "close down"));
        copy("down");

        assertThat(stored("down")).isEqualTo(written);
        assertThat(messages).isNotEmpty().allMatch(message -> message.contains("the txid decreases"));
    }

    @Test
    void neverChangesTheSourceAndADryRunChangesNothing() throws Exception {
        application.run(
                "write same 5 10", "close same", "commit same reader 1:0:1", "write same 5 10", "write same 5 10");
        Map<String, Long> before = cluster.nodeVersions();

        try (SourceNamespace fresh = open("logs", cluster.classPath())) {
            assertThat(run(fresh, List.of("same"), Phase.DRY_RUN).get(0).state())
                    .isEqualTo("planned");
            assertThat(daybook.list("same")).isEmpty();
            List<LogStatus> statuses = run(fresh, List.of("same", "same-missing"), Phase.COPY, Phase.CUT_OVER);
            assertThat(statuses.get(0).problem()).contains("holds the log's lock");
            assertThat(statuses.get(1).problem()).contains("same-missing", "not found");
        }

        assertThat(cluster.nodeVersions()).isEqualTo(before);
        assertThat(application.run("write same 1 10", "close same"))
                .as("the writer is not fenced")
                .hasSize(1);
    }

    @Test
    void namesEachLogThatFailsAndCopiesTheOthers() throws Exception {
        List<String> logs = List.of("x-appended", "x-gap", "x-good", "x-lost", "x-recreated", "x-taken", "x-truncated");
        for (int segment = 0; segment < 3; segment++) {
            logs.forEach(log -> application.run("write " + log + " 2 10", "close " + log));
        }
        run(List.of("x-appended", "x-recreated", "x-truncated"), Phase.COPY);
        appendAsApplication("x-appended");
        cluster.deleteNode("/logs/x-gap/<default>/ledgers/logrecs_000000000000000002");
        long ledger = Long.parseLong(application.run("ledgers x-lost").get(1));
        cluster.deleteNode("/ledgers/00/0000/L%04d".formatted(ledger));
        application.run("delete x-recreated");
        for (int segment = 0; segment < 4; segment++) {
            application.run("write x-recreated 2 10", "close x-recreated");
        }
        daybook.create("x-taken");
        daybook.truncate("x-truncated", StartPosition.tail());

        assertThat(run(logs, Phase.PLAN, Phase.COPY))
                .extracting(LogStatus::problem)
                .satisfiesExactly(
                        problem -> assertThat(problem).contains("another writer from offset 6"),
                        problem -> assertThat(problem).contains("segment 2 is missing"),
                        problem -> assertThat(problem).isNull(),
                        problem -> assertThat(problem).contains("segment 2 (ledger " + ledger + ")", "No such ledger"),
                        problem -> assertThat(problem).contains("differs from offset 5"),
                        problem -> assertThat(problem).contains("--prefix"),
                        problem -> assertThat(problem).contains("truncated at offset 6"));
        assertThat(logs).extracting(log -> stored(log).size()).containsExactly(7, 2, 6, 2, 6, 0, 0);
        assertThat(run(List.of("x-recreated"), Phase.VERIFY_ALL).get(0).problem())
                .contains("differs from offset 0");
    }

    @Test
    void leavesAStreamAloneAfterItsCutover() {
        application.run("write done 5 10", "close done", "commit done reader 1:0:1");
        run(List.of("done"), Phase.CUT_OVER);
        appendAsApplication("done");
        daybook.truncate("done", StartPosition.offset(2));
        daybook.deleteCursor("done", "reader");

        assertThat(run(List.of("done"), Phase.COPY, Phase.CUT_OVER, Phase.VERIFY_ALL))
                .containsExactly(new LogStatus("done", "done", "cutover", 3, 5, 0, 3, 1, null));
        application.run("write done 1 10", "close done");
        assertThat(run(List.of("done"), Phase.COPY).get(0).problem()).contains("2:0:0", "after the cutover");

        application.run("truncate done 3:0:0", "close done");
        assertThat(run(List.of("done"), Phase.VERIFY_ALL).get(0).problem()).contains("after the cutover");

        assertThat(DlsnSearch.translate(daybook.open("done"), Dlsn.startOf(2))).isEqualTo(5);
        assertThat(stored("done")).hasSize(4);
        assertThat(daybook.cursors("done")).isEmpty();
    }

    @Test
    void continuesWhenTheReaderProcessIsKilled() {
        List<String> written = application.run("write killed 300 20000", "close killed");
        AtomicInteger pages = new AtomicInteger();
        onProgress = records -> {
            if (pages.incrementAndGet() == 3) {
                ProcessHandle.current()
                        .children()
                        .filter(child -> child.info().commandLine().orElse("").contains("ReaderMain " + source.uri()))
                        .forEach(ProcessHandle::destroyForcibly);
            }
        };

        copy("killed");

        assertThat(stored("killed")).isEqualTo(written);
        assertThat(messages).first().asString().contains("the reader process");
    }

    @Test
    void storesEachRecordOnceIfASecondCopierTakesOver() {
        List<String> written = application.run("write twice 300 20000", "end twice", "close twice");
        AtomicInteger pages = new AtomicInteger();
        onProgress = records -> {
            if (pages.incrementAndGet() == 3) {
                assertThat(copy("twice").copied()).isPositive();
            }
        };

        copy("twice");

        assertThat(stored("twice")).isEqualTo(written);
        assertThat(messages).noneMatch(message -> message.contains("open a new writer"));
    }

    @Test
    void seesEverySegmentOfALogThatRollsWhileItIsDescribed() throws IOException {
        var rolling = cluster.startApplication(
                "maxLogSegmentBytes=1",
                "logSegmentRollingConcurrency=1000",
                "logSegmentRollingMinutes=0",
                "periodicFlushFrequencyMilliSeconds=10");
        rolling.run("use " + source.uri(), "create rolling");
        var writing = CompletableFuture.supplyAsync(
                () -> rolling.run(Collections.nCopies(40, "write rolling 1 10").toArray(String[]::new)));

        while (!writing.isDone()) {
            assertThat(source.describe("rolling").head()).isEqualTo(Dlsn.INITIAL);
        }
        rolling.run("close rolling");
        copy("rolling");

        assertThat(source.describe("rolling").segments()).hasSizeGreaterThan(10);
        assertThat(stored("rolling")).isEqualTo(writing.join());
    }

    @Test
    void explainsAWrongPathAndAWrongPassword() throws IOException {
        application.run("write secret 1 10", "close secret");

        try (SourceNamespace unbound = open("unbound", cluster.classPath());
                var noPassword = new SourceNamespace(
                        new SourceConfig(source.uri(), cluster.classPath(), null, List.of(QUICK_START)))) {
            assertThatThrownBy(unbound::connect).hasMessageContaining("check the path");
            assertThat(run(noPassword, List.of("secret"), Phase.DRY_RUN).get(0).problem())
                    .contains("digestPw");
        }
        assertThat(messages).noneMatch(message -> message.contains("retrying"));
    }

    @Test
    void stopsFollowingIfTheClientOfDaybookHasStopped() {
        application.run("create closed");
        Daybook closed = Daybook.connect(SharedCluster.uri().toString());
        closed.close();

        try (var migration = new Migration(
                new CopyContext(source, closed.namespace(), "", onProgress, messages::add),
                List.of("closed"),
                SystemClock.INSTANCE)) {
            Awaiting.real(migration.follow());
            assertThat(migration.statuses().get(0).problem()).contains("has stopped");
        }
    }

    @Test
    void resumesAVerificationAtItsLastStep() {
        for (int i = 0; i < 6; i++) {
            application.run("write-set long 20000");
        }
        application.run("close long");
        run(List.of("long"), Phase.COPY);
        AtomicInteger compared = new AtomicInteger();
        onProgress = records -> {
            if (compared.addAndGet((int) records) > 110_000) {
                throw new SourceException(SourceException.Kind.INVALID, "stopped");
            }
        };
        assertThat(run(List.of("long"), Phase.PLAN, Phase.VERIFY_NEW).get(0).problem())
                .isEqualTo("stopped");
        onProgress = records -> {};

        assertThat(copy("long").verified()).isEqualTo(20_000);
    }

    @Test
    void refusesTheCutoverOfAWrittenLogEvenIfItsStreamWasSealed() {
        application.run("write early 1 10", "close early", "open early");
        copy("early");
        daybook.seal("early");

        assertThat(run(List.of("early"), Phase.CUT_OVER).get(0).problem()).contains("lock");
    }

    @Test
    void copiesALiveLogThatWasTruncatedPastALostLedger() throws Exception {
        application.run("write healed 2 10", "close healed");
        List<String> written = application.run("write healed 2 10", "write healed 2 10", "truncate healed 2:0:0");
        cluster.deleteNode("/ledgers/00/0000/L%04d"
                .formatted(Long.parseLong(application.run("ledgers healed").get(0))));

        copy("healed");

        assertThat(stored("healed")).containsAll(written.subList(0, 2));
    }

    @Test
    void copiesAFederatedNamespace() throws IOException {
        var federated = cluster.startApplication("federatedMaxLogsPerSubnamespace=1");
        federated.run("bind " + cluster.uri("federated") + " /ledgers", "use " + cluster.uri("federated"));
        List<String> written = federated.run("create f1", "create f2", "create f3", "write f3 3 10", "close f3");

        try (SourceNamespace other = open("federated", cluster.classPath())) {
            assertThat(run(other, List.of(), Phase.COPY))
                    .hasSize(3)
                    .extracting(LogStatus::problem)
                    .containsOnlyNulls();
            federated.run("open f3");
            assertThat(run(other, List.of("f3"), Phase.CUT_OVER).get(0).problem())
                    .contains("lock");
            federated.run("close f3");
        }

        assertThat(stored("f3")).isEqualTo(written);
    }

    @Test
    void readsWithTheOldestSupportedRelease() throws Exception {
        String jars = Programs.classPath(
                "org.apache.distributedlog:distributedlog-core:4.7.3", "org.apache.zookeeper:zookeeper:3.9.5");
        List<String> written = cluster.startApplicationOf(jars)
                .run(
                        "use " + source.uri(),
                        "write old 50 100",
                        "write-set old 3",
                        "close old",
                        "commit old reader 1:0:2");

        try (SourceNamespace old = open("logs", jars)) {
            assertThat(old.list()).contains("old");
            assertThat(run(old, List.of("old"), Phase.CUT_OVER).get(0).problem())
                    .isNull();
        }

        assertThat(DistributedLogCluster.records(daybook.openReader("old", "reader")))
                .isEqualTo(written.subList(2, 53));
    }

    private static SourceNamespace open(String namespace, String classPath) throws IOException {
        Path settings = cluster.writeSettings(Files.createTempFile(directory, "dlog", ".properties"));
        return new SourceNamespace(
                new SourceConfig(URI.create(cluster.uri(namespace)), classPath, settings, List.of(QUICK_START)));
    }

    private LogStatus copy(String log) {
        LogStatus status =
                run(List.of(log), Phase.PLAN, Phase.COPY, Phase.VERIFY_NEW).get(0);
        assertThat(status.problem()).isNull();
        return status;
    }

    private List<LogStatus> run(List<String> logs, Phase... phases) {
        return run(source, logs, phases);
    }

    private List<LogStatus> run(SourceNamespace from, List<String> logs, Phase... phases) {
        try (Migration migration = new Migration(
                new CopyContext(from, daybook.namespace(), "", onProgress, messages::add),
                logs,
                SystemClock.INSTANCE)) {
            Stream.of(phases).forEach(phase -> migration.start(phase).join());
            return migration.statuses();
        }
    }

    private static void appendAsApplication(String stream) {
        try (LogWriter writer = daybook.openWriter(stream)) {
            writer.append(LogRecord.of("new").withTxid(Integer.MAX_VALUE));
        }
    }

    private static List<String> stored(String stream) {
        return DistributedLogCluster.records(daybook.openReader(stream));
    }

    private static long txid(String record) {
        return Long.parseLong(record.split("/", -1)[1]);
    }
}
