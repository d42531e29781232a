package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.archive.ArchiveSetup;
import io.daybook.namespace.archive.ArchiveSetup.Mode;
import io.daybook.sim.SimObjectStore.Operation;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.ArchiveRecord;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Takeovers and moves by the cluster that owns the archive, whose workers keep running. */
class ArchiveTakeoverTest extends ArchiveFixture {
    private static final Duration DELAY = Duration.ofSeconds(10);

    private final ArchiveSetup setup =
            new ArchiveSetup(operator.metaStore(), world.layout(), world.config.archive(), operator.entropy(), loop);

    @Test
    void writesTheInfoAgainIfATakeoverOvertakesIt() {
        create(CONFIG);
        store.delay(DELAY);
        long puts = store.requests(Operation.PUT);
        runUntil(() -> store.requests(Operation.PUT) > puts);
        store.heal();

        String generation = change(LOCATION, Mode.TAKE_OVER).getGeneration();
        assertThat(store.contains(ArchiveFormat.infoKey(stream.id()))).isFalse();
        run(2);

        assertThat(storedInfo().getGeneration()).isEqualTo(generation);
        assertThat(state().getGeneration()).isEqualTo(generation);
    }

    @ParameterizedTest
    @CsvSource({LOCATION + ", TAKE_OVER", "/moved, KEEP"})
    void aWorkerThatHasStalledDuringAChangeCannotRecordItsInfo(String uri, Mode mode) {
        create(CONFIG);
        run(1);
        ArchiveLocation first = world.await(setup.plan(LOCATION, Mode.KEEP)).current();
        StreamMetadata before = metadata();
        Mutation stalled = ArchiveMutations.infoWritten(before, first, new ArchiveMutations.InfoDigests(1, 1, 1), 1);
        assertThat(stalled.done(before)).isFalse();

        ArchiveLocation second = change(uri, mode);

        assertThat(stalled.done(metadata())).isTrue();
        assertThat(ArchiveMutations.infoWritten(metadata(), second, new ArchiveMutations.InfoDigests(1, 1, 1), 1)
                        .done(metadata()))
                .isFalse();
        runUntil(() -> state().getInfoDigest() != 0);
    }

    private ArchiveLocation change(String uri, Mode mode) {
        ArchiveSetup.Change change = world.await(setup.plan(uri, mode));
        world.await(setup.apply(change, namespace));
        return change.next();
    }

    private ArchiveRecord state() {
        return metadata().stored().getArchive();
    }

    private ArchiveStreamInfo storedInfo() {
        String key = ArchiveFormat.infoKey(stream.id());
        return ArchiveFormat.decode(key, store.read(key), ArchiveStreamInfo.parser());
    }

    private void runUntil(BooleanSupplier condition) {
        for (int second = 0; !condition.getAsBoolean(); second++) {
            assertThat(second).isLessThan(600);
            world.sim.runFor(Duration.ofSeconds(1));
        }
    }
}
