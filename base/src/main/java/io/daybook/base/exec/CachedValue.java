package io.daybook.base.exec;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches one asynchronously loaded value for a fixed time. Concurrent callers share one load, and a failure is not
 * cached. Confined to its loop.
 */
public final class CachedValue<T> {
    private final long ttlNanos;
    private final Loop loop;
    private final Supplier<Promise<T>> loader;

    private @Nullable Promise<T> value;
    private long loadedNanos;

    /**
     * Creates an empty cache.
     *
     * @param ttl how long a value is reused, counted from the end of its load
     * @param loader starts a load, which must complete on {@code loop}
     */
    public CachedValue(Duration ttl, Loop loop, Supplier<Promise<T>> loader) {
        this.ttlNanos = ttl.toNanos();
        this.loop = loop;
        this.loader = loader;
    }

    /** Returns the cached value, or loads it. Callers share the returned promise, so they must not complete it. */
    public Promise<T> get() {
        if (value == null
                || value.isCompletedExceptionally()
                || value.isDone() && loop.clock().nanos() - loadedNanos >= ttlNanos) {
            value = loader.get()
                    .whenComplete(
                            (loaded, failure) -> loadedNanos = loop.clock().nanos());
        }
        return value;
    }
}
