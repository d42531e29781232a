package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.sim.SimNode;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.proto.InstanceRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rewrite worker merges small segments, and nothing that uses the stream notices. */
class MergeTest {
    private static final int SEGMENTS = 40;
    private static final Duration UNTIL_MERGED = Duration.ofHours(2);

    private final StreamWorld world = new StreamWorld(5);
    private final Namespace namespace = world.process("a");

    private void enableMerging() {
        SimNode node = world.sim.node("operator");
        world.await(new NamespaceFeatures(node.metaStore(), world.layout(), node.loop("tool"))
                .enable(StreamFeature.supported()));
    }

    /** Each segment has its own writer, and one record of producer 7. */
    private void fragment(StreamConfig config) {
        world.await(namespace.create("s", config));
        for (int i = 0; i < SEGMENTS; i++) {
            append(i);
        }
    }

    private AppendResult append(int sequence) {
        StreamWriter writer = world.await(namespace.openWriter("s"));
        AppendResult result = world.await(writer.append(
                List.of(LogRecord.of("r" + sequence)),
                AppendOptions.DEFAULT.withProducer(new ProducerSequence(7, 0, sequence))));
        world.await(writer.close());
        return result;
    }

    private int segments() {
        return world.await(namespace.describe("s")).segments().size();
    }

    @Test
    void keepsRecordsOpenReadersAndProducers() {
        enableMerging();
        fragment(StreamConfig.DEFAULT);
        StreamReader slow = world.await(world.process("b").openReader("s"));
        assertThat(world.await(slow.next(1, 1, UNTIL_MERGED))).hasSize(1);
        world.janitor();

        world.sim.runFor(UNTIL_MERGED);

        assertThat(segments()).isOne();
        assertThat(append(SEGMENTS - 1)).isEqualTo(new AppendResult(SEGMENTS - 1, SEGMENTS - 1, 0, true));
        assertThat(append(SEGMENTS).firstOffset()).isEqualTo(SEGMENTS);
        for (int offset = 1; offset <= SEGMENTS; offset++) {
            assertThat(world.await(slow.next(1, 1, UNTIL_MERGED)))
                    .extracting(ReadRecord::text)
                    .containsExactly("r" + offset);
        }
        assertThat(world.readAll(namespace, "s")).hasSize(SEGMENTS + 1);
    }

    @Test
    void keepsAReaderInsideTheRun() {
        enableMerging();
        fragment(StreamConfig.DEFAULT);
        Namespace reading = world.process("b");
        // Without memory, the reader does not read ahead to the last segment.
        reading.memory().newReader().set(reading.memory().bytesMax());
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (int i = 0; i < MergeTest.SEGMENTS; i++) {
            world.await(writer.append(LogRecord.of(new byte[20_000])));
            world.await(writer.roll());
        }
        StreamReader slow = world.await(reading.openReader("s", StartPosition.offset(SEGMENTS)));
        world.await(slow.next(1, 1, UNTIL_MERGED));
        world.janitor();

        world.sim.runFor(UNTIL_MERGED);

        assertThat(segments()).isLessThan(4);
        assertThat(world.await(slow.next(1, 1, UNTIL_MERGED)))
                .extracting(ReadRecord::offset)
                .containsExactly(SEGMENTS + 1L);
    }

