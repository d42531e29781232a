package io.daybook.stream.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.Codec;
import org.junit.jupiter.api.Test;

class AdaptiveCompressionTest {
    private final AdaptiveCompression compression = new AdaptiveCompression(Codec.LZ4);

    @Test
    void compressesEveryBatchWhileCompressionHelps() {
        assertThat(attempts(1_000, true)).isEqualTo(1_000);
    }

    @Test
    void backsOffWhileCompressionDoesNotHelp() {
        // 1, 3, 7, 15, 31 and 63 batches are skipped between these attempts.
        assertThat(attempts(127, false)).isEqualTo(7);
        // From then on, one batch in 64 is tried.
        assertThat(attempts(6_400, false)).isEqualTo(100);
    }

    @Test
    void endsBackoffAfterSuccessfulCompression() {
        attempts(1_000, false);

        // At least one of these 64 batches is compressed.
        attempts(64, true);

        assertThat(attempts(1_000, true)).isEqualTo(1_000);
    }

    @Test
    void neverCompressesWithoutCodec() {
        assertThat(new AdaptiveCompression(Codec.NONE).next()).isEqualTo(Codec.NONE);
    }

    private int attempts(int batches, boolean shrinks) {
        int attempts = 0;
        for (int i = 0; i < batches; i++) {
            if (compression.next() != Codec.NONE) {
                attempts++;
                compression.onAttempt(shrinks);
            }
        }
        return attempts;
    }
}
