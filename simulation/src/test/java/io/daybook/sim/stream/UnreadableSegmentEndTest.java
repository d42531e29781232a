package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.LedgerId;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a writer can continue after a closed segment whose last entries are lost, provided that they hold no
 * records.
 */
final class UnreadableSegmentEndTest {
    private final StreamWorld world = new StreamWorld(5);
    private final Namespace namespace = world.process("a");

    /** Producer 7 appends offset 0, and producer 8 the rest. */
    private void fill(int records) {
        world.await(namespace.create("s", StreamConfig.DEFAULT.withCodec(Codec.NONE)));
        StreamWriter writer = open();
        produce(writer, 7, 0);
        for (int i = 0; i < records - 1; i++) {
            produce(writer, 8, i);
        }
        world.await(writer.close());
    }

    private StreamWriter open() {
        return world.await(namespace.openWriter("s"));
    }

    private AppendResult produce(StreamWriter writer, long producer, long sequence) {
        return world.await(writer.append(
                List.of(LogRecord.of(new byte[16 << 10])),
                AppendOptions.DEFAULT.withProducer(new ProducerSequence(producer, 0, sequence))));
    }

    private StreamInfo.Segment segment() {
        return world.await(namespace.describe("s")).segments().get(0);
    }

    private void loseBeforeEnd(int distance) {
        long ledger = segment().ledger();
        var client = world.ledgers.client(world.sim.node("observer").loops("observer", 1));
        world.ledgers.lose(
                ledger, world.await(client.metadata(new LedgerId(ledger))).lastEntry() - distance);
    }

    private void assertContinuesAt(long tail) {
        StreamWriter next = open();
        assertThat(produce(next, 7, 0)).isEqualTo(new AppendResult(0, 0, 0, true));
        assertThat(produce(next, 8, tail - 2)).isEqualTo(new AppendResult(tail - 1, tail - 1, 0, true));
        assertThat(produce(next, 8, tail - 1).firstOffset()).isEqualTo(tail);
        world.await(next.close());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void keepsRecordsAndProducersIfEndMarkerOrSnapshotIsLost(int distance) {
        fill(3);
        loseBeforeEnd(distance);

        assertContinuesAt(3);
        assertThat(world.readAll(namespace, "s")).hasSize(4);
        StreamReader reader = world.await(namespace.openReader("s", StartPosition.offset(2)));
        assertThat(world.await(reader.next(1, 1 << 20, Duration.ofMinutes(1))))
                .extracting(ReadRecord::offset)
                .containsExactly(2L);
    }

    @Test
    void keepsProducersIfSnapshotOfRewrittenSegmentIsLost() {
        fill(100);
        world.await(namespace.configure("s", config -> config.withRetention(Retention.of(DataSize.kibibytes(512)))));
        world.janitor();
        world.sim.runFor(Duration.ofMinutes(3));
        assertThat(segment().startOffset()).isPositive();
        loseBeforeEnd(0);

        assertContinuesAt(100);
    }

    @Test
    void doesNotUseProducerStateOlderThanLostRecords() {
        fill(3);
        for (int distance = 0; distance < 3; distance++) {
            loseBeforeEnd(distance);
        }

        assertThatThrownBy(this::open).hasMessageContaining("force-close s --segment 1 --accept-loss");
    }

    @Test
    void advisesOperatorWhenRecoveryTimesOut() {
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        produce(open(), 7, 0);
        world.sim.node("a").crash();
        world.sim.runFor(Duration.ofMinutes(1));
        world.ledgers.recoveriesFail(true);
        Namespace other = world.process("b");

        assertThatThrownBy(() -> world.await(other.openWriter("s")))
                .hasMessageContainingAll("start the bookies that are down", "force-close s --segment 1 --accept-loss");
    }
}
