package io.daybook.proxy.owned;

import io.daybook.namespace.Namespace;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Decides which stream a request means, for all protocols, and serves the requests that need no owner.
 *
 * <p>A request has a name and may have an id. Without an id (0), it means the stream that has the name when the request
 * arrives. With an id, it means that stream only, and fails with NotFound or Deleted unless the stream has that name:
 * access rules are checked against the name. For {@code nameVersion}, see {@link Namespace#stream}.
 *
 * <p>Thread safety: safe from any thread.
 */
public final class StreamRequests {
    private final Namespace namespace;

    public StreamRequests(Namespace namespace) {
        this.namespace = namespace;
    }

    /** Finds the stream that a request means. */
    public CompletableFuture<LogStream> open(String name, long id) {
        return namespace.open(name).thenApply(found -> {
            if (id != 0 && id != found.id().value()) {
                throw replaced(name);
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

    /** Renames a stream. A request with an id succeeds also if the stream is called {@code next} already. */
    public CompletableFuture<Void> rename(String name, long id, String next, OptionalLong nameVersion) {
        return id == 0
                ? open(name, id, nameVersion).thenCompose(stream -> stream.rename(next))
                : namespace.stream(name, new StreamId(id), nameVersion).rename(next);
    }

    /** Replaces the configuration {@code before}. Fails with Invalid if the stream has neither configuration. */
    public CompletableFuture<StreamInfo> configure(
            String name, long id, StreamConfig before, StreamConfig after, OptionalLong nameVersion) {
        return open(name, id, nameVersion)
                .thenCompose(stream -> stream.configure(current -> {
                    if (!current.equals(before) && !current.equals(after)) {
                        throw new StreamException.Invalid(
                                "another request has changed the configuration of stream %s; read it again and retry"
                                        .formatted(name));
                    }
                    return after;
                }));
    }

    /** Deletes a cursor, and completes with whether it existed. */
    public CompletableFuture<Boolean> deleteCursor(String name, long id, String cursor, OptionalLong nameVersion) {
        return open(name, id, nameVersion).thenCompose(stream -> stream.deleteCursor(cursor));
    }

    /** Truncates a stream for a client that does not send its time. */
    public CompletableFuture<StreamInfo> truncate(
            String name, long id, StartPosition before, boolean fixedPositionOnly) {
        return truncate(name, id, before, fixedPositionOnly, OptionalLong.empty());
    }

    /**
     * Truncates a stream.
     *
     * @param fixedPositionOnly whether to answer a position that can move with ConditionFailed and its current offset.
     *     A late duplicate of a request with such a position would delete records that were appended in the meantime.
     * @param clientMillis the time on the client's clock, which must not be ahead if {@code before} is a time
     */
    public CompletableFuture<StreamInfo> truncate(
            String name, long id, StartPosition before, boolean fixedPositionOnly, OptionalLong clientMillis) {
        return open(name, id).thenCompose(stream -> switch (before.kind()) {
            case HEAD, OFFSET, TOKEN -> stream.truncate(before);
            case TIME ->
                stream.truncationOffset(before.value(), clientMillis)
                        .thenCompose(offset -> fixedPositionOnly
                                ? resolvedTo(offset, name)
                                : stream.truncate(StartPosition.offset(offset)));
            case TAIL, LAST, TXID, CURSOR ->
                !fixedPositionOnly
                        ? stream.truncate(before)
                        : stream.openReader(before, ReaderOptions.skipping(Gap.Reason.TRUNCATED))
                                .thenCompose(reader -> {
                                    long offset = reader.offset();
                                    reader.close();
                                    return resolvedTo(offset, name);
                                });
        });
    }

    private static CompletableFuture<StreamInfo> resolvedTo(long offset, String name) {
        return CompletableFuture.failedFuture(new StreamException.ConditionFailed(
                offset,
                "the position is offset %d of stream %s; send the request again with that offset"
                        .formatted(offset, name)));
    }

    private CompletableFuture<LogStream> open(String name, long id, OptionalLong nameVersion) {
        return open(name, id).thenApply(found -> namespace.stream(name, found.id(), nameVersion));
    }

    /** Returns the failure of a request whose name now refers to another stream. */
    static StreamException replaced(String name) {
        return new StreamException.Deleted(
                Outcome.NOT_APPLIED,
                "the stream that was called %s is gone, and another one has its name".formatted(name));
    }
}
