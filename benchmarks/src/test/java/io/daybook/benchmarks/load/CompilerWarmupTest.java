package io.daybook.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.Clock;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CompilerWarmupTest {
    private final List<Long> pauses = new ArrayList<>();
    private int bursts;

    @Test
    void continuesUntilTheCompilersHaveBeenQuietForAWhile() {
        assertThat(warmUp(30, Duration.ZERO).toSeconds()).isEqualTo(30 + CompilerWarmup.QUIET_BURSTS);
    }

    @Test
    void lastsAtLeastForTheMinimum() {
        assertThat(warmUp(0, Duration.ofSeconds(50))).hasSeconds(50);
    }

    @Test
    void endsIfTheCompilersNeverBecomeQuiet() {
        assertThat(warmUp(Integer.MAX_VALUE, Duration.ZERO)).isEqualTo(CompilerWarmup.LONGEST);
    }

    @Test
    void pausesAfterEachBurstForTheBytesThatItHasWritten() {
        warmUp(0, Duration.ZERO);

        assertThat(pauses).hasSize(bursts).containsOnly(Duration.ofSeconds(3).toNanos());
    }

    private Duration warmUp(int busyBursts, Duration minimum) {
        Clock stopped = new SimWorld(1).node("client").clock();
        return new CompilerWarmup(
                        () -> new Usage(
                                0,
                                new ProcessStats(2.0 * bursts, 0, Math.min(bursts, busyBursts), 0, 0, 0),
                                new ProcessStats(100.0 * bursts, 0, 0, 0, 0, 0)),
                        stopped,
                        pauses::add)
                .run(minimum, time -> {
                    bursts++;
                    return 3 * CompilerWarmup.BYTES_PER_SECOND;
                });
    }
}
