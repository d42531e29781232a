package io.daybook.stream.reader;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Bugs;
import io.daybook.base.exec.ConcurrencyLimit;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.MetricsByLoop;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerClient;
import io.daybook.stream.Gap;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.memory.ClientMemory;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.daybook.stream.reader.TailQuery.Tail;
import io.daybook.stream.source.SegmentSources;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Opens stream readers, resolves start positions and queries tails. Thread-safe. */
public final class StreamReaders {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final StreamMetadataStore store;
    private final @Nullable LedgerClient ledgers;
    private final ReaderConfig config;
    private final Loops loops;
    private final ToLongFunction<StreamId> knownTail;
    private final MetricsByLoop<ReaderMetrics> metrics;
    private final ClientMemory memory = ClientMemory.ofHeap();
    private final SeenTails seenTails = new SeenTails();
    private final ConcurrencyLimit largeFetches;

    /** Creates a factory whose readers run on {@code loops}, which must be the loops of {@code ledgers}. */
    public StreamReaders(StreamMetadataStore store, LedgerClient ledgers, ReaderConfig config, Loops loops) {
        this(store, ledgers, config, loops, stream -> 0);
    }

    /**
     * Creates a factory for a process that also writes.
     *
     * @param knownTail returns the committed tail according to this process's writer. The bookies learn of that tail
     *     slightly later than the writer, so it serves as a lower bound for the tails that this class reports.
     */
    public StreamReaders(
            StreamMetadataStore store,
            LedgerClient ledgers,
            ReaderConfig config,
            Loops loops,
            ToLongFunction<StreamId> knownTail) {
        this(store, ledgers, ledgers::metrics, config, loops, knownTail);
    }

    /** Returns a factory that needs no bookies. It reads only streams whose segments are all evicted to the archive. */
    public static StreamReaders withoutLedgers(StreamMetadataStore store, ReaderConfig config, Loops loops) {
        return new StreamReaders(store, null, Metrics::new, config, loops, stream -> 0);
    }

    private StreamReaders(
            StreamMetadataStore store,
            @Nullable LedgerClient ledgers,
            Supplier<Metrics> registry,
            ReaderConfig config,
            Loops loops,
            ToLongFunction<StreamId> knownTail) {
        this.store = store;
        this.ledgers = ledgers;
        this.config = config;
        this.loops = loops;
        this.knownTail = knownTail;
        this.largeFetches = ReadAhead.newFetchLimit(loops.all().size());
        this.metrics = new MetricsByLoop<>(() -> new ReaderMetrics(registry.get()));
    }

    /**
     * Makes a direct reader of stored batches return large ones with a {@link io.daybook.stream.BatchLease}, instead of copying them to the
     * heap. Has no effect on other readers. May be called from any thread.
     */
    public static void lendBatches(StreamReader reader) {
        if (reader instanceof TailingReader direct) {
            direct.lendBatches();
        }
    }

    /** Returns the memory budget of these readers, which the writers of the same client share. */
    public ClientMemory memory() {
        return memory;
    }

    /** Returns a lower bound of the tail from the open readers and writers of this process, without a query. */
    public long seenTail(StreamId stream) {
        return Math.max(seenTails.get(stream), knownTail.applyAsLong(stream));
    }

    /** Keeps the stream's {@link #seenTail} even after its readers have closed. Run the result once to release it. */
    public Runnable keepSeenTail(StreamId stream) {
        seenTails.open(stream);
        return () -> seenTails.close(stream);
    }

    /** Returns the metadata and the committed tail. The tail includes every append acknowledged in this process. */
    public Promise<Tail> tail(StreamId stream) {
        return tail(stream, false);
    }

    /** Returns the metadata and the committed tail, treating an open segment whose ledger is missing as empty. */
    public Promise<Tail> describe(StreamId stream) {
        return tail(stream, true);
    }

