package io.daybook.benchmarks.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.Clock;
import io.daybook.benchmarks.load.VerificationException;
import org.junit.jupiter.api.Test;

final class CheckedLogTest {
    private long nowNanos;
    private final CheckedLog log = new CheckedLog("orders", true, new Clock() {
        @Override
        public long nanos() {
            return nowNanos;
        }

        @Override
        public long millis() {
            return nowNanos / 1_000_000;
        }
    });

    @Test
    void rejectsARepeatedSkippedOrDisplacedRecord() {
        log.onDelivered(0, log.record(0));

        assertThatThrownBy(() -> log.onDelivered(0, log.record(0))).isInstanceOf(VerificationException.class);
        assertThatThrownBy(() -> log.onDelivered(2, log.record(2))).isInstanceOf(VerificationException.class);
        assertThatThrownBy(() -> log.onDelivered(1, log.record(0))).isInstanceOf(VerificationException.class);
    }

    @Test
    void rejectsALostRecordOrCommit() {
        log.nextToSend();
        log.onAcknowledged();
        log.onCommitted(1);

        assertThatThrownBy(() -> log.checkStored(0)).isInstanceOf(VerificationException.class);
        assertThatThrownBy(() -> log.checkCommitted(0)).isInstanceOf(VerificationException.class);
    }

    @Test
    void measuresAPauseFromTheLastProgressBeforeTheFault() {
        nowNanos = 100;
        log.onCommitted(1);
        nowNanos = 102;
        log.resetMeasurements();
        nowNanos = 105;
        log.onCommitted(1);
        assertThat(log.commits.longestNanos()).isEqualTo(5);

        nowNanos = 109;
        log.onCommitted(2);
        nowNanos = 110;
        assertThat(log.commits.longestNanos()).isEqualTo(9);
    }
}
