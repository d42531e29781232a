package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.sim.stream.StreamHistory.Append;
import io.daybook.sim.stream.StreamHistory.ReaderHistory;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the history checker of streams accepts valid histories, and names the invariant that an invalid one
 * violates.
 */
class StreamHistoryTest {

    /**
     * A valid history that tests can corrupt: four appends, one of which has two records, and a reader of all five
     * records.
     */
    private static final class Example {
        private final StreamHistory history = new StreamHistory();
        private final List<ReadRecord> truth = new ArrayList<>();
        private final List<ReadRecord> read = new ArrayList<>();
        private final Append first = history.append(List.of("a"), 10, null, 0);
        private final Append pair = history.append(List.of("b", "c"), 20, "p", 0);
        private final Append next = history.append(List.of("d"), 40, "p", 1);
        private final Append doubtful = history.append(List.of("e"), 50, null, 0);
        private final Append refused = history.append(List.of("f"), 60, null, 0);

        Example() {
            for (int i = 0; i < 5; i++) {
                truth.add(record(i, "abcde".substring(i, i + 1), i));
            }
            read.addAll(truth);
        }

        void check() {
            for (Append append : List.of(first, pair, next, doubtful, refused)) {
                append.sent();
            }
            first.acknowledged(15, 0, 1);
            pair.acknowledged(30, 1, 1);
            next.acknowledged(45, 3, 1);
            doubtful.failed(false);
            refused.failed(true);
            ReaderHistory reading = history.reading(0);
            read.forEach(reading::record);
            history.check(truth);
        }
    }

    private static ReadRecord record(long offset, String text, long time) {
        return new ReadRecord(offset, time, time, LogRecord.of(text));
    }

    @Test
    void acceptsValidHistories() {
        assertThatCode(() -> new Example().check()).doesNotThrowAnyException();
        Example lost = new Example();
        // The last append was never acknowledged, so it may be lost.
        lost.truth.remove(4);
        lost.read.remove(4);
        assertThatCode(lost::check).doesNotThrowAnyException();
        Example truncated = new Example();
        truncated.truth.remove(0);
        // The truncation splits the append of two records.
        truncated.truth.remove(0);
        truncated.read.clear();
        assertThatCode(truncated::check).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @MethodSource("impossible")
    void namesTheViolatedInvariant(String invariant, Consumer<Example> corrupt) {
        assertThatThrownBy(() -> {
                    Example example = new Example();
                    corrupt.accept(example);
                    example.check();
                })
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith(invariant + " is broken");
    }

    private static Arguments of(String invariant, Consumer<Example> corrupt) {
        return Arguments.of(invariant, corrupt);
    }

    static List<Arguments> impossible() {
        return List.of(
                of("SI1", example -> {
                    // An acknowledged record is missing at the end.
                    example.truth.subList(3, 5).clear();
                    example.read.subList(3, 5).clear();
                }),
                of("SI1", example -> {
                    // Another record has the offset of an acknowledged one.
                    example.truth.set(0, record(0, "e", 0));
                    example.truth.remove(4);
                    example.read.clear();
                }),
                of("SI2", example -> example.truth.add(record(5, "nobody's", 9))),
                // Two readers disagree.
                of("SI2", example -> example.read.set(1, record(1, "c", 1))),
                of("SI3", example -> example.read.remove(2)),
                of("SI3", example -> {
                    // The stream itself has a gap.
                    example.truth.remove(4);
                    example.truth.add(record(5, "e", 5));
                    example.read.clear();
                }),
                of("SI4", example -> {
                    Append torn = example.history.append(List.of("g", "h"), 70, null, 0);
                    torn.sent();
                    torn.failed(false);
                    example.truth.add(record(5, "g", 5));
                }),
                // A record that a reader has seen is missing.
                of("SI5", example -> example.truth.remove(4)),
                of("SI6", example -> {
                    example.truth.set(3, record(3, "d", 1));
                    example.read.clear();
                }),
                // A record is stored twice.
                of("SI8", example -> example.truth.add(record(5, "d", 5))),
                // A rejected record is stored.
                of("SI9", example -> example.truth.add(record(5, "f", 5))),
                of("SI9", example -> example.doubtful.resolved(false, 4)),
                of("SI14", example -> {
                    // An earlier owner's record is stored after those of a later owner.
                    Append late = example.history.append(List.of("late"), 100, null, 0);
                    late.sent();
                    late.acknowledged(110, 5, 0);
                    example.truth.add(record(5, "late", 5));
                }),
                of("SI18", example -> {
                    // A record was acknowledged before the records that precede it were submitted.
                    Append late = example.history.append(List.of("early"), 1, null, 0);
                    late.sent();
                    late.acknowledged(5, 5, 1);
                    example.truth.add(record(5, "early", 5));
                }),
                of("SI26", example -> {
                    example.history.head(3);
                    example.history.head(2);
                }),
                of("SI1", example -> example.history.reading(0).gaps(List.of(new Gap(0, 2, Gap.Reason.LOST)))));
    }
}
