package io.daybook.stream.writer;

import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.Ownership;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the streams that this process owns or is acquiring, so that two concurrent {@code openWriter} calls in one
 * process do not take a stream from each other. Thread-safe.
 */
final class Claims {
    private final Ownership ownership;
    private final AtomicLong lastMillis = new AtomicLong();
    private final ConcurrentHashMap<StreamOwner, CompletableFuture<?>> callers = new ConcurrentHashMap<>();

    Claims(Ownership ownership) {
        this.ownership = ownership;
    }

    /**
     * Registers a claim, and returns the owner to store in the stream's metadata. Each claim gets a unique timestamp.
     * After a lost response, only this timestamp distinguishes two claims of the same process.
     *
     * @param caller the future of the {@code openWriter} call, which fails if the caller cancels it
     */
    StreamOwner begin(long nowMillis, CompletableFuture<?> caller) {
        long since = lastMillis.updateAndGet(last -> Math.max(last + 1, nowMillis));
        StreamOwner self = new StreamOwner(ownership.instanceId(), ownership.address(), since);
        callers.put(self, caller);
        return self;
    }

    /** Returns whether {@code owner} is a claim of this process whose caller has not given up. */
    boolean isActive(StreamOwner owner) {
        CompletableFuture<?> caller = callers.get(owner);
        return caller != null && !caller.isCompletedExceptionally();
    }

    /** Removes a claim that has failed, or whose writer has stopped. */
    void end(StreamOwner owner) {
        callers.remove(owner);
    }
}
