package io.daybook.proxy.service;

import io.daybook.base.exec.ConcurrencyLimit;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.MetadataCache.View;
import io.daybook.proxy.access.Ticket;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.metadata.ContestedName;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The operations that read records. Any proxy serves them from the bookies and its {@link MetadataCache}. See
 * {@link StreamService} for what all operations have in common.
 */
public final class ReadOperations {
    /** A read that takes longer is waiting for a disk or a bookie, and must not hold up the others. */
    private static final Duration REPLAY_HOLD_MAX = Duration.ofMillis(100);

    /** After this wait, only the memory budgets limit a read. */
    private static final Duration REPLAY_WAIT_MAX = Duration.ofSeconds(5);

    private final MetadataCache metadata;
    private final ProxyComponents serving;
    private final Dispatcher dispatcher;

    /**
     * Limits the concurrent reads of history to one per loop. More would not be served any faster, but would queue in
     * the loops and at the bookies, in front of the requests of all other clients.
     */
    private final ConcurrencyLimit replays;

    private final StartPositionCheck positionCheck;
    private final ReadGate gate;

    ReadOperations(ProxyComponents serving, Dispatcher dispatcher, StartPositionCheck positionCheck, ReadGate gate) {
        this.metadata = serving.namespace().cache();
        this.serving = serving;
        this.dispatcher = dispatcher;
        this.gate = gate;
        this.positionCheck = positionCheck;
        this.replays =
                new ConcurrencyLimit(Math.max(2, serving.loops().all().size()), REPLAY_HOLD_MAX, REPLAY_WAIT_MAX);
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
            return startAt(
                    stream,
                    query.from(),
                    view -> new PageReader(view.stream(), query, memory, serving, replays, cleanup).read(view));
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
            return startAt(
                    stream,
                    query.from(),
                    view -> serving.tails()
                            .open(view.stream(), query.from(), query.options(), memory)
                            .thenCompose(reader -> {
                                cleanup.add(reader);
                                return new LiveReader(
                                                view.stream(),
                                                () -> describeUncached(view.stream()),
                                                reader,
                                                memory,
                                                limit,
                                                query,
                                                view.tail())
                                        .afterSeek(query.from());
                            }));
        });
    }

    /**
     * Returns a handle that reads through this proxy's cache. The adapter must already have authorized the client and
     * found the stream's id, as it does for a Kafka partition.
     */
    public LogStream stream(StreamRef stream) {
        return metadata.stream(stream.name(), stream.id().orElseThrow());
    }

    /**
     * Describes a {@link #stream} for a client that knows only its name. Fails with Unavailable while a restore has not
     * confirmed that the name belongs to this stream.
     */
    public CompletableFuture<StreamInfo> describe(LogStream stream) {
        return metadata.describeConfirmed(stream.id());
    }

    /** Returns a follower of a {@link #stream} at an offset that is known to be valid. The adapter closes it. */
    public StreamReader follow(LogStream stream, long offset, ReaderOptions options, ResponseMemory memory) {
        return serving.tails().follow(stream, offset, options, memory);
    }

    /** Returns the current head and tail of the stream that {@code follower} reads. */
    public SharedTails.Progress progress(StreamReader follower) {
        return SharedTails.progress(follower);
    }

    /** Resolves a position to its current offset, and returns the result as a position token. */
    public CompletableFuture<PositionToken> resolve(Caller caller, StreamRef stream, StartPosition position) {
        return dispatcher.run(
                caller,
                Action.READ,
                stream,
                cleanup -> startAt(
                        stream,
                        position,
                        view -> view.openReader(position, ReaderOptions.skipping(Gap.Reason.REMOVED))
                                .thenApply(reader -> {
                                    try (reader) {
                                        return reader.position();
                                    }
                                })));
    }

    /**
     * Returns the tail of a stream as read from the bookies. This does not involve the owner, but can lag a few
     * milliseconds behind {@link WriteOperations#tail}.
     */
    public CompletableFuture<TailInfo> committedTail(Caller caller, StreamRef stream) {
        return dispatcher.run(
                caller,
                Action.TAIL,
                stream,
                cleanup -> gate.run(() -> committedTail(view(stream).thenApply(view -> {
                    if (stream.id().isEmpty()) {
                        view.checkNameConfirmed();
                    }
                    return view.stream();
                }))));
    }

    /** Returns a tail that includes every acknowledged append; see {@link LogStream#exactTail}. */
    public CompletableFuture<TailInfo> exactTail(Caller caller, StreamRef stream) {
        return dispatcher.runOn(
                caller,
                Action.TAIL,
                stream,
                found -> found.exactTail().thenApply(tail -> new TailInfo(tail, OptionalLong.empty(), false)));
    }

    static CompletableFuture<TailInfo> committedTail(CompletableFuture<LogStream> stream) {
        return stream.thenCompose(LogStream::describe)
                .thenApply(info -> new TailInfo(info.tail(), OptionalLong.of(info.head()), info.sealed()));
    }

    private <T> CompletableFuture<T> startAt(
            StreamRef stream, StartPosition from, Function<View, CompletableFuture<T>> read) {
        return gate.run(() -> view(stream).thenCompose(view -> {
            // Without a token, the position may be meant for a stream that had this name before a restore.
            if (ContestedName.needsConfirmation(from)) {
                view.checkNameConfirmed();
            }
            return positionCheck.run(view, from, read);
        }));
    }

    private CompletableFuture<StreamInfo> describeUncached(LogStream stream) {
        return serving.namespace().stream(stream.name(), stream.id(), OptionalLong.empty())
                .describe();
    }

    private CompletableFuture<View> view(StreamRef stream) {
        return metadata.view(stream.name(), stream.idOrZero());
    }
}
