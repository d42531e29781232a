package io.daybook.bookie.disk;

/**
 * Paces a background write by splitting it into small pieces that are spread over a target duration. A journal on the
 * same disk then never has to wait behind a large write.
 *
 * <p>Instances are immutable. The caller stops consulting the limiter when the write becomes urgent.
 */
public final class WriteRateLimiter {
    /** The maximum size of one write. Larger writes do not improve throughput. */
    public static final int PIECE_BYTES_MAX = 1 << 20;

    private static final int PIECE_BYTES_MIN = 64 << 10;
    // A piece is sized to hold the bytes that are due in this interval.
    private static final long PIECE_NANOS = 5_000_000;
    private static final long PAUSE_NANOS_MAX = 20_000_000;

    private final long startNanos;
    private final long nanos;
    private final long bytes;

    /**
     * Creates a limiter for one background write.
     *
     * @param now the start time on the loop's clock, in nanoseconds
     * @param nanos the target duration, or 0 to write at full speed
     * @param bytes the total number of bytes to write
     */
    public WriteRateLimiter(long now, long nanos, long bytes) {
        this.startNanos = now;
        this.nanos = nanos;
        this.bytes = Math.max(1, bytes);
    }

    /** Returns the number of bytes to write at a time, which is a power of two. */
    public int pieceBytes() {
        double due = (double) bytes * PIECE_NANOS / Math.max(1, nanos);
        return Integer.highestOneBit((int) Math.max(PIECE_BYTES_MIN, Math.min(PIECE_BYTES_MAX, due)));
    }

    /**
     * Returns how long to wait before the next piece, given that {@code written} bytes have been written by
     * {@code now}. The result is at most {@value #PAUSE_NANOS_MAX} ns, and 0 if the write is behind schedule.
     */
    public long pauseNanos(long now, long written) {
        long due = startNanos + (long) ((double) written / bytes * nanos);
        return Math.max(0, Math.min(PAUSE_NANOS_MAX, due - now));
    }
}