    /** Returns the tail as the bookies report it. It is not raised to this process's appends, so it keeps its txid. */
    public Promise<Tail> confirmedTail(StreamId stream) {
        Loop loop = loops.of(stream.value());
        return Async.on(
                loop, () -> TailQuery.run(new StreamMetadataHandle(store, stream, loop), ledgers, loop, TIMEOUT));
    }

    /** Returns a tail that includes every append that any process had acknowledged before this call. */
    public Promise<Tail> exactTail(StreamId stream) {
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        return isolated(
                stream,
                loop,
                () -> TailQuery.runExact(new StreamMetadataHandle(store, stream, loop), ledgers, loop, TIMEOUT));
    }

    /** Returns the fencing token in the open segments of a stream, which its metadata lacks; 0 if there is none. */
    public Promise<Long> openFence(StreamId stream) {
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        return isolated(
                stream,
                loop,
                () -> TailQuery.findOpenFence(new StreamMetadataHandle(store, stream, loop), ledgers, loop, TIMEOUT));
    }

    private Promise<Tail> tail(StreamId stream, boolean skipsDeleted) {
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        return isolated(
                stream,
                loop,
                () -> queryTail(stream, new StreamMetadataHandle(store, stream, loop), loop, skipsDeleted));
    }

    /** Runs a query in a later task of {@code loop}. An unexpected exception fails only that query. */
    private static <T> Promise<T> isolated(StreamId stream, IsolatedLoop loop, Supplier<CompletableFuture<T>> query) {
        Promise<T> result = loop.promise();
        loop.onFailure(bug -> result.completeExceptionally(internalError(stream, bug)));
        loop.execute(() -> loop.<T>adopt(query.get())
                .onComplete(
                        result::complete,
                        failure -> result.completeExceptionally(
                                Bugs.find(failure) instanceof RuntimeException bug
                                                && !(failure instanceof StreamException)
                                        ? internalError(stream, bug)
                                        : failure)));
        return result;
    }

    /** Raises a tail to the last append that this process has acknowledged. */
    Tail withOwnAppends(Tail tail) {
        return tail.atLeast(knownTail.applyAsLong(tail.metadata().id()));
    }

    private CompletableFuture<Tail> queryTail(
            StreamId stream, StreamMetadataHandle metadataHandle, Loop loop, boolean skipsDeleted) {
        return TailQuery.run(metadataHandle, ledgers, loop, TIMEOUT, skipsDeleted)
                .thenApply(this::withOwnAppends);
    }

    /** Opens a reader at {@code start} with {@link ReaderOptions#DEFAULT}. */
    public Promise<StreamReader> open(StreamId stream, StartPosition start) {
        return open(stream, start, ReaderOptions.DEFAULT);
    }

    /**
     * Opens a reader at {@code start}. Completes on the stream's loop, and fails with {@code Invalid} for a token of
     * another stream. If the caller cancels the promise, the reader is closed.
     */
    public Promise<StreamReader> open(StreamId stream, StartPosition start, ReaderOptions options) {
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        return open(fromStore(stream, loop), start, options, loop);
    }

    /**
     * Opens a reader at a position that may be meant for another stream of the same name. In addition to the failures
     * of {@code open}, fails if the stream refuses {@link Operation#USE_BY_NAME}, as it can after a restore.
     */
    public Promise<StreamReader> openConfirmed(StreamId stream, StartPosition start, ReaderOptions options) {
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        return open(
                fromStore(stream, loop).checkedBy(latest -> StreamAccess.check(latest, Operation.USE_BY_NAME)),
                start,
                options,
                loop);
    }

    /**
     * Opens a reader of a cached stream, whose state was {@code snapshot} a moment ago. Must be called on the stream's
     * loop.
     */
    Promise<StreamReader> open(CachedStream cached, Tail snapshot, StartPosition start, ReaderOptions options) {
        IsolatedLoop loop = new IsolatedLoop(loops.of(cached.id().value()));
        StreamMetadataHandle handle = new StreamMetadataHandle(cached.storeForReader(), cached.id(), loop);
        // This watch keeps the stream in the cache until the reader has registered its own watch.
        MetaStore.Watch pin = handle.watch(() -> {});
        Source source = new Source(
                cached.id(),
                handle,
                cached.ledgers(),
                () -> loop.completed(snapshot.metadata()),
                () -> loop.completed(snapshot),
                cached::isCurrent);
        Promise<StreamReader> opened = open(source, start, options, loop);
        opened.whenComplete((reader, failure) -> loop.run(pin::close));
        return opened;
    }

