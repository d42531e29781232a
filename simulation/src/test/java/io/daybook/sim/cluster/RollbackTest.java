package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.backup.reconcile.Findings;
import io.daybook.backup.reconcile.LedgerOutcome;
import io.daybook.backup.reconcile.RestoreOptions;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.HeartbeatRequests;
import io.daybook.ledger.metadata.LedgerMetadataFormat;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.sim.SimMetadata;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.AllowedWriters;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** ZooKeeper is started from older files while the clients keep running. */
class RollbackTest {
    private static final Duration SETTLE = Duration.ofSeconds(30);

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world);
    private final RestoreTool tool = new RestoreTool(cluster);
    private final SimNode editor = cluster.newNode("editor");
    private final Namespace namespace = connect("application");
    private final StreamId stream =
            world.await(namespace.create("s", StreamConfig.DEFAULT)).id();

    @BeforeEach
    void writeFirstSegment() {
        write(namespace, 0, 5);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rejectsWritersBeforeAnyBookieHasDetectedTheRollback(boolean newClient) {
        SimMetadata.Backup files = world.metadata().backup();
        write(namespace, 5, 10);
        rollBack(files, () -> cluster.bookies().forEach(bookie -> bookie.node().pause(Duration.ofSeconds(4))));

        CompletableFuture<Namespace> client = newClient
                ? cluster.connect(cluster.newNode("new")).thenApply(SimCluster.Client::namespace)
                : CompletableFuture.completedFuture(namespace);
        CompletableFuture<AppendResult> early = client.thenCompose(each -> each.openWriter("s"))
                .thenCompose(writer -> writer.append(LogRecord.of("10")));
        world.runFor(SETTLE);

        assertThat(early).isNotCompleted();
        assertThat(stored().getSegmentsCount()).isOne();
        assertThat(rollback()).isEqualTo(Rollback.DETECTED);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void rejectsWritersIfOnlyTheBookiesOfOneLedgerKnowOfTheRollback(boolean newClient, boolean sessionsSurvive) {
        world.runFor(Duration.ofMinutes(2));
        SimMetadata.Backup files = world.metadata().backup();
        write(namespace, 5, 10);
        checkWritersWaitForTheBookiesOfTheLostSegment(files, newClient, sessionsSurvive);
    }

    private void checkWritersWaitForTheBookiesOfTheLostSegment(
            SimMetadata.Backup files, boolean newClient, boolean sessionsSurvive) {
        long lost = world.await(namespace.describe("s")).segments().get(1).ledger();
        List<BookieId> witnesses = Objects.requireNonNull(cluster.ledgers().get(lost))
                .lastFragment()
                .bookies();
        world.metadata().outage(true);
        witnesses.forEach(id -> cluster.bookie(id).node().pause(Duration.ofSeconds(4)));
        world.runFor(Duration.ofMillis(100));
        world.metadata().restore(files, node -> sessionsSurvive);
        world.metadata().outage(false);

        CompletableFuture<Namespace> client = newClient
                ? cluster.connect(cluster.newNode("new")).thenApply(SimCluster.Client::namespace)
                : CompletableFuture.completedFuture(namespace);
        CompletableFuture<AppendResult> early = client.thenCompose(each -> each.openWriter("s"))
                .thenCompose(writer -> writer.append(LogRecord.of("10")));
        world.runFor(SETTLE);

        assertThat(early).isNotCompleted();
        assertThat(stored().getSegmentsCount()).isOne();
        assertThat(rollback()).isEqualTo(Rollback.DETECTED);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void rejectsWritersIfOnlyOneBookieKnowsOfTheRollback(boolean newClient, boolean sessionsSurvive) {
        world.await(namespace
                .open("s")
                .thenCompose(opened -> opened.configure(config -> config.withReplication(new Replication(1, 1, 1)))));
        world.runFor(Duration.ofMinutes(2));
        SimMetadata.Backup files = world.metadata().backup();
        write(namespace, 5, 10);
        checkWritersWaitForTheBookiesOfTheLostSegment(files, newClient, sessionsSurvive);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void connectsWithoutWaitingForIdleOrCrashedBookies(int crashed) {
        world.runFor(Duration.ofMinutes(2));
        cluster.bookies().subList(0, crashed).forEach(bookie -> bookie.node().kill());

        CompletableFuture<SimCluster.Client> client = cluster.connect(cluster.newNode("new"));
        world.runFor(Duration.ofSeconds(1));

        assertThat(client).isCompleted();
    }

    @Test
    void continuesAfterAnElectionWithoutTheBookieOfTheLostHost() {
        world.runFor(Duration.ofMinutes(2));
        world.metadata().outage(true);
        cluster.bookies().get(0).node().pause(Duration.ofMinutes(1));
        world.runFor(Duration.ofSeconds(4));
        world.metadata().outage(false);

        CompletableFuture<AppendResult> appended =
                namespace.openWriter("s").thenCompose(writer -> writer.append(LogRecord.of("5")));
        world.runFor(world.metadata().sessionTimeout().dividedBy(2));

        assertThat(appended).isCompletedWithValueMatching(result -> result.firstOffset() == 5);
    }

    @Test
    void connectsAfterAnOutageOnceACrashedBookieHasLostItsRegistration() {
        world.runFor(Duration.ofMinutes(2));
        world.metadata().outage(true);
        world.runFor(Duration.ofSeconds(15));
        cluster.bookies().get(0).node().kill();
        world.metadata().outage(false);

        CompletableFuture<SimCluster.Client> client = cluster.connect(cluster.newNode("new"));
        world.runFor(Duration.ofSeconds(2));
        assertThat(client).isNotDone();

        world.runFor(world.metadata().sessionTimeout());
        assertThat(client).isCompleted();
    }

    @Test
    void connectsWithoutWaitingForTheDisksOfTheBookies() {
        cluster.bookies().forEach(bookie -> bookie.node().disk().latency(Duration.ZERO, Duration.ofMinutes(1)));
        world.runFor(Duration.ofSeconds(3));

        CompletableFuture<SimCluster.Client> client = cluster.connect(cluster.newNode("new"));
        world.runFor(Duration.ofSeconds(1));

        assertThat(client).isCompleted();
    }

    @Test
    void isReportedAgainIfTheFilesAreRestoredWhileABookieHandlesIt() {
        ClusterBookie witness = cluster.bookies().get(0);
        SimMetadata.Backup files = world.metadata().backup();
        rollBack(
                files,
                () -> cluster.bookies().stream()
                        .skip(1)
                        .forEach(bookie -> bookie.node().kill()));
        String report = cluster.layout().ownRoot() + "/restored/" + witness.id();
        assertThat(world.runUntil(() -> world.metadata().node(report) != null, SETTLE))
                .isTrue();

        witness.node().pause(Duration.ofSeconds(9));
        rollBack(files, () -> {});
        world.runFor(SETTLE);

        assertThat(rollback()).isEqualTo(Rollback.DETECTED);
    }

    @Test
    void staysAvailableWhenANewerBookieIsSuspendedDuringTheRestore() {
        ClusterBookie newer = startOnlyABookieThatIsNewerThanTheFiles();
        assertThat(world.runUntil(
                        () -> world.metadata().node(cluster.layout().ownRoot() + "/restored/" + newer.id()) != null,
                        SETTLE))
                .isTrue();
        newer.node().pause(Duration.ofMinutes(5));
        world.metadata().expireSession(newer.node().name());
        cluster.bookies().stream()
                .map(ClusterBookie::node)
                .filter(node -> !node.alive())
                .forEach(SimNode::restart);
        world.runFor(SETTLE);
        restore();

        world.runFor(Duration.ofMinutes(6));

        assertThat(rollback()).isEqualTo(Rollback.NONE);
    }

    @Test
    void removesTheRepairLocksOfSessionsThatHaveSurvived() {
        RepairLocks locks = new RepairLocks(editor.metaStore(), cluster.layout(), new BookieId("editor"));
        LedgerId ledger = new LedgerId(0);
        RepairLocks.Lock lock = Objects.requireNonNull(world.await(locks.take(ledger, editor.loop("main"))));
        SimMetadata.Backup files = world.metadata().backup();
        world.await(locks.release(lock, editor.loop("main")));
        rollBackKeepingSessions(files);

        restore();

        assertThat(world.await(locks.take(ledger, editor.loop("main")))).isNotNull();
    }

    @Test
    void ignoresThePagesThatASurvivingSessionHasCached() {
        SimMetadata.Backup files = world.metadata().backup();
        int tail = 5 + 3 * cluster.namespaceConfig().recordSegmentsMax();
        for (int offset = 5; offset < tail; offset++) {
            write(namespace, offset, offset + 1);
        }
        world.await(namespace.describe("s"));
        // Without its first ledgers, the restored stream has other segments in the same pages.
        world.await(namespace.open("s").thenCompose(opened -> opened.truncate(StartPosition.offset(8))));
        world.runFor(Duration.ofMinutes(30));
        rollBackKeepingSessions(files);

        restore();
        Namespace other = connect("other");
        write(other, tail, tail + 1);

        assertThat(world.await(namespace.describe("s")).segments())
                .isEqualTo(world.await(other.describe("s")).segments());
    }

    @Test
    void takesACursorFromAHolderWhoseSessionHasSurvived() {
        StreamCursor cursor =
                world.await(namespace.openCursor("s", "c", CursorOptions.DEFAULT.withLease(Duration.ofHours(1))));
        SimMetadata.Backup files = world.metadata().backup();
        world.await(cursor.commit(3));
        rollBackKeepingSessions(files);
        restore();
        world.await(namespace.describe("s"));

        assertThatThrownBy(() -> world.await(cursor.commit(4))).isInstanceOf(StreamException.CursorFenced.class);
    }

    @Test
    void checksAllCopiesAgainIfTheAuditorHasSurvived() {
        LedgerWriter writer = world.await(world.await(cluster.connect(cluster.newNode("writer")))
                .ledgers()
                .create(LedgerOptions.DEFAULT));
        world.await(writer.append(new byte[1]));
        LedgerMetadata complete = world.await(writer.close());
        List<BookieId> ensemble = new ArrayList<>(complete.lastFragment().bookies());
        ensemble.set(
                0,
                cluster.bookies().stream()
                        .map(ClusterBookie::id)
                        .filter(id -> !ensemble.contains(id))
                        .findFirst()
                        .orElseThrow());
        store(writer.ledger(), complete.withFragments(List.of(new Fragment(0, ensemble))));
        SimMetadata.Backup files = world.metadata().backup();
        store(writer.ledger(), complete);
        // The auditor finds the ledger complete.
        world.runFor(Duration.ofMinutes(65));
        rollBackKeepingSessions(files);

        restore();
        world.runFor(Duration.ofMinutes(10));

        assertThat(Objects.requireNonNull(cluster.ledgers().get(writer.ledger().value()))
                        .lastFragment()
                        .bookies())
                .allSatisfy(bookie -> assertThat(cluster.bookie(bookie)
                                .flushedEntries(writer.ledger().value()))
                        .containsExactly(0));
    }

    private void store(LedgerId ledger, LedgerMetadata metadata) {
        String path = cluster.layout().root() + cluster.layout().tree().path(ledger);
        world.await(editor.metaStore()
                .cas(path, LedgerMetadataFormat.encode(metadata), MetaStore.ANY_VERSION, editor.loop("main")));
    }

    @Test
    void failsTheCheckIfRegisteredBookiesDoNotRespond() {
        world.metadata().sessionTimeout(Duration.ofMinutes(5));
        cluster.bookies().forEach(bookie -> bookie.node().kill());

        Promise<Boolean> checked =
                new HeartbeatRequests(editor.metaStore(), cluster.layout()).awaitCheck(editor.loop("main"));

        assertThatThrownBy(() -> world.await(checked))
                .hasMessageContaining("are registered, but have not written a heartbeat");
    }

    @Test
    void tellsClientsHowToEndTheRollback() {
        loseSegment(5, 10);

        CompletableFuture<StreamWriter> refused = namespace.openWriter("s");
        world.runFor(Duration.ofMinutes(3));
        assertThat(refused)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withStackTraceContaining("cluster restore --in-place");

        restore();
        write(namespace, 10, 11);
        checkRecords(11);
    }

    @Test
    void leavesReleasedStreamsAloneWhenTheCommandIsRepeated() {
        // The reconciliation counts bookies that have lost data as unreliable, so it marks the stream as shortened.
        cluster.bookies().subList(0, 2).forEach(bookie -> {
            bookie.wipe();
            bookie.node().restart();
            world.runFor(Duration.ofMinutes(10));
        });
        loseSegment(5, 10);
        restore();
        write(namespace, 10, 12);
        world.runFor(SETTLE);
        StreamRecord released = stored();
        assertThat(released.getShortenedEnd()).isEqualTo(10);

        Findings repeated = restore();

        assertThat(stored().getEpoch()).isEqualTo(released.getEpoch());
        assertThat(stored().getShortenedEnd()).isEqualTo(10);
        assertThat(stored().getBackupEnd()).isEqualTo(5);
        assertThat(repeated.count(LedgerOutcome.LOST)).isZero();
    }

    @Test
    void replacesTheBackupEndOfAFinishedRestoreAfterAnInterruptedHold() {
        loseSegment(5, 10);
        restore();
        tool.resumeCollection();
        loseSegment(10, 15);
        world.await(reports().advanceRollback(Rollback.HOLDING, editor.loop("main")));

        restore();

        assertThat(stored().getBackupEnd()).isEqualTo(10);
        checkRecords(15);
    }

    @Test
    void keepsTheBackupEndOfARestoreDuringWhichTheFilesWereCopied() {
        loseSegment(5, 10);
        restore();
        loseSegment(10, 15);

        restore();

        assertThat(stored().getBackupEnd()).isEqualTo(5);
        checkRecords(15);
    }

    @Test
    void staysAvailableWhenABookieReturnsAfterTheRollbackHasEnded() {
        ClusterBookie late = cluster.bookies().get(0);
        SimMetadata.Backup files = world.metadata().backup();
        world.runFor(Duration.ofMinutes(2));
        rollBack(files, () -> late.node().kill());
        world.runFor(SETTLE);
        assertThat(rollback()).isEqualTo(Rollback.DETECTED);
        restore();

        late.node().restart();
        world.runFor(SETTLE);

        assertThat(rollback()).isEqualTo(Rollback.NONE);
        write(connect("new"), 5, 6);
        checkRecords(6);
    }

    @Test
    void doesNotWaitForBookKeeperBookiesThatHaveTakenOverTheIds() {
        cluster.bookies().forEach(bookie -> bookie.node().kill());
        world.runFor(Duration.ofMinutes(2));
        for (ClusterBookie bookie : cluster.bookies()) {
            world.await(editor.metaStore()
                    .create(
                            cluster.layout().root() + "/available/" + bookie.id(),
                            new byte[0],
                            MetaStore.Mode.EPHEMERAL,
                            editor.loop("main")));
        }

        Promise<Boolean> confirmed =
                new HeartbeatRequests(editor.metaStore(), cluster.layout()).awaitCheck(editor.loop("main"));
        world.runFor(Duration.ofSeconds(5));

        assertThat(confirmed).isCompleted();
    }

    @Test
    void appliesNoOutdatedRetentionBeforeABookieRuns() {
        LogStream limited = world.await(namespace.open("s"));
        world.await(limited.configure(config -> config.withRetention(Retention.of(Duration.ofMinutes(5)))));
        SimMetadata.Backup files = world.metadata().backup();
        world.await(limited.configure(config -> config.withRetention(Retention.of(Duration.ofDays(1)))));
        write(namespace, 5, 10);
        rollBack(files, () -> cluster.bookies().forEach(bookie -> bookie.node().kill()));

        world.runFor(Duration.ofMinutes(20));
        cluster.bookies().forEach(bookie -> bookie.node().restart());
        world.runFor(SETTLE);
        restore();

        checkRecords(10);
    }

    @Test
    void isDetectedByABookieThatIsNewerThanTheFiles() {
        startOnlyABookieThatIsNewerThanTheFiles();
        world.runFor(SETTLE);

        assertThat(rollback()).isEqualTo(Rollback.DETECTED);
    }

    private ClusterBookie startOnlyABookieThatIsNewerThanTheFiles() {
        SimMetadata.Backup files = world.metadata().backup();
        write(namespace, 5, 10);
        long lost = world.await(namespace.describe("s")).segments().get(1).ledger();
        ClusterBookie newer =
                cluster.bookie(Objects.requireNonNull(cluster.ledgers().get(lost))
                        .lastFragment()
                        .bookies()
                        .get(0));
        rollBack(files, () -> cluster.bookies().forEach(bookie -> bookie.node().kill()));
        for (String path : List.of(
                cluster.layout().ownRoot() + "/heartbeats/" + newer.id(),
                BookieIdentity.path(cluster.layout(), newer.id()),
                cluster.layout().root() + "/cookies/" + newer.id())) {
            world.await(editor.metaStore().delete(path, MetaStore.ANY_VERSION, editor.loop("main")));
        }

        newer.node().restart();
        return newer;
    }

    @Test
    void staysAvailableWhenABookieThatMissedTheRestoreStartsFirst() {
        ClusterBookie late = cluster.bookies().get(0);
        late.node().kill();
        loseSegment(5, 10);
        restore();
        tool.resumeCollection();
        cluster.bookies().forEach(bookie -> bookie.node().kill());
        world.runFor(Duration.ofMinutes(2));

        late.node().restart();
        world.runFor(SETTLE);

        assertThat(world.await(reports().collectionStopped(editor.loop("main"))))
                .isTrue();
        assertThat(rollback()).isEqualTo(Rollback.NONE);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 9})
    void reportsTheLossOfAllDisksInASecondRollback(int rejoined) {
        loseSegment(5, 10);
        restore();
        SimMetadata.Backup files = world.metadata().backup();
        rollBack(files, () -> cluster.bookies().forEach(ClusterBookie::wipe));
        cluster.bookies().stream()
                .limit(rejoined)
                .forEach(bookie -> bookie.node().restart());

        assertThatThrownBy(tool::holdInPlace).hasMessageContaining("no running bookie can rule out another rollback");
        tool.holdInPlace(true);

        assertThat(tool.reconcile(RestoreOptions.immediate(false)).count(LedgerOutcome.HELD))
                .isOne();
    }

    @Test
    void repeatsARestoreAfterTheClockOfTheMetadataStoreHasGoneBack() {
        loseSegment(5, 10);
        world.metadata().stepClock(Duration.ofDays(-26));
        restore();

        tool.holdInPlace();

        assertThat(stored().getConfig().getWriters()).isNotEqualTo(AllowedWriters.NONE_UNTIL_RECONCILED);
    }

    @Test
    void acceptsNoWipedBookieAsAWitnessAfterTheClockHasGoneBack() {
        loseSegment(5, 10);
        restore();
        SimMetadata.Backup files = world.metadata().backup();
        rollBack(files, () -> cluster.bookies().forEach(ClusterBookie::wipe));
        world.metadata().stepClock(Duration.ofDays(-26));
        cluster.bookies().forEach(bookie -> bookie.node().restart());
        world.runFor(SETTLE);

        assertThatThrownBy(tool::holdInPlace).hasMessageContaining("no running bookie can rule out another rollback");
    }

    @Test
    void holdsTheStreamsOnDemandAfterASecondRollbackThatNoBookieCanDetect() {
        loseSegment(5, 10);
        restore();
        world.runFor(SETTLE);
        SimMetadata.Backup files = world.metadata().backup();
        world.metadata().outage(true);
        world.metadata().restore(files);
        world.metadata().outage(false);
        world.runFor(SETTLE);
        tool.holdInPlace(true);
        assertThat(stored().getConfig().getWriters()).isNotEqualTo(AllowedWriters.NONE_UNTIL_RECONCILED);

        tool.forceHoldInPlace();

        assertThat(stored().getConfig().getWriters()).isEqualTo(AllowedWriters.NONE_UNTIL_RECONCILED);
        restore();
        write(namespace, 10, 12);
        checkRecords(12);
    }

    @Test
    void holdsTheStreamsOnDemandWhileGarbageCollectionRuns() {
        tool.forceHoldInPlace();

        assertThat(world.await(reports().collectionStopped(editor.loop("main"))))
                .isTrue();
        assertThat(stored().getConfig().getWriters()).isEqualTo(AllowedWriters.NONE_UNTIL_RECONCILED);
        restore();
        write(namespace, 5, 7);
        checkRecords(7);
    }

    @Test
    void refusesToHoldTheStreamsOnDemandDuringTheRestoreOfABackup() {
        byte[] file = tool.backUp();
        cluster.loseMetadata();
        tool.load(file);

        assertThatThrownBy(tool::forceHoldInPlace).hasMessageContaining("the restore of a backup is unfinished");
    }

    /** Writes a segment, and rolls the metadata back to the time before it. */
    private void loseSegment(int from, int to) {
        SimMetadata.Backup files = world.metadata().backup();
        write(namespace, from, to);
        rollBack(files, () -> {});
        world.runFor(SETTLE);
    }

    private void rollBack(SimMetadata.Backup files, Runnable beforeStart) {
        world.runFor(BackupRestore.FILES_AGE_MIN);
        world.metadata().outage(true);
        world.runFor(Duration.ofMillis(100));
        world.metadata().restore(files);
        beforeStart.run();
        world.metadata().outage(false);
    }

    private void rollBackKeepingSessions(SimMetadata.Backup files) {
        world.runFor(BackupRestore.FILES_AGE_MIN);
        world.metadata().outage(true);
        world.metadata().restore(files, node -> true);
        world.metadata().outage(false);
        world.runFor(SETTLE);
    }

    private Findings restore() {
        tool.holdInPlace(true);
        Findings findings =
                tool.reconcile(new RestoreOptions(Map.of(), List.of(), List.of(), SETTLE, true, false, true));
        assertThat(findings.count(LedgerOutcome.HELD)).isZero();
        return findings;
    }

    private Namespace connect(String node) {
        return world.await(cluster.connect(cluster.newNode(node))).namespace();
    }

    private void write(Namespace client, int from, int to) {
        StreamWriter writer = world.await(client.openWriter("s"));
        for (int offset = from; offset < to; offset++) {
            assertThat(world.await(writer.append(LogRecord.of(Integer.toString(offset))))
                            .firstOffset())
                    .isEqualTo(offset);
        }
        world.await(writer.close());
    }

    private void checkRecords(int tail) {
        try (StreamReader reader = world.await(namespace.openReader("s"))) {
            for (int offset = 0; offset < tail; offset++) {
                assertThat(world.await(reader.next(1, 1, SETTLE)))
                        .extracting(ReadRecord::text)
                        .containsExactly(Integer.toString(offset));
            }
        }
    }

    private RestoreReports reports() {
        return new RestoreReports(editor.metaStore(), cluster.layout());
    }

    private Rollback rollback() {
        return world.await(reports().rollback(editor.loop("main")));
    }

    private StreamRecord stored() {
        NamespaceLayout layout = NamespaceLayout.of(
                cluster.namespaceConfig().streamRoot(),
                cluster.namespaceConfig().namespace());
        return StreamMetadataFormat.parse(
                Objects.requireNonNull(world.metadata().node(layout.stream(stream)))
                        .data());
    }
}
