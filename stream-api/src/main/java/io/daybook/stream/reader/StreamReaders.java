package io.daybook.stream.reader;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.MetersByLoop;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.stream.Gap;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.daybook.stream.metadata.StreamRecords;
import io.daybook.stream.reader.TailQuery.Tail;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Opens readers of streams and finds tails. Safe from any thread. */
public final class StreamReaders {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final StreamMetadataStore store;
    private final LedgerClient ledgers;
    private final ReaderConfig config;
    private final Loops loops;
    private final ToLongFunction<StreamId> knownTail;
    private final MetersByLoop<ReaderMetrics> metrics;

    /** Readers on {@code loops}, which must be those of {@code ledgers}. */
    public StreamReaders(StreamMetadataStore store, LedgerClient ledgers, ReaderConfig config, Loops loops) {
        this(store, ledgers, config, loops, stream -> 0);
    }

    /**
     * As the other, in a process that writes, too: a tail is never below what {@code knownTail} says to be committed, although bookies may learn of it a
     * moment later.
     */
    public StreamReaders(
            StreamMetadataStore store,
            LedgerClient ledgers,
            ReaderConfig config,
            Loops loops,
            ToLongFunction<StreamId> knownTail) {
        this.store = store;
        this.ledgers = ledgers;
        this.config = config;
        this.loops = loops;
        this.knownTail = knownTail;
        this.metrics = new MetersByLoop<>(() -> new ReaderMetrics(ledgers.metrics()));
    }

    /** The record and the committed tail, which counts every append that a writer of this process has answered. */
    public Promise<Tail> tail(StreamId stream) {
        return tail(stream, false);
    }

    /** As {@link #tail}, but an open segment whose ledger no longer exists counts as empty. */
    public Promise<Tail> describe(StreamId stream) {
        return tail(stream, true);
    }

    private Promise<Tail> tail(StreamId stream, boolean skipsDeleted) {
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        Promise<Tail> found = loop.promise();
        loop.onFailure(bug -> found.completeExceptionally(internalError(stream, bug)));
        loop.execute(() -> Futures.whenDone(
                ask(stream, new StreamRecords(store, stream, loop), loop, skipsDeleted),
                loop,
                (tail, failure) -> complete(found, tail, failure)));
        return found;
    }

    private CompletableFuture<Tail> ask(StreamId stream, StreamRecords records, Loop loop) {
        return ask(stream, records, loop, false);
    }

    private CompletableFuture<Tail> ask(StreamId stream, StreamRecords records, Loop loop, boolean skipsDeleted) {
        return TailQuery.ask(records, ledgers, loop, PATIENCE, skipsDeleted)
                .thenApply(tail -> tail.atLeast(knownTail.applyAsLong(stream)));
    }

    /** As the other, with {@link ReaderOptions#DEFAULT}. */
    public Promise<StreamReader> open(StreamId stream, StartPosition start) {
        return open(stream, start, ReaderOptions.DEFAULT);
    }

    /**
     * A reader that starts at {@code start}; completes on the stream's loop. Fails with Invalid for the token of another stream. Who gives up waiting for
     * the reader leaves none open.
     */
    public Promise<StreamReader> open(StreamId stream, StartPosition start, ReaderOptions options) {
        Objects.requireNonNull(start.kind(), "a start position needs a kind");
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        Promise<StreamReader> opened = loop.promise();
        loop.onFailure(bug -> opened.completeExceptionally(internalError(stream, bug)));
        boolean skipsTruncated = options.skipped().contains(Gap.Reason.TRUNCATED);
        StreamRecords records = new StreamRecords(store, stream, loop);
        loop.execute(() ->
                Futures.whenDone(place(stream, start, skipsTruncated, records, loop), loop, (place, failure) -> {
                    if (place == null) {
                        complete(opened, null, failure);
                        return;
                    }
                    TailingReader reader = new TailingReader(
                            stream,
                            place.offset(),
                            start.token(),
                            config,
                            options,
                            records,
                            place.record(),
                            ledgers,
                            loop,
                            metrics.of(loops.of(stream.value())));
                    loop.onFailure(bug -> {
                        StreamException why = internalError(stream, bug);
                        reader.onBroken(why);
                        opened.completeExceptionally(why);
                    });
                    reader.start();
                    if (!opened.complete(reader)) {
                        reader.close(); // nobody would ever do it
                    }
                }));
        return opened;
    }

