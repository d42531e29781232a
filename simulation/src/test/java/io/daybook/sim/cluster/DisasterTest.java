package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.daybook.backup.BackedUpNamespace;
import io.daybook.backup.archive.ArchiveRestore;
import io.daybook.backup.archive.ArchiveRestoreOptions;
import io.daybook.backup.archive.ArchiveRestoreReport;
import io.daybook.backup.archive.ArchiveRestoreReport.Outcome;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.access.Acl;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.ScramKeys;
import io.daybook.namespace.access.StreamRules;
import io.daybook.namespace.archive.ArchiveSetup;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.namespace.summary.GroupTopic;
import io.daybook.sim.SimObjectStore;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.SimArchive;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.AppendBlocks;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.proto.ArchiveGroupOffset;
import io.daybook.stream.metadata.proto.ArchiveIndex;
import io.daybook.stream.metadata.proto.ArchiveNamespace;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Mode;
import io.daybook.stream.metadata.proto.CursorRecord;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores the archive of a lost cluster into a new one. Each record has its original offset as its text. */
final class DisasterTest {
    private static final long GAP = ArchiveRestore.SKIPPED_OFFSETS;
    private static final ByteString SALTED_KEY = ByteString.copyFromUtf8("salted key");
    private static final StreamConfig ARCHIVED =
            StreamConfig.DEFAULT.withCodec(Codec.NONE).withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ZERO));

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world);
    private final SimObjectStore store = cluster.archive().store();
    private final NamespaceLayout layout = NamespaceLayout.of(
            cluster.namespaceConfig().streamRoot(), cluster.namespaceConfig().namespace());
    private ConsumerGroups groups = ConsumerGroups.EMPTY;
    private final MoveTool tool = new MoveTool(cluster, () -> CompletableFuture.completedFuture(groups));
    private final Namespace old = tool.client().namespace();

    @BeforeEach
    void createArchive() {
        ArchiveSetup setup = new ArchiveSetup(
                tool.client().store(),
                layout,
                cluster.archive().config(),
                world.node("init").entropy(),
                tool.client().loop());
        world.await(setup.plan(SimArchive.URI, ArchiveSetup.Mode.KEEP).thenCompose(change -> setup.apply(change, old)));
    }

    @Test
    void restoresTheArchivedRecordsAndSkipsTheOffsetsOfTheOthers() {
        LogStream stream = create("s", 3);
        StreamWriter writer = world.await(old.openWriter("s"));
        world.await(writer.append(LogRecord.of("3").withKey(new byte[1])));
        world.await(writer.append(LogRecord.of("4").withKey(new byte[1])));
        world.runFor(Duration.ofSeconds(20));
        world.await(stream.moveCursor("behind", 1, true, true));
        world.await(stream.moveCursor("ahead", 5, true, true));
        commit("s", 0, stream.id(), 5);
        world.await(old.setDefaults(ARCHIVED));
        StreamRules.Rule rule = new StreamRules.Rule("app", "", Set.of(Permission.READ));
        world.await(new AccessStore(tool.client().store(), layout, tool.client().loop()).allow(rule));
        tool.writeInfo(stream.id());
        tool.updateNamespaceObject();

        NewCluster next = new NewCluster(cluster);
        ArchiveRestoreReport report = next.restore(Mode.DISASTER, false);

        assertThat(report.streams())
                .singleElement()
                .returns(2L, ArchiveRestoreReport.Row::lastOffset)
                .returns(3 + GAP, ArchiveRestoreReport.Row::nextOffset);
        LogStream restored = next.world().await(next.namespace().open("s"));
        assertThat(restored.id()).isEqualTo(stream.id());
        assertThat(next.world().await(restored.cursors()))
                .extracting(cursor -> cursor.name() + "=" + cursor.offset())
                .containsExactlyInAnyOrder("behind=1", "ahead=3");
        assertThat(next.groupOffsets().get(stream.id()))
                .singleElement()
                .returns(3L, ArchiveGroupOffset::getOffset)
                .returns("note", ArchiveGroupOffset::getMetadata);
        assertThat(next.world().await(next.namespace().defaults()).archive()).isEqualTo(ARCHIVED.archive());
        SimCluster.Client admin =
                next.world().await(next.cluster().connect(next.cluster().newNode("admin")));
        assertThat(next.world()
                        .await(new AccessStore(admin.store(), layout, admin.loop()).read())
                        .rules())
                .containsExactly(rule);
        assertThat(append(next, "s")).isEqualTo(3 + GAP);
        assertThat(read(next, "s")).containsExactly(0L, 1L, 2L, 3 + GAP);

        assertThat(next.restore(Mode.DISASTER, false).outcome()).isEqualTo(Outcome.FINISHED_EARLIER);
        assertThat(next.resumeCollection()).isNull();
        new MoveTool(next.cluster(), GroupSource.NONE).run();
        NewCluster third = new NewCluster(next.cluster());
        assertThat(third.restore(Mode.DISASTER, false).problems()).isEmpty();
        assertThat(append(third, "s")).isEqualTo(4 + 2 * GAP);
        assertThat(read(third, "s")).containsExactly(0L, 1L, 2L, 3 + GAP, 4 + 2 * GAP);
    }

    @Test
    void skipsTheOffsetsOfARestoredClusterThatHasArchivedNothing() {
        create("s", 1);
        tool.run();
        NewCluster second = new NewCluster(cluster);
        second.restore(Mode.DISASTER, false);
        long used = append(second, "s");

        NewCluster third = new NewCluster(second.cluster());
        third.restore(Mode.DISASTER, false);

        assertThat(append(third, "s")).isEqualTo(used + GAP);
    }

    @Test
    void skipsTheOffsetsAfterASkipThatTheArchiveHasNotSeen() {
        create("s", 1);
        tool.run();
        NewCluster next = new NewCluster(cluster);
        loseOpenSegment("s");
        long used = append(world, old, "s");

        next.restore(Mode.DISASTER, false);

        assertThat(append(next, "s")).isGreaterThan(used);
    }

    @Test
    void aMoveAcceptsNoLoss() {
        create("s", 1);
        loseOpenSegment("s");
        append(world, old, "s");
        tool.runFinal();
        NewCluster next = new NewCluster(cluster);

        next.restore(Mode.MOVE, false);

        assertThat(next.world().await(next.namespace().describe("s")).segments())
                .extracting(StreamInfo.Segment::state)
                .containsExactly("CLOSED", "LOST", "CLOSED");
    }

    private void loseOpenSegment(String name) {
        world.await(world.await(old.openWriter(name)).append(LogRecord.of("lost")));
        StreamInfo.Segment open = world.await(old.describe(name)).segments().stream()
                .filter(segment -> segment.state().equals("OPEN"))
                .findFirst()
                .orElseThrow();
        world.await(old.forceClose(name, open.sequence()));
    }

    @Test
    void archivesAChangedRetentionImmediately() {
        LogStream stream = create("s", 1);
        tool.run();
        Retention longer = Retention.of(Duration.ofDays(30));
        world.await(stream.configure(config -> config.withRetention(longer)));
        world.runFor(Duration.ofMinutes(2));
        NewCluster next = new NewCluster(cluster);

        next.restore(Mode.DISASTER, false);

        assertThat(next.world().await(next.namespace().describe("s")).config().retention())
                .isEqualTo(longer);
    }

    @Test
    void archivesTheNewCursorsOfAQuietStreamImmediately() {
        LogStream stream = create("s", 2);
        tool.run();
        world.runFor(Duration.ofMinutes(2));
        world.await(stream.moveCursor("moved", 1, true, true));
        world.runFor(Duration.ofMinutes(1));
        assertThat(restoredCursors()).containsExactly("moved");

        world.await(
                world.await(stream.openCursor("opened", CursorOptions.DEFAULT)).release());
        world.runFor(Duration.ofMinutes(1));
        assertThat(restoredCursors()).containsExactly("moved", "opened");
    }

    @Test
    void archivesACursorWhoseClientHasDoneNothingAfterItsCreation() {
        LogStream stream = create("s", 2);
        tool.run();
        world.runFor(Duration.ofMinutes(2));

        world.await(new CursorNodes(tool.client().store(), layout)
                .create(
                        stream.id(),
                        StreamName.ofCursor("a/b %"),
                        CursorRecord.getDefaultInstance(),
                        tool.client().loop()));
        world.runFor(Duration.ofMinutes(1));

        assertThat(restoredCursors()).containsExactly("a/b %");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 5, 10, 20, 50, 100})
    void aRequestArchivesTheLastCommitEvenIfATurnIsRunning(int delayMillis) {
        LogStream stream = create("s", 3);
        tool.run();
        // The new cursor starts a turn.
        world.await(stream.moveCursor("c", 1, true, true));
        world.runFor(Duration.ofMillis(delayMillis));
        world.await(stream.moveCursor("c", 2, true, true));
        tool.writeInfo(stream.id());

        NewCluster next = new NewCluster(cluster);
        next.restore(Mode.DISASTER, false);
        assertThat(next.world()
                        .await(next.world().await(next.namespace().open("s")).cursors()))
                .extracting(CursorInfo::offset)
                .containsExactly(2L);
    }

    @Test
    void archivesACursorThatIsCreatedAgain() {
        LogStream stream = create("s", 2);
        world.await(stream.moveCursor("c", 1, true, true));
        tool.run();
        world.await(stream.deleteCursor("c"));
        world.runFor(Duration.ofMinutes(20));
        assertThat(restoredCursors()).isEmpty();

        world.await(stream.moveCursor("c", 1, true, true));
        world.runFor(Duration.ofMinutes(1));
        assertThat(restoredCursors()).containsExactly("c");
    }

    private List<String> restoredCursors() {
        NewCluster next = new NewCluster(cluster);
        next.restore(Mode.DISASTER, false);
        return next.world().await(next.world().await(next.namespace().open("s")).cursors()).stream()
                .map(CursorInfo::name)
                .toList();
    }

    @Test
    void noticesThatTheNewestGenerationIsMissing() {
        String key = ArchiveFormat.infoKey(create("s", 1).id());
        create("other", 1);
        tool.run();
        NewCluster second = new NewCluster(cluster);
        second.restore(Mode.DISASTER, false);
        second.resumeCollection();
        new MoveTool(second.cluster(), GroupSource.NONE).run();
        NewCluster third = new NewCluster(second.cluster());
        long used = append(second, "s");
        third.store().write(key, store.read(key));
        third.store().remove(third.store().keys(ArchiveFormat.GENERATIONS).getLast());

        assertThat(third.restore(Mode.DISASTER, false).problems())
                .singleElement()
                .asString()
                .contains("generation 2");

        third.restore(Mode.DISASTER, true);
        assertThat(append(third, "s")).isEqualTo(used + GAP);
    }

    @Test
    void aBackupShowsThatTheNewestCopiesAreMissing() throws IOException {
        create("s", 1);
        tool.run();
        NewCluster next = new NewCluster(cluster);
        next.store().remove(ArchiveFormat.NAMESPACE);
        append(world, old, "s");
        tool.run();

        assertThat(next.restore(backUp()).problems())
                .anyMatch(problem -> problem.contains("that the backup lists, with offsets 1 to 1"))
                .anyMatch(problem -> problem.contains("'namespace' is missing"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"t", "t/1"})
    void returnsAPartitionWithoutItsInfoToItsTopic(String partition) {
        world.await(old.topics().create("t", 3, new TopicConfig(ARCHIVED, TopicConfig.Cleanup.DELETE)));
        append(world, old, partition);
        tool.run();
        NewCluster next = new NewCluster(cluster);
        next.store()
                .remove(ArchiveFormat.infoKey(world.await(old.open(partition)).id()));

        next.restore(Mode.DISASTER, true);

        assertThat(next.world().await(next.namespace().list(""))).containsExactly("t", "t/1", "t/2");
        assertThat(read(next, partition)).containsExactly(0L);
        assertThat(next.world().await(next.namespace().describe(partition)).config())
                .isEqualTo(world.await(old.describe(partition)).config());
    }

    @Test
    void aBackupReplacesAMissingInfo() throws IOException {
        LogStream stream = create("s", 2);
        world.await(stream.moveCursor("c", 1, true, true));
        world.await(stream.seal(WriterOptions.DEFAULT));
        tool.run();
        BackedUpNamespace backup = backUp();
        NewCluster next = new NewCluster(cluster);
        next.store().remove(ArchiveFormat.infoKey(stream.id()));

        next.restore(new ArchiveRestoreOptions(SimArchive.URI, Mode.DISASTER, false, true, backup));

        LogStream restored = next.world().await(next.namespace().open("s"));
        assertThat(next.world().await(restored.describe()))
                .returns(true, StreamInfo::sealed)
                .returns(2L, StreamInfo::tail);
        assertThat(next.world().await(restored.describe()).config())
                .isEqualTo(world.await(stream.describe()).config());
        assertThat(next.world().await(restored.cursors())).singleElement().returns(1L, cursor -> cursor.offset());
        assertThat(read(next, "s")).containsExactly(0L, 1L);
    }

    @Test
    void refusesABackupAfterARestoreWithoutIt() throws IOException {
        create("s", 1);
        tool.run();
        BackedUpNamespace backup = backUp();
        NewCluster next = new NewCluster(cluster);
        next.restore(Mode.DISASTER, false);

        assertThatThrownBy(() -> next.restore(backup)).hasMessageContaining("has the stream s");
    }

    @Test
    void restoresDenialsButOnlyThePasswordsOfABackupThatAreStillCurrent() throws IOException {
        create("s", 1);
        AccessStore access =
                new AccessStore(tool.client().store(), layout, tool.client().loop());
        List.of("kept", "changed", "deleted").forEach(name -> setPassword(access, name, 1));
        BackedUpNamespace backup = backUp();
        world.runFor(Duration.ofSeconds(1));
        setPassword(access, "changed", 2);
        world.await(access.changeUsers(Map.of("deleted", user -> user.without(ScramKeys.Hash.SHA_256))));
        world.await(access.allow(new StreamRules.Rule("app", "", Set.of(Permission.READ))));
        world.await(access.addAcls(List.of(new Acl("app", Acl.Resource.TOPIC, false, "s", Acl.Operation.READ, true))));
        StreamRules expected = world.await(access.read());
        tool.run();
        assertThat(new String(store.read(ArchiveFormat.NAMESPACE), StandardCharsets.ISO_8859_1))
                .contains("changed")
                .doesNotContain(SALTED_KEY.toStringUtf8());

        NewCluster alone = new NewCluster(cluster);
        assertThat(alone.restore(Mode.DISASTER, false).warnings()).anyMatch(text -> text.contains("[changed, kept]"));
        NewCluster withBackup = new NewCluster(cluster);
        assertThat(withBackup.restore(backup).warnings()).anyMatch(text -> text.contains("[changed]"));

        assertThat(List.of(rulesOf(alone), rulesOf(withBackup))).allSatisfy(restored -> {
            assertThat(restored.rules()).isEqualTo(expected.rules());
            assertThat(restored.acls().all()).isEqualTo(expected.acls().all());
            assertThat(restored.revoked()).isEmpty();
        });
        assertThat(rulesOf(alone).users()).isEmpty();
        assertThat(rulesOf(withBackup).users().values())
                .containsExactly(expected.users().get("kept"));
    }

    private void setPassword(AccessStore access, String name, long changedMillis) {
        ScramKeys keys = new ScramKeys(ScramKeys.Hash.SHA_256, SALTED_KEY, 4096, SALTED_KEY, SALTED_KEY, changedMillis);
        world.await(access.changeUsers(Map.of(name, user -> user.with(keys))));
    }

    private StreamRules rulesOf(NewCluster next) {
        SimCluster.Client admin =
                next.world().await(next.cluster().connect(next.cluster().newNode("admin")));
        return next.world().await(new AccessStore(admin.store(), layout, admin.loop()).read());
    }

    private BackedUpNamespace backUp() throws IOException {
        return BackedUpNamespace.read(new ByteArrayInputStream(new RestoreTool(cluster).backUp()), layout);
    }

    @Test
    void cancelsABlockThatHasOutlivedItsMove() {
        LogStream stream = create("s", 1);
        assertThat(tool.isMoveBegun()).isFalse();
        tool.change(stream.id(), AppendBlocks.block("1-ab/cd"));

        assertThat(tool.isMoveBegun()).isTrue();
        tool.cancelFinal();

        assertThat(append(world, old, "s")).isEqualTo(1);
    }

    @Test
    void movesWithoutAGapAndKeepsTheProducers() {
        create("s", 2);
        world.await(old.create("empty", ARCHIVED));
        create("truncated", 2);
        world.await(old.truncate("truncated", StartPosition.tail()));
        StreamWriter writer = world.await(old.openWriter("s"));
        AppendOptions first = AppendOptions.DEFAULT.withProducer(new ProducerSequence(7, 0, 0));
        world.await(writer.append(List.of(LogRecord.of("2")), first));

        tool.runFinal();

        assertThatThrownBy(() -> world.await(writer.append(LogRecord.of("3")))).isInstanceOf(StreamException.class);
        assertThatThrownBy(() -> world.await(old.openWriter("s"))).hasMessageContaining("--cancel-final");
        assertThatThrownBy(() -> world.await(old.create("new", ARCHIVED))).hasMessageContaining("--cancel-final");
        NewCluster next = new NewCluster(cluster);
        next.restore(Mode.MOVE, false);
        StreamWriter successor = next.world().await(next.namespace().openWriter("s"));
        AppendResult repeated = next.world().await(successor.append(List.of(LogRecord.of("2")), first));
        next.world().await(successor.close());
        assertThat(repeated).returns(true, AppendResult::duplicate).returns(2L, AppendResult::firstOffset);
        assertThat(List.of(append(next, "s"), append(next, "empty"), append(next, "truncated")))
                .containsExactly(3L, 0L, 2L);
        assertThat(read(next, "s")).containsExactly(0L, 1L, 2L, 3L);

        // The marks are still there, but the second cluster has appended.
        assertThatThrownBy(() -> new NewCluster(next.cluster()).restore(Mode.MOVE, false))
                .hasMessageContaining("another cluster has taken the archive over");
    }

    @Test
    void aSlowUpdateKeepsTheNewerOffsetsOfAnotherProcess() {
        LogStream stream = create("s", 3);
        tool.run();
        commit("s", 0, stream.id(), 1);
        ConsumerGroups older = groups;
        CompletableFuture<ConsumerGroups> firstRead = new CompletableFuture<>();
        CompletableFuture<ArchiveNamespace> slow = tool.startNamespaceUpdate(
                () -> firstRead.isDone() ? CompletableFuture.completedFuture(groups) : firstRead);
        world.runFor(Duration.ofSeconds(5));
        commit("s", 0, stream.id(), 2);
        tool.updateNamespaceObject();

        firstRead.complete(older);

        assertThat(world.await(slow).getOffsetsList())
                .extracting(ArchiveGroupOffset::getOffset)
                .containsExactly(2L);
    }

    @Test
    void aProcessThatCannotReadOffsetsKeepsTheFinalMarkButAddsNone() {
        create("s", 1);
        tool.run();
        byte[] unmarked = store.read(ArchiveFormat.NAMESPACE);
        tool.runFinal();
        assertThat(world.await(tool.startNamespaceUpdate(GroupSource.NONE)).getFinalMark())
                .isNotEmpty();

        // The state after a command that has stopped just before its last write.
        store.write(ArchiveFormat.NAMESPACE, unmarked);
        assertThat(world.await(tool.startNamespaceUpdate(GroupSource.NONE)).getFinalMark())
                .isEmpty();
    }

    @Test
    void refusesAMoveWhileACursorIsUnreadable() {
        LogStream stream = create("s", 1);
        world.await(stream.moveCursor("intact", 1, true, true));
        world.await(stream.moveCursor("damaged", 1, true, true));
        String path = layout.cursors(stream.id()) + "/damaged";
        world.await(tool.client()
                .store()
                .cas(path, new byte[] {-1}, MetaStore.ANY_VERSION, tool.client().loop()));

        assertThatThrownBy(tool::runFinal).hasMessageContaining("cursor 'damaged'");
        assertThatThrownBy(() -> new NewCluster(cluster).restore(Mode.MOVE, false))
                .hasMessageContaining("no final mark");

        world.await(stream.deleteCursor("damaged"));
        tool.runFinal();
        assertThat(restoredCursors()).containsExactly("intact");
    }

    @Test
    void withdrawsTheFinalMarkOfAStreamWhoseCursorBecomesUnreadable() {
        LogStream stream = create("s", 1);
        world.await(stream.moveCursor("damaged", 1, true, true));
        tool.runFinal();
        String path = layout.cursors(stream.id()) + "/damaged";
        world.await(tool.client()
                .store()
                .cas(path, new byte[] {-1}, MetaStore.ANY_VERSION, tool.client().loop()));

        assertThatThrownBy(tool::runFinal).hasMessageContaining("daybook stream cursor delete");

        assertThatThrownBy(() -> new NewCluster(cluster).restore(Mode.MOVE, false))
                .hasMessageContaining("such as s");
    }

    @Test
    void refusesAMoveWhoseCursorHasMovedBackSinceItWasArchived() {
        LogStream stream = create("s", 1);
        world.await(stream.moveCursor("replay", 1, true, true));

        assertThatThrownBy(() -> tool.runFinal(() -> world.await(stream.moveCursor("replay", 0, true, true))))
                .hasMessageContaining("cursor 'replay' of stream s");

        tool.runFinal();
        NewCluster next = new NewCluster(cluster);
        next.restore(Mode.MOVE, false);
        assertThat(next.world()
                        .await(next.world().await(next.namespace().open("s")).cursors()))
                .extracting(CursorInfo::offset)
                .containsExactly(0L);
    }

    @Test
    void refusesAMoveWithoutTheFinalMarks() {
        LogStream stream = create("s", 1);
        tool.run();
        byte[] unmarked = store.read(ArchiveFormat.infoKey(stream.id()));
        NewCluster unprepared = new NewCluster(cluster);
        assertThatThrownBy(() -> unprepared.restore(Mode.MOVE, false)).hasMessageContaining("no final mark");
        assertThat(unprepared.store().keys(ArchiveFormat.GENERATIONS)).hasSize(1);

        tool.runFinal();
        NewCluster outdated = new NewCluster(cluster);
        outdated.store().write(ArchiveFormat.infoKey(stream.id()), unmarked);
        assertThatThrownBy(() -> outdated.restore(Mode.MOVE, true)).hasMessageContaining("such as s");
        outdated.store().write(ArchiveFormat.infoKey(stream.id()), store.read(ArchiveFormat.infoKey(stream.id())));
        assertThat(outdated.restore(Mode.MOVE, false).outcome()).isEqualTo(Outcome.RESTORED);

        tool.cancelFinal();
        append(world, old, "s");
        assertThatThrownBy(() -> new NewCluster(cluster).restore(Mode.MOVE, false))
                .hasMessageContaining("no final mark");
    }

    @Test
    void refusesAMoveIfOnlyACopyShowsALaterGeneration() {
        create("s", 1);
        tool.runFinal();
        NewCluster second = new NewCluster(cluster);
        second.restore(Mode.MOVE, false);
        second.resumeCollection();
        append(second, "s");
        new MoveTool(second.cluster(), GroupSource.NONE).run();
        NewCluster third = new NewCluster(second.cluster());
        third.store().remove(third.store().keys(ArchiveFormat.GENERATIONS).getLast());
        store.keys("").forEach(key -> third.store().write(key, store.read(key)));

        assertThatThrownBy(() -> third.restore(Mode.MOVE, true)).hasMessageContaining("another cluster has taken");
    }

    @Test
    void staysBlockedOnceAnotherClusterHasTheArchive() {
        create("s", 1);
        tool.runFinal();
        store.write(ArchiveFormat.GENERATIONS + "2-ab", new byte[1]);

        assertThatThrownBy(tool::cancelFinal).hasMessageContaining("another cluster has taken it over");
        assertThatThrownBy(() -> world.await(old.openWriter("s"))).hasMessageContaining("moving to another cluster");
    }

    @Test
    void refusesAMoveThatWouldLeaveAStreamBehind() {
        create("s", 1);
        world.await(old.create("local", StreamConfig.DEFAULT));

        assertThatThrownBy(tool::runFinal).hasMessageContaining("[local]");
        assertThat(append(world, old, "s")).isEqualTo(1);
    }

    @Test
    void aRehearsalChangesNoObjectAndAcceptsNoAppend() {
        create("s", 2);
        tool.run();
        NewCluster next = new NewCluster(cluster);
        List<String> changed = new ArrayList<>();
        next.store().onChange(changed::add);

        next.restore(Mode.REHEARSAL, false);
        next.resumeCollection();
        next.world().await(next.namespace().truncate("s", StartPosition.offset(1)));
        next.world().runFor(Duration.ofMinutes(17));

        assertThat(changed).isEmpty();
        assertThat(read(next, "s")).containsExactly(1L);
        assertThatThrownBy(() -> append(next, "s")).isInstanceOf(StreamException.Denied.class);
    }

    @Test
    void noticesEveryKindOfMissingObject() {
        LogStream stream = create("s", 3);
        LogStream other = create("other", 1);
        tool.run();
        NewCluster next = new NewCluster(cluster);

        assertIncomplete(next, copy(stream, 2), "lacks the newest copies, with offsets 2 to 2");
        assertIncomplete(next, copy(stream, 1), "lacks offsets 1 to 1");
        assertIncomplete(next, copy(stream, 0), "lacks offsets 0 to 0");
        assertIncomplete(next, copy(stream, 1) + "0", "is missing from the archive, or too short");
        assertIncomplete(next, ArchiveFormat.infoKey(stream.id()), "info is missing");
        assertIncomplete(next, ArchiveFormat.streamPrefix(other.id()), "of stream " + other.id());
        assertIncomplete(next, ArchiveFormat.NAMESPACE, "'namespace' is missing");

        next.store().remove(copy(stream, 0) + ArchiveFormat.INDEX);
        next.store().remove(copy(stream, 2) + "0");
        next.store().remove(ArchiveFormat.infoKey(other.id()));
        assertThat(next.restore(Mode.DISASTER, true).outcome()).isEqualTo(Outcome.RESTORED);
        assertThat(append(next, "s")).isEqualTo(3 + GAP);
        assertThat(read(next, "s")).containsExactly(1L, 3 + GAP);
        assertThat(read(next, StreamName.ofRestored(other.id()).value())).containsExactly(0L);
        assertThat(next.store().keys(ArchiveFormat.GENERATIONS)).hasSize(2);
    }

    private void assertIncomplete(NewCluster next, String prefix, String problem) {
        List<String> keys =
                store.keys("").stream().filter(key -> key.startsWith(prefix)).toList();
        keys.forEach(next.store()::remove);

        ArchiveRestoreReport report = next.restore(Mode.DISASTER, false);

        assertThat(report.outcome()).as(prefix).isEqualTo(Outcome.INCOMPLETE);
        assertThat(report.problems()).anyMatch(each -> each.contains(problem), problem);
        assertThat(next.world().await(next.namespace().list(""))).isEmpty();
        keys.forEach(key -> next.store().write(key, store.read(key)));
    }

    @Test
    void doesNotTakeAStreamThatWasJustDeletedForAMissingOne() {
        create("s", 1);
        // The janitor has its own list of the streams, which the command then replaces.
        world.runFor(Duration.ofMinutes(16));
        LogStream deleted = create("deleted", 1);
        tool.run();
        world.await(deleted.delete());
        world.runFor(Duration.ofMinutes(3));
        assertThat(store.keys(ArchiveFormat.streamPrefix(deleted.id()))).isEmpty();

        ArchiveRestoreReport report = new NewCluster(cluster).restore(Mode.DISASTER, false);

        assertThat(report.problems()).isEmpty();
        assertThat(report.streams())
                .extracting(ArchiveRestoreReport.Row::stream)
                .containsExactly("s");
    }

    @Test
    void restoresAnArchiveWithoutItsGeneration() {
        create("s", 1);
        tool.run();
        NewCluster next = new NewCluster(cluster);
        next.store().keys(ArchiveFormat.GENERATIONS).forEach(next.store()::remove);

        next.restore(Mode.DISASTER, false);

        assertThat(read(next, "s")).containsExactly(0L);
        assertThat(next.store().keys(ArchiveFormat.GENERATIONS))
                .singleElement()
                .asString()
                .contains("/2-");
    }

    @Test
    void completesTopicsAndGivesANameToTheNewerStream() {
        TopicInfo topic =
                world.await(old.topics().create("t", 2, new TopicConfig(ARCHIVED, TopicConfig.Cleanup.DELETE)));
        append(world, old, "t");
        LogStream older = create("name", 1);
        tool.run();
        Map<String, byte[]> outdated = Map.of(
                ArchiveFormat.infoKey(topic.id()), store.read(ArchiveFormat.infoKey(topic.id())),
                ArchiveFormat.infoKey(older.id()), store.read(ArchiveFormat.infoKey(older.id())));
        world.await(older.rename("renamed"));
        create("name", 2);
        world.await(old.topics().grow("t", topic.id(), 4));
        append(world, old, "t/3");
        tool.run();
        NewCluster next = new NewCluster(cluster);
        outdated.forEach(next.store()::write);
        next.store()
                .keys(ArchiveFormat.streamPrefix(world.await(old.open("t/2")).id()))
                .forEach(next.store()::remove);

        next.restore(Mode.DISASTER, true);

        assertThat(next.world().await(next.namespace().topics().find("t")).partitions())
                .hasSize(4);
        assertThat(read(next, "t/3")).containsExactly(0L);
        assertThat(append(next, "t/2")).isEqualTo(GAP);
        assertThat(read(next, "name")).containsExactly(0L, 1L);
        assertThat(read(next, StreamName.ofRestored(older.id()).value())).containsExactly(0L);
    }

    @Test
    void continuesAfterAnInterruptionAtAnyPoint() {
        world.await(old.topics().create("t", 3, new TopicConfig(ARCHIVED, TopicConfig.Cleanup.DELETE)));
        LogStream stream = create("s", 2);
        world.await(stream.moveCursor("c", 1, true, true));
        tool.runFinal();
        NewCluster next = new NewCluster(cluster);

        long events = 1;
        while (!next.interruptRestore(Mode.MOVE, events)) {
            events += 1 + events / 8;
        }

        assertThat(next.restore(Mode.MOVE, false).outcome()).isEqualTo(Outcome.FINISHED_EARLIER);
        assertThat(next.world().await(next.namespace().list(""))).containsExactly("s", "t", "t/1", "t/2");
        assertThat(next.world()
                        .await(next.world().await(next.namespace().open("s")).cursors()))
                .hasSize(1);
        assertThat(append(next, "s")).isEqualTo(2);
    }

    @Test
    void neverTakesALedgerOfTheNewClusterForAnOldOne() {
        LogStream stream = create("s", 3);
        tool.run();
        NewCluster next = new NewCluster(cluster);
        SimCluster.Client other = next.world()
                .await(next.cluster()
                        .connect(
                                next.cluster().newNode("other"),
                                next.cluster().namespaceConfig().withNamespace("other")));
        next.world().await(other.namespace().create("s", StreamConfig.DEFAULT));
        for (int i = 0; i < 8; i++) {
            append(next.world(), other.namespace(), "s");
        }
        Set<Long> existing = next.cluster().ledgers().keySet();
        assertThat(tool.metadata(stream.id()).segments())
                .allMatch(segment -> existing.contains(segment.ledger().value()));

        next.restore(Mode.DISASTER, false);
        append(next, "s");
        assertThat(read(next, "s")).containsExactly(0L, 1L, 2L, 3 + GAP);
        assertThat(next.resumeCollection()).isNull();
        next.world().await(next.namespace().delete("s"));
        next.world().runFor(Duration.ofMinutes(5));

        assertThat(next.cluster().ledgers().keySet()).containsAll(existing);
        assertThat(next.store().keys(ArchiveFormat.STREAMS)).isEmpty();
    }

    @Test
    void restoresAStreamWithMoreSegmentsThanOneWriteTakes() {
        LogStream stream = create("s", 1);
        tool.run();
        NewCluster next = new NewCluster(cluster);
        String model = copy(stream, 0);
        ArchiveIndex index =
                ArchiveFormat.decode("index", store.read(model + ArchiveFormat.INDEX), ArchiveIndex.parser());
        int count = 4_100;
        for (int i = 1; i < count; i++) {
            ArchiveIndex.Builder forged = index.toBuilder().setCopy("%032x".formatted(i));
            forged.getSegmentBuilder()
                    .setSeq(i + 1)
                    .setLedgerId(100 + i)
                    .setStartOffset(i)
                    .setEndOffset(i + 1);
            String prefix = ArchiveFormat.copyPrefix(stream.id(), forged.getCopy());
            next.store().write(prefix + "0", store.read(model + "0"));
            next.store().write(prefix + ArchiveFormat.INDEX, ArchiveFormat.encode(forged.build()));
        }

        next.restore(Mode.DISASTER, false);

        assertThat(next.world().await(next.namespace().describe("s")).segments())
                .hasSize(count + 1);
        assertThat(append(next, "s")).isEqualTo(count + GAP);
    }

    @Test
    void aBackupAddsTheStreamsThatWereNotArchived() throws IOException {
        create("s", 1);
        LogStream deleted = create("deleted", 1);
        LogStream local = world.await(old.create("local", StreamConfig.DEFAULT));
        append(world, old, "local");
        world.await(local.moveCursor("c", 1, true, true));
        tool.run();
        BackedUpNamespace backup = backUp();
        append(world, old, "s");
        create("newer", 1);
        world.await(deleted.delete());
        world.runFor(Duration.ofMinutes(3));
        tool.run();
        NewCluster next = new NewCluster(cluster);

        next.restore(backup);

        assertThat(next.world().await(next.namespace().list(""))).containsExactly("local", "newer", "s");
        assertThat(read(next, "s")).containsExactly(0L, 1L);
        assertThat(append(next, "local")).isEqualTo(1 + GAP);
        assertThat(next.world()
                        .await(next.world()
                                .await(next.namespace().open("local"))
                                .cursors()))
                .singleElement()
                .returns(0L, cursor -> cursor.offset());
        assertThat(next.resumeCollection()).isNull();
    }

    @Test
    void refusesANamespaceThatIsNotEmptyAndChangesNothingInADryRun() {
        create("s", 1);
        tool.run();
        NewCluster next = new NewCluster(cluster);
        List<String> changed = new ArrayList<>();
        next.store().onChange(changed::add);

        ArchiveRestoreReport preview =
                next.restore(new ArchiveRestoreOptions(SimArchive.URI, Mode.DISASTER, true, false, null));
        assertThat(preview.streams()).hasSize(1);
        assertThat(next.world().await(next.namespace().list(""))).isEmpty();
        next.world().await(next.namespace().create("own", StreamConfig.DEFAULT));

        assertThatThrownBy(() -> next.restore(Mode.DISASTER, false)).hasMessageContaining("has the stream own");
        assertThat(changed).isEmpty();
    }

    private LogStream create(String name, int segments) {
        LogStream stream = world.await(old.create(name, ARCHIVED));
        for (int i = 0; i < segments; i++) {
            append(world, old, name);
        }
        return stream;
    }

    private void commit(String topic, int partition, StreamId stream, long offset) {
        ConsumerGroups.Group group = new ConsumerGroups.Group("g", "classic", 0);
        GroupOffset committed = new GroupOffset(group, topic, partition, stream, offset, 0, "note");
        groups = new ConsumerGroups(
                List.of(group), List.of(new GroupTopic(group, topic, List.of(stream), Map.of(partition, committed))));
    }

    private String copy(LogStream stream, int index) {
        SegmentInfo segment = tool.metadata(stream.id()).segments().get(index);
        return ArchiveFormat.copyPrefix(stream.id(), segment.copy());
    }

    private static long append(NewCluster target, String name) {
        return append(target.world(), target.namespace(), name);
    }

    private static long append(SimWorld world, Namespace namespace, String name) {
        StreamWriter writer = world.await(namespace.openWriter(name));
        long tail = world.await(namespace.describe(name)).tail();
        long offset =
                world.await(writer.append(LogRecord.of(Long.toString(tail)))).firstOffset();
        world.await(writer.close());
        return offset;
    }

    private static List<Long> read(NewCluster target, String name) {
        List<Long> offsets = new ArrayList<>();
        long tail = target.world().await(target.namespace().describe(name)).tail();
        try (StreamReader reader = target.world()
                .await(target.namespace()
                        .openReader(name, StartPosition.head(), ReaderOptions.skipping(Gap.Reason.REMOVED)))) {
            while (reader.offset() < tail) {
                long before = reader.offset();
                target.world()
                        .await(reader.next(100, 1 << 20, Duration.ofMinutes(1)))
                        .forEach(record -> {
                            assertThat(record.text()).isEqualTo(Long.toString(record.offset()));
                            offsets.add(record.offset());
                        });
                assertThat(reader.offset()).isGreaterThan(before);
            }
        }
        return offsets;
    }
}
