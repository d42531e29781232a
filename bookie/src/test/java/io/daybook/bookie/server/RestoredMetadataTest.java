package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.ConfigTree;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.LedgerRanges;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReport.Reason;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.identity.BookieAddresses;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.sim.SimMetadata;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a bookie whose metadata is restored from a backup. */
final class RestoredMetadataTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final BookieId BOOKIE = new BookieId("b1");
    private static final Password PASSWORD = Password.of("p");
    private static final byte[] KEY = LedgerKeys.masterKey(PASSWORD);
    private static final EntryDigest DIGEST = EntryDigest.of(DigestType.CRC32C, PASSWORD);
    private static final Tag TAG = new Tag(Tag.V3, 1, 0);
    private static final Duration SETTLE_TIME = Duration.ofSeconds(15);
    private static final Duration GC_WAIT = Duration.ofSeconds(90);

    private final SimWorld world = new SimWorld(21);
    private final SimNode node = world.node("b1");
    private final SimNode admin = world.node("admin");
    private final Loop loop = admin.loop("admin");
    private final SimPeer peer = new SimPeer(world, world.node("client"));
    private final ClusterLayout cluster =
            world.await(ClusterLayout.init(admin.metaStore(), URI, admin.entropy(), loop));
    private final RestoreReports reports = new RestoreReports(admin.metaStore(), cluster);

    private BookieServer server;
    private BookieSeams seams;

    /** The state of the bookie while the metadata is restored. */
    private enum BookieStateDuringRestore {
        RUNNING,
        STOPPED,
        CRASHED
    }

    @AfterEach
    void release() {
        peer.release();
    }

    @ParameterizedTest
    @EnumSource
    void keepsAndReportsALostLedgerUntilCollectionIsResumed(BookieStateDuringRestore bookieState) {
        start();
        LedgerId kept = ledgerWithAnEntry();
        SimMetadata.Backup backup = world.metadata().backup();
        LedgerId lost = ledgerWithAnEntry();
        world.runFor(Duration.ofSeconds(1));

        restore(backup, bookieState);
        world.runFor(GC_WAIT);

        assertThat(read(lost)).isEqualTo(Status.OK);
        assertThat(reported()).isEqualTo(Map.of(Reason.MISSING, new LedgerRanges(1, lost.toString())));
        assertThat(gauge("daybook.gc.stopped")).isOne();
        assertThat(gauge("daybook.gc.unaccounted.ledgers")).isOne();
        assertThat(create().value()).isGreaterThan(lost.value());

        node.crash();
        start();
        world.runFor(GC_WAIT);
        assertThat(read(lost)).isEqualTo(Status.OK);

        resumeGarbageCollection();
        assertThat(read(lost)).isEqualTo(Status.NO_SUCH_LEDGER);
        assertThat(read(kept)).isEqualTo(Status.OK);
        assertThat(gauge("daybook.gc.stopped")).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void keepsACopyThatTheRestoredMetadataAssignsElsewhere(BookieStateDuringRestore bookieState) {
        world.await(new RepairMarks(admin.metaStore(), cluster).prepare(loop));
        start();
        LedgerId ledger = create();
        change(ledger, metadataOnBookie("b2").withClosed(0, 8));
        assertThat(peer.ask(new Request.Add(TAG, ledger.value(), 0, KEY, entry(ledger, 0), true, true)))
                .isEqualTo(Status.OK);
        world.runFor(Duration.ofSeconds(1));
        SimMetadata.Backup backup = world.metadata().backup();
        change(ledger, metadataOnBookie("b1").withClosed(0, 8));
        world.runFor(Duration.ofSeconds(2));

        restore(backup, bookieState);
        world.runFor(GC_WAIT);

        assertThat(read(ledger)).isEqualTo(Status.OK);
        assertThat(reported()).containsOnlyKeys(Reason.UNASSIGNED);
        resumeGarbageCollection();
        assertThat(read(ledger)).isEqualTo(Status.NO_SUCH_LEDGER);
    }

    @Test
    void detectsLostLedgerCreatedAfterLastHeartbeat() {
        start();
        String heartbeat = cluster.ownRoot() + "/heartbeats/b1";
        byte[] last = world.metadata().node(heartbeat).data();
        SimMetadata.Backup backup = world.metadata().backup();
        LedgerId lost = ledgerWithAnEntry();
        node.crash();
        assertThat(world.metadata().node(heartbeat).data()).isEqualTo(last);

        world.metadata().restore(backup);
        start();

        assertThat(reported()).isEqualTo(Map.of(Reason.MISSING, new LedgerRanges(1, lost.toString())));
        assertThat(world.await(reports.rollback(loop))).isEqualTo(Rollback.DETECTED);
    }

    @Test
    void raisesNoAlarmWhenNothingIsLost() {
        start();
        ledgerWithAnEntry();
        world.metadata().expireSession("b1");
        world.runFor(SETTLE_TIME);
        world.metadata().outage(true);
        world.runFor(SETTLE_TIME);
        world.metadata().outage(false);
        world.runFor(SETTLE_TIME);
        world.metadata().loseNextReply(true);
        world.runFor(SETTLE_TIME);
        world.metadata().restore(world.metadata().backup());
        world.runFor(SETTLE_TIME);
        ledgerWithAnEntry();
        node.crash();
        start();

        // A migration copies the nodes, but not their versions.
        world.await(server.stop());
        String heartbeat = cluster.ownRoot() + "/heartbeats/b1";
        byte[] data = world.metadata().node(heartbeat).data();
        world.await(admin.metaStore().delete(heartbeat, MetaStore.ANY_VERSION, loop));
        world.await(admin.metaStore().create(heartbeat, data, MetaStore.Mode.PERSISTENT, loop));
        node.crash();
        start();
        world.runFor(SETTLE_TIME);

        assertThat(world.await(reports.collectionStopped(loop))).isFalse();
    }

    @Test
    void advancesTheIdGeneratorBeforeItRegistersAgain() {
        SimMetadata.Backup backup = backupOfAStoppedBookie();
        start();
        LedgerId deleted = ledgerWithAnEntry();
        world.await(newMetadataStore().delete(deleted, 0, loop));
        world.runFor(GC_WAIT);

        world.metadata().restore(backup);
        world.runUntil(() -> world.metadata().node("/ledgers/available/b1") != null, SETTLE_TIME);

        assertThat(world.metadata().node("/ledgers/idgen-long/HOB-0000000001")).isNotNull();
        LedgerId first = create();
        assertThat(first.value()).isGreaterThan(deleted.value());

        world.runFor(SETTLE_TIME);
        restore(backup, BookieStateDuringRestore.CRASHED);
        assertThat(create().value()).isGreaterThan(first.value());
    }

    @Test
    void rejectsTheWriterOfALostLedger() {
        start();
        SimMetadata.Backup backup = world.metadata().backup();
        LedgerId lost = ledgerWithAnEntry();

        restore(backup, BookieStateDuringRestore.RUNNING);

        assertThat(peer.ask(add(lost, 1))).isEqualTo(Status.FENCED);
    }

    @Test
    void rejectsTheWriterOfALostLedgerThatHasOnlySentALac() {
        start();
        SimMetadata.Backup backup = world.metadata().backup();
        LedgerId lost = create();
        assertThat(peer.ask(initialLac(lost))).isEqualTo(Status.OK);
        world.runFor(Duration.ofSeconds(1));

        restore(backup, BookieStateDuringRestore.RUNNING);

        assertThat(peer.ask(add(lost, 0))).isEqualTo(Status.FENCED);
    }

    @Test
    void theLookupForALacAdmitsAddsOnlyOnTheSameConnection() {
        start();
        LedgerId ledger = create();
        assertThat(peer.ask(initialLac(ledger))).isEqualTo(Status.OK);
        world.network().cut("b1", SimWorld.METADATA);

        assertThat(peer.ask(add(ledger, 0))).isEqualTo(Status.OK);

        peer.connect(server.address());
        assertThat(peer.ask(add(ledger, 1))).isEqualTo(Status.IO_ERROR);
    }

    @Test
    void theLookupForALacAdmitsNoAddsOnABookieOutsideTheEnsemble() {
        start();
        LedgerId ledger = create();
        change(ledger, metadataOnBookie("b2"));
        assertThat(peer.ask(initialLac(ledger))).isEqualTo(Status.OK);

        assertThat(peer.ask(add(ledger, 0))).isEqualTo(Status.UNKNOWN_STATE);
    }

    @Test
    void neverMixesTwoLedgersWithOneIdEvenBeforeItDetectsTheRestore() {
        start();
        SimMetadata.Backup backup = world.metadata().backup();
        LedgerId old = ledgerWithAnEntry();
        world.network().cut("b1", SimWorld.METADATA);
        world.metadata().restore(backup);
        world.runFor(Duration.ofSeconds(1));
        assertThat(create()).isEqualTo(old);
        peer.connect(server.address());

        assertThat(peer.ask(add(old, 1))).isEqualTo(Status.IO_ERROR);
        assertThat(peer.ask(Request.Read.fencing(TAG, old.value(), 0, KEY))).isEqualTo(Status.IO_ERROR);

        world.network().healAll();
        world.runFor(SETTLE_TIME);
        assertThat(peer.ask(add(old, 1))).isEqualTo(Status.UNKNOWN_STATE);
        assertThat(peer.ask(Request.Read.fencing(TAG, old.value(), 0, KEY))).isEqualTo(Status.NO_SUCH_LEDGER);
        assertThat(reported()).containsOnlyKeys(Reason.REUSED);
    }

    @Test
    void hidesTheOldLedgerOfAReusedIdAndDeletesItOnlyAfterCollectionIsResumed() {
        start();
        SimMetadata.Backup backup = world.metadata().backup();
        LedgerId old = ledgerWithAnEntry();
        world.await(server.stop());
        SimMetadata.Backup newer = world.metadata().backup();
        node.crash();
        world.metadata().restore(backup);
        world.runFor(Duration.ofSeconds(1));
        assertThat(create()).isEqualTo(old);
        SimMetadata.Backup withReusedId = world.metadata().backup();

        start();
        assertThat(read(old)).isEqualTo(Status.NO_SUCH_LEDGER);
        world.runFor(GC_WAIT);
        restore(newer, BookieStateDuringRestore.RUNNING);
        assertThat(read(old)).isEqualTo(Status.OK);

        restore(withReusedId, BookieStateDuringRestore.RUNNING);
        resumeGarbageCollection();
        assertThat(peer.ask(add(old, 1))).isEqualTo(Status.OK);
        assertThat(read(old)).isEqualTo(Status.NO_SUCH_ENTRY);
    }

    @Test
    void keepsALostLedgerWhoseIdWasReusedAndDeleted() {
        start();
        SimMetadata.Backup backup = world.metadata().backup();
        LedgerId old = ledgerWithAnEntry();
        world.await(server.stop());
        node.crash();
        world.metadata().restore(backup);
        world.runFor(Duration.ofSeconds(1));
        world.await(newMetadataStore().delete(create(), 0, loop));

        start();
        world.runFor(GC_WAIT);

        assertThat(read(old)).isEqualTo(Status.OK);
        assertThat(reported()).containsOnlyKeys(Reason.DELETED);
    }

    @ParameterizedTest
    @EnumSource
    void reregistersBookieMissingFromBackup(BookieStateDuringRestore bookieState) {
        SimMetadata.Backup backup = world.metadata().backup();
        start();
        LedgerId lost = ledgerWithAnEntry();

        restore(backup, bookieState);

        assertThat(world.await(new BookieRegistry(admin.metaStore(), cluster).all(loop)))
                .containsExactly(BOOKIE);
        assertThat(world.await(new BookieAddresses(admin.metaStore(), cluster).all(loop)))
                .containsEntry(BOOKIE, server.address());
        node.crash();
        start();
        assertThat(read(lost)).isEqualTo(Status.OK);
    }

    @ParameterizedTest
    @EnumSource
    void keepsIncarnationNewerThanBackup(BookieStateDuringRestore bookieState) {
        SimMetadata.Backup backup = backupOfAStoppedBookie();
        node.disk().wipe(Path.of("/bookie"));
        start(Map.of("bookie.accept-data-loss", "true"));

        restore(backup, bookieState);
        node.crash();
        start();

        byte[] identity =
                world.metadata().node(BookieIdentity.path(cluster, BOOKIE)).data();
        assertThat(BookieIdentity.decode(identity).incarnation()).isEqualTo(2);
    }

    @Test
    void detectsLostDiskAfterRestore() {
        SimMetadata.Backup backup = world.metadata().backup();
        start();
        node.crash();
        node.disk().wipe(Path.of("/bookie/journal"));
        world.metadata().restore(backup);

        assertThatThrownBy(this::start).hasMessageContaining("has no cookie");
    }

    @Test
    void acceptsOnlyTheStoredLedgersTokenOnANewConnectionDuringAnOutage() {
        start();
        LedgerId ledger = ledgerWithAnEntry();
        long token = token(ledger);
        reconnectDuringOutage();

        assertThat(accepts(ledger, token)).isTrue();
        assertThat(accepts(ledger, token + 1)).isFalse();
        assertThat(accepts(ledger, 0)).isFalse();
    }

    @Test
    void ignoresATokenIfALookupIsPossibleOrHasRejectedTheWriter() {
        start();
        LedgerId ledger = ledgerWithAnEntry();
        long token = token(ledger);
        change(ledger, metadataOnBookie("b2"));
        peer.connect(server.address());
        assertThat(accepts(ledger, token)).isFalse();

        reconnectDuringOutage();
        assertThat(accepts(ledger, token)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void ignoresTheTokenOfALedgerThatARestoreHasLost(BookieStateDuringRestore bookieState) {
        start();
        SimMetadata.Backup backup = world.metadata().backup();
        LedgerId lost = ledgerWithAnEntry();
        long token = token(lost);
        world.runFor(Duration.ofSeconds(1));
        restore(backup, bookieState);
        reconnectDuringOutage();

        assertThat(accepts(lost, token)).isFalse();
    }

    private long token(LedgerId ledger) {
        return world.await(newMetadataStore().readLinearizable(ledger, loop))
                .value()
                .creationToken();
    }

    private void reconnectDuringOutage() {
        world.metadata().outage(true);
        world.runFor(SETTLE_TIME);
        peer.connect(server.address());
    }

    /** Returns whether the bookie acknowledges entry 1 in a group add that states {@code token}. */
    private boolean accepts(LedgerId ledger, long token) {
        ByteBuf entry = entry(ledger, 1);
        ByteBuf entries = Unpooled.wrappedBuffer(Unpooled.copyInt(entry.readableBytes()), entry);
        peer.release();
        peer.send(new Request.GroupAdd(TAG, KEY, 1, entries, Map.of(ledger.value(), token)));
        assertThat(world.runUntil(() -> !peer.responses().isEmpty(), GC_WAIT)).isTrue();
        return ((Response.GroupAdd) peer.responses().get(0)).outcomes().status(0) == Status.OK;
    }

    private void start() {
        start(Map.of());
    }

    private void start(Map<String, Object> more) {
        if (!node.alive()) {
            node.restart();
        }
        Map<String, Object> settings = new TreeMap<>(more);
        settings.putAll(Map.of(
                "bookie.folder", "/bookie",
                "bookie.bind", "b1",
                "bookie.id", "b1",
                "bookie.journal.file-size-max", "16MiB",
                "bookie.gc.wait", "5s",
                "bookie.gc.absence-confirmation", "10s",
                "metadata.uri", URI));
        seams = BookieServerTest.seams(node);
        server = world.await(BookieServer.start(BookieConfig.from(ConfigTree.of("test", settings)), seams));
        peer.connect(server.address());
    }

    private SimMetadata.Backup backupOfAStoppedBookie() {
        start();
        world.await(server.stop());
        node.crash();
        return world.metadata().backup();
    }

    private void restore(SimMetadata.Backup backup, BookieStateDuringRestore bookieState) {
        if (bookieState == BookieStateDuringRestore.STOPPED) {
            world.await(server.stop());
        }
        if (bookieState != BookieStateDuringRestore.RUNNING) {
            node.crash();
        }
        world.metadata().restore(backup);
        world.runFor(SETTLE_TIME);
        if (bookieState != BookieStateDuringRestore.RUNNING) {
            start();
        }
    }

    private void resumeGarbageCollection() {
        world.await(reports.resumeCollection(world.await(reports.list(loop)), loop));
        world.runFor(GC_WAIT);
    }

    private Map<Reason, LedgerRanges> reported() {
        List<Versioned<RestoreReport>> all = world.await(reports.list(loop));
        assertThat(all).hasSize(1);
        assertThat(all.get(0).value().complete()).isTrue();
        return all.get(0).value().ledgers();
    }

    private long gauge(String name) {
        return seams.metrics().series().stream()
                .filter(series -> series.name().equals(name))
                .findFirst()
                .orElseThrow()
                .value();
    }

    /** Returns a new metadata store, which has no cached ledger ids. */
    private LedgerMetadataStore newMetadataStore() {
        return new LedgerMetadataStore(admin.metaStore(), cluster, admin.entropy());
    }

    private static LedgerMetadata metadataOnBookie(String bookie) {
        return LedgerMetadata.open(
                Replication.parse("1/1/1"), DigestType.CRC32C, PASSWORD, List.of(new BookieId(bookie)), 1, 0, Map.of());
    }

    private LedgerId create() {
        return world.await(newMetadataStore().create(metadataOnBookie("b1"), loop))
                .id();
    }

    private void change(LedgerId ledger, LedgerMetadata next) {
        Versioned<LedgerMetadata> now = world.await(newMetadataStore().readLinearizable(ledger, loop));
        world.await(newMetadataStore()
                .compareAndSet(ledger, next.withCreationToken(now.value().creationToken()), now.version(), loop));
    }

    private LedgerId ledgerWithAnEntry() {
        LedgerId ledger = create();
        assertThat(peer.ask(add(ledger, 0))).isEqualTo(Status.OK);
        return ledger;
    }

    private static ByteBuf entry(LedgerId ledger, long entry) {
        ByteBuf payload = Unpooled.buffer().writeLong(entry);
        return DIGEST.pack(ledger.value(), entry, entry - 1, 8 * (entry + 1), payload, ByteBufAllocator.DEFAULT);
    }

    private static Request add(LedgerId ledger, long entry) {
        return new Request.Add(TAG, ledger.value(), entry, KEY, entry(ledger, entry), false, false);
    }

    private static Request initialLac(LedgerId ledger) {
        return new Request.WriteLac(
                TAG, ledger.value(), -1, KEY, DIGEST.packLac(ledger.value(), -1, ByteBufAllocator.DEFAULT));
    }

    private Status read(LedgerId ledger) {
        return peer.ask(Request.Read.plain(TAG, ledger.value(), 0));
    }
}
