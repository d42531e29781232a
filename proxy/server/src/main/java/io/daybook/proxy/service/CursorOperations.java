package io.daybook.proxy.service;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.follow.TailWait;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.StreamRequests;
import io.daybook.stream.AcceptedLosses;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/** The operations on cursors. See {@link StreamService} for what all operations have in common. */
public final class CursorOperations {
    /** How long a one-off commit waits for records that were just appended through another proxy. */
    private static final Duration COMMIT_TAIL_WAIT = Duration.ofSeconds(1);

    private final StreamRequests requests;
    private final MetadataCache cache;
    private final Loop loop;
    private final Dispatcher dispatcher;
    private final SerialQueues commits;
    private final EndOffsets ends;
    private final ReadGate gate;

    CursorOperations(ProxyComponents serving, Dispatcher dispatcher, EndOffsets ends, ReadGate gate) {
        this.ends = ends;
        this.gate = gate;
        this.requests = serving.streams();
        this.cache = serving.namespace().cache();
        this.loop = serving.loop();
        this.dispatcher = dispatcher;
        this.commits = new SerialQueues(loop);
    }

    /** Lists the cursors of a stream, sorted by name. Unlike {@link #listWithLag}, this needs no bookies. */
    public CompletableFuture<List<CursorInfo>> list(Caller caller, StreamRef stream) {
        return run(caller, stream, (found, cleanup) -> found.cursors());
    }

    /** Lists the cursors of a stream with their lag, sorted by name. */
    public CompletableFuture<List<CursorStatus>> listWithLag(Caller caller, StreamRef stream) {
        return run(
                caller,
                stream,
                (found, cleanup) -> found.cursors().thenCombine(found.describe(), CursorOperations::statuses));
    }

    /** Returns one cursor with its lag. Fails with NotFound. */
    public CompletableFuture<CursorStatus> get(Caller caller, StreamRef stream, String cursor) {
        return run(caller, stream, (found, cleanup) -> get(found, cursor));
    }

    /**
     * Acquires a cursor, and creates it if it does not exist. Waits while another consumer holds it, unless the options
     * say to take it over. The adapter releases the cursor.
     */
    public CompletableFuture<StreamCursor> hold(Caller caller, StreamRef stream, String cursor, CursorOptions options) {
        return acquire(caller, stream, found -> found.openCursor(cursor, options), StreamCursor::close);
    }

    /** Returns the lease epoch of a cursor, or 0 if it does not exist. */
    public CompletableFuture<Long> epoch(Caller caller, StreamRef stream, String cursor) {
        return run(caller, stream, (found, cleanup) -> found.cursorEpoch(cursor));
    }

    /**
     * Takes a cursor over, and creates it if it does not exist. Fails with CursorFenced unless its {@link #epoch} is
     * {@code expectedEpoch}. The adapter releases the cursor.
     */
    public CompletableFuture<StreamCursor> takeOver(
            Caller caller, StreamRef stream, String cursor, CursorOptions options, long expectedEpoch) {
        return acquire(
                caller, stream, found -> found.takeOverCursor(cursor, options, expectedEpoch), StreamCursor::close);
    }

    /**
     * Acquires a cursor again after its session was interrupted. Fails with CursorFenced if another consumer has
     * acquired it since. The adapter releases the cursor.
     *
     * @param leaseEpoch the {@link StreamCursor#leaseEpoch} of the interrupted session
     */
    public CompletableFuture<StreamCursor> resume(
            Caller caller, StreamRef stream, String cursor, CursorOptions options, long leaseEpoch) {
        return acquire(
                caller,
                stream,
                found -> found.resumeCursor(cursor, options, leaseEpoch),
                StreamCursor::releaseUnlessResumed);
    }

    /**
     * Moves a cursor without holding it, and creates it if it does not exist. Fails with CursorFenced while a consumer
     * holds the cursor. If that consumer has crashed, the request waits for its lease to expire. Fails with
     * OffsetBeyondTail if the stream has not reached {@code offset}.
     *
     * @param reset whether the cursor may move back; otherwise that fails with Invalid
     * @param takeOver whether to fence a consumer that holds the cursor instead of failing
     */
    public CompletableFuture<CursorStatus> commit(
            Caller caller, StreamRef stream, String cursor, long offset, boolean reset, boolean takeOver) {
        return dispatcher.run(caller, Action.CURSOR, stream, cleanup -> {
            if (offset < 0) {
                throw new StreamException.Invalid("the offset of a cursor must be 0 or more, not %d".formatted(offset));
            }
            return gate.commit(() -> open(stream)
                    .thenCompose(found -> commits.run(
                                    found.id() + "/" + cursor,
                                    cleanup,
                                    () -> requireReached(found, offset, cleanup)
                                            .thenCompose(reached -> cancelIfAbandoned(
                                                    found.moveCursor(cursor, offset, reset, takeOver), cleanup)))
                            .thenCompose(moved -> found.describe().thenApply(info -> status(moved, info)))));
        });
    }

