package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.namespace.archive.ArchiveSetup;
import io.daybook.namespace.archive.LocationLog;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimObjectStore;
import io.daybook.sim.SimObjectStore.Operation;
import io.daybook.sim.SimWorld;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamReader;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.metadata.proto.ArchiveGeneration;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ArchiveSetupTest extends ArchiveFixture {
    private static final String OTHER = "/other";

    private final SimObjectStore other = new SimObjectStore(world.sim);
    private final NamespaceFeatures features = new NamespaceFeatures(operator.metaStore(), world.layout(), loop);
    private final ArchiveSetup setup;

    ArchiveSetupTest() {
        world.config = world.config.withArchive(ArchiveConfig.DEFAULT.withStores(
                (uri, credentials) -> (uri.equals(OTHER) ? other : store).open(uri, credentials)));
        setup = new ArchiveSetup(
                operator.metaStore(), world.layout(), world.config.archive(), operator.entropy(), loop);
        world.await(features.enable(StreamFeature.supported()));
    }

    @Test
    void refusesAStoreThatIsFaultyOrInUse() {
        store.full(true);
        assertThatThrownBy(() -> change(LOCATION, ArchiveSetup.Mode.KEEP)).isInstanceOf(ObjectStoreException.class);
        store.heal();
        store.damagedGets(SimObjectStore.ALWAYS);
        assertThatThrownBy(() -> change(LOCATION, ArchiveSetup.Mode.KEEP)).hasMessageContaining("wrong bytes");
        store.heal();
        other.write("photo", new byte[1]);
        assertThatThrownBy(() -> change(OTHER, ArchiveSetup.Mode.REPLACE)).hasMessageContaining("contains photo");
        other.write(
                "generations/1-ab",
                ArchiveFormat.encode(
                        ArchiveGeneration.newBuilder().setClusterId("foreign").build()));
        assertThatThrownBy(() -> change(OTHER, ArchiveSetup.Mode.TAKE_OVER)).hasMessageContaining("cluster foreign");
        assertThat(location().getUri()).isEmpty();

        assertThat(change(LOCATION, ArchiveSetup.Mode.KEEP)).isEmpty();
    }

    @Test
    void refusesWhileAJanitorLacksTheFeature() {
        world.await(new ConditionalWrites(operator.metaStore())
                .update(world.layout().leader(), node -> "old".getBytes(StandardCharsets.UTF_8), loop));

        assertThatThrownBy(() -> change(LOCATION, ArchiveSetup.Mode.KEEP)).hasMessageContaining("[old] do not support");
    }

    @Test
    void canBeRepeatedAndRunConcurrently() {
        ArchiveSetup.Change overtaken = world.await(setup.plan(OTHER, ArchiveSetup.Mode.KEEP));
        Promise<ArchiveLocation> concurrent = setup.init(LOCATION);
        ArchiveLocation first = world.await(setup.init(LOCATION));
        assertThat(world.await(concurrent)).isEqualTo(first);

        // As after a crash before the metadata was changed.
        world.await(features.setArchiveLocation(first, ArchiveLocation.getDefaultInstance()));
        change(LOCATION, ArchiveSetup.Mode.KEEP);
        change(LOCATION, ArchiveSetup.Mode.KEEP);
        assertThatThrownBy(() -> world.await(setup.apply(overtaken, namespace)))
                .hasMessageContaining("another command");

        assertThat(location()).isEqualTo(first);
        assertThat(store.keys("")).hasSize(1);
    }

    @Test
    void writesALostGenerationAgain() {
        archiveTwoSegments();
        ArchiveLocation before = location();
        store.keys(ArchiveFormat.GENERATIONS).forEach(store::remove);
        segments(1);
        run(2);
        assertThat(status().failure()).contains("archive init LOCATION");
        assertThat(ArchivedPrefix.read(store, stream.id(), 0).records()).hasSize(6);

        assertThat(change(LOCATION, ArchiveSetup.Mode.KEEP)).isEmpty();
        run(2);

        assertThat(location()).isEqualTo(before);
        assertThat(status().copiedOffset()).isEqualTo(9);
        assertAllReadable();
    }

    @Test
    void writesNoGenerationIntoAnEmptyStoreOrTheArchiveOfASuccessor() {
        archiveTwoSegments();
        store.wrong(true);
        assertThatThrownBy(() -> change(LOCATION, ArchiveSetup.Mode.KEEP)).hasMessageContaining("empty or missing");
        store.heal();

        janitor.close();
        store.keys(ArchiveFormat.GENERATIONS).forEach(store::remove);
        String key = ArchiveFormat.infoKey(stream.id());
        ArchiveStreamInfo info = ArchiveFormat.decode(key, store.read(key), ArchiveStreamInfo.parser());
        store.write(
                key, ArchiveFormat.encode(info.toBuilder().setGeneration("2-ab").build()));
        assertThatThrownBy(() -> change(LOCATION, ArchiveSetup.Mode.KEEP)).hasMessageContaining("is in use");
        assertThat(store.keys(ArchiveFormat.GENERATIONS)).isEmpty();
    }

    @Test
    void leavesTheLocationLogToTheJanitorWhileTheBookiesAcceptNoAppends() {
        List<String> warnings = new ArrayList<>();
        ArchiveSetup warning = new ArchiveSetup(
                operator.metaStore(), world.layout(), world.config.archive(), operator.entropy(), loop, warnings::add);
        world.ledgers.failCreates(Integer.MAX_VALUE);

        world.await(
                warning.plan(LOCATION, ArchiveSetup.Mode.KEEP).thenCompose(change -> warning.apply(change, namespace)));

        assertThat(warnings).contains(LocationLog.UNLOGGED);
        world.janitor().archiveNamespace(GroupSource.NONE, namespace);
        run(3);
        assertThat(world.await(features.currentPolicy()).getUnloggedLocationsList())
                .containsExactly(location());

        world.ledgers.failCreates(0);
        run(3);
        assertThat(world.await(features.currentPolicy()).getUnloggedLocationsList())
                .isEmpty();
        LogStream log = world.await(namespace.systemStreams().list()).getFirst();
        try (StreamReader reader = world.await(log.openReader(StartPosition.last(1)))) {
            List<LogRecord> last = world.await(reader.next(1, 1 << 20, ROUND)).records().stream()
                    .map(ReadRecord::content)
                    .toList();
            assertThat(LocationLog.candidates(ArchiveLocation.getDefaultInstance(), last))
                    .containsExactly(location());
        }
    }

    @Test
    void movesOnlyToALocationWithAllEvictedSegments() {
        archiveTwoSegments();
        assertThatThrownBy(() -> change(OTHER, ArchiveSetup.Mode.KEEP)).hasMessageContaining("already has the archive");
        assertThatThrownBy(() -> change(OTHER, ArchiveSetup.Mode.REPLACE)).hasMessageContaining("lacks 2 evicted");
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        other.remove(key(0, "0"));
        assertThatThrownBy(() -> change(OTHER, ArchiveSetup.Mode.KEEP)).hasMessageContaining("segment 1 of stream s");

        other.write(key(0, "0"), store.read(key(0, "0")));
        assertThat(change(OTHER, ArchiveSetup.Mode.KEEP)).isEmpty();
        assertThat(location().getUri()).isEqualTo(OTHER);
    }

    @Test
    void copiesAgainAfterAReplacementWhichCanBeUndone() {
        // The newest segment stays on the bookies.
        create(CONFIG.withArchive(ArchivePolicy.ON.withKeepLocalSize(DataSize.bytes(1))));
        segments(2);
        run(3);
        store.unavailable(true);
        assertThat(change(OTHER, ArchiveSetup.Mode.REPLACE)).containsExactly("segment 1 of stream s");
        run(2);
        assertThat(other.keys("")).contains(key(1, "0"), ArchiveFormat.infoKey(stream.id()));

        store.heal();
        assertThatThrownBy(() -> change(LOCATION, ArchiveSetup.Mode.TAKE_OVER)).hasMessageContaining("--replace");
        assertThat(change(LOCATION, ArchiveSetup.Mode.REPLACE)).isEmpty();
        run(2);
        assertThat(store.keys("")).contains(key(1, "0"));
        assertAllReadable();
    }

    @Test
    void writesTheInfoBeforeDeletingIfAMoveHasNotReachedTheStream() {
        archiveTwoSegments();
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        String truncated = key(0, "0");
        world.await(stream.truncate(StartPosition.offset(3)));
        world.rewrite(stream.id(), ArchiveMutations.request(tail)::apply);
        run(1);
        assertThat(metadata().stored().getArchive().getInfoDigest()).isNotZero();
        assertThat(store.contains(truncated)).isTrue();

        assertWritesTheInfoFirstAfterAMove(truncated);
    }

    @Test
    void writesTheInfoBeforeDeletingIfAMoveInterruptsADeletion() {
        archiveTwoSegments();
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        String index = key(0, ArchiveFormat.INDEX);
        String truncated = key(1, "0");
        world.await(stream.truncate(StartPosition.offset(6)));
        store.delay(Duration.ofMillis(200));
        runUntilDeleted(store, index);

        assertWritesTheInfoFirstAfterAMove(truncated);
    }

    /** After the index is stored, a turn makes three more requests before it lists the copy. */
    @ParameterizedTest
    @ValueSource(ints = {0, 2, 4, 6, 8, 10, 12, 14})
    void listsNoCopyThatAMoveHasLeftBehind(int secondsAfterTheIndex) {
        create(CONFIG.withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ofDays(1))));
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        store.delay(Duration.ofSeconds(4));
        segments(1);
        runUntil(() -> store.keys("").stream().anyMatch(key -> key.endsWith(ArchiveFormat.INDEX)));
        world.sim.runFor(Duration.ofSeconds(secondsAfterTheIndex));

        assertThat(change(OTHER, ArchiveSetup.Mode.KEEP)).isEmpty();
        run(5);

        assertThat(other.keys("")).contains(key(0, "0"), key(0, ArchiveFormat.INDEX));
    }

    @Test
    void listsNoCopyOfWhichOnlyTheIndexHasBeenMoved() {
        create(CONFIG.withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ofDays(1))));
        store.delay(Duration.ofSeconds(4));
        segments(1);
        runUntil(() -> store.keys("").stream().anyMatch(key -> key.endsWith(ArchiveFormat.INDEX)));
        store.keys("").stream().filter(key -> !key.endsWith("/0")).forEach(key -> other.write(key, store.read(key)));

        changeOnlyTheLocation();
        run(5);

        assertThat(other.keys("")).contains(key(0, "0"), key(0, ArchiveFormat.INDEX));
    }

    @Test
    void evictsNoSegmentWhoseCopyAMoveHasLeftBehind() {
        create(CONFIG.withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ofDays(1))));
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        segments(2);
        run(3);
        other.delay(Duration.ofSeconds(4));
        ArchiveSetup.Change move = world.await(setup.plan(OTHER, ArchiveSetup.Mode.KEEP));

        Mutation late = evictionAt(location());
        assertThat(late.done(metadata())).isFalse();

        Promise<SortedSet<String>> moved = setup.apply(move, namespace);
        runUntil(() -> location().getUri().equals(OTHER));
        world.sim.runFor(Duration.ofSeconds(1));
        assertThat(moved.isDone()).isFalse();

        assertThat(late.done(metadata())).isTrue();
        assertThat(world.await(moved)).isEmpty();
        run(5);
        assertAllReadable();
    }

    @Test
    void evictsNothingForALocationThatWasGivenUpAgain() {
        create(CONFIG.withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ofDays(1))));
        segments(2);
        run(3);
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        changeOnlyTheLocation();
        Mutation late = evictionAt(location());

        change(LOCATION, ArchiveSetup.Mode.KEEP);

        assertThat(late.done(metadata())).isTrue();
        assertThat(evictionAt(location()).done(metadata())).isFalse();
    }

    /** The worker's last check of the store ends at different points of a move whose requests take 500 ms each. */
    @ParameterizedTest
    @ValueSource(ints = {0, 4, 5, 6, 7, 8, 9, 10, 11, 12, 17})
    void reportsEverySegmentThatIsEvictedDuringAMove(int halfSecondsIntoTheCheck) {
        create(CONFIG.withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ofDays(1))));
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        segments(2);
        run(3);
        ArchiveSetup.Change move = world.await(setup.plan(OTHER, ArchiveSetup.Mode.KEEP));
        store.delay(Duration.ofSeconds(8));
        long gets = store.requests(Operation.GET);
        setPolicy(EVICTING);
        // The info, the index and the only block.
        runUntil(() -> store.requests(Operation.GET) == gets + 3);
        long lists = store.requests(Operation.LIST);
        runUntil(() -> store.requests(Operation.LIST) > lists);
        world.sim.runFor(Duration.ofMillis(500L * halfSecondsIntoTheCheck));

        SortedSet<String> unreadable = world.await(applySlowly(move));
        run(5);

        assertThat(metadata().segments().get(0).evicted()).isTrue();
        assertThat(other.contains(key(0, "0"))).isEqualTo(unreadable.isEmpty());
    }

    @Test
    void readsNoCopyBackUntilTheStreamRecordsTheNewLocation() {
        create(CONFIG.withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ofDays(1))));
        segments(2);
        run(3);
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        other.full(true);
        changeOnlyTheLocation();
        setPolicy(EVICTING);
        run(5);
        assertThat(other.requests(Operation.GET)).isZero();

        other.heal();
        run(2);
        assertThat(metadata().segments().get(0).evicted()).isTrue();
    }

    @Test
    void recordsNoLocationThatWasGivenUpAgain() {
        archiveTwoSegments();
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        StreamMetadata source = metadata();
        changeOnlyTheLocation();
        List<Mutation> late = List.of(
                ArchiveMutations.infoWritten(source, location(), new ArchiveMutations.InfoDigests(1, 1, 1), 1),
                ArchiveMutations.fence(source, location()));
        assertThat(late).noneMatch(mutation -> mutation.done(source));

        change(LOCATION, ArchiveSetup.Mode.KEEP);

        assertThat(late).allMatch(mutation -> mutation.done(metadata()));
    }

    @Test
    void evictsNothingThatWasReadBackBeforeAMoveAndAMoveBack() {
        create(CONFIG.withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ofDays(1))));
        segments(2);
        run(3);
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        Mutation late = evictionAt(location());
        assertThat(late.done(metadata())).isFalse();

        change(OTHER, ArchiveSetup.Mode.KEEP);
        change(LOCATION, ArchiveSetup.Mode.KEEP);

        assertThat(late.done(metadata())).isTrue();
    }

    @Test
    void listsNoCopyThatWasReadBackBeforeAMoveAndAMoveBack() {
        create(CONFIG);
        janitor.close();
        segments(1);
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        String copy = ArchiveFormat.newId(operator.entropy());
        world.rewrite(stream.id(), ArchiveMutations.beginCopy(copy)::apply);
        StreamMetadata before = metadata();
        Mutation late = ArchiveMutations.commitCopy(before, before.segments().get(0), copy, location());
        assertThat(late.done(before)).isFalse();

        change(OTHER, ArchiveSetup.Mode.KEEP);
        change(LOCATION, ArchiveSetup.Mode.KEEP);

        assertThat(metadata().stored().getArchive().getPendingCopy()).isEqualTo(copy);
        assertThat(late.done(metadata())).isTrue();
    }

    @Test
    void fencesAgainIfAnotherCommandHasComeFirst() {
        archiveTwoSegments();
        janitor.close();
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        ArchiveSetup.Change move = world.await(setup.plan(OTHER, ArchiveSetup.Mode.KEEP));

        Promise<SortedSet<String>> moved = applySlowly(move);
        for (int step = 0; step < 200; step++) {
            world.rewrite(
                    stream.id(),
                    current -> ArchiveMutations.fence(current, move.current()).apply(current));
            world.sim.runFor(Duration.ofMillis(100));
        }

        assertThat(world.await(moved)).isEmpty();
        assertThat(ArchiveMutations.isElsewhere(metadata(), move.next())).isFalse();
    }

    @Test
    void fencesNoStreamOnceAnotherMoveHasOvertakenIt() {
        archiveTwoSegments();
        janitor.close();
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        ArchiveSetup.Change move = world.await(setup.plan(OTHER, ArchiveSetup.Mode.KEEP));

        Promise<SortedSet<String>> moved = applySlowly(move);
        world.await(features.setArchiveLocation(move.next(), move.current()));

        assertThatThrownBy(() -> world.await(moved)).hasMessageContaining("with that location again");
        assertThat(ArchiveMutations.isElsewhere(metadata(), move.current())).isFalse();
    }

    @Test
    void failsAMoveThatAnotherHasOvertaken() {
        archiveTwoSegments();
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        other.delay(Duration.ofSeconds(4));
        Promise<SortedSet<String>> slow =
                setup.apply(world.await(setup.plan(OTHER, ArchiveSetup.Mode.KEEP)), namespace);
        runUntil(() -> location().getUri().equals(OTHER));
        ArchiveLocation moved = location();

        world.await(features.setArchiveLocation(
                moved, moved.toBuilder().setUri(LOCATION).build()));

        assertThatThrownBy(() -> world.await(slow)).hasMessageContaining("with that location again");
    }

    @Test
    void restartsTheFailureTimeAtANewLocation() {
        archiveTwoSegments();
        store.keys("").forEach(key -> other.write(key, store.read(key)));
        store.unavailable(true);
        segments(1);
        run(20);
        assertThat(metadata().stored().getArchive().getFailingSinceMs()).isNotZero();
        other.delay(Duration.ofSeconds(1));

        change(OTHER, ArchiveSetup.Mode.KEEP);

        assertThat(metadata().stored().getArchive().getFailingSinceMs()).isZero();
    }

    private void assertWritesTheInfoFirstAfterAMove(String truncated) {
        List<String> changed = new ArrayList<>();
        other.onChange(changed::add);
        changeOnlyTheLocation();

        runUntilDeleted(other, truncated);

        assertThat(changed).first().isEqualTo(ArchiveFormat.infoKey(stream.id()));
    }

    /** Returns once the location has changed. Each further request to the metadata store takes 500 ms. */
    private Promise<SortedSet<String>> applySlowly(ArchiveSetup.Change move) {
        SimNode slow = world.sim.node("slow");
        Promise<SortedSet<String>> moved = new ArchiveSetup(
                        slow.metaStore(), world.layout(), world.config.archive(), slow.entropy(), slow.loop("tool"))
                .apply(move, namespace);
        // The steps of runUntil are longer than the whole move.
        while (!location().equals(move.next())) {
            assertThat(moved.isDone()).isFalse();
        }
        world.sim.network().latency(SimWorld.METADATA, slow.name(), Duration.ofMillis(500));
        return moved;
    }

    /** Leaves the streams unchanged, as an interrupted {@code archive init} does. */
    private void changeOnlyTheLocation() {
        ArchiveLocation first = location();
        world.await(features.setArchiveLocation(
                first, first.toBuilder().setUri(OTHER).build()));
    }

    private Mutation evictionAt(ArchiveLocation verifiedAt) {
        StreamMetadata current = metadata();
        return ArchiveMutations.evict(current, current.segments().get(0), new UpkeepMutations(0, 0), 0, verifiedAt);
    }

    private void runUntilDeleted(SimObjectStore from, String key) {
        runUntil(() -> !from.contains(key));
    }

    private void runUntil(BooleanSupplier condition) {
        for (int step = 0; !condition.getAsBoolean(); step++) {
            assertThat(step).isLessThan(72_000);
            world.sim.runFor(Duration.ofMillis(100));
        }
    }

    private void archiveTwoSegments() {
        create(CONFIG);
        segments(2);
        run(3);
    }

    private SortedSet<String> change(String uri, ArchiveSetup.Mode mode) {
        return world.await(setup.plan(uri, mode).thenCompose(change -> setup.apply(change, namespace)));
    }

    private ArchiveLocation location() {
        return world.await(features.archiveLocation());
    }
}
