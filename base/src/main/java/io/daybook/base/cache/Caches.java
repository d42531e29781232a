package io.daybook.base.cache;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.daybook.base.time.Clock;

/**
 * Creates Caffeine caches that start no threads and do not read the system clock, so that they also run in the
 * simulator.
 *
 * <p>Caffeine chooses eviction victims partly at random. A simulation is therefore reproducible only while its caches
 * stay below their size limit. Do not add a scheduler or weak references.
 */
public final class Caches {
    private Caches() {}

    /** Returns a builder for a cache without expiry. Eviction runs on the calling thread. */
    public static Caffeine<Object, Object> builder() {
        return Caffeine.newBuilder().executor(Runnable::run);
    }

    /** Returns a builder for a cache whose entries expire according to {@code clock}. */
    public static Caffeine<Object, Object> builder(Clock clock) {
        return builder().ticker(clock::nanos);
    }
}
