package io.daybook.base.seam;

import io.daybook.base.Internal;

/**
 * A source of random numbers. In a simulation, the numbers are derived from the seed. Thread-safe.
 *
 * @hidden
 */
@Internal
public interface Entropy {

    /** Returns 64 random bits. */
    long nextLong();

    /** Fills {@code into} with random bytes. */
    void nextBytes(byte[] into);

    /** Returns a random number from 0 (inclusive) to {@code bound} (exclusive), which must be positive. */
    default int nextInt(int bound) {
        return (int) Long.remainderUnsigned(nextLong() >>> 1, bound);
    }
}