    /**
     * Where the state of a stream comes from while a position is resolved and a reader is opened.
     *
     * @param isCurrent returns whether a watch of {@code handle} would report every change after the given metadata
     */
    private record Source(
            StreamId stream,
            StreamMetadataHandle handle,
            LedgerOpener ledgers,
            Supplier<Promise<StreamMetadata>> metadata,
            Supplier<CompletableFuture<Tail>> tail,
            Predicate<StreamMetadata> isCurrent) {

        /** Returns a source that runs {@code check} on all metadata, so that its failure precedes any offset error. */
        Source checkedBy(Consumer<StreamMetadata> check) {
            return new Source(
                    stream,
                    handle,
                    ledgers,
                    () -> metadata.get().thenApply(found -> {
                        check.accept(found);
                        return found;
                    }),
                    () -> tail.get().thenApply(found -> {
                        check.accept(found.metadata());
                        return found;
                    }),
                    isCurrent);
        }
    }

    private Source fromStore(StreamId stream, Loop loop) {
        StreamMetadataHandle handle = new StreamMetadataHandle(store, stream, loop);
        return new Source(
                stream,
                handle,
                ledgers == null
                        ? ledger -> loop.failed(new StreamException.Unsupported(
                                "cannot read ledger %s without a cluster".formatted(ledger), null))
                        : new DirectLedgers(ledgers, handle::sessionId, memory.newReader(), loop),
                handle::read,
                () -> queryTail(stream, handle, loop, false),
                metadata -> false);
    }

    private Promise<StreamReader> open(Source source, StartPosition start, ReaderOptions options, IsolatedLoop loop) {
        Objects.requireNonNull(start.kind(), "a start position needs a kind");
        StreamId stream = source.stream();
        Source checked = source.checkedBy(latest -> StreamAccess.check(latest, Operation.USE_BY_ID));
        boolean skipsTruncated = options.skipped().contains(Gap.Reason.TRUNCATED);
        Promise<StreamReader> opened = loop.promise();
        isolated(stream, loop, () -> resolveOffset(checked, start, skipsTruncated, loop))
                .onComplete(
                        position -> start(source, position, start, options, loop, opened),
                        opened::completeExceptionally);
        return opened;
    }

    private void start(
            Source source,
            ResolvedOffset position,
            StartPosition start,
            ReaderOptions options,
            IsolatedLoop loop,
            Promise<StreamReader> opened) {
        StreamId stream = source.stream();
        loop.onFailure(bug -> opened.completeExceptionally(internalError(stream, bug)));
        if (!options.skipped().contains(Gap.Reason.REMOVED) && CompactionState.mayHaveHoles(position.metadata())) {
            opened.completeExceptionally(
                    CompactionState.holesNotAccepted(position.metadata().name()));
            return;
        }
        TailingReader reader = new TailingReader(
                stream,
                position.offset(),
                start.kind() == StartPosition.Kind.TOKEN ? start.token() : null,
                config,
                options,
                source.handle(),
                position.metadata(),
                source.ledgers(),
                ledgers != null,
                loop,
                metrics.of(loops.of(stream.value())),
                memory.newReader(),
                largeFetches,
                seenTails);
        loop.onFailure(bug -> {
            StreamException error = internalError(stream, bug);
            reader.onInternalError(error);
            opened.completeExceptionally(error);
        });
        reader.start(source.isCurrent().test(position.metadata()));
        if (!opened.complete(reader)) {
            // The caller has cancelled, and will never close the reader.
            reader.close();
        }
    }

