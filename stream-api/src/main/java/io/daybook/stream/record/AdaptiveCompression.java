package io.daybook.stream.record;

import io.daybook.stream.Codec;

/**
 * Decides whether to try to compress the next batch. Every batch is tried while compression saves space. After failed
 * attempts it backs off exponentially, down to one batch in 64, so that a stream of compressed or encrypted data does
 * not waste CPU time.
 *
 * <p>Thread safety: confined to the writer's loop.
 */
public final class AdaptiveCompression {
    private static final int SKIP_MAX = 63;

    private final Codec codec;
    // The number of batches to skip after the last failed attempt.
    private int backoffBatches;
    // The number of batches that remain to be skipped before the next attempt.
    private int remainingSkips;

    public AdaptiveCompression(Codec codec) {
        this.codec = codec;
    }

    /** Returns the codec to try on the next batch, or NONE to skip the attempt. */
    public Codec next() {
        if (remainingSkips > 0) {
            remainingSkips--;
            return Codec.NONE;
        }
        return codec;
    }

    /** Records whether an attempt made its batch smaller. */
    public void onAttempt(boolean shrank) {
        backoffBatches = shrank ? 0 : Math.min(SKIP_MAX, 2 * backoffBatches + 1);
        remainingSkips = backoffBatches;
    }
}
