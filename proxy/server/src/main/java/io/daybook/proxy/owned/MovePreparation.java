package io.daybook.proxy.owned;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Work that must end before a proxy gives up streams voluntarily. The proxy serves the streams meanwhile. */
public interface MovePreparation {
    /**
     * Starts the work. Called on any thread.
     *
     * @param stream the name of the stream that will move, or null for all streams
     * @param moved completes when the move has ended, whatever its outcome
     * @return a future that completes normally within a limited time
     */
    CompletableFuture<Void> prepare(@Nullable String stream, CompletableFuture<?> moved);
}
