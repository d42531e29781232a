package io.daybook.base.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class LastMinuteTest {
    private long now = 1;
    private final Clock clock = new Clock() {
        @Override
        public long nanos() {
            return now;
        }

        @Override
        public long millis() {
            return now / 1_000_000;
        }
    };
    private final Metrics metrics = new Metrics();
    private final Counter entries = metrics.counter("daybook.test.entries");
    private final Timer syncs = metrics.timer("daybook.test.sync.seconds");
    private final LastMinute recent = new LastMinute(metrics, clock);

    @Test
    void ignoresValuesOlderThanAMinute() {
        syncs.record(9_000_000_000L);
        entries.add(1_000_000);
        for (int i = 0; i < 12; i++) {
            // This covers two minutes.
            advanceSeconds(10);
            entries.add(50);
            syncs.record(1_000_000);
            recent.note();
        }

        assertThat(recent.perSecond(series(0))).isBetween(4.5, 5.5);
        assertThat(recent.durations(series(1)).count()).isBetween(5L, 7L);
        assertThat(recent.durations(series(1)).maxNanos()).isBetween(1_000_000L, 1_125_000L);
    }

    @Test
    void isEmptyBeforeAnyTimeHasPassed() {
        assertThat(recent.perSecond(series(0))).isZero();
        assertThat(recent.durations(series(1)).quantileNanos(0.99)).isZero();
    }

    @Test
    void reportsTheStartAndEndOfSlowCalls() {
        Gauge slow = metrics.gauge("daybook.test.slow");
        List<String> reported = new ArrayList<>();
        SlowCalls calls = new SlowCalls(slow, "syncs");

        for (int i = 0; i < 3; i++) {
            calls.took(TimeUnit.SECONDS.toNanos(2), now, () -> {
                reported.add("512 KiB");
                return "one of 512 KiB";
            });
            advanceSeconds(1);
        }
        calls.took(1_000, now, () -> "");
        long gaugeWhileSlow = slow.value();
        advanceSeconds(61);
        calls.took(1_000, now, () -> "");

        assertThat(reported).hasSize(1);
        assertThat(gaugeWhileSlow).isEqualTo(1);
        assertThat(slow.value()).isZero();
    }

    private void advanceSeconds(long seconds) {
        now += TimeUnit.SECONDS.toNanos(seconds);
    }

    /** Returns a series by its index in the list of series, sorted by name. */
    private Metrics.Series series(int index) {
        return metrics.series().get(index);
    }
}
