package io.daybook.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.benchmarks.load.LoadPlan;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class DataDiskTest {
    private static long needed(int window, double rate, double bandwidth, boolean halfRate) {
        LoadPlan plan = new LoadPlan(1000, window, rate, 1, 1000, Duration.ofSeconds(30), Duration.ofSeconds(10));
        return DataDisk.spaceNeeded(plan, 3, bandwidth, halfRate) - DataDisk.RESERVE_BYTES;
    }

    @Test
    void expectsAClosedLoopToWriteAtTheDisksBandwidth() {
        assertThat(needed(1000, 0, 4e8, false)).isEqualTo(16_000_000_000L);
        assertThat(needed(1000, 0, 4e8, true)).isEqualTo(24_000_000_000L);
        assertThat(needed(1000, 0, 5e9, false)).isEqualTo(40_000_000_000L);
    }

    @Test
    void expectsLessOfALightLoad() {
        assertThat(needed(1000, 500, 4e8, false)).isEqualTo(120_000_000L);
        assertThat(needed(1, 0, 4e8, false)).isEqualTo(4_800_000_000L);
    }
}