    /** The offset that {@code start} means now, be it gone or not. Fails as {@link #open} does. */
    public Promise<Long> resolve(StreamId stream, StartPosition start) {
        Objects.requireNonNull(start.kind(), "a start position needs a kind");
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        Promise<Long> resolved = loop.promise();
        loop.onFailure(bug -> resolved.completeExceptionally(internalError(stream, bug)));
        StreamRecords records = new StreamRecords(store, stream, loop);
        loop.execute(() -> Futures.whenDone(
                place(stream, start, true, records, loop),
                loop,
                (place, failure) -> complete(resolved, place == null ? null : place.offset(), failure)));
        return resolved;
    }

    /** Translates an unexpected exception. It is permanent, because the same data would cause it again. */
    private static StreamException internalError(StreamId stream, RuntimeException bug) {
        return new StreamException.Corrupt(
                "stream %s cannot be read because of an internal error: %s".formatted(stream, bug), bug);
    }

    /** An offset, and the record that was read to find it. */
    private record Place(StreamMetadata record, long offset) {}

    private Promise<Place> place(
            StreamId stream, StartPosition start, boolean skipsTruncated, StreamRecords records, Loop loop) {
        Promise<Place> found = loop.promise();
        PositionToken token = start.token();
        if (token != null && !token.stream().equals(stream)) {
            found.completeExceptionally(new StreamException.Invalid(
                    "the position token belongs to stream %s, not to %s".formatted(token.stream(), stream)));
            return found;
        }
        Futures.whenDone(records.read(Deadline.after(loop.clock(), PATIENCE)), loop, (record, failure) -> {
            if (record == null) {
                complete(found, null, failure);
            } else if (record.state() == StreamMetadata.LifeState.DELETING) {
                found.completeExceptionally(new StreamException.Deleted(
                        Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(record.name())));
            } else {
                place(start, skipsTruncated, record, records, loop, found);
            }
        });
        return found;
    }

    private void place(
            StartPosition start,
            boolean skipsTruncated,
            StreamMetadata record,
            StreamRecords records,
            Loop loop,
            Promise<Place> found) {
        long value = start.value();
        switch (start.kind()) {
            case HEAD -> found.complete(new Place(record, record.head()));
            case TIME, TXID -> {
                boolean byTxid = start.kind() == StartPosition.Kind.TXID;
                Futures.whenDone(
                        OrderSearch.find(record, byTxid, value, ledgers, loop),
                        loop,
                        (offset, failure) ->
                                complete(found, offset == null ? null : new Place(record, offset), failure));
            }
            case OFFSET, TOKEN -> {
                if (value < record.head() && !skipsTruncated) {
                    found.completeExceptionally(new StreamException.OffsetTruncated(
                            record.head(),
                            "offset %d of stream %s is gone: the oldest is %d"
                                    .formatted(value, record.name(), record.head())));
                } else if (value <= record.endOfEnded()) {
                    found.complete(new Place(record, value));
                } else {
                    behindEnded(record, records, loop, found, tail -> value);
                }
            }
            case TAIL -> behindEnded(record, records, loop, found, Tail::offset);
            case LAST ->
                behindEnded(
                        record,
                        records,
                        loop,
                        found,
                        tail -> Math.max(tail.record().head(), tail.offset() - value));
            case CURSOR ->
                found.completeExceptionally(
                        new StreamException.Invalid("cursor '%s' of stream %s can only be found through its namespace"
                                .formatted(start.cursor(), record.name())));
        }
    }

    /** Completes with the offset that {@code choice} makes of the tail, which has to be asked for. */
    private void behindEnded(
            StreamMetadata record,
            StreamRecords records,
            Loop loop,
            Promise<Place> found,
            ToLongFunction<Tail> choice) {
        Futures.whenDone(ask(record.id(), records, loop), loop, (tail, failure) -> {
            if (tail == null) {
                complete(found, null, failure);
                return;
            }
            long offset = choice.applyAsLong(tail);
            if (offset > tail.offset()) {
                found.completeExceptionally(new StreamException.OffsetBeyondTail(
                        tail.offset(),
                        "offset %d of stream %s does not exist yet: the tail is at %d"
                                .formatted(offset, record.name(), tail.offset())));
            } else {
                found.complete(new Place(tail.record(), offset));
            }
        });
    }

    private static <T> void complete(Promise<T> promise, @Nullable T value, @Nullable Throwable failure) {
        if (value != null) {
            promise.complete(value);
        } else {
            promise.completeExceptionally(failure == null ? new IllegalStateException("no answer") : failure);
        }
    }
}
