package io.daybook.admin.cluster;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches one asynchronously loaded value for a fixed time. Concurrent callers share one load, and a failure is not
 * cached. Confined to its loop.
 */
final class CachedValue<T> {
    private final long ttlNanos;
    private final Loop loop;
    private final Supplier<Promise<T>> loader;

    private @Nullable Promise<T> value;
    private long loadedNanos;

    /**
     * @param ttl how long a value is reused, counted from the end of its load
     * @param loader starts a load, which must complete on {@code loop}
     */
    CachedValue(Duration ttl, Loop loop, Supplier<Promise<T>> loader) {
        this.ttlNanos = ttl.toNanos();
        this.loop = loop;
        this.loader = loader;
    }

    /** Returns the cached value, or loads it. Callers share the returned promise, so they must not complete it. */
    Promise<T> get() {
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
