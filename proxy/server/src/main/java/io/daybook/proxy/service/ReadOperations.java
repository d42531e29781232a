package io.daybook.proxy.service;

import io.daybook.proxy.access.Ticket;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.StreamRequests;
import io.daybook.stream.LogStream;
import io.daybook.stream.PositionToken;
import io.daybook.stream.StartPosition;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * The operations that read records. Any proxy serves them from the bookies. See {@link StreamService} for what all
 * operations have in common.
 */
public final class ReadOperations {
    private final StreamRequests requests;
    private final ProxyComponents serving;
    private final Dispatcher dispatcher;

    ReadOperations(ProxyComponents serving, Dispatcher dispatcher) {
        this.requests = serving.streams();
        this.serving = serving;
        this.dispatcher = dispatcher;
    }

    /**
     * Reads one page. The adapter should use {@link ServiceLimits#readTimeout} as the request timeout. Fails with
     * Throttled if the proxy has no memory for the page.
     *
     * @param memory accounts for the page until the adapter closes its reservation
     */
    public CompletableFuture<Page> read(Caller caller, StreamRef stream, PageQuery query, ResponseMemory memory) {
        return dispatcher.run(caller, Action.READ, stream, cleanup -> {
            ServiceLimits.checkWait(query.maxWait());
            return open(stream).thenCompose(found -> new PageReader(found, query, memory, serving, cleanup).read());
        });
    }

    /**
     * Issues a ticket with which the caller can read the stream of this name, whether it exists yet or not. The result
     * is empty if authentication is off.
     */
    public CompletableFuture<Optional<Ticket>> ticket(Caller caller, String stream) {
        return dispatcher.run(
                caller, Action.READ, stream, cleanup -> CompletableFuture.completedFuture(caller.ticket(stream)));
    }

    /**
     * Opens a reader that follows a stream. The adapter closes it.
     *
     * @param memory holds the memory of each page; the adapter releases it when the page is written
     */
    public CompletableFuture<LiveReader> follow(
            Caller caller, StreamRef stream, FollowQuery query, ResponseMemory memory) {
        return dispatcher.run(caller, Action.READ, stream, cleanup -> {
            int limit = ServiceLimits.records(query.limit());
            return open(stream)
                    .thenCompose(found -> end(found, query)
                            .thenCompose(until -> serving.tails()
                                    .open(found, query.from(), query.options(), memory)
                                    .thenApply(reader -> {
                                        cleanup.add(reader);
                                        return new LiveReader(found, reader, limit, query.bytesMax(), until);
                                    })));
        });
    }

    private static CompletableFuture<Long> end(LogStream stream, FollowQuery query) {
        long until = query.until().orElse(Long.MAX_VALUE);
        return query.toTail()
                ? stream.tail().thenApply(tail -> Math.min(tail, until))
                : CompletableFuture.completedFuture(until);
    }

    /** Resolves a position to its current offset, and returns the result as a position token. */
    public CompletableFuture<PositionToken> resolve(Caller caller, StreamRef stream, StartPosition position) {
        return dispatcher.run(
                caller,
                Action.READ,
                stream,
                cleanup -> open(stream)
                        .thenCompose(found -> found.openReader(position))
                        .thenApply(reader -> {
                            try (reader) {
                                return reader.position();
                            }
                        }));
    }

    /**
     * Returns the tail of a stream as read from the bookies. This does not involve the owner, but can lag a few
     * milliseconds behind {@link WriteOperations#tail}.
     */
    public CompletableFuture<TailInfo> committedTail(Caller caller, StreamRef stream) {
        return dispatcher.run(caller, Action.TAIL, stream, cleanup -> committedTail(open(stream)));
    }

    static CompletableFuture<TailInfo> committedTail(CompletableFuture<LogStream> stream) {
        return stream.thenCompose(LogStream::describe)
                .thenApply(info -> new TailInfo(info.tail(), OptionalLong.of(info.head()), info.sealed()));
    }

    private CompletableFuture<LogStream> open(StreamRef stream) {
        return requests.open(stream.name(), stream.idOrZero());
    }
}
