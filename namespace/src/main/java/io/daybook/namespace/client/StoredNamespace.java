package io.daybook.namespace.client;

import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Closing;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.NameListing;
import io.daybook.namespace.metadata.StreamDirectory;
import io.daybook.namespace.ownership.Instances;
import io.daybook.namespace.retention.RecordDeletion;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.reader.StreamReaders;
import io.daybook.stream.reader.TailQuery.Tail;
import io.daybook.stream.writer.SegmentLedgers;
import io.daybook.stream.writer.StreamWriters;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The namespace that lives in a metadata store. Safe from any thread. */
final class StoredNamespace implements Namespace {
    private static final Logger LOG = LoggerFactory.getLogger(StoredNamespace.class);
    private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(20);
    private static final Duration ANSWER_PATIENCE = Duration.ofSeconds(3);
    private static final Duration FENCE_PATIENCE = Duration.ofSeconds(30);
    private static final Duration CLOCK_TIMEOUT = Duration.ofSeconds(30);
    private static final Backoff CLOCK_BACKOFF = Backoff.exponential(Duration.ofMillis(100), Duration.ofSeconds(2));
    private static final long PAUSE_NANOS = 200_000_000;

    private final Instances instances;
    private final StreamDirectory directory;
    private final NameListing names;

    private final CursorNodes cursors;
    private final RecordDeletion deletion;
    private final ClusterClock clock;
    private final StreamWriters writers;
    private final StreamReaders readers;
    private final LedgerClient ledgers;
    private final Loop loop;
    private final Closing closing;
    private final Set<Promise<?>> waitedFor = ConcurrentHashMap.newKeySet(); // by callers
    private final Set<StreamWriter> openWriters = ConcurrentHashMap.newKeySet();
    private final Set<StreamCursor> openCursors = ConcurrentHashMap.newKeySet();
    private final Set<StreamReader> seenReaders = // until nobody holds them: a reader does not tell when it is closed
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    private final AtomicLong cursorAttempts = new AtomicLong();
    private volatile boolean closed;

    /** @param closeAfter what is closed after the namespace's own parts, in this order */
    StoredNamespace(
            Instances instances,
            StreamDirectory directory,
            NameListing names,
            CursorNodes cursors,
            RecordDeletion deletion,
            ClusterClock clock,
            StreamWriters writers,
            StreamReaders readers,
            LedgerClient ledgers,
            Loop loop,
            List<Runnable> closeAfter) {
        this.instances = instances;
        this.directory = directory;
        this.names = names;
        this.cursors = cursors;
        this.deletion = deletion;
        this.clock = clock;
        this.writers = writers;
        this.readers = readers;
        this.ledgers = ledgers;
        this.loop = loop;
        List<Runnable> parts = new ArrayList<>(List.of(this::closeHandles, clock::close, this::leave));
        parts.addAll(closeAfter);
        this.closing = new Closing("a namespace", parts);
    }

    @Override
    public Metrics metrics() {
        return ledgers.metrics();
    }

    @Override
    public CompletableFuture<LogStream> create(String name, StreamConfig config) {
        return createAtVersion(name, config, OptionalLong.empty());
    }

    @Override
    public CompletableFuture<LogStream> create(String name) {
        return named(name, parsed -> defaults().thenCompose(config -> create(name, config)));
    }

    @Override
    public CompletableFuture<LogStream> createAtVersion(String name, StreamConfig config, OptionalLong nameVersion) {
        Objects.requireNonNull(config, "a stream is created with a configuration, such as StreamConfig.DEFAULT");
        return named(
                name,
                parsed ->
                        directory.create(parsed, config, nameVersion).thenApply(id -> new NamedStream(this, name, id)));
    }

    @Override
    public LogStream stream(String name, StreamId id, OptionalLong nameVersion) {
        return new NamedStream(this, name, id, nameVersion);
    }

    @Override
    public CompletableFuture<LogStream> open(String name) {
        return named(name, parsed -> found(parsed).thenApply(id -> new NamedStream(this, name, id)));
    }