    @Test
    void searchesAndTruncatesByTimeInsideAMergedSegment() {
        enableMerging();
        LogStream stream = world.await(namespace.create("s"));
        List<Instant> times = new ArrayList<>();
        for (int i = 0; i < SEGMENTS; i++) {
            times.add(Instant.ofEpochMilli(append(i).timestamp()));
            world.sim.runFor(Duration.ofMinutes(1));
        }
        world.janitor();
        world.sim.runFor(UNTIL_MERGED);
        assertThat(segments()).isLessThan(3);

        assertThat(world.await(namespace.openReader("s", StartPosition.time(times.get(7))))
                        .offset())
                .isEqualTo(7);
        assertThat(world.await(namespace.openReader(
                                "s", StartPosition.txid(times.get(9).toEpochMilli())))
                        .offset())
                .isEqualTo(9);
        world.await(stream.truncate(StartPosition.time(times.get(20))));
        assertThat(world.await(namespace.describe("s")).head()).isEqualTo(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsTheRecordsOfASlowClockFromATruncationByTime(boolean recovered) {
        enableMerging();
        LogStream stream = world.await(namespace.create("s"));
        world.sim.node("slow").clock().step(Duration.ofDays(-3));
        StreamWriter slow = world.await(world.process("slow").openWriter("s"));
        world.await(slow.append(LogRecord.of("new")));
        if (!recovered) {
            world.await(slow.close());
        }
        world.sim.node("slow").kill();
        world.await(world.await(namespace.openWriter("s", WriterOptions.takingOver()))
                .close());
        Instant dayBefore = Instant.ofEpochMilli(append(0).timestamp()).minus(Duration.ofDays(1));
        for (int i = 1; i < SEGMENTS; i++) {
            append(i);
        }
        world.janitor();
        world.sim.runFor(UNTIL_MERGED);

        assertThat(segments()).isLessThan(3);
        assertThat(world.await(stream.truncate(StartPosition.time(dayBefore))).head())
                .isZero();
    }

    @Test
    void cannotResolveAnAppendAmongThoseOfOtherWriters() {
        enableMerging();
        fragment(StreamConfig.DEFAULT);
        world.janitor();
        world.sim.runFor(UNTIL_MERGED);
        StreamWriter writer = world.await(namespace.openWriter("s"));
        StreamId id = world.await(namespace.describe("s")).id();

        assertThatThrownBy(() -> world.await(writer.resolve(new AppendAttempt(id, 3, 2, 1))))
                .hasMessageContaining("was merged");
        assertThat(world.await(writer.resolve(new AppendAttempt(id, writer.epoch(), 2, 1))))
                .isEmpty();
    }

    @Test
    void mergesTheSegmentsAfterADamagedRun() {
        enableMerging();
        world.await(namespace.create("s"));
        for (int i = 0; i < 160; i++) {
            append(i);
        }
        world.ledgers.lose(world.ledgers.ids().get(0), 1);

        world.janitor();
        world.sim.runFor(UNTIL_MERGED);

        assertThat(segments()).isEqualTo(129);
    }

    @Test
    void mergesNothingWhileAProxyLacksTheFeature() {
        enableMerging();
        fragment(StreamConfig.DEFAULT);
        SimNode old = world.sim.node("old");
        String path = world.layout().instance("old");
        world.await(old.metaStore()
                .create(
                        path,
                        InstanceRecord.newBuilder()
                                .setAddress("http://old")
                                .build()
                                .toByteArray(),
                        MetaStore.Mode.EPHEMERAL,
                        old.loop("main")));
        world.janitor();
        world.sim.runFor(UNTIL_MERGED);
        assertThat(segments()).isEqualTo(SEGMENTS);

        old.kill();
        world.sim.runFor(UNTIL_MERGED);
        assertThat(segments()).isOne();
    }

    @Test
    void mergesNothingUntilTheFeatureIsEnabled() {
        fragment(StreamConfig.DEFAULT);
        world.janitor();

        world.sim.runFor(UNTIL_MERGED);

        assertThat(segments()).isEqualTo(SEGMENTS);
    }

    @Test
    void mergesTheSegmentsOfAStreamThatIsWrittenDaily() {
        enableMerging();
        world.await(namespace.create("s"));
        for (int i = 0; i < SEGMENTS; i++) {
            append(i);
            world.sim.runFor(Duration.ofDays(1));
        }

        world.janitor();
        world.sim.runFor(UNTIL_MERGED);

        // Two runs of 16 days, which are not merged again, and the rest.
        assertThat(segments()).isEqualTo(2 + SEGMENTS - 32);
        assertThat(world.readAll(namespace, "s")).hasSize(SEGMENTS);
    }

    @Test
    void spansAtMostAQuarterOfTheRetention() {
        enableMerging();
        world.await(namespace.create("s", StreamConfig.DEFAULT.withRetention(Retention.of(Duration.ofHours(8)))));
        for (int i = 0; i < SEGMENTS; i++) {
            append(i);
            world.sim.runFor(Duration.ofMinutes(6));
        }
        world.janitor();

        world.sim.runFor(UNTIL_MERGED);

        assertThat(segments()).isBetween(3, SEGMENTS / 2);
    }
}
