package io.daybook.proxy.owned;

import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.StreamDirectory;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Resolves the stream that a request addresses, for all protocols, and serves the requests that need no owner.
 *
 * <p>A request has a stream name and may have an id. If the id is 0, the request addresses the stream that has the name
 * when the request arrives. Otherwise it addresses only the stream with that id. That stream must still have the name
 * in the request, because access rules are checked against the name; if not, the request fails with NotFound or
 * Deleted. For {@code nameVersion}, see {@link Namespace#stream}.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public final class StreamRequests {
    private final Namespace namespace;

    public StreamRequests(Namespace namespace) {
        this.namespace = namespace;
    }

    /** Finds the stream that a request addresses. */
    public CompletableFuture<LogStream> open(String name, long id) {
        return namespace.open(name).thenApply(found -> {
            if (id != 0 && id != found.id().value()) {
                throw StreamDirectory.replaced(name);
            }
            return found;
        });
    }

    /** Deletes a stream. A request with an id can be repeated until the stream has been purged. */
    public CompletableFuture<StreamInfo> delete(String name, long id) {
        return id == 0
                ? namespace.delete(name)
                : namespace.stream(name, new StreamId(id), OptionalLong.empty()).delete();
    }

    /** Renames a stream. A request with an id also succeeds if the stream already has the name {@code next}. */
    public CompletableFuture<Void> rename(String name, long id, String next, OptionalLong nameVersion) {
        return id == 0
                ? open(name, id, nameVersion).thenCompose(stream -> stream.rename(next))
                : namespace.stream(name, new StreamId(id), nameVersion).rename(next);
    }

    /** Deletes a cursor, and completes with whether it existed. */
    public CompletableFuture<Boolean> deleteCursor(String name, long id, String cursor, OptionalLong nameVersion) {
        return open(name, id, nameVersion).thenCompose(stream -> stream.deleteCursor(cursor));
    }

    /**
     * Truncates a stream.
     *
     * @param fixedPositionOnly whether to reject a position that can move, such as the tail, with ConditionFailed and
     *     its current offset. A late duplicate of such a request would delete records that were appended in the
     *     meantime.
     * @param clientMillis the time on the client's clock, which must not be ahead of the cluster if {@code before} is a
     *     time
     */
    public CompletableFuture<StreamInfo> truncate(
            String name, long id, StartPosition before, boolean fixedPositionOnly, OptionalLong clientMillis) {
        return open(name, id)
                .thenCompose(
                        stream -> (fixedPositionOnly && !isFixed(before)) || before.kind() == StartPosition.Kind.TIME
                                ? truncationOffset(stream, before, fixedPositionOnly, clientMillis)
                                        .thenCompose(offset -> stream.truncate(StartPosition.offset(offset)))
                                : stream.truncate(before));
    }

    /** Resolves the position of a truncation. For the parameters, see {@link #truncate}. */
    public static CompletableFuture<Long> truncationOffset(
            LogStream stream, StartPosition before, boolean fixedPositionOnly, OptionalLong clientMillis) {
        CompletableFuture<Long> offset = switch (before.kind()) {
            case OFFSET -> CompletableFuture.completedFuture(before.value());
            case TIME -> stream.truncationOffset(before.value(), clientMillis);
            case HEAD, TOKEN, TAIL, LAST, TXID, EXACT_TXID, EVENT_TIME, CURSOR ->
                stream.openReader(before, ReaderOptions.skipping(Gap.Reason.TRUNCATED, Gap.Reason.REMOVED))
                        .thenApply(reader -> {
                            try (reader) {
                                return reader.offset();
                            }
                        });
        };
        return fixedPositionOnly && !isFixed(before)
                ? offset.thenCompose(found -> resolvedTo(found, stream.name()))
                : offset;
    }

    private static boolean isFixed(StartPosition position) {
        return switch (position.kind()) {
            case HEAD, OFFSET, TOKEN -> true;
            case TIME, TAIL, LAST, TXID, EXACT_TXID, EVENT_TIME, CURSOR -> false;
        };
    }

    private static CompletableFuture<Long> resolvedTo(long offset, String name) {
        return CompletableFuture.failedFuture(new StreamException.ConditionFailed(
                offset,
                "the position is offset %d of stream %s; send the request again with that offset"
                        .formatted(offset, name)));
    }

    private CompletableFuture<LogStream> open(String name, long id, OptionalLong nameVersion) {
        return open(name, id).thenApply(found -> namespace.stream(name, found.id(), nameVersion));
    }
}