    @Override
    public CompletableFuture<LogStream> find(StreamId id) {
        Objects.requireNonNull(id, "which stream? Its identity is null");
        return onLoop(
                () -> directory.metadata(id).thenApply(found -> new NamedStream(this, found.name(), id)), found -> {});
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix) {
        Objects.requireNonNull(prefix, "which names? the prefix is null; an empty one lists all");
        return onLoop(() -> names.list(prefix), found -> {});
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix, String after, int most) {
        Objects.requireNonNull(prefix, "which names? the prefix is null; an empty one lists all");
        Objects.requireNonNull(after, "behind which name? It is null; an empty one begins at the first");
        if (most < 1) {
            return CompletableFuture.failedFuture(
                    new StreamException.Invalid("a page has 1 name or more, not %d".formatted(most)));
        }
        return onLoop(() -> names.page(prefix, after, most), found -> {});
    }

    @Override
    public AutoCloseable watch(Runnable changed) {
        Objects.requireNonNull(changed, "whom to tell of changes? It is null");
        MetaStore.Watch watch = names.watch(() -> {
            try {
                changed.run();
            } catch (RuntimeException | Error theirs) { // must not end a loop that others use
                LOG.error("a listener for changes of streams failed", theirs);
            }
        });
        return watch::close;
    }

    @Override
    public CompletableFuture<List<String>> processes() {
        return onLoop(instances::addresses, found -> {});
    }

    @Override
    public CompletableFuture<StreamConfig> defaults() {
        return onLoop(directory::defaults, config -> {});
    }

    @Override
    public CompletableFuture<Void> setDefaults(StreamConfig next) {
        Objects.requireNonNull(next, "how shall new streams be kept? The configuration is null");
        return onLoop(() -> directory.setDefaults(next), done -> {});
    }

    @Override
    public CompletableFuture<StreamInfo> describe(String name) {
        return named(name, parsed -> found(parsed).thenCompose(this::describe));
    }

