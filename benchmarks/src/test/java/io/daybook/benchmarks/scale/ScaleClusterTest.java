package io.daybook.benchmarks.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ScaleClusterTest {
    @Test
    void readsFiguresOfMetricsSrvrAndClassHistograms() throws IOException {
        String metrics = "# HELP owned 1\nowned_max 9.0\nowned{role=\"a b\"} 1.2E7\nwatches 5.0\n";

        assertThat(ScaleCluster.figure(metrics, "owned")).isEqualTo(12_000_000);
        assertThat(ScaleCluster.figure(metrics, "watches")).isEqualTo(5);
        assertThat(ScaleCluster.figure("Received: 42\nSent: 41\n", "Received:")).isEqualTo(42);
        assertThat(ScaleCluster.figure("   1:  5  80  [B\nTotal     700     31000\n", "Total"))
                .isEqualTo(31_000);
    }

    @Test
    void aMissingFigureIsAnErrorAndNotZero() {
        assertThatThrownBy(() -> ScaleCluster.figure("owned_max 9.0\n", "owned"))
                .hasMessageContaining("'owned'");
    }
}
