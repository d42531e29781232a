package io.daybook.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class TimelineTest {
    private static final long MILLIS = 1_000_000;

    private final Timeline timeline = new Timeline(7000 * MILLIS);

    @Test
    void reportsOnlyCompleteSeconds() {
        timeline.sample(7900 * MILLIS, 90);
        assertThat(timeline.perSecond()).isEmpty();

        timeline.sample(8000 * MILLIS, 100);
        timeline.sample(8500 * MILLIS, 400);
        assertThat(timeline.perSecond()).containsExactly(100L);
    }

    @Test
    void interpolatesBetweenSamples() {
        timeline.sample(7500 * MILLIS, 10);
        timeline.sample(9500 * MILLIS, 210);
        timeline.sample(11_000 * MILLIS, 210);

        assertThat(timeline.perSecond()).containsExactly(60L, 100L, 50L, 0L);
    }
}
