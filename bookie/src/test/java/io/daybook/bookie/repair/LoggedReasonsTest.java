package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LoggedReasonsTest {
    private final LoggedReasons reasons = new LoggedReasons();

    @Test
    void logsRepeatedReasonOnce() {
        assertThat(reasons.isNew("no bookie can take the copies")).isTrue();
        assertThat(reasons.isNew("no bookie can take the copies")).isFalse();
        assertThat(reasons.isNew("entry 5 cannot be read")).isTrue();

        reasons.clear();
        assertThat(reasons.isNew("no bookie can take the copies")).isTrue();
    }

    @Test
    void logsNewReasonWhenSetIsFull() {
        for (int i = 0; i < 10 * LoggedReasons.MAX; i++) {
            assertThat(reasons.isNew("entry %d cannot be read".formatted(i))).isTrue();
        }
    }
}
