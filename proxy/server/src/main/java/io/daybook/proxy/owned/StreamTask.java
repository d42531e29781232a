package io.daybook.proxy.owned;

import io.daybook.base.exec.Promise;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.stream.StreamWriter;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A request that needs the writer of a stream.
 *
 * @param target the stream that the request addresses
 * @param bytes how much memory the request holds while it waits
 * @param mayRetry whether to retry once if ownership turns out to have ended before the request had any effect
 * @param operation the call to make on the writer
 * @param response the caller's future
 */
record StreamTask<T>(
        Target target,
        long bytes,
        boolean mayRetry,
        Function<StreamWriter, CompletableFuture<T>> operation,
        Promise<T> response) {

    StreamTask<T> withoutRetry() {
        return new StreamTask<>(target, bytes, false, operation, response);
    }
}
