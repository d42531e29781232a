package io.daybook.proxy.console;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.AcceptedLosses;
import io.daybook.stream.Gap;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class AppendRateTest {
    private final AppendRate rate = new AppendRate(Duration.ofSeconds(5));

    @Test
    void reportsNoRateBeforeTheFirstWindowEnds() {
        rate.observe(0, 1000);
        rate.observe(SECONDS.toNanos(4), 1400);
        assertThat(rate.perSecond()).isNull();

        rate.observe(SECONDS.toNanos(10), 1500);
        assertThat(rate.perSecond()).isEqualTo(50);
    }

    @Test
    void reportsZeroIfTheTailMovesBackwards() {
        rate.observe(0, 1000);
        rate.observe(SECONDS.toNanos(10), 10);
        assertThat(rate.perSecond()).isZero();

        rate.observe(SECONDS.toNanos(20), 30);
        assertThat(rate.perSecond()).isEqualTo(2);
    }

    @Test
    void doesNotCountAnAcceptedLoss() {
        rate.observe(0, 1000);
        rate.observe(SECONDS.toNanos(10), 9020, new AcceptedLosses(List.of(new Gap(1010, 9010, Gap.Reason.LOST))));
        assertThat(rate.perSecond()).isEqualTo(2);
    }
}