    /** Resolves {@code start} to an offset, even a truncated one. Otherwise fails like {@link #open}. */
    public Promise<Long> resolve(StreamId stream, StartPosition start) {
        Objects.requireNonNull(start.kind(), "a start position needs a kind");
        IsolatedLoop loop = new IsolatedLoop(loops.of(stream.value()));
        return isolated(
                stream,
                loop,
                () -> resolveOffset(fromStore(stream, loop), start, true, loop).thenApply(ResolvedOffset::offset));
    }

    /** Translates an unexpected exception into a permanent failure. A retry would read the same data and fail again. */
    private static StreamException internalError(StreamId stream, RuntimeException bug) {
        return new StreamException.Corrupt(
                "stream %s cannot be read because of an internal error: %s".formatted(stream, bug), bug);
    }

    /** A resolved offset, and the metadata that was used to resolve it. */
    private record ResolvedOffset(StreamMetadata metadata, long offset) {}

    private Promise<ResolvedOffset> resolveOffset(
            Source source, StartPosition start, boolean skipsTruncated, Loop loop) {
        PositionToken token = start.token();
        if (token != null && !token.stream().equals(source.stream())) {
            return loop.failed(new StreamException.Invalid(
                    "the position token belongs to stream %s, not to %s".formatted(token.stream(), source.stream())));
        }
        long value = start.value();
        return loop.<StreamMetadata>adopt(source.metadata().get()).thenCompose(metadata -> {
            StreamAccess.check(metadata, Operation.READ);
            return switch (start.kind()) {
                case HEAD -> loop.completed(new ResolvedOffset(metadata, metadata.head()));
                case TIME, TXID, EVENT_TIME ->
                    TimeOrTxidSearch.find(
                                    metadata,
                                    start,
                                    segment -> new SegmentSources(store, metadata.id(), loop)
                                            .open(segment, source.ledgers()::open),
                                    loop)
                            .thenApply(offset -> new ResolvedOffset(metadata, offset));
                case OFFSET, TOKEN -> {
                    if (value < metadata.head() && !skipsTruncated) {
                        throw new StreamException.OffsetTruncated(
                                metadata.head(),
                                "offset %d of stream %s has been truncated; the oldest offset is %d"
                                        .formatted(value, metadata.name(), metadata.head()));
                    }
                    yield value <= metadata.endOfEnded()
                            ? loop.completed(new ResolvedOffset(metadata, value))
                            : resolveAgainstTail(source, loop, tail -> value);
                }
                case TAIL -> resolveAgainstTail(source, loop, Tail::offset);
                case LAST ->
                    resolveAgainstTail(
                            source,
                            loop,
                            tail -> Math.max(
                                    tail.metadata().head(),
                                    tail.metadata().acceptedLosses().offsetBefore(tail.offset(), value)));
                case CURSOR, EXACT_TXID ->
                    throw new StreamException.Invalid("%s of stream %s can only be resolved through its namespace"
                            .formatted(
                                    start.cursor() == null ? "an exact txid" : "cursor '" + start.cursor() + "'",
                                    metadata.name()));
            };
        });
    }

    /** Queries the tail, and completes with the offset that {@code choice} computes from it. */
    private static Promise<ResolvedOffset> resolveAgainstTail(Source source, Loop loop, ToLongFunction<Tail> choice) {
        return loop.<Tail>adopt(source.tail().get()).thenApply(tail -> {
            long offset = choice.applyAsLong(tail);
            if (offset <= tail.offset()) {
                return new ResolvedOffset(tail.metadata(), offset);
            }
            throw RestoreMutations.isHeld(tail.metadata())
                    ? RestoreMutations.notRestoredYet(tail.metadata(), offset)
                    : new StreamException.OffsetBeyondTail(
                            tail.offset(),
                            "offset %d of stream %s does not exist yet: the tail is at %d"
                                    .formatted(offset, tail.metadata().name(), tail.offset()));
        });
    }
}
