package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReadWaitTest {
    private static final long SECOND_NANOS = 1_000_000_000;

    private final ReadWait wait = new ReadWait(0, false);
    private long now;

    /** Starts a fetch, and returns its whole wait after letting it pass. */
    private long waitAfter(long pauseNanos) {
        now += pauseNanos;
        wait.start(now, pauseNanos);
        long nanos = wait.remainingNanos(now);
        now += nanos;
        return nanos;
    }

    @Test
    void waitsAsLongAsTheConsumerHasPausedWithinLimits() {
        assertThat(waitAfter(0)).isEqualTo(ReadWait.MAX_NANOS);
        assertThat(waitAfter(0)).isEqualTo(ReadWait.MIN_NANOS);
        assertThat(waitAfter(SECOND_NANOS)).isEqualTo(SECOND_NANOS);
        assertThat(waitAfter(90 * SECOND_NANOS)).isEqualTo(ReadWait.MAX_NANOS);
    }

    @Test
    void waitsOnlyOnceForAStuckRead() {
        waitAfter(0);
        wait.onIncomplete(now, true);
        assertThat(waitAfter(90 * SECOND_NANOS)).isZero();
        wait.onReadEnded();
        assertThat(waitAfter(SECOND_NANOS)).isEqualTo(SECOND_NANOS);
    }

    @Test
    void doesNotLetASlowPartitionDelayAFastConsumer() {
        waitAfter(0);
        wait.onIncomplete(now, true);
        wait.onReadEnded();
        assertThat(waitAfter(0)).isZero();
        now += ReadWait.PROBATION_NANOS;
        assertThat(waitAfter(0)).isEqualTo(ReadWait.MIN_NANOS);
    }
}
