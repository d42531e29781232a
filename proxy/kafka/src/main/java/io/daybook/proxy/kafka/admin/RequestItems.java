package io.daybook.proxy.kafka.admin;

import io.daybook.base.exec.Futures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.errors.InvalidRequestException;

/** Serves the topics or resources of one request, each of which succeeds or fails independently. */
final class RequestItems {
    /** Keeps a request with many topics from flooding the metadata store. */
    private static final int PARALLELISM = 8;

    private RequestItems() {}

    /**
     * Serves all items, and completes with their results in the same order.
     *
     * @param serve may throw
     * @param failed returns the result of an item that has failed
     */
    static <T, R> CompletableFuture<List<R>> serve(
            Collection<T> items, Function<T, CompletableFuture<R>> serve, BiFunction<T, Throwable, R> failed) {
        List<CompletableFuture<R>> results = new ArrayList<>();
        for (T item : items) {
            CompletableFuture<?> turn = results.size() < PARALLELISM
                    ? CompletableFuture.completedFuture(null)
                    : results.get(results.size() - PARALLELISM);
            results.add(
                    turn.thenCompose(ready -> serve.apply(item)).exceptionally(failure -> failed.apply(item, failure)));
        }
        return Futures.all(results);
    }

    /** Serves items as {@link #serve} does, except that items with the same key get a single result: a failure. */
    static <T, R> CompletableFuture<List<R>> serveDistinct(
            Collection<T> items,
            Function<T, Object> key,
            Function<T, CompletableFuture<R>> serve,
            BiFunction<T, Throwable, R> failed) {
        Map<Object, T> distinct = new LinkedHashMap<>();
        Set<Object> repeated = new HashSet<>();
        for (T item : items) {
            if (distinct.putIfAbsent(key.apply(item), item) != null) {
                repeated.add(key.apply(item));
            }
        }
        return serve(
                distinct.values(),
                item -> {
                    if (repeated.contains(key.apply(item))) {
                        throw new InvalidRequestException("the request names this topic more than once; name it once");
                    }
                    return serve.apply(item);
                },
                failed);
    }
}
