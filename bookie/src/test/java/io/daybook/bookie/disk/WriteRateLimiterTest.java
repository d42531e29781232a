package io.daybook.bookie.disk;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class WriteRateLimiterTest {
    @Test
    void spreadsAWriteOverEqualPieces() {
        // This is 40 MiB/s, or 205 KiB in 5 ms.
        WriteRateLimiter rate = new WriteRateLimiter(1_000, 4_000_000_000L, 160 << 20);

        assertThat(rate.pieceBytes()).isEqualTo(128 << 10);
        assertThat(rate.pauseNanos(1_000, 128 << 10)).isEqualTo(3_125_000);
        assertThat(rate.pauseNanos(1_000 + 2_000_000_000L, 80 << 20)).isZero();
        assertThat(rate.pauseNanos(1_000 + 2_000_000_000L, 79 << 20)).isZero();
    }

    @Test
    void usesLargePiecesWithoutPausesForUrgentWrite() {
        WriteRateLimiter rate = new WriteRateLimiter(1_000, 0, 52 << 20);

        assertThat(rate.pieceBytes()).isEqualTo(WriteRateLimiter.PIECE_BYTES_MAX);
        assertThat(rate.pauseNanos(1_000, 51 << 20)).isZero();
    }

    @Test
    void finishesSmallWriteBeforeTargetDuration() {
        WriteRateLimiter rate = new WriteRateLimiter(1_000, 15_000_000_000L, 100_000);

        assertThat(rate.pieceBytes()).isEqualTo(64 << 10);
        assertThat(rate.pauseNanos(1_000, 64 << 10)).isEqualTo(20_000_000);
    }
}
