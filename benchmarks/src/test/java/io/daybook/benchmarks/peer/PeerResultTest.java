package io.daybook.benchmarks.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class PeerResultTest {
    @Test
    void restoresAResultFromItsLines() {
        Map<String, Object> figures = Map.of(
                "entries",
                12L,
                "P50us",
                3.5,
                "MaxUs",
                1.2e7,
                "case",
                "a/b",
                "timeline",
                List.of(0L, 7L),
                "none",
                List.of());

        for (PeerResult result : List.of(new PeerResult(figures, null), new PeerResult(figures, "log 1: a=b"))) {
            assertThat(PeerResult.parse(result.lines())).isEqualTo(result);
        }
    }
}
