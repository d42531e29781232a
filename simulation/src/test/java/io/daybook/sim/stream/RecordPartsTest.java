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
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordParts;
import io.daybook.stream.record.RecordParts.Standing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a writer stores the batches of Kafka producers. */
class RecordPartsTest {
    private static final int COUNT = 420;
    private static final List<LogRecord> RECORDS = IntStream.range(0, COUNT)
            .mapToObj(i -> LogRecord.of(i + "x".repeat(2_000)))
            .toList();
    private static final LogRecord OTHER = LogRecord.of("other");

    private final StreamWorld world = new StreamWorld(7);
    private final Namespace namespace = world.process("a");

    @BeforeEach
    void create() {
        StreamConfig small = StreamConfig.builder()
                .recordSizeMax(DataSize.kibibytes(1))
                .batchSizeMax(DataSize.kibibytes(65))
                .segmentSizeMax(DataSize.kibibytes(64))
                .build();
        world.await(namespace.create("s", small));
    }

    private static CompletableFuture<AppendResult> append(
            StreamWriter writer, long first, int partSize, boolean mayStart) {
        List<EncodedRecords> parts = new ArrayList<>();
        for (int i = 0; i < COUNT; i += partSize) {
            parts.add(EncodedRecords.encode(RECORDS.subList(i, Math.min(COUNT, i + partSize)), Codec.NONE));
        }
        return writer.append(
                new RecordParts(parts, new Standing(mayStart, false)),
                AppendOptions.DEFAULT.withProducer(ProducerSequence.ofRecords(7, 0, first)));
    }

    private StreamWriter takeOver() {
        return world.await(namespace.openWriter("s", WriterOptions.takingOver()));
    }