    @Override
    public CompletableFuture<StreamInfo> delete(String name) {
        return withStream(name, LogStream::delete);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(String name, WriterOptions options) {
        check(options);
        return named(name, parsed -> found(parsed).thenCompose(id -> writer(id, options)), StreamWriter::close);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start) {
        return openReader(name, start, ReaderOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start, ReaderOptions options) {
        check(start);
        Objects.requireNonNull(options, "a reader is opened with options, such as ReaderOptions.DEFAULT");
        return named(name, parsed -> found(parsed).thenCompose(id -> reader(id, start, options)), StreamReader::close);
    }

    @Override
    public CompletableFuture<Void> rename(String name, String next) {
        Objects.requireNonNull(next, "the new name must not be null");
        return withStream(name, stream -> stream.rename(next));
    }

    @Override
    public CompletableFuture<StreamInfo> configure(String name, UnaryOperator<StreamConfig> change) {
        Objects.requireNonNull(change, "how shall the stream be kept? The change is null");
        return withStream(name, stream -> stream.configure(change));
    }

    @Override
    public CompletableFuture<StreamInfo> truncate(String name, StartPosition before) {
        check(before);
        return withStream(name, stream -> stream.truncate(before));
    }

    @Override
    public CompletableFuture<StreamInfo> seal(String name, WriterOptions options) {
        check(options);
        return withStream(name, stream -> stream.seal(options));
    }

    @Override
    public CompletableFuture<StreamInfo> forceClose(String name, long sequence) {
        return withStream(name, stream -> stream.forceClose(sequence));
    }

    @Override
    public CompletableFuture<StreamCursor> openCursor(String name, String cursor, CursorOptions options) {
        Objects.requireNonNull(options, "a cursor is opened with options, such as CursorOptions.DEFAULT");
        CompletableFuture<Void> abandoned = new CompletableFuture<>();
        return whenAbandoned(
                named(
                        name,
                        parsed -> found(parsed)
                                .thenCompose(id -> cursor(id, cursor, options, OptionalLong.empty(), abandoned)),
                        StreamCursor::close),
                abandoned);
    }

    @Override
    public CompletableFuture<List<CursorInfo>> cursors(String name) {
        return withStream(name, LogStream::cursors);
    }

    @Override
    public CompletableFuture<Boolean> deleteCursor(String name, String cursor) {
        return withStream(name, stream -> stream.deleteCursor(cursor));
    }

    /** Resolves the name once, and applies {@code operation} to that stream. */
    private <T> CompletableFuture<T> withStream(String name, Function<LogStream, CompletableFuture<T>> operation) {
        return named(name, parsed -> found(parsed).thenCompose(id -> operation.apply(new NamedStream(this, name, id))));
    }

    /** What {@code start} means now; a cursor is looked up. */
    private CompletableFuture<Long> offset(StreamId id, StartPosition start) {
        String cursor = start.cursor();
        if (start.kind() != StartPosition.Kind.CURSOR || cursor == null) {
            return readers.resolve(id, start);
        }
        StreamName mark = new StreamName(cursor);
        return cursors.read(id, mark, loop).thenApply(found -> {
            if (found == null) {
                throw new StreamException.NotFound(
                        "the stream has no cursor '%s'; a consumer creates it when it first opens it".formatted(mark));
            }
            return found.value().getOffset();
        });
    }

    @Override
    public void close() {
        closed = true;
        closing.close();
    }

    private void closeHandles() {
        for (StreamReader reader : List.copyOf(seenReaders)) {
            unlessLoopEnded(reader::close);
        }
        List<CompletableFuture<Void>> all = new ArrayList<>();
        for (StreamWriter writer : openWriters) {
            unlessLoopEnded(() -> {
                writer.close();
                all.add(writer.closed());
            });
        }
        for (StreamCursor cursor : openCursors) {
            all.add(cursor.release());
        }
        CompletableFuture<Void> handlesClosed = CompletableFuture.allOf(all.toArray(new CompletableFuture<?>[0]));
        Deadline deadline = Deadline.after(loop.clock(), CLOSE_PATIENCE);
        while (!await(handlesClosed, ANSWER_PATIENCE)) {
            if (deadline.expired(loop.clock()) || !answers()) {
                LOG.warn("a namespace was closed before its writers and cursors were released; "
                        + "the streams will be recovered, and the leases of the cursors will expire");
                openWriters.forEach(writer -> unlessLoopEnded(writer::abort));
                return;
            }
        }
    }

    private void leave() {
        waitedFor.forEach(answer -> answer.completeExceptionally(closed(Outcome.UNKNOWN)));
        if (answers()) {
            unlessLoopEnded(() -> await(instances.close(), CLOSE_PATIENCE));
        }
    }

    /** False for a loop that has ended or is held in a stage: nothing will come of waiting for it. */
    private boolean answers() {
        CompletableFuture<Void> answer = new CompletableFuture<>();
        try {
            loop.execute(() -> answer.complete(null));
        } catch (RejectedExecutionException ended) {
            return false;
        }
        return await(answer, ANSWER_PATIENCE);
    }

    // ---- for a stream that was found

    CompletableFuture<StreamInfo> describe(StreamId id) {
        return onLoop(() -> readers.describe(id).thenApply(StoredNamespace::info), info -> {});
    }

    CompletableFuture<Long> tail(StreamId id) {
        return onLoop(() -> readers.tail(id).thenApply(Tail::offset), offset -> {});
    }

    CompletableFuture<StreamWriter> openWriter(StreamId id, WriterOptions options) {
        check(options);
        return onLoop(() -> writer(id, options), StreamWriter::close);
    }

    CompletableFuture<StreamReader> openReader(StreamId id, StartPosition start, ReaderOptions options) {
        check(start);
        Objects.requireNonNull(options, "a reader is opened with options, such as ReaderOptions.DEFAULT");
        return onLoop(() -> reader(id, start, options), StreamReader::close);
    }

    CompletableFuture<StreamCursor> openCursor(
            StreamId id, String cursor, CursorOptions options, OptionalLong resumedEpoch) {
        Objects.requireNonNull(options, "a cursor is opened with options, such as CursorOptions.DEFAULT");
        CompletableFuture<Void> abandoned = new CompletableFuture<>();
        return whenAbandoned(
                onLoop(() -> cursor(id, cursor, options, resumedEpoch, abandoned), StreamCursor::close), abandoned);
    }

    CompletableFuture<StreamInfo> delete(NamedStream stream) {
        return named(stream.name(), name -> directory.delete(name, stream.id()).thenCompose(this::fenceAll));
    }

    CompletableFuture<Void> rename(NamedStream stream, String next) {
        return named(
                stream.name(), name -> directory.rename(name, stream.id(), new StreamName(next), stream.nameVersion()));
    }

    CompletableFuture<StreamInfo> configure(NamedStream stream, UnaryOperator<StreamConfig> change) {
        Objects.requireNonNull(change, "change must not be null");
        return named(
                stream.name(),
                name -> directory
                        .configure(name, stream.id(), change, stream.nameVersion())
                        .thenCompose(changed -> describe(stream.id())));
    }

    CompletableFuture<StreamInfo> truncate(StreamId id, StartPosition before) {
        check(before);
        return onLoop(
                () -> checkClock()
                        .thenCompose(ready -> before.kind() == StartPosition.Kind.TIME
                                ? truncationOffset(id, before.value(), OptionalLong.of(clock.localMillis()))
                                : offset(id, before)
                                        .thenCompose(offset -> readers.resolve(id, StartPosition.offset(offset))))
                        .thenCompose(offset -> deletion.truncate(id, offset))
                        .thenCompose(truncated -> describe(id)),
                info -> {});
    }

    CompletableFuture<Long> truncationOffset(StreamId id, long beforeMillis, OptionalLong callerMillis) {
        long calledNanos = clock.nanos();
        return onLoop(
                () -> checkClock().thenCompose(ready -> {
                    long calledMillis = clock.millis() - TimeUnit.NANOSECONDS.toMillis(clock.nanos() - calledNanos);
                    long aheadMillis = callerMillis.orElse(calledMillis) - calledMillis;
                    return readers.resolve(id, StartPosition.time(Instant.ofEpochMilli(beforeMillis)))
                            .thenCompose(offset -> deletion.checkTime(id, beforeMillis, offset, aheadMillis));
                }),
                offset -> {});
    }

    CompletableFuture<StreamInfo> seal(StreamId id, WriterOptions options) {
        check(options);
        return onLoop(
                () -> writer(id, options).thenCompose(StreamWriter::seal).thenCompose(done -> describe(id)),
                info -> {});
    }

    CompletableFuture<StreamInfo> forceClose(StreamId id, long sequence) {
        return onLoop(
                () -> checkClock()
                        .thenCompose(ready -> deletion.forceClose(id, sequence))
                        .thenCompose(closed -> describe(id)),
                info -> {});
    }

    CompletableFuture<List<CursorInfo>> cursors(StreamId id) {
        return onLoop(
                () -> directory
                        .metadata(id)
                        .thenCompose(live -> cursors.list(id, loop))
                        .thenApply(all -> all.entrySet().stream()
                                .map(each -> new CursorInfo(
                                        each.getKey(),
                                        each.getValue().getOffset(),
                                        each.getValue().getHolder(),
                                        each.getValue().getKept(),
                                        each.getValue().getUpdatedMs()))
                                .toList()),
                all -> {});
    }

    CompletableFuture<Boolean> deleteCursor(NamedStream stream, String cursor) {
        return named(
                stream.name(),
                name -> directory.deleteCursor(name, stream.id(), new StreamName(cursor), stream.nameVersion()));
    }

    // ---- private parts

    /** Completes once the clock has been checked. A process that only reads never starts the checks. */
    private Promise<Void> checkClock() {
        return Retry.until(
                        loop,
                        Deadline.after(clock, CLOCK_TIMEOUT),
                        CLOCK_BACKOFF,
                        MetaException.class::isInstance,
                        clock::ready)
                .recoverWith(
                        MetaException.class,
                        failure -> loop.failed(new StreamException.Unavailable(
                                Outcome.NOT_APPLIED,
                                "cannot read the clock of the metadata store: " + failure.getMessage(),
                                failure)))
                .recoverWith(RejectedExecutionException.class, stopped -> loop.failed(closed(Outcome.NOT_APPLIED)));
    }

    private static void check(WriterOptions options) {
        Objects.requireNonNull(options, "a writer is opened with options, such as WriterOptions.DEFAULT");
    }

    private static void check(StartPosition start) {
        Objects.requireNonNull(start, "where shall the reader start? Say so, as with StartPosition.head()");
    }

    /** Fails with NotFound. */
    private CompletableFuture<StreamId> found(StreamName name) {
        return directory.find(name).thenApply(id -> {
            if (id == null) {
                throw StreamDirectory.notFound(name);
            }
            return id;
        });
    }

    private CompletableFuture<StreamWriter> writer(StreamId id, WriterOptions options) {
        return checkClock().thenCompose(ready -> writers.open(id, options)).thenApply(writer -> {
            instances.opened(writer);
            openWriters.add(writer);
            writer.closed().whenComplete((done, failure) -> openWriters.remove(writer));
            if (closed) {
                writer.abort();
            }
            return writer;
        });
    }

    private CompletableFuture<StreamReader> reader(StreamId id, StartPosition start, ReaderOptions options) {
        CompletableFuture<StreamReader> opened = start.kind() == StartPosition.Kind.CURSOR
                ? offset(id, start).thenCompose(offset -> readers.open(id, StartPosition.offset(offset), options))
                : readers.open(id, start, options);
        return opened.thenApply(reader -> {
            seenReaders.add(reader);
            if (closed) {
                reader.close();
            }
            return reader;
        });
    }

    /** @param abandoned completes when the caller no longer waits for the cursor */
    private CompletableFuture<StreamCursor> cursor(
            StreamId id,
            String name,
            CursorOptions options,
            OptionalLong resumedEpoch,
            CompletableFuture<Void> abandoned) {
        StreamName parsed = new StreamName(name);
        String holder =
                "%s (%s/%d)".formatted(instances.address(), instances.instanceId(), cursorAttempts.incrementAndGet());
        return directory
                .metadata(id)
                .thenCompose(metadata -> {
                    Promise<StreamCursor> acquired = new CursorAcquisition(
                                    cursors,
                                    id,
                                    parsed,
                                    options,
                                    holder,
                                    resumedEpoch,
                                    () -> startOffset(metadata, options.start()),
                                    loop)
                            .start();
                    abandoned.thenRun(() -> acquired.cancel(false));
                    return acquired;
                })
                .thenApply(cursor -> {
                    openCursors.add(cursor);
                    cursor.closed().whenComplete((done, failure) -> openCursors.remove(cursor));
                    if (closed) {
                        cursor.close();
                    }
                    return cursor;
                });
    }

    private CompletableFuture<Long> startOffset(StreamMetadata stream, StartPosition start) {
        return start.kind() == StartPosition.Kind.HEAD ? loop.completed(stream.head()) : offset(stream.id(), start);
    }

    /** Returns {@code result}, and completes {@code abandoned} if it is cancelled or fails. */
    private static <T> CompletableFuture<T> whenAbandoned(
            CompletableFuture<T> result, CompletableFuture<Void> abandoned) {
        result.whenComplete((value, failure) -> {
            if (failure != null) {
                abandoned.complete(null);
            }
        });
        return result;
    }

    private static StreamInfo info(Tail tail) {
        StreamMetadata record = tail.record();
        List<StreamInfo.Segment> segments = new ArrayList<>();
        for (SegmentInfo segment : record.segments()) {
            segments.add(new StreamInfo.Segment(
                    segment.seq(),
                    segment.ledger().value(),
                    segment.state().name(),
                    segment.startOffset(),
                    segment.endOffset(),
                    segment.bytes()));
        }
        return new StreamInfo(
                record.name(),
                record.id(),
                record.config(),
                record.createdMillis(),
                record.epoch(),
                record.owner(),
                record.state() == LifeState.SEALED,
                record.head(),
                tail.offset(),
                segments);
    }

    /** Ends the owner's right to write on the bookies too, so that nothing is appended to a stream that is gone. */
    private CompletableFuture<StreamInfo> fenceAll(StreamMetadata deleted) {
        Promise<StreamInfo> fenced = loop.promise();
        fence(deleted, 0, Deadline.after(loop.clock(), FENCE_PATIENCE), fenced);
        return fenced;
    }

    private void fence(StreamMetadata deleted, int index, Deadline deadline, Promise<StreamInfo> fenced) {
        List<SegmentInfo> unended = deleted.unended();
        if (index == unended.size()) {
            fenced.complete(info(new Tail(deleted, deleted.endOfEnded())));
            return;
        }
        SegmentInfo segment = unended.get(index);
        Futures.whenDone(
                SegmentLedgers.takeOver(ledgers, deleted.id(), segment, OpenOptions.DEFAULT.withLoop(loop)),
                loop,
                (reader, failure) -> {
                    if (reader != null) {
                        reader.close();
                    }
                    if (reader != null || failure instanceof LedgerException.NoSuchLedger) {
                        fence(deleted, index + 1, deadline, fenced);
                    } else if (deadline.expired(loop.clock())) {
                        fenced.completeExceptionally(new StreamException.Unavailable(
                                Outcome.UNKNOWN,
                                "stream %s is deleted, but ledger %s could not be fenced: %s"
                                        .formatted(
                                                deleted.name(),
                                                segment.ledger(),
                                                failure == null ? "no answer" : failure.getMessage()),
                                failure));
                    } else {
                        loop.schedule(PAUSE_NANOS, () -> fence(deleted, index, deadline, fenced));
                    }
                });
    }

    private <T> CompletableFuture<T> named(String name, Function<StreamName, CompletableFuture<? extends T>> then) {
        return named(name, then, value -> {});
    }

    private <T> CompletableFuture<T> named(
            String name, Function<StreamName, CompletableFuture<? extends T>> then, Consumer<T> unwanted) {
        StreamName parsed;
        try {
            parsed = new StreamName(name);
        } catch (StreamException invalid) {
            return CompletableFuture.failedFuture(invalid);
        }
        return onLoop(() -> then.apply(parsed), unwanted);
    }

    /**
     * Runs on the namespace's loop; failures come without wrapping.
     *
     * @param unwanted gets the result if the caller has given up waiting for it
     */
    private <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<? extends T>> step, Consumer<T> unwanted) {
        if (closed) {
            return CompletableFuture.failedFuture(closed(Outcome.NOT_APPLIED));
        }
        Answer<T> answer = new Answer<>(loop);
        loop.keep(answer);
        waitedFor.add(answer);
        answer.whenComplete((value, failure) -> waitedFor.remove(answer));
        try {
            loop.run(() -> answer.begin(() -> step.get()
                    .whenComplete((value, failure) -> loop.run(() -> {
                        if (failure != null) {
                            answer.completeExceptionally(Futures.cause(failure));
                        } else if (!answer.complete(value)) {
                            unwanted.accept(value);
                        }
                    }))));
        } catch (RejectedExecutionException loopEnded) {
            return CompletableFuture.failedFuture(closed(Outcome.NOT_APPLIED));
        }
        return answer;
    }

    private static StreamException closed(Outcome outcome) {
        return new StreamException.Closed(outcome, "the namespace was closed; open another");
    }

    /** What a caller of the namespace waits for: if the loop ends first, it fails as after a close. */
    private static final class Answer<T> extends Promise<T> {
        Answer(Loop loop) {
            super(loop);
        }

        @Override
        protected Throwable onLoopEnded(RejectedExecutionException why) {
            StreamException closed = closed(Outcome.UNKNOWN);
            closed.addSuppressed(why);
            return closed;
        }
    }

    private static void unlessLoopEnded(Runnable step) {
        try {
            step.run();
        } catch (RejectedExecutionException loopEnded) {
            LOG.debug("a loop ended before its namespace", loopEnded);
        }
    }

    /** Whether {@code future} completes, in whatever way, within {@code patience}. */
    private static boolean await(CompletableFuture<?> future, Duration patience) {
        CompletableFuture<Boolean> inTime = new CompletableFuture<>();
        future.whenComplete((done, failure) -> inTime.complete(true));
        return inTime.completeOnTimeout(false, patience.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }
}
