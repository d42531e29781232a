package io.daybook.base.exec;

import io.daybook.base.Internal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces concurrent requests for the same key, as {@link SharedRequest} does for a single request. At most one
 * request per key is in flight, and the results for a key are delivered in the order of the calls.
 *
 * <p>Thread safety: confined to the loop.
 *
 * @hidden
 */
@Internal
public final class SharedRequests<K, T extends @Nullable Object> {
    private final Function<K, Promise<T>> request;
    private final Loop loop;

    /** For each key with a request in flight, the callers that wait for the next request. */
    private final Map<K, List<Promise<T>>> waiting = new LinkedHashMap<>();

    /** @param request must do its own retries: its failure also fails the callers that wait for the next request */
    public SharedRequests(Function<K, Promise<T>> request, Loop loop) {
        this.request = request;
        this.loop = loop;
    }

    /** Completes with the result of a request that starts during or after this call. */
    public Promise<T> next(K key) {
        Promise<T> result = loop.promise();
        List<Promise<T>> next = waiting.get(key);
        if (next == null) {
            start(key, List.of(result));
        } else {
            next.add(result);
        }
        return result;
    }

    private void start(K key, List<Promise<T>> callers) {
        List<Promise<T>> next = new ArrayList<>();
        waiting.put(key, next);
        Async.on(loop, () -> request.apply(key))
                .onComplete(
                        value -> {
                            callers.forEach(caller -> caller.complete(value));
                            if (next.isEmpty()) {
                                waiting.remove(key);
                            } else {
                                start(key, next);
                            }
                        },
                        failure -> {
                            waiting.remove(key);
                            callers.forEach(caller -> caller.completeExceptionally(failure));
                            next.forEach(caller -> caller.completeExceptionally(failure));
                        });
    }
}
