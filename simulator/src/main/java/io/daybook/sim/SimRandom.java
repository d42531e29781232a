package io.daybook.sim;

/**
 * A deterministic random number generator: SplitMix64 (Steele, Lea, Flood: "Fast splittable pseudorandom number
 * generators", 2014).
 */
public final class SimRandom {
    private static final long GAMMA = 0x9E3779B97F4A7C15L;

    private long state;

    public SimRandom(long seed) {
        this.state = seed;
    }

    /** Mixes the bits of {@code x}. The function is a bijection. */
    static long mix(long x) {
        long z = (x ^ (x >>> 30)) * 0xBF58476D1CE4E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
        return z ^ (z >>> 31);
    }

    /** Resets this generator to the given seed. */
    void reseed(long seed) {
        state = seed;
    }

    /** Derives an independent generator for {@code purpose}. Using it does not affect this generator's sequence. */
    public SimRandom split(String purpose) {
        return new SimRandom(mix(state ^ mix(purpose.hashCode() + GAMMA)));
    }

    public long nextLong() {
        state += GAMMA;
        return mix(state);
    }

    /** Returns a number from 0 to {@code bound - 1}. */
    public int below(int bound) {
        return (int) (((nextLong() >>> 32) * bound) >>> 32);
    }

    /** Returns a number from {@code min} to {@code max}, inclusive. */
    public long between(long min, long max) {
        return min + Long.remainderUnsigned(nextLong() >>> 1, max - min + 1);
    }

    /** Returns a log-uniformly distributed number from {@code min}, which must be at least 1, to {@code max}. */
    public long magnitude(long min, long max) {
        double log = Math.log(min) + (Math.log(max) - Math.log(min)) * unit();
        return Math.min(max, Math.max(min, Math.round(Math.exp(log))));
    }

    /** Returns true with a probability of {@code rate} per million. */
    public boolean chance(int rate) {
        return rate > 0 && below(1_000_000) < rate;
    }

    /** Returns true with a probability of 50%. */
    public boolean flip() {
        return nextLong() < 0;
    }

    private double unit() {
        return (nextLong() >>> 11) * 0x1.0p-53;
    }
}
