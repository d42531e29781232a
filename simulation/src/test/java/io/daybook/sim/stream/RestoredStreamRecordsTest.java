package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimMetadata;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a writer that keeps running while the metadata is restored from a backup. */
final class RestoredStreamRecordsTest {
    private final StreamWorld world = new StreamWorld(23);

    @Test
    void advisesOperatorIfRestoredLastSegmentWasFreed() {
        Namespace namespace = world.process("a");
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        StreamWriter first = world.await(namespace.openWriter("s"));
        world.await(first.append(LogRecord.of("x")));
        long ledger = world.ledgers.ids().get(0);
        world.await(first.close());
        for (long entry = 0; entry < 3; entry++) {
            world.ledgers.lose(ledger, entry);
        }

        assertThat(catchThrowable(() -> world.await(namespace.openWriter("s"))))
                .hasMessageContaining("daybook stream force-close s --segment 1 --accept-loss");

        world.await(namespace.forceClose("s", 1));
        StreamWriter next = world.await(namespace.openWriter("s"));
        assertThat(world.await(next.append(LogRecord.of("y"))).firstOffset()).isEqualTo(1);
    }

    @Test
    void doesNotOverwriteMetadataFromCacheWhenVersionRepeats() {
        Namespace namespace = world.process("a");
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        StreamId stream = world.await(namespace.describe("s")).id();
        String path = world.layout().stream(stream);
        SimMetadata metadata = world.sim.metadata();
        SimMetadata.Backup backup = metadata.backup();
        StreamWriter writer = world.await(namespace.openWriter("s"));
        world.await(writer.append(LogRecord.of("x")));
        world.sim.runFor(Duration.ofSeconds(5));
        int cachedVersion = metadata.node(path).version();

        world.sim.node("a").pause(Duration.ofSeconds(5));
        metadata.restore(backup);
        while (metadata.node(path).version() < cachedVersion) {
            world.rewrite(stream, same -> same);
        }
        byte[] restored = metadata.node(path).data();
        world.sim.runFor(Duration.ofSeconds(10));
        // The close may succeed or fail, but must not overwrite the restored metadata.
        world.await(writer.close().exceptionally(failure -> null));

        assertThat(metadata.node(path).data()).isEqualTo(restored);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void reportsLostOffsetsIfSegmentIsMissingFromBackup(boolean ownerInBackup) {
        Namespace namespace = world.process("a");
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        world.await(writer.append(LogRecord.of("kept")));
        SimMetadata.Backup backup = world.sim.metadata().backup();
        if (!ownerInBackup) {
            world.await(writer.close());
            writer = world.await(namespace.openWriter("s"));
        }
        for (int i = 0; i < 2; i++) {
            world.await(writer.roll());
            world.await(writer.append(LogRecord.of("lost")));
        }
        world.sim.runFor(Duration.ofSeconds(5));

        world.sim.metadata().restore(backup);
        world.sim.runFor(Duration.ofMinutes(3));

        CompletableFuture<?> closed = writer.closed();
        assertThat(closed).isDone();
        assertThat(catchThrowable(() -> world.await(closed)))
                .hasMessageContaining("metadata went back")
                .hasMessageContaining("offsets 1 to 2 are lost unless 'daybook cluster restore' recovers them")
                .hasMessageNotContaining("force-close")
                .hasCauseInstanceOf(StreamException.DataLost.class);
    }

    @Test
    void stopsWriterIfRestoreReopensPreviousSegment() {
        Namespace namespace = world.process("a");
        world.await(namespace.create(
                "s",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE)));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        world.await(writer.append(LogRecord.of("x".repeat(60_000))));
        world.sim.runFor(Duration.ofSeconds(5));
        assertThat(world.await(namespace.describe("s")).segments()).hasSize(2);
        SimMetadata.Backup backup = world.sim.metadata().backup();
        world.await(writer.roll());
        world.await(writer.append(LogRecord.of("in the prepared segment")));
        world.sim.runFor(Duration.ofSeconds(5));

        world.sim.metadata().restore(backup);
        world.sim.runFor(Duration.ofMinutes(3));

        assertThat(writer.closed()).isDone();
        assertThat(catchThrowable(() -> world.await(writer.closed()))).hasMessageContaining("segment 1 is open");
    }
}
