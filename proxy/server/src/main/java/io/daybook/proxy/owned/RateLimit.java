package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import java.util.ArrayDeque;
import java.util.TreeMap;

/**
 * Delays the requests of one loop as its {@link TokenBuckets} require. Requests with the same key keep their order.
 *
 * <p>Thread safety: confined to the loop.
 */
final class RateLimit {
    private final TokenBuckets buckets;
    private final Loop loop;
    // The delayed requests by key. No queue is empty.
    private final TreeMap<String, ArrayDeque<Runnable>> waiting = new TreeMap<>();

    RateLimit(TokenBuckets buckets, Loop loop) {
        this.buckets = buckets;
        this.loop = loop;
    }

    /** Runs {@code step} now or after a delay. Returns false, and does nothing, if the delay would be too long. */
    boolean admit(String key, long bytes, Runnable step) {
        long wait = buckets.isUnlimited() ? 0 : buckets.reserve(key, bytes);
        if (wait == TokenBuckets.REJECTED) {
            return false;
        }
        if (wait == 0 && !waiting.containsKey(key)) {
            step.run();
            return true;
        }
        ArrayDeque<Runnable> queue = waiting.computeIfAbsent(key, first -> new ArrayDeque<>());
        queue.add(step);
        loop.schedule(wait, () -> {
            Runnable next = queue.remove();
            if (queue.isEmpty()) {
                waiting.remove(key);
            }
            next.run();
        });
        return true;
    }

    /** Refunds the bytes of an admitted request that another limit has rejected. */
    void refund(String key, long bytes) {
        buckets.refund(key, bytes);
    }
}
