package io.daybook.stream.writer;

import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Truncates the stream of a writer. */
public interface ConditionalTruncation {
    /**
     * Moves the head to {@code offset}, which is not beyond the tail.
     *
     * @param condition returns the failure that prevents the truncation of the given metadata, or null
     */
    CompletableFuture<?> truncate(long offset, Function<StreamMetadata, @Nullable StreamException> condition);
}
