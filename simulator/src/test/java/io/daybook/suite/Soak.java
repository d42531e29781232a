package io.daybook.suite;

import java.time.Duration;

/**
 * Gives the searches of the soak suite their seeds and their time.
 *
 * <p>{@code ./daybook test --suite soak} sets the properties {@code daybook.seed} and {@code daybook.soak.seconds}. Each
 * search takes a percentage of that duration; docs/internals/testing.md lists the shares. Without a duration, a search
 * tries one seed.
 */
public final class Soak {
    // Seconds since the epoch, with a million seeds for each.
    private static final long SEED =
            NumberProperty.asSeed("daybook.seed", System.currentTimeMillis() / 1000 * 1_000_000);

    private Soak() {}

    /** One run of a search. */
    @FunctionalInterface
    public interface Attempt {
        void run(long seed) throws Exception;
    }

    /** Returns the first seed of this run. */
    public static long seed() {
        return SEED;
    }

    /** Returns {@code percent} of the duration of this run. */
    public static Duration share(double percent) {
        return Duration.ofMillis(Math.round(NumberProperty.asLong("daybook.soak.seconds", 0) * 10 * percent));
    }

    /** Runs an attempt that takes its size from {@link #share} with the first seed, and prints that seed. */
    public static void once(String name, Attempt attempt) {
        repeat(name, 0, attempt);
    }

    /**
     * Tries consecutive seeds for {@code percent} of the duration, at least one, and prints their range.
     *
     * @throws AssertionError if an attempt fails; the message names its seed
     */
    public static void repeat(String name, double percent, Attempt attempt) {
        repeat(name, share(percent), attempt);
    }

    /** Tries consecutive seeds for {@code duration}, at least one, and prints their range. A failure names its seed. */
    public static void repeat(String name, Duration duration, Attempt attempt) {
        long start = System.nanoTime();
        long nanos = duration.toNanos();
        long seed = SEED;
        do {
            try {
                attempt.run(seed);
            } catch (Exception | AssertionError failure) {
                System.out.printf("Soak: %s failed with --seed %s%n", name, seed);
                throw new AssertionError(
                        "%s failed; repeat it with --seed %s: %s".formatted(name, seed, failure), failure);
            }
            seed++;
        } while (System.nanoTime() - start < nanos);
        System.out.printf(
                "Soak: %s passed the seeds %s to %s in %s s%n",
                name,
                SEED,
                seed - 1,
                Duration.ofNanos(System.nanoTime() - start).toSeconds());
    }
}
