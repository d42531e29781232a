package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that appends with a producer sequence number, and appends with an unknown outcome, are stored exactly once even
 * if their writer fails.
 */
class ProducersTest {
    private static final long PRODUCER_ID = ProducerSequence.idOf("me");

    private final StreamWorld world = new StreamWorld(7);
    private final Namespace namespace = world.process("a");

    @BeforeEach
    void create() {
        world.await(namespace.create(
                "s",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE)));
    }

    private StreamWriter open() {
        return world.await(namespace.openWriter("s"));
    }

    private static CompletableFuture<AppendResult> append(StreamWriter writer, int epoch, long sequence, int records) {
        List<LogRecord> all = IntStream.range(0, records)
                .mapToObj(i -> LogRecord.of(epoch + "." + sequence + "." + i))
                .toList();
        return writer.append(
                all, AppendOptions.DEFAULT.withProducer(new ProducerSequence(PRODUCER_ID, epoch, sequence)));
    }

    @Test
    void storesDuplicateOnceAndReturnsOriginalOffset() {
        StreamWriter writer = open();
        world.await(append(writer, 0, 0, 1));
        CompletableFuture<AppendResult> second = append(writer, 0, 1, 3);
        // Sends a duplicate while the original is in flight.
        CompletableFuture<AppendResult> duplicate = append(writer, 0, 1, 3);

        assertThat(world.await(duplicate)).isEqualTo(new AppendResult(1, 3, 0, true));
        assertThat(world.await(second).duplicate()).isFalse();
        assertThat(world.await(append(writer, 0, 0, 1))).isEqualTo(new AppendResult(0, 0, 0, true));
        assertThat(world.await(writer.lastSequence(PRODUCER_ID))).isEqualTo(1);
        assertThat(world.await(writer.lastSequence(5))).isEqualTo(-1);
        assertThat(world.readAll(namespace, "s")).hasSize(4);
    }

    @Test
    void rejectsSequenceNumbersThatAreOutOfOrder() {
        StreamWriter writer = open();
        assertThatThrownBy(() -> world.await(append(writer, 0, 1, 1)))
                .isInstanceOf(StreamException.UnknownProducer.class);
        world.await(append(writer, 1, 0, 1));

        assertThatThrownBy(() -> world.await(append(writer, 1, 2, 1)))
                .isInstanceOfSatisfying(
                        StreamException.SequenceGap.class,
                        gap -> assertThat(gap.expected()).isEqualTo(1));
        assertThatThrownBy(() -> world.await(append(writer, 0, 0, 1)))
                .isInstanceOf(StreamException.ProducerFenced.class);
        assertThatThrownBy(() -> world.await(append(writer, 2, 1, 1))).isInstanceOf(StreamException.SequenceGap.class);
        assertThat(world.await(append(writer, 2, 0, 1)).firstOffset()).isEqualTo(1);
        assertThat(world.readAll(namespace, "s")).hasSize(2);
    }

    @Test
    void reusesSequenceNumberOfRejectedAppend() {
        StreamWriter writer = open();
        CompletableFuture<AppendResult> refused = writer.append(
                List.of(LogRecord.of("x")),
                AppendOptions.DEFAULT.withExpectedOffset(9).withProducer(new ProducerSequence(PRODUCER_ID, 0, 0)));

        assertThatThrownBy(() -> world.await(refused)).isInstanceOf(StreamException.ConditionFailed.class);
        assertThat(world.await(append(writer, 0, 0, 1)).duplicate()).isFalse();
    }

    /** The owner crashes with appends in flight, and all of them are sent again to the next owner. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 5, 8, 13, 21, 34, 55, 89, 144})
    void deduplicatesAppendsResentAfterTakeover(int millis) {
        StreamWriter first = world.await(world.process("b").openWriter("s"));
        int count = 400;
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            results.add(append(first, 0, i, i % 7 == 0 ? 2 : 1));
            if (i % 10 == 0) {
                world.sim.runFor(Duration.ofNanos(millis * 40_000L));
            }
        }
        world.sim.node("b").kill();

        StreamWriter next = world.await(namespace.openWriter("s", WriterOptions.takingOver()));
        long stored = world.await(next.lastSequence(PRODUCER_ID));
        for (int i = 0; i < count; i++) {
            AppendResult duplicate = world.await(append(next, 0, i, i % 7 == 0 ? 2 : 1));
            assertThat(duplicate.duplicate()).as("append %d", i).isEqualTo(i <= stored);
            CompletableFuture<AppendResult> before = results.get(i);
            if (before.isDone() && !before.isCompletedExceptionally()) {
                assertThat(i).as("an acknowledged append").isLessThanOrEqualTo((int) stored);
            }
        }

        assertThat(world.readAll(namespace, "s"))
                .extracting(ReadRecord::text)
                .containsExactlyElementsOf(LongStream.range(0, count)
                        .boxed()
                        .flatMap(i -> IntStream.range(0, i % 7 == 0 ? 2 : 1).mapToObj(r -> "0." + i + "." + r))
                        .toList());
    }

    @Test
    void knowsProducersAfterACloseARollAndARepair() {
        StreamWriter writer = open();
        world.await(append(writer, 0, 0, 1));
        world.await(writer.roll());
        world.await(writer.append(LogRecord.of("other")));
        world.ledgers.breakNewestHandle(true);
        world.await(append(writer, 0, 1, 1));
        world.await(writer.close());

        StreamWriter next = open();
        assertThat(world.await(next.lastSequence(PRODUCER_ID))).isEqualTo(1);
        assertThat(world.await(append(next, 0, 1, 1))).isEqualTo(new AppendResult(2, 2, 0, true));
        // This writer closes without having written anything in its epoch.
        world.await(next.close());
        assertThat(world.await(open().lastSequence(PRODUCER_ID))).isEqualTo(1);
    }

    @Test
    void findsTheProducersOfALargeSegmentInItsLastSnapshot() {
        world.await(namespace.create("large", StreamConfig.DEFAULT.withCodec(Codec.NONE)));
        StreamWriter writer = world.await(namespace.openWriter("large"));
        byte[] value = new byte[1 << 20];
        for (int i = 0; i < 80; i++) {
            world.await(writer.append(
                    List.of(LogRecord.of(value)),
                    AppendOptions.DEFAULT.withProducer(new ProducerSequence(i % 3, 0, i / 3))));
        }
        writer.abort();

        StreamWriter next = world.await(namespace.openWriter("large"));
        assertThat(world.await(next.lastSequence(0))).isEqualTo(26);
        assertThat(world.await(next.lastSequence(2))).isEqualTo(25);
    }

    @Test
    void resolvesTheOutcomeOfAppendsWithoutASequenceNumber() {
        StreamWriter writer = open();
        world.await(writer.append(LogRecord.of("acknowledged")));
        world.ledgers.holdAcks(true);
        CompletableFuture<AppendResult> arrived = writer.append(LogRecord.of("arrived"));
        world.sim.runFor(Duration.ofMillis(20));
        StreamWriter next = world.await(world.process("b").openWriter("s", WriterOptions.takingOver()));
        CompletableFuture<AppendResult> late = writer.append(LogRecord.of("late"));
        world.ledgers.holdAcks(false);
        world.await(next.append(LogRecord.of("next")));

        StreamException first = failure(arrived);
        assertThat(first.outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(world.await(next.resolve(first.attempt()))).contains(new AppendResult(1, 1, 0, true));
        StreamException second = failure(late);
        if (second.outcome() == Outcome.UNKNOWN) {
            assertThat(world.await(next.resolve(second.attempt()))).isEmpty();
        }
        assertThat(world.readAll(namespace, "s"))
                .extracting(ReadRecord::text)
                .containsExactly("acknowledged", "arrived", "next");
    }

    private StreamException failure(CompletableFuture<AppendResult> append) {
        try {
            world.await(append);
        } catch (StreamException failure) {
            return failure;
        }
        throw new AssertionError("the append did not fail");
    }
}
