package io.daybook.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ComparisonSeriesTest {
    private int runs;

    @Test
    void repeatsARoundInWhichTheDiskChanged() throws IOException {
        Iterator<Double> speeds = List.of(9e8, 9e8, 3e8, 3e8, 3e8, 4e8).iterator();

        assertThat(run(new ComparisonSeries(1, speeds::next, null))).containsExactly(3, 4);
    }

    @Test
    void usesButDoesNotSaveTheLastAttemptOnAnUnstableDisk(@TempDir Path directory) throws IOException {
        SavedRounds saved = new SavedRounds(directory.resolve("rounds"), "same");

        assertThat(run(new ComparisonSeries(1, () -> runs % 2 == 0 ? 1e8 : 9e8, saved)))
                .hasSize(2);
        assertThat(runs).isEqualTo(2 * ComparisonSeries.ATTEMPTS_MAX);
        assertThat(saved.round(1)).isEmpty();
    }

    @Test
    void continuesAfterTheLastCompleteRound(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("rounds");
        ComparisonSeries.DiskProbe failing = () -> {
            if (runs == 3) {
                throw new IOException("interrupted");
            }
            return 1e8;
        };
        assertThatThrownBy(() -> run(new ComparisonSeries(2, failing, new SavedRounds(file, "same"))))
                .hasMessage("interrupted");

        assertThat(run(new ComparisonSeries(2, null, new SavedRounds(file, "same"))))
                .containsExactly(1, 2, 4, 5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"comparison\":\"other\"}", "notes", "[1]", "{\"a\":[\"b\"]}", "{\"comparison\":"})
    void neitherUsesNorReplacesAnotherFile(String content, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("rounds"), content);

        assertThatThrownBy(() -> new SavedRounds(file, "same")).hasMessageContaining("choose another file");
        assertThat(file).hasContent(content);
    }

    @Test
    void rejectsAFileInAMissingDirectory(@TempDir Path directory) {
        Path file = directory.resolve("missing/rounds");

        assertThatThrownBy(() -> new SavedRounds(file, "same")).hasMessageContaining(file + " does not exist");
    }

    /** Returns the numbers of the runs whose results count. */
    private List<Object> run(ComparisonSeries series) throws IOException {
        ComparisonSeries.SystemRun system = rep -> Map.of("run", ++runs);
        List<Object> counted = new ArrayList<>();
        series.run(
                new TreeMap<>(Map.of("daybook", system, "peer", system)),
                round -> round.values().forEach(figures -> counted.add(figures.get("run"))));
        return counted;
    }
}
