package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.daybook.backup.reconcile.Findings;
import io.daybook.backup.reconcile.LedgerOutcome;
import io.daybook.backup.reconcile.RestoreOptions;
import io.daybook.base.config.DataSize;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.access.Acl;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.ScramKeys;
import io.daybook.namespace.access.StreamRules;
import io.daybook.namespace.archive.ArchiveSetup;
import io.daybook.namespace.archive.LocationLog;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.sim.SimMetadata;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimObjectStore;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.ArchivedPrefix;
import io.daybook.sim.stream.SimArchive;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.Codec;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.metadata.proto.ArchiveIndex;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import io.daybook.stream.metadata.proto.GarbageCopy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Scripted losses of the metadata of a namespace with an archive. Each segment has one record, whose value is its
 * offset.
 */
class ArchiveRestoreTest {
    private static final ArchivePolicy EVICTING = ArchivePolicy.ON.withKeepLocal(Duration.ZERO);
    private static final Duration ROUND = Duration.ofSeconds(30);
    private static final RestoreOptions PLAIN = RestoreOptions.immediate(false);

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world);
    private final SimObjectStore store = cluster.archive().store();
    private final RestoreTool tool = new RestoreTool(cluster);
    private final SimNode application = cluster.newNode("application");
    private final NamespaceLayout layout = NamespaceLayout.of(
            cluster.namespaceConfig().streamRoot(), cluster.namespaceConfig().namespace());
    private SimCluster.Client client = world.await(cluster.connect(application));

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recoversAnArchiveThatIsNewerThanTheBackup(boolean inPlace) {
        create("s", ArchivePolicy.OFF, 2);
        create("sealed", ArchivePolicy.OFF, 1);
        StreamWriter open = world.await(client.namespace().openWriter("s"));
        world.await(open.append(LogRecord.of("2")));
        Runnable loss = backUp(inPlace);
        world.await(open.close());
        init(ArchiveSetup.Mode.KEEP);
        append("s", 2);
        create("newer", EVICTING, 2);
        for (String name : List.of("s", "sealed")) {
            setPolicy(name, EVICTING);
        }
        for (String name : List.of("newer", "sealed")) {
            world.await(client.namespace().seal(name));
        }
        awaitEviction("s", 4);
        world.await(client.namespace().truncate("s", StartPosition.offset(1)));
        runUntil(() -> copies("s").size() == 4);
        awaitEviction("newer", 2);
        awaitEviction("sealed", 1);
        String newer = StreamName.ofRestored(metadata("newer").id()).value();
        List<SegmentInfo> before = metadata("s").segments();

        loss.run();
        assertThat(tool.reconcile(RestoreOptions.immediate(true)).count(LedgerOutcome.HELD))
                .isZero();
        release(PLAIN);

        assertThat(metadata("s").segments()).isEqualTo(before);
        assertThat(metadata("s").config().archive()).isEqualTo(EVICTING);
        assertThat(List.of(newer, "sealed"))
                .allMatch(name -> metadata(name).state() == StreamMetadata.LifeState.SEALED);
        resume();
        append("s", 1);
        awaitEviction("s", 5);
        assertThat(read("s")).containsExactly(1L, 2L, 3L, 4L, 5L);
        assertThat(read(newer)).containsExactly(0L, 1L);
        assertThat(read("sealed")).containsExactly(0L);
    }

    @Test
    @Tag("soak")
    void takesThePendingCopyAndOneThatWasMadeAgain() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 1);
        runUntil(() -> metadata("s").segments().get(0).copy() != null);
        store.delay(Duration.ofSeconds(2));
        append("s", 2);
        runUntil(() -> !metadata("s").stored().getArchive().getPendingCopy().isEmpty());
        Runnable loss = backUp(false);
        store.heal();
        store.damage(key("s", 0, "0"), 20);
        setPolicy("s", EVICTING);
        awaitEviction("s", 2);
        List<SegmentInfo> before = metadata("s").segments();

        loss.run();
        release(PLAIN);
        resume();
        runUntil(() -> metadata("s").garbage().isEmpty()
                && ArchiveState.listedCopies(metadata("s")).size() == 3);

        assertThat(metadata("s").segments()).isEqualTo(before);
        assertThat(read("s")).containsExactly(0L, 1L, 2L);
    }

    @Test
    @Tag("soak")
    void prefersAReplacementInTheArchiveToTheCopiesThatItHasReplaced() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", EVICTING, 3);
        runUntil(() -> metadata("s").segments().get(2).copy() != null);
        Map<String, byte[]> replaced = objects();
        Runnable loss = backUp(false);
        compact("s");
        world.await(client.namespace().seal("s"));
        awaitEviction("s", 3);

        loss.run();
        replaced.forEach(store::write);
        release(PLAIN);
        resume();
        runUntil(() -> copies("s").size() == metadata("s").segments().size());

        assertThat(read("s")).containsExactly(2L);
    }

    @Test
    @Tag("soak")
    void evictsALedgerThatOneBookieHasKeptAndLeavesADeletedStreamOut() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.OFF, 0);
        Runnable loss = backUp(false);
        // The repair would give a ledger of the backup its other copies back.
        append("s", 2);
        create("deleted", EVICTING, 1);
        world.await(client.namespace().seal("deleted"));
        awaitEviction("deleted", 1);
        long ledger = metadata("s").segments().get(0).ledger().value();
        ClusterBookie late = cluster.bookie(
                cluster.ledgers().get(ledger).lastFragment().bookies().get(0));
        runUntil(() -> cluster.bookies().stream()
                        .filter(bookie -> bookie.flushedEntries(ledger).length > 0)
                        .count()
                == 3);
        late.node().kill();
        setPolicy("s", EVICTING);
        runUntil(() -> cluster.bookies().stream()
                .allMatch(bookie -> bookie == late || bookie.flushedEntries(ledger).length == 0));
        String deleted = key("deleted", 0, ArchiveFormat.INDEX);
        world.await(client.namespace().delete("deleted"));
        world.runFor(Duration.ofSeconds(1));
        loss.run();
        late.node().restart();
        world.runFor(ROUND);

        release(PLAIN);

        assertThat(late.flushedEntries(ledger)).isNotEmpty();
        assertThat(metadata("s").segments().get(0).evicted()).isTrue();

        assertThat(read("s")).containsExactly(0L, 1L);
        assertThat(store.contains(deleted)).isTrue();
        assertThat(world.await(client.namespace().list(""))).containsExactly("s");
    }

    @Test
    void holdsStreamsWhileTheStoreFailsOrLacksACopy() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", EVICTING, 1);
        // The absence of its ledger shows that the stream was deleted.
        create("deleted", ArchivePolicy.ON.withKeepLocalSize(DataSize.bytes(1)), 2);
        runUntil(() -> metadata("deleted").segments().get(0).evicted());
        Runnable loss = backUp(false);
        String purged = ArchiveFormat.streamPrefix(metadata("deleted").id());
        world.await(client.namespace().delete("deleted"));
        append("s", 3);
        awaitEviction("s", 3);
        runUntil(() -> store.keys(purged).isEmpty());
        String index = key("s", 1, ArchiveFormat.INDEX);
        loss.run();

        for (Consumer<Boolean> fault : List.<Consumer<Boolean>>of(store::unavailable, store::denied, store::wrong)) {
            fault.accept(true);
            Findings findings = tool.reconcile(accepting(false));
            assertThat(held(findings)).containsExactlyInAnyOrder("", "s", "deleted");
            assertThat(findings.count(LedgerOutcome.LOST)).isZero();
            store.heal();
        }
        byte[] content = store.read(index);
        store.remove(index);
        assertThat(held(tool.reconcile(PLAIN))).containsExactly("s");
        store.write(index, content);
        release(PLAIN);

        assertThat(read("s")).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    @Tag("soak")
    void continuesWithoutALostArchiveAndDeletesNoneOfItsCopies() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", EVICTING, 2);
        runUntil(() -> metadata("s").segments().get(0).evicted());
        Runnable loss = backUp(false);
        append("s", 2);
        awaitEviction("s", 3);
        loss.run();

        store.unavailable(true);
        release(accepting(true));
        store.heal();

        assertThat(metadata("s").head()).isZero();
        assertThat(metadata("s").segments())
                .extracting(SegmentInfo::state)
                .containsExactly(SegmentInfo.State.CLOSED, SegmentInfo.State.CLOSED, SegmentInfo.State.LOST);
        assertThat(metadata("s").endOfEnded())
                .as("no offset is used again")
                .isEqualTo(2 + UpkeepMutations.LOST_OFFSETS);
        assertThat(metadata("s").stored().getArchive().getGarbageList()).isEmpty();
        assertThat(tool.neededLedgers()).hasSize(2);
    }

    @Test
    @Tag("soak")
    void repairsAStreamThatIsNotHeldAndLacksItsCopies() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.OFF, 2);
        SimMetadata.Backup files = world.metadata().backup();
        setPolicy("s", EVICTING);
        awaitEviction("s", 1);
        lose(() -> world.metadata().restore(files));
        world.runFor(ROUND);
        SimNode editor = cluster.newNode("editor");
        world.await(new RestoreReports(editor.metaStore(), cluster.layout())
                .advanceRollback(Rollback.NONE, editor.loop("main")));

        assertThat(tool.neededLedgers())
                .extracting(LedgerOutcome::reason)
                .containsExactly(
                        "the stream does not list the copy of segment 1 in the archive",
                        "the stream does not list the copy of segment 2 in the archive");
        release(PLAIN);
        resume();

        assertThat(read("s")).containsExactly(0L, 1L);
    }

    @Test
    @Tag("soak")
    void onlyReadsTheArchiveOnOtherBookiesUntilItIsTakenOver() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 2);
        Runnable loss = backUp(false);
        append("s", 1);
        runUntil(() -> copies("s").size() == 3);
        loss.run();
        wipeBookies();
        release(accepting(false));
        tool.resumeCollection();

        append("s", 1);
        runUntil(() -> metadata("s").stored().getArchive().getFailure().contains("read-only"));
        assertThat(read("s")).containsExactly(0L, 1L, 2L, 3L);

        init(ArchiveSetup.Mode.TAKE_OVER);
        runUntil(() -> copies("s").size() == 4);
    }

    @Test
    @Tag("soak")
    void usesAnArchiveThatTheOperatorNamesDuringTheRestore() {
        create("s", ArchivePolicy.OFF, 2);
        Runnable loss = backUp(false);
        init(ArchiveSetup.Mode.KEEP);
        setPolicy("s", ArchivePolicy.ON);
        runUntil(() -> copies("s").size() == 2);
        loss.run();
        wipeBookies();
        reconnect();

        init(ArchiveSetup.Mode.TAKE_OVER);
        release(accepting(false));

        assertThat(read("s")).containsExactly(0L, 1L);
    }

    @Test
    void holdsAllStreamsIfTheLocationIsLostAndOneSegmentShowsAnArchive() {
        create("before", ArchivePolicy.OFF, 2);
        create("witness", ArchivePolicy.OFF, 0);
        Runnable loss = backUp(false);
        // The archive has no log, as if the bookies had lost it.
        world.await(setup().init(SimArchive.URI));
        setPolicy("before", EVICTING);
        setPolicy("witness", ArchivePolicy.ON);
        append("witness", 1);
        awaitEviction("before", 1);
        loss.run();

        Findings findings = tool.reconcile(accepting(false));
        assertThat(held(findings)).containsExactlyInAnyOrder("", "before", "witness");
        assertThat(findings.outcomes())
                .anySatisfy(row -> assertThat(row.reason()).contains("location is unknown", "LOCATION --take-over"));
        reconnect();
        init(ArchiveSetup.Mode.TAKE_OVER);
        release(PLAIN);

        assertThat(read("before")).containsExactly(0L, 1L);
        assertThat(read("witness")).containsExactly(0L);
    }

    @Test
    void holdsStreamsWhileACopyOfTheBucketIsIncomplete() {
        init(ArchiveSetup.Mode.KEEP);
        List<String> names = List.of("absent", "sealed", "behind");
        names.forEach(name -> create(name, EVICTING, 2));
        world.await(client.namespace().seal("sealed"));
        awaitEviction("sealed", 2);
        awaitEviction("behind", 1);
        Runnable loss = backUp(false);
        List<String> arrived =
                store.keys(ArchiveFormat.streamPrefix(metadata("behind").id()));
        append("behind", 2);
        awaitEviction("behind", 3);
        loss.run();

        Map<String, byte[]> late = store.keys(ArchiveFormat.STREAMS).stream()
                .filter(key -> !arrived.contains(key))
                .collect(Collectors.toMap(key -> key, store::read));
        late.keySet().forEach(store::remove);
        assertThat(held(tool.reconcile(PLAIN))).containsExactlyInAnyOrderElementsOf(names);
        late.forEach(store::write);
        release(PLAIN);

        assertThat(read("absent")).containsExactly(0L, 1L);
        assertThat(read("sealed")).containsExactly(0L, 1L);
        assertThat(read("behind")).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    @Tag("soak")
    void findsTheCopiesOfAStreamWithoutItsInfo() {
        create("s", ArchivePolicy.OFF, 2);
        Runnable loss = backUp(false);
        init(ArchiveSetup.Mode.KEEP);
        setPolicy("s", ArchivePolicy.ON.withKeepLocalSize(DataSize.bytes(1)));
        awaitEviction("s", 1);
        String info = ArchiveFormat.infoKey(metadata("s").id());
        loss.run();

        store.remove(info);
        release(PLAIN);

        assertThat(read("s")).containsExactly(0L, 1L);
    }

    @Test
    void holdsAStreamWithoutItsInfoIfNoBookieShowsItsEnd() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", EVICTING, 1);
        awaitEviction("s", 1);
        Runnable loss = backUp(false);
        String info = ArchiveFormat.infoKey(metadata("s").id());
        append("s", 1);
        awaitEviction("s", 2);
        List<String> lost = List.of(info, key("s", 1, ArchiveFormat.INDEX));
        loss.run();

        lost.forEach(store::remove);
        assertThat(held(tool.reconcile(PLAIN))).containsExactly("s");
        release(accepting(false));

        assertThat(metadata("s").endOfEnded()).isEqualTo(1 + UpkeepMutations.LOST_OFFSETS);
    }

    @Test
    @Tag("soak")
    void deletesNoObjectUntilGarbageCollectionIsResumed() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 2);
        runUntil(() -> metadata("s").segments().get(1).copy() != null);
        world.await(client.namespace().truncate("s", StartPosition.offset(1)));
        store.denied(true);
        backUp(false).run();
        store.heal();

        release(PLAIN);
        world.runFor(Duration.ofMinutes(5));
        assertThat(copies("s")).hasSize(2);

        resume();
        runUntil(() -> copies("s").size() == 1);
    }

    @Test
    @Tag("soak")
    void becomesReadOnlyOnRequestEvenIfItsLocationIsUncertain() {
        init(ArchiveSetup.Mode.KEEP);
        Runnable loss = backUp(false);
        StreamWriter log = world.await(client.namespace()
                .systemStreams()
                .openOrCreate(LocationLog.STREAM, StreamConfig.DEFAULT)
                .thenCompose(stream -> stream.openWriter(WriterOptions.DEFAULT)));
        world.await(log.append(LogRecord.of(
                        ArchiveLocation.newBuilder().setUri("/other").build().toByteArray())
                .withKey("intended".getBytes(StandardCharsets.US_ASCII))));
        loss.run();

        Findings findings = tool.reconcile(
                new RestoreOptions(Map.of(), List.of(), List.of(), Duration.ZERO, false, false, false, false, true));
        reconnect();

        assertThat(held(findings)).contains("");
        assertThat(world.await(new NamespaceFeatures(client.store(), layout, client.loop()).archiveLocation())
                        .getReadOnly())
                .isTrue();
    }

    @Test
    @Tag("soak")
    void ignoresWhatAReplacedClusterHasCompacted() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 3);
        replaceAClusterThatKeepsCompacting("s");

        backUp(false).run();
        release(accepting(false));

        assertThat(read("s")).containsExactly(0L, 1L, 2L);
    }

    @Test
    void theArchiveAloneIgnoresWhatAReplacedClusterHasCompacted() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 3);
        replaceAClusterThatKeepsCompacting("s");

        append("s", 1);
        runUntil(() -> ArchiveState.uncopied(metadata("s")).isEmpty());

        assertThat(readArchive("s")).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void theArchiveAloneFillsAGapWithWhatAReplacedClusterHasCompacted() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 3);
        replaceAClusterThatKeepsCompacting("s");
        append("s", 1);
        runUntil(() -> ArchiveState.uncopied(metadata("s")).isEmpty());

        store.remove(key("s", 1, ArchiveFormat.INDEX));

        assertThat(readArchive("s")).containsExactly(2L, 3L);
    }

    @Test
    void theArchiveAlonePrefersACompactionThatTheNextGenerationLists() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 3);
        runUntil(() -> ArchiveState.uncopied(metadata("s")).isEmpty());
        Map<String, byte[]> replaced = objects();
        compact("s");
        world.await(client.namespace().configure("s", config -> config.withCompaction(CompactionPolicy.OFF)));
        runUntil(() -> metadata("s").stored().getArchive().getGarbageCount() == 0);
        init(ArchiveSetup.Mode.TAKE_OVER);
        append("s", 1);
        runUntil(() -> ArchiveState.uncopied(metadata("s")).isEmpty());

        replaced.forEach(store::write);

        assertThat(readArchive("s")).containsExactly(2L, 3L);
    }

    /** A replaced copy is read until its replacement is copied. */
    @Test
    void listsTheGarbageInTheInfoAfterATakeover() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 3);
        runUntil(() -> ArchiveState.uncopied(metadata("s")).isEmpty());
        compact("s");
        init(ArchiveSetup.Mode.TAKE_OVER);
        StreamMetadata stream = metadata("s");
        assertThat(stream.stored().getArchive().getGarbageList()).isNotEmpty();

        runUntil(() -> metadata("s").stored().getArchive().getInfoDigest() != 0);

        String key = ArchiveFormat.infoKey(stream.id());
        assertThat(ArchiveFormat.decode(key, store.read(key), ArchiveStreamInfo.parser())
                        .getReplacementsList())
                .containsAll(stream.stored().getArchive().getGarbageList().stream()
                        .map(GarbageCopy::getCopy)
                        .toList());
    }

    @Test
    @Tag("soak")
    void takesTheCopiesOfAGenerationThatIsNewerThanTheBackup() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 1);
        runUntil(() -> metadata("s").segments().get(0).copy() != null);
        Runnable loss = backUp(false);
        init(ArchiveSetup.Mode.TAKE_OVER);
        append("s", 2);
        runUntil(() -> copies("s").size() == 3);
        loss.run();
        wipeBookies();

        release(accepting(false));

        assertThat(read("s")).containsExactly(0L, 1L, 2L);
    }

    @Test
    @Tag("soak")
    void readsAReplacementBackBeforeItDiscardsTheReplacedCopies() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", EVICTING, 3);
        runUntil(() -> metadata("s").segments().get(2).copy() != null);
        Map<String, byte[]> replaced = objects();
        Runnable loss = backUp(false);
        compact("s");
        world.await(client.namespace().seal("s"));
        awaitEviction("s", 3);
        String replacement = key("s", 0, "0");
        loss.run();

        replaced.forEach(store::write);
        store.damage(replacement, 20);
        release(PLAIN);

        assertThat(read("s")).containsExactly(0L, 1L, 2L);
    }

    @Test
    @Tag("soak")
    void ignoresTheHeadInACopyOfAnEarlierGeneration() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 2);
        runUntil(() -> metadata("s").segments().get(1).copy() != null);
        String key = key("s", 1, ArchiveFormat.INDEX);
        init(ArchiveSetup.Mode.TAKE_OVER);
        backUp(false).run();

        // The other cluster has truncated the stream before it made this copy.
        ArchiveIndex index = ArchiveFormat.decode(key, store.read(key), ArchiveIndex.parser());
        store.write(key, ArchiveFormat.encode(index.toBuilder().setHead(1).build()));
        release(PLAIN);

        assertThat(read("s")).containsExactly(0L, 1L);
    }

    @Test
    @Tag("soak")
    void issuesNoLedgerIdThatAnEvictedSegmentHas() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", ArchivePolicy.ON, 0);
        Runnable loss = backUp(false);
        loss.run();
        release(PLAIN);
        resume();
        append("s", 2);
        runUntil(() -> copies("s").size() == 2);

        loss.run();
        wipeBookies();
        release(accepting(false));
        append("s", 1);

        assertThat(metadata("s").segments())
                .extracting(SegmentInfo::ledger)
                .hasSize(3)
                .isSorted();
    }

    @Test
    void removesTheFinalMarkOfAMoveThatIsNewerThanTheBackup() {
        init(ArchiveSetup.Mode.KEEP);
        create("s", EVICTING, 1);
        Runnable loss = backUp(false);
        new MoveTool(cluster).runFinal();

        loss.run();
        release(PLAIN);
        append("s", 1);

        assertThatThrownBy(() -> new NewCluster(cluster).restore(ArchiveRestoreRecord.Mode.MOVE, false))
                .hasMessageContaining("no final mark");
    }

    /** Restores onto other bookies and takes the archive over. The original cluster compacts the stream in between. */
    private void replaceAClusterThatKeepsCompacting(String name) {
        runUntil(() -> ArchiveState.uncopied(metadata(name)).isEmpty());
        Map<String, byte[]> shared = objects();
        Runnable loss = backUp(false);
        compact(name);
        Map<String, byte[]> compacted = objects();
        loss.run();
        compacted.keySet().forEach(store::remove);
        shared.forEach(store::write);
        wipeBookies();
        release(accepting(false));
        tool.resumeCollection();
        compacted.forEach(store::write);
        init(ArchiveSetup.Mode.TAKE_OVER);
    }

    /** Returns the objects of all copies. */
    private Map<String, byte[]> objects() {
        return store.keys(ArchiveFormat.STREAMS).stream()
                .filter(key -> !key.endsWith("info"))
                .collect(Collectors.toMap(key -> key, store::read));
    }

    private void compact(String name) {
        world.await(client.namespace().configure(name, config -> config.withCompaction(CompactionPolicy.ON)));
        world.await(client.namespace().open(name).thenCompose(LogStream::requestCompaction));
        runUntil(() -> metadata(name).segments().get(0).lineage().compacted()
                && metadata(name).segments().get(0).copy() != null);
    }

    private ArchiveSetup setup() {
        return new ArchiveSetup(
                client.store(), layout, cluster.archive().config(), application.entropy(), client.loop());
    }

    private void init(ArchiveSetup.Mode mode) {
        ArchiveSetup setup = setup();
        world.await(setup.plan(SimArchive.URI, mode).thenCompose(change -> setup.apply(change, client.namespace())));
    }

    private void create(String name, ArchivePolicy policy, int segments) {
        world.await(client.namespace()
                .create(name, StreamConfig.DEFAULT.withCodec(Codec.NONE).withArchive(policy)));
        append(name, segments);
    }

    private void setPolicy(String name, ArchivePolicy policy) {
        world.await(client.namespace().configure(name, config -> config.withArchive(policy)));
    }

    private void append(String name, int segments) {
        for (int i = 0; i < segments; i++) {
            StreamWriter writer = world.await(client.namespace().openWriter(name));
            world.await(writer.append(
                    LogRecord.of(Long.toString(metadata(name).endOfEnded())).withKey(new byte[1])));
            world.await(writer.close());
        }
    }

    private List<Long> read(String name) {
        List<Long> values = new ArrayList<>();
        try (StreamReader reader = world.await(client.namespace()
                .openReader(name, StartPosition.head(), ReaderOptions.skipping(Gap.Reason.REMOVED)))) {
            runUntil(() -> {
                world.await(reader.next(100, 1 << 20, ROUND))
                        .forEach(record -> values.add(Long.parseLong(record.text())));
                return reader.offset() == metadata(name).endOfEnded();
            });
        }
        return values;
    }

    /** Reads without the cluster. */
    private List<Long> readArchive(String name) {
        return ArchivedPrefix.read(store, metadata(name).id(), 0).records().values().stream()
                .map(record -> Long.parseLong(record.text()))
                .toList();
    }

    /** Waits until no bookie has the segments before {@code offset}. */
    private void awaitEviction(String name, long offset) {
        runUntil(() -> metadata(name).segments().stream()
                .filter(segment -> segment.startOffset() < offset)
                .allMatch(segment -> segment.evicted()
                        && !cluster.ledgers().containsKey(segment.ledger().value())
                        && cluster.bookies().stream()
                                .allMatch(bookie ->
                                        bookie.flushedEntries(segment.ledger().value()).length == 0)));
    }

    /** Saves the metadata. The result loses it, and puts the saved state in its place. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBackupKeepsDenialsAndPasswords(boolean inPlace) {
        ByteString key = ByteString.copyFromUtf8("key");
        AccessStore access = new AccessStore(client.store(), layout, client.loop());
        world.await(access.allow(new StreamRules.Rule("app", "", Set.of(Permission.READ))));
        world.await(access.addAcls(List.of(new Acl("app", Acl.Resource.TOPIC, false, "s", Acl.Operation.READ, true))));
        world.await(access.changeUsers(
                Map.of("app", user -> user.with(new ScramKeys(ScramKeys.Hash.SHA_256, key, 4096, key, key, 1)))));
        StreamRules before = world.await(access.read());
        Runnable loss = backUp(inPlace);
        world.await(access.removeAcls(acl -> true));
        create("s", ArchivePolicy.OFF, 2);

        loss.run();

        SimNode admin = cluster.newNode("reader");
        assertThat(world.await(new AccessStore(admin.metaStore(), layout, admin.loop("main")).read()))
                .isEqualTo(before);
    }

    private Runnable backUp(boolean inPlace) {
        SimMetadata.Backup files = world.metadata().backup();
        byte[] file = tool.backUp();
        return () -> {
            if (inPlace) {
                lose(() -> world.metadata().restore(files));
                world.runFor(ROUND);
                tool.holdInPlace();
            } else {
                lose(cluster::loseMetadata);
                tool.load(file);
            }
            world.runFor(ROUND);
        };
    }

    private void wipeBookies() {
        cluster.bookies().forEach(ClusterBookie::wipe);
        cluster.bookies().forEach(bookie -> bookie.node().restart());
        world.runFor(ROUND.multipliedBy(2));
    }

    private void lose(Runnable replacement) {
        application.kill();
        cluster.proxies().forEach(proxy -> proxy.node().kill());
        world.metadata().outage(true);
        replacement.run();
        world.metadata().outage(false);
    }

    private static RestoreOptions accepting(boolean archiveLost) {
        return new RestoreOptions(
                Map.of(), List.of(), List.of(), Duration.ZERO, false, false, true, archiveLost, false);
    }

    private static List<String> held(Findings findings) {
        return findings.outcomes().stream()
                .filter(row -> row.outcome().equals(LedgerOutcome.HELD))
                .map(LedgerOutcome::stream)
                .toList();
    }

    private void release(RestoreOptions options) {
        Findings findings = tool.reconcile(options);
        assertThat(held(findings)).as("%s", findings.outcomes()).isEmpty();
        cluster.proxies().get(0).node().restart();
        reconnect();
    }

    private void reconnect() {
        application.kill();
        application.restart();
        client = world.await(cluster.connect(application));
    }

    private void resume() {
        assertThat(tool.neededLedgers()).isEmpty();
        tool.resumeCollection();
    }

    private void runUntil(BooleanSupplier condition) {
        long deadline = world.now() + Duration.ofMinutes(15).toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(world.now()).isLessThan(deadline);
            world.runFor(Duration.ofSeconds(5));
        }
    }

    private List<String> copies(String name) {
        return store.keys(ArchiveFormat.streamPrefix(metadata(name).id())).stream()
                .filter(key -> key.endsWith(ArchiveFormat.INDEX))
                .toList();
    }

    private String key(String name, int segment, String object) {
        return ArchiveFormat.copyPrefix(
                        metadata(name).id(),
                        metadata(name).segments().get(segment).copy())
                + object;
    }

    private StreamMetadata metadata(String name) {
        return world.await(new StreamNodes(client.store(), layout)
                        .readLinearizable(
                                world.await(client.namespace().open(name)).id(), client.loop()))
                .value();
    }
}
