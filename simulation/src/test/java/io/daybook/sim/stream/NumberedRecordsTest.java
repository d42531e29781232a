package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the producers whose appends of n records take n sequence numbers. */
class NumberedRecordsTest {
    private static final long PRODUCER = 7;
    private static final long OTHER_PRODUCER = 8;

    private final StreamWorld world = new StreamWorld(7);
    private final Namespace namespace = world.process("a");

    private enum Handover {
        KILL,
        ROLL_AND_KILL,
        CLOSE
    }

    @BeforeEach
    void create() {
        world.await(namespace.create("s", StreamConfig.DEFAULT.withCodec(Codec.NONE)));
    }

    private static CompletableFuture<AppendResult> append(StreamWriter writer, long first, int records) {
        // Ten or more records are large enough to be stored as a batch of their own.
        List<LogRecord> all = Collections.nCopies(records, LogRecord.of("x".repeat(1_700)));
        return writer.append(
                EncodedRecords.encode(all, Codec.NONE),
                AppendOptions.DEFAULT.withProducer(ProducerSequence.ofRecords(PRODUCER, 0, first)));
    }

    private static CompletableFuture<AppendResult> appendAsOne(StreamWriter writer, long sequence) {
        return writer.append(
                List.of(LogRecord.of("a"), LogRecord.of("b")),
                AppendOptions.DEFAULT.withProducer(new ProducerSequence(OTHER_PRODUCER, 0, sequence)));
    }

    @Test
    void takesOneNumberForEachRecord() {
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 3);
        append(writer, 3, 2);

        assertThat(world.await(append(writer, 3, 2))).isEqualTo(new AppendResult(3, 4, 0, true));
        assertThat(world.await(writer.lastSequence(PRODUCER))).isEqualTo(4);
        assertThat(world.readAll(namespace, "s")).hasSize(5);
    }

    @Test
    void rejectsGapsAndPartialOverlaps() {
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (long first : List.of(1L, (long) Integer.MAX_VALUE)) {
            assertThatThrownBy(() -> world.await(append(writer, first, 1)))
                    .isInstanceOf(StreamException.UnknownProducer.class);
        }
        world.await(append(writer, 0, 3));

        for (long first : List.of(2L, 4L, (long) Integer.MAX_VALUE)) {
            assertThatThrownBy(() -> world.await(append(writer, first, 2)))
                    .isInstanceOfSatisfying(
                            StreamException.SequenceGap.class,
                            gap -> assertThat(gap.expected()).isEqualTo(3));
        }
        assertThat(world.await(append(writer, 3, 2)).firstOffset()).isEqualTo(3);
    }

    @Test
    void widensNumberThatHasWrapped() {
        long wrap = 1L << 31;

        assertThat(widened(0, wrap)).isEqualTo(wrap);
        assertThat(widened(5, 3 * wrap - 2)).isEqualTo(3 * wrap + 5);
        assertThat(widened(wrap - 4, wrap + 6)).isEqualTo(wrap - 4);
        assertThat(widened(wrap - 4, 6)).isEqualTo(wrap - 4);
        assertThat(new ProducerSequence(PRODUCER, 0, 0).nearest(wrap).sequence())
                .isZero();
    }

    private static long widened(long sent, long expected) {
        return ProducerSequence.ofRecords(PRODUCER, 0, sent).nearest(expected).sequence();
    }

    @Test
    void ignoresHighBitsOfNumberAlsoInStoredFrames() {
        StreamWriter first = world.await(world.process("b").openWriter("s"));
        world.await(append(first, 0, 3));
        world.await(append(first, (1L << 31) + 3, 2));
        world.sim.node("b").kill();

        StreamWriter next = world.await(namespace.openWriter("s", WriterOptions.takingOver()));
        assertThat(world.await(next.lastSequence(PRODUCER))).isEqualTo(4);
    }

    @ParameterizedTest
    @EnumSource
    void keepsOffsetsOfLastFiveAppendsForNextOwner(Handover handover) {
        StreamWriter first = world.await(world.process("b").openWriter("s"));
        int[] sizes = {4, 2, 9, 12, 1, 6, 11, 3};
        int[] numbers = new int[sizes.length + 1];
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (int i = 0; i < sizes.length; i++) {
            // The other producer's records make the offsets differ from the numbers, and need other frames.
            appendAsOne(first, i);
            results.add(append(first, numbers[i], sizes[i]));
            numbers[i + 1] = numbers[i] + sizes[i];
        }
        world.await(first.flush());
        if (handover == Handover.CLOSE) {
            world.await(first.close());
        } else if (handover == Handover.ROLL_AND_KILL) {
            world.await(first.roll());
            world.await(first.append(LogRecord.of("in the next segment")));
        }
        world.sim.node("b").kill();

        StreamWriter next = world.await(namespace.openWriter("s", WriterOptions.takingOver()));
        for (int i = sizes.length - 5; i < sizes.length; i++) {
            AppendResult original = results.get(i).join();
            assertThat(world.await(append(next, numbers[i], sizes[i])))
                    .isEqualTo(new AppendResult(original.firstOffset(), original.lastOffset(), 0, true));
        }
        assertThat(world.await(append(next, 0, sizes[0]))).isEqualTo(new AppendResult(-1, -1, 0, true));
        assertThat(world.await(append(next, numbers[sizes.length], 1)).duplicate())
                .isFalse();
        assertThat(world.await(next.lastSequence(OTHER_PRODUCER))).isEqualTo(sizes.length - 1);
    }
}
