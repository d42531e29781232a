package io.daybook.proxy.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LastHourTest {
    @Test
    void keepsOnlyTheLastHourEvenIfTheClockOverflows() {
        LastHour<Integer> history = new LastHour<>();
        long start = Long.MAX_VALUE - TimeUnit.MINUTES.toNanos(100);

        for (int minute = 0; minute <= 120; minute += 20) {
            history.add(start + TimeUnit.MINUTES.toNanos(minute), minute);
        }

        assertThat(history.samples()).containsExactly(60, 80, 100, 120);
    }
}
