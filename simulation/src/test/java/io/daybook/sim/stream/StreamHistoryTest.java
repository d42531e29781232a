package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.sim.stream.StreamHistory.Append;
import io.daybook.sim.stream.StreamHistory.Reading;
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

/** The judge of streams accepts what can have happened, and names what cannot. */
class StreamHistoryTest {

    /** A history that may be spoilt: four appends, one of them of two records, and a reader of all five. */
    private static final class Told {
        private final StreamHistory history = new StreamHistory();
        private final List<ReadRecord> truth = new ArrayList<>();
        private final List<ReadRecord> read = new ArrayList<>();
        private final Append first = history.append(List.of("a"), 10, null, 0);
        private final Append pair = history.append(List.of("b", "c"), 20, "p", 0);
        private final Append next = history.append(List.of("d"), 40, "p", 1);
        private final Append doubtful = history.append(List.of("e"), 50, null, 0);
        private final Append refused = history.append(List.of("f"), 60, null, 0);

        Told() {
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
            Reading reading = history.reading(0);
            read.forEach(reading::record);
            history.check(truth);
        }
    }

    private static ReadRecord record(long offset, String text, long time) {
        return new ReadRecord(offset, time, time, LogRecord.of(text));
    }

    @Test
    void acceptsWhatCanHaveHappened() {
        assertThatCode(() -> new Told().check()).doesNotThrowAnyException();
        Told lost = new Told();
        lost.truth.remove(4); // nobody was promised the last one
        lost.read.remove(4);
        assertThatCode(lost::check).doesNotThrowAnyException();
        Told truncated = new Told();
        truncated.truth.remove(0);
        truncated.truth.remove(0); // in the middle of the pair
        truncated.read.clear();
        assertThatCode(truncated::check).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @MethodSource("impossible")
    void namesWhatCannot(String invariant, Consumer<Told> spoil) {
        assertThatThrownBy(() -> {
                    Told told = new Told();
                    spoil.accept(told);
                    told.check();
                })
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith(invariant + " is broken");
    }

    private static Arguments of(String invariant, Consumer<Told> spoil) {
        return Arguments.of(invariant, spoil);
    }

    static List<Arguments> impossible() {
        return List.of(
                of(
                        "SI1",
                        told -> { // an acknowledged record is missing at the end
                            told.truth.subList(3, 5).clear();
                            told.read.subList(3, 5).clear();
                        }),
                of(
                        "SI1",
                        told -> { // another record has its place
                            told.truth.set(0, record(0, "e", 0));
                            told.truth.remove(4);
                            told.read.clear();
                        }),
                of("SI2", told -> told.truth.add(record(5, "nobody's", 9))),
                of("SI2", told -> told.read.set(1, record(1, "c", 1))), // two readers disagree
                of("SI3", told -> told.read.remove(2)),
                of(
                        "SI3",
                        told -> { // a gap in the stream itself
                            told.truth.remove(4);
                            told.truth.add(record(5, "e", 5));
                            told.read.clear();
                        }),
                of("SI4", told -> {
                    Append torn = told.history.append(List.of("g", "h"), 70, null, 0);
                    torn.sent();
                    torn.failed(false);
                    told.truth.add(record(5, "g", 5));
                }),
                of("SI5", told -> told.truth.remove(4)), // somebody had read it
                of("SI6", told -> {
                    told.truth.set(3, record(3, "d", 1));
                    told.read.clear();
                }),
                of("SI8", told -> told.truth.add(record(5, "d", 5))), // twice
                of("SI9", told -> told.truth.add(record(5, "f", 5))), // refused, and in
                of("SI9", told -> told.doubtful.resolved(false, 4)),
                of(
                        "SI14",
                        told -> { // behind the others, by an owner before them
                            Append late = told.history.append(List.of("late"), 100, null, 0);
                            late.sent();
                            late.acknowledged(110, 5, 0);
                            told.truth.add(record(5, "late", 5));
                        }),
                of(
                        "SI18",
                        told -> { // acknowledged before all those in front of it were handed in
                            Append late = told.history.append(List.of("early"), 1, null, 0);
                            late.sent();
                            late.acknowledged(5, 5, 1);
                            told.truth.add(record(5, "early", 5));
                        }),
                of("SI26", told -> {
                    told.history.head(3);
                    told.history.head(2);
                }),
                of("SI1", told -> told.history.reading(0).gaps(List.of(new Gap(0, 2, Gap.Reason.LOST)))));
    }
}
