package io.daybook.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ComparisonRunnerTest {
    @Test
    void parsesOnlyTheTopLevelFiguresOfAClient() throws Exception {
        assertThat(
                        ComparisonRunner.figures(
                                "{\"entries\":7,\"P50us\":1.5,\"case\":\"x\",\"environment\":{\"a\":1},\"keep\":true,\"timeline\":[3,4]}"))
                .containsEntry("entries", 7)
                .containsEntry("P50us", 1.5)
                .containsEntry("case", "x")
                .containsEntry("timeline", List.of(3, 4))
                .hasSize(4);
    }
}
