package io.daybook.namespace.summary;

import io.daybook.base.Internal;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Implemented by the stream handles of a direct client, so that monitoring sends no requests to the archive.
 *
 * @hidden
 */
@Internal
public interface EvictedTimes {
    /**
     * Estimates the timestamp of a record from the first and last one of its segment. Empty unless that segment is
     * evicted.
     */
    CompletableFuture<OptionalLong> estimateTimestamp(long offset);
}
