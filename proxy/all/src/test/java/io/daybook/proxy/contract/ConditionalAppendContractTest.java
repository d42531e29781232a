package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import io.daybook.stream.WriterOptions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Pipelined appends with conditions share requests and batches, but each has the outcome that it would have alone. */
class ConditionalAppendContractTest extends ClientContract {
    private static final int APPENDS = 3_000;

    private StreamWriter newWriter() {
        daybook.createIfMissing(name);
        return await(namespace.openWriter(name, WriterOptions.DEFAULT));
    }

    private static List<String> outcomes(StreamWriter writer, int count, IntFunction<AppendOptions> options) {
        return outcomes(writer, count, i -> 1, options);
    }

    private static List<String> outcomes(
            StreamWriter writer, int count, IntUnaryOperator records, IntFunction<AppendOptions> options) {
        List<CompletableFuture<String>> outcomes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            outcomes.add(
                    writer.append(Collections.nCopies(records.applyAsInt(i), LogRecord.of("r" + i)), options.apply(i))
                            .handle(ConditionalAppendContractTest::describe));
        }
        return outcomes.stream().map(ClientContract::await).toList();
    }

    private static String describe(AppendResult result, Throwable failure) {
        return failure != null
                ? failure.getClass().getSimpleName()
                : (result.duplicate() ? "duplicate " : "") + result.firstOffset();
    }

    private static List<String> expected(int count, IntFunction<Object> outcome) {
        return IntStream.range(0, count)
                .mapToObj(i -> String.valueOf(outcome.apply(i)))
                .toList();
    }

    private static AppendOptions numbered(long sequence) {
        return AppendOptions.DEFAULT.withProducer(new ProducerSequence(7, 0, sequence));
    }

    @Test
    void storesAppendsWithAllThreeConditions() {
        assertThat(outcomes(
                        newWriter(),
                        APPENDS,
                        i -> numbered(i).withFence(1 + i / 1_000).withExpectedOffset(i)))
                .isEqualTo(expected(APPENDS, i -> i));
    }

    @Test
    void rejectsOnlyAppendsWithOldFence() {
        assertThat(outcomes(newWriter(), 300, i -> AppendOptions.DEFAULT.withFence(i / 100 == 1 ? 1 : 2)))
                .isEqualTo(expected(300, i -> i < 100 ? i : i < 200 ? "FenceRejected" : i - 100));
    }

    @Test
    void storesAppendsFromFirstOneWhoseExpectedOffsetHolds() {
        StreamWriter writer = newWriter();
        outcomes(writer, 200, i -> AppendOptions.DEFAULT);

        assertThat(outcomes(writer, 500, AppendOptions.DEFAULT::withExpectedOffset))
                .isEqualTo(expected(500, i -> i < 200 ? "ConditionFailed" : i));
    }

    @Test
    void reportsRepeatedSequencesAsDuplicatesAndStoresTheRest() {
        StreamWriter writer = newWriter();
        outcomes(writer, 500, ConditionalAppendContractTest::numbered);

        assertThat(outcomes(writer, 1_000, ConditionalAppendContractTest::numbered))
                .isEqualTo(expected(1_000, i -> i < 500 ? "duplicate " + i : i));
        assertThat(await(writer.lastSequence(7))).isEqualTo(999);
    }

    @Test
    void findsDuplicatesOfDifferentSizesAfterChangeOfOwner() {
        StreamWriter first = newWriter();
        List<String> originals = outcomes(first, APPENDS, i -> 1 + i % 3, ConditionalAppendContractTest::numbered);
        assertThat(originals).isEqualTo(expected(APPENDS, i -> 2 * i - (i % 3 == 0 ? 0 : 1)));
        StreamWriter next = await(namespace.openWriter(name, WriterOptions.takingOver()));

        List<String> repeated = outcomes(next, APPENDS + 1, i -> 1 + i % 3, ConditionalAppendContractTest::numbered);

        // The stream remembers only the offsets of the last appends.
        for (int i = 0; i < APPENDS; i++) {
            assertThat(repeated.get(i)).isIn("duplicate " + originals.get(i), i < APPENDS - 8 ? "duplicate -1" : "");
        }
        assertThat(repeated.get(APPENDS)).isEqualTo(String.valueOf(2 * APPENDS));
    }

    @Test
    void rejectsEveryAppendAfterGapInSequence() {
        assertThat(outcomes(newWriter(), 400, i -> numbered(i < 200 ? i : i + 1)))
                .isEqualTo(expected(400, i -> i < 200 ? i : "SequenceGap"));
    }

    @Test
    void rejectsOnlyAppendWithDecreasingTxid() {
        daybook.create(name, StreamConfig.DEFAULT.withTxidMode(TxidMode.APPLICATION));
        StreamWriter writer = newWriter();
        List<CompletableFuture<String>> outcomes = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            outcomes.add(writer.append(List.of(LogRecord.of("r").withTxid(i == 150 ? 1 : 10 + i)), numbered(i))
                    .handle(ConditionalAppendContractTest::describe));
        }

        assertThat(outcomes.stream().map(ClientContract::await))
                .isEqualTo(expected(200, i -> i < 150 ? i : i == 150 ? "TxidOutOfOrder" : "SequenceGap"));
    }
}