    @Test
    void givesPartsConsecutiveOffsets() {
        StreamWriter writer = takeOver();
        writer.append(OTHER);
        CompletableFuture<AppendResult> original = append(writer, 0, 30, false);
        writer.append(OTHER);

        assertThat(world.await(append(writer, 0, 30, false))).isEqualTo(new AppendResult(1, COUNT, 0, true));
        assertThat(original.join().firstOffset()).isEqualTo(1);
        assertThat(world.readAll(namespace, "s")).hasSize(COUNT + 2);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 29})
    void storesOnlyTheRestAfterCrash(int partSizeOfRetry) {
        StreamWriter first = world.await(world.process("b").openWriter("s"));
        append(first, 0, 2, false);
        world.sim.runUntil(() -> first.committedTail() > 0, Duration.ofMinutes(1));
        world.sim.node("b").kill();
        StreamWriter next = takeOver();
        assertThat(world.await(next.append(OTHER)).firstOffset()).isBetween(1L, COUNT - 1L);

        assertThat(world.await(append(next, 0, partSizeOfRetry, false)).firstOffset())
                .isZero();
        assertThat(world.await(append(next, 0, partSizeOfRetry, false))).isEqualTo(new AppendResult(0, COUNT, 0, true));
        assertThat(world.readAll(namespace, "s"))
                .extracting(record -> LogRecord.of(record.text()))
                .filteredOn(record -> !record.equals(OTHER))
                .isEqualTo(RECORDS);
    }

    private static CompletableFuture<AppendResult> appendWhole(StreamWriter writer, int first, int count) {
        return writer.append(
                new RecordParts(
                        List.of(EncodedRecords.encode(RECORDS.subList(first, first + count), Codec.NONE)),
                        Standing.NONE),
                AppendOptions.DEFAULT.withProducer(ProducerSequence.ofRecords(7, 0, first)));
    }

    private void assertOutOfOrder(CompletableFuture<AppendResult> append) {
        assertThatThrownBy(() -> world.await(append)).isInstanceOf(StreamException.SequenceGap.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void storesOnlyTheRestAfterBatchSizeIsRaised(boolean fromSnapshot) {
        StreamWriter first = world.await(world.process("b").openWriter("s"));
        append(first, 0, 2, false);
        world.sim.runUntil(() -> first.committedTail() > 100, Duration.ofMinutes(1));
        world.sim.node("b").kill();
        world.await(namespace.configure("s", config -> StreamConfig.DEFAULT));
        if (fromSnapshot) {
            world.await(takeOver().append(OTHER));
        }
        StreamWriter next = takeOver();
        assertThat(world.await(next.append(OTHER)).firstOffset()).isBetween(1L, COUNT - 1L);

        assertOutOfOrder(appendWhole(next, 0, 1));
        assertThat(world.await(append(next, 0, COUNT, false)).firstOffset()).isZero();
        assertThat(world.await(append(takeOver(), 0, COUNT, false)).firstOffset())
                .isZero();
        assertThat(world.readAll(namespace, "s"))
                .extracting(record -> LogRecord.of(record.text()))
                .filteredOn(record -> !record.equals(OTHER))
                .isEqualTo(RECORDS);
    }

    @Test
    void storesOnlyTheRestOfAppendThatProducerDivides() {
        StreamWriter first = world.await(world.process("b").openWriter("s"));
        append(first, 0, 2, false);
        world.sim.runUntil(() -> first.committedTail() > 100, Duration.ofMinutes(1));
        world.sim.node("b").kill();
        world.await(namespace.configure("s", config -> StreamConfig.DEFAULT));
        StreamWriter next = takeOver();
        assertThat(next.committedTail()).isLessThan(COUNT);

        for (int from : new int[] {0, 1}) {
            EncodedRecords piece = EncodedRecords.encode(RECORDS.subList(from, from == 0 ? 1 : COUNT), Codec.NONE);
            world.await(next.append(
                    new RecordParts(List.of(piece), new Standing(false, true)),
                    AppendOptions.DEFAULT.withProducer(ProducerSequence.ofRecords(7, 0, from))));
        }

        assertThat(world.readAll(namespace, "s"))
                .extracting(record -> LogRecord.of(record.text()))
                .isEqualTo(RECORDS);
    }

    @Test
    void refusesPartsThatReuseNumbersOfCompleteAppend() {
        StreamWriter writer = takeOver();
        world.await(appendWhole(writer, 0, 2));

        assertOutOfOrder(append(writer, 0, 2, false));
    }

    @Test
    void keepsBoundariesOfMergedAppendsAcrossTakeovers() {
        StreamWriter first = takeOver();
        for (int i = 0; i < 7; i++) {
            appendWhole(first, 2 * i, 2);
        }
        world.await(first.flush());

        // The first new owner replays the batches, and the second loads a snapshot.
        for (int owner = 0; owner < 2; owner++) {
            StreamWriter next = takeOver();
            assertOutOfOrder(appendWhole(next, 2, 2));
            assertOutOfOrder(appendWhole(next, 12, 1));
            assertOutOfOrder(appendWhole(next, 10, 4));
            for (int i = 4; i < 14; i += 2) {
                assertThat(world.await(appendWhole(next, i, 2)).firstOffset()).isEqualTo(i);
            }
        }
    }

    @Test
    void recognizesFivePipelinedAppendsAfterTakeover() {
        StreamWriter first = world.await(world.process("b").openWriter("s"));
        for (long i = 0; i < 5; i++) {
            append(first, i * COUNT, 30, false);
            first.append(OTHER);
        }
        world.await(first.flush());
        world.await(first.roll());
        world.sim.node("b").kill();
        StreamWriter next = takeOver();

        for (long i = 0; i < 5; i++) {
            long offset = i * (COUNT + 1);
            assertThat(world.await(append(next, i * COUNT, 30, false)))
                    .isEqualTo(new AppendResult(offset, offset + COUNT - 1, 0, true));
        }
    }

    @Test
    void refusesOvertakenAppendAfterItsSuccessorsOffsetsAreForgotten() {
        StreamWriter first = world.await(world.process("b").openWriter("s"));
        for (long i = 1; i < 9; i++) {
            world.await(append(first, i * COUNT, 30, true));
            world.await(first.append(OTHER));
        }
        assertThatThrownBy(() -> world.await(append(first, 0, 30, true)))
                .isInstanceOf(StreamException.SequenceGap.class);
        world.await(first.roll());
        world.sim.node("b").kill();
        StreamWriter next = takeOver();

        assertThatThrownBy(() -> world.await(append(next, 0, 30, true)))
                .isInstanceOf(StreamException.SequenceGap.class);
        assertOutOfOrder(append(next, COUNT, 30, true));
    }

    @Test
    void reportsUnknownOutcomeIfFirstPartsAreInFlightAndOthersUnsent() {
        StreamWriter writer = takeOver();
        world.await(writer.append(OTHER));
        CompletableFuture<AppendResult> result = append(writer, 0, 2, false);
        world.sim.runUntil(() -> writer.assignedTail() > 1, Duration.ofMinutes(1));
        assertThat(writer.committedTail()).isEqualTo(1);
        writer.abort();

        assertThatThrownBy(() -> world.await(result))
                .isInstanceOfSatisfying(
                        StreamException.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(StreamException.Outcome.UNKNOWN));
    }

    @Test
    void reportsUnknownOutcomeIfSomePartsAreStored() {
        StreamWriter writer = takeOver();
        CompletableFuture<AppendResult> result = append(writer, 0, 2, false);
        world.sim.runUntil(() -> writer.committedTail() > 0, Duration.ofMinutes(1));
        writer.abort();

        assertThatThrownBy(() -> world.await(result))
                .isInstanceOfSatisfying(
                        StreamException.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(StreamException.Outcome.UNKNOWN));
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, Integer.MAX_VALUE - 10})
    void startsProducerAtAnyNumberAndAcknowledgesNoEarlierOne(int start) {
        StreamWriter first = world.await(world.process("b").openWriter("s"));
        assertThatThrownBy(() -> world.await(append(first, start, 30, false)))
                .isInstanceOf(StreamException.UnknownProducer.class);
        world.await(append(first, start, 30, true));
        world.sim.node("b").kill();
        StreamWriter next = takeOver();

        assertThatThrownBy(() -> world.await(append(next, start - COUNT, 30, true)))
                .isInstanceOf(StreamException.SequenceGap.class);
        assertThat(world.await(append(next, start, 30, true)).duplicate()).isTrue();
        assertThat(world.await(append(next, (start + COUNT) & Integer.MAX_VALUE, 30, false))
                        .firstOffset())
                .isEqualTo(COUNT);
    }
}