    /**
     * Deletes a cursor, and returns whether it existed.
     *
     * @param nameVersion makes the request safe to retry; see {@link StreamOperations}
     */
    public CompletableFuture<Boolean> delete(Caller caller, StreamRef stream, String cursor, OptionalLong nameVersion) {
        return dispatcher.run(
                caller,
                Action.CURSOR,
                stream,
                cleanup -> requests.deleteCursor(stream.name(), stream.idOrZero(), cursor, nameVersion));
    }

    private <T> CompletableFuture<T> run(
            Caller caller, StreamRef stream, BiFunction<LogStream, Cleanup, CompletableFuture<T>> body) {
        return dispatcher.run(
                caller,
                Action.CURSOR,
                stream,
                cleanup -> open(stream).thenCompose(found -> body.apply(found, cleanup)));
    }

    /** @param release gives the cursor up if the request has been abandoned */
    private CompletableFuture<StreamCursor> acquire(
            Caller caller,
            StreamRef stream,
            Function<LogStream, CompletableFuture<StreamCursor>> acquisition,
            Consumer<StreamCursor> release) {
        return run(caller, stream, (found, cleanup) -> {
            CompletableFuture<StreamCursor> acquired = acquisition.apply(found);
            cleanup.add(() -> {
                acquired.cancel(false);
                acquired.thenAccept(release);
            });
            return acquired.thenApply(held -> new CheckedCursor(held, found, ends, gate));
        });
    }

    /**
     * Fails unless the stream has reached {@code offset}. If a cursor were beyond the tail, its consumer would fail at
     * first, and would later skip the records between the present tail and the cursor.
     */
    private CompletableFuture<Void> requireReached(LogStream stream, long offset, Cleanup cleanup) {
        return cache.describeConfirmed(stream.id()).thenApply(StreamInfo::tail).thenCompose(tail -> {
            if (offset <= tail) {
                return CompletableFuture.completedFuture(null);
            }
            return stream.openReader(StartPosition.tail(), TailWait.WAIT_ONLY_OPTIONS)
                    .thenCompose(reader -> {
                        cleanup.add(reader);
                        return TailWait.await(reader, offset, COMMIT_TAIL_WAIT, loop);
                    })
                    .thenCompose(reached ->
                            reached ? CompletableFuture.completedFuture(false) : ends.isBeyondEnd(stream, offset))
                    .thenAccept(beyond -> {
                        if (beyond) {
                            throw new StreamException.OffsetBeyondTail(
                                    tail,
                                    "cannot commit offset %d of stream %s: the tail is at %d"
                                            .formatted(offset, stream.name(), tail));
                        }
                    });
        });
    }

    private static <T> CompletableFuture<T> cancelIfAbandoned(CompletableFuture<T> request, Cleanup cleanup) {
        cleanup.add(() -> request.cancel(false));
        return request;
    }

    private static CompletableFuture<CursorStatus> get(LogStream stream, String cursor) {
        return stream.findCursor(cursor)
                .thenCombine(
                        stream.describe(),
                        (found, info) -> status(
                                found.orElseThrow(() -> StreamException.NotFound.ofCursor(
                                        "stream %s has no cursor '%s'; commit an offset to create it"
                                                .formatted(stream.name(), cursor))),
                                info));
    }

    private static List<CursorStatus> statuses(List<CursorInfo> cursors, StreamInfo stream) {
        AcceptedLosses losses = stream.acceptedLosses();
        return cursors.stream()
                .map(cursor -> new CursorStatus(cursor, losses.recordsBetween(cursor.offset(), stream.tail())))
                .toList();
    }

    private static CursorStatus status(CursorInfo cursor, StreamInfo stream) {
        return new CursorStatus(cursor, stream.recordsBetween(cursor.offset(), stream.tail()));
    }

    private CompletableFuture<LogStream> open(StreamRef stream) {
        return requests.open(stream.name(), stream.idOrZero())
                .thenApply(found -> cache.stream(found.name(), found.id()));
    }
}
