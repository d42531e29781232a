package io.daybook.namespace.client;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.MetadataRetry;
import io.daybook.namespace.metadata.NameRelease;
import io.daybook.namespace.metadata.StreamDirectory;
import io.daybook.namespace.summary.EvictedTimes;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.Gap;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LeaderSession;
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
import io.daybook.stream.TxidRange;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.metadata.ContestedName;
import io.daybook.stream.metadata.Outages;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.TopicMetadata;
import io.daybook.stream.metadata.proto.CursorRecord;
import io.daybook.stream.reader.StreamCache;
import io.daybook.stream.reader.StreamCache.Snapshot;
import io.daybook.stream.reader.TailQuery.Tail;
import io.daybook.stream.writer.ConditionalTruncation;
import io.daybook.stream.writer.ReplicationCheck;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A handle of one stream, which implements all operations on that stream. The stream was found by name, but operations
 * address it by id, so they never affect a later stream with the same name.
 *
 * <p>Thread safety: the methods of {@link LogStream} may be called from any thread. Writers, readers, cursors and
 * tail queries run on the stream's loop, and changes of metadata run on the main loop.
 *
 * @param nameVersion the version that the name must have for a change to be applied; see {@link Namespace#stream}
 * @param cache if not null, the source of readers, tails and descriptions
 */
record NamedStream(
        NamespaceComponents components,
        NamespaceLifecycle lifecycle,
        String name,
        StreamId id,
        OptionalLong nameVersion,
        @Nullable StreamCache cache)
        implements LogStream, MetadataCache.Prefetching, EvictedTimes {
    private static final Duration RESUME_BACKOFF = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(NamedStream.class);
    private static final Duration FENCE_TIMEOUT = Duration.ofSeconds(30);

    @Override
    public CompletableFuture<StreamInfo> describe() {
        return lifecycle.callOn(
                streamLoop(), () -> queryTail(components.readers()::describe).thenApply(NamedStream::info));
    }

    private Promise<Tail> queryTail(Function<StreamId, Promise<Tail>> uncached) {
        return cache == null ? uncached.apply(id) : cache.snapshot(id).thenApply(Snapshot::tail);
    }

    @Override
    public CompletableFuture<Long> tail() {
        return lifecycle.callOn(
                streamLoop(), () -> queryTail(components.readers()::tail).thenApply(Tail::offset));
    }

    @Override
    public CompletableFuture<Long> exactTail() {
        return lifecycle.callOn(
                streamLoop(), () -> components.readers().exactTail(id).thenApply(Tail::offset));
    }

    @Override
    public CompletableFuture<LeaderSession> campaign(LeaderOptions options) {
        return new StoredElections(components, lifecycle).campaign(this, options);
    }

    @Override
    public CompletableFuture<TxidRange> txids() {
        return lifecycle.callOn(streamLoop(), () -> txidQuery().range());
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options) {
        return openWriter(options, WriterClaim.NEW);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options, WriterClaim claim) {
        Objects.requireNonNull(options, "options must not be null; use WriterOptions.DEFAULT");
        return lifecycle.call(
                result -> claim.kind() == WriterClaim.Kind.RESUME
                        ? resumeWriter(options, claim)
                        : newWriter(options, claim),
                StreamWriter::close);
    }

    /**
     * Reopens a writer after an outage. {@code RecoveringWriter} retries immediately after Unavailable and would spin,
     * so that failure is reported no sooner than {@link #RESUME_BACKOFF} after the call.
     */
    private CompletableFuture<StreamWriter> resumeWriter(WriterOptions options, WriterClaim claim) {
        Promise<Void> backoff = Async.delay(loop(), RESUME_BACKOFF);
        return newWriter(options, claim)
                .exceptionallyCompose(Futures.on(
                        StreamException.Unavailable.class,
                        failure ->
                                backoff.thenCompose(elapsed -> CompletableFuture.<StreamWriter>failedFuture(failure))));
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start) {
        return openReader(start, ReaderOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start, ReaderOptions options) {
        Objects.requireNonNull(start, "start must not be null; use a position such as StartPosition.head()");
        Objects.requireNonNull(options, "options must not be null; use ReaderOptions.DEFAULT");
        return lifecycle.callOn(streamLoop(), result -> newReader(start, options), StreamReader::close);
    }

    @Override
    public CompletableFuture<OptionalLong> estimateTimestamp(long offset) {
        return lifecycle.callOn(
                streamLoop(),
                () -> queryTail(components.readers()::describe).thenApply(tail -> {
                    SegmentInfo segment = ArchiveState.evictedAt(
                            tail.metadata(), Math.max(offset, tail.metadata().head()));
                    if (segment != null && segment.lossAccepted()) {
                        segment = ArchiveState.evictedAt(tail.metadata(), endOfLosses(tail.metadata(), segment));
                    }
                    if (segment == null) {
                        return OptionalLong.empty();
                    }
                    double share = (double) Math.max(0, offset - segment.startOffset())
                            / (segment.endOffset() - segment.startOffset());
                    return OptionalLong.of(segment.startTimestamp()
                            + (long) (share * (segment.maxTimestamp() - segment.startTimestamp())));
                }));
    }

    /** Returns the end of the consecutive accepted losses that begin with {@code first}. */
    private static long endOfLosses(StreamMetadata stream, SegmentInfo first) {
        long end = first.endOffset();
        for (Gap range : stream.acceptedLosses().ranges()) {
            end = range.from() == end ? range.to() : end;
        }
        return end;
    }

    @Override
    public Runnable prefetchMetadata(LongSupplier offset) {
        return cache == null ? () -> {} : cache.prefetch(id, offset);
    }

    @Override
    public CompletableFuture<StreamCursor> openCursor(String cursor, CursorOptions options) {
        Objects.requireNonNull(options, "options must not be null; use CursorOptions.DEFAULT");
        return lifecycle.call(
                result -> acquireCursor(cursor, options, new CursorAcquisition.Open(), result), StreamCursor::close);
    }

    @Override
    public CompletableFuture<StreamCursor> resumeCursor(String cursor, CursorOptions options, long leaseEpoch) {
        Objects.requireNonNull(options, "options must not be null; use CursorOptions.DEFAULT");
        return lifecycle.call(
                result -> acquireCursor(cursor, options, new CursorAcquisition.Resume(leaseEpoch), result),
                StreamCursor::releaseUnlessResumed);
    }

    @Override
    public CompletableFuture<Long> cursorEpoch(String cursor) {
        return lifecycle.call(
                () -> readCursor(StreamName.ofCursor(cursor), loop()).thenApply(CursorAcquisition::epochOf));
    }

    @Override
    public CompletableFuture<StreamCursor> takeOverCursor(String cursor, CursorOptions options, long expectedEpoch) {
        return lifecycle.call(
                result -> acquireCursor(cursor, options, new CursorAcquisition.TakeOver(expectedEpoch), result),
                StreamCursor::close);
    }

    @Override
    public CompletableFuture<CursorInfo> moveCursor(String cursor, long offset, boolean reset, boolean takeOver) {
        return lifecycle.call(
                call -> {
                    CursorMove.Request request =
                            new CursorMove.Request(id, StreamName.ofCursor(cursor), offset, reset, takeOver);
                    return directory()
                            .metadata(id)
                            .thenCompose(metadata -> Async.on(streamLoop(), () -> {
                                StreamAccess.check(metadata, Operation.USE_BY_NAME);
                                Promise<CursorRecord> moved = new CursorMove(
                                                components.cursors(),
                                                components.leases(),
                                                metadata,
                                                request,
                                                streamLoop())
                                        .start();
                                call.whenComplete((value, failure) -> moved.cancel(false));
                                return moved.thenApply(stored -> info(cursor, stored));
                            }));
                },
                unclaimed -> {});
    }

    @Override
    public CompletableFuture<List<CursorInfo>> cursors() {
        return lifecycle.call(() -> directory()
                .metadata(id)
                .thenCompose(exists -> MetadataRetry.read(
                        loop(),
                        "list the cursors of " + this,
                        () -> components.cursors().list(id, loop())))
                .thenApply(all -> all.entrySet().stream()
                        .map(each -> info(each.getKey(), each.getValue()))
                        .toList()));
    }

    @Override
    public CompletableFuture<Optional<CursorInfo>> findCursor(String cursor) {
        StreamName parsed;
        try {
            parsed = StreamName.ofCursor(cursor);
        } catch (StreamException.Invalid noCursorHasSuchAName) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return lifecycle.call(() -> directory()
                .metadata(id)
                .thenCompose(exists -> readCursor(parsed, loop()))
                .thenApply(found -> Optional.ofNullable(found).map(stored -> info(cursor, stored.value()))));
    }

    @Override
    public CompletableFuture<Boolean> deleteCursor(String cursor) {
        return lifecycle.call(() -> checkNameConfirmed()
                .thenCompose(confirmed ->
                        directory().deleteCursor(streamName(), id, StreamName.ofCursor(cursor), nameVersion)));
    }

    @Override
    public CompletableFuture<StreamInfo> delete() {
        return lifecycle.call(() -> directory().delete(streamName(), id).thenCompose(this::fenceAll));
    }

    @Override
    public CompletableFuture<Void> rename(String next) {
        return lifecycle.call(() -> directory().rename(streamName(), id, new StreamName(next), nameVersion));
    }

    @Override
    public CompletableFuture<StreamInfo> configure(UnaryOperator<StreamConfig> change) {
        Objects.requireNonNull(change, "change must not be null");
        return changeAndDescribe(() -> loop().<OptionalInt>adopt(
                        ReplicationCheck.clusterSize(components.ledgers(), loop()))
                .thenCompose(bookies -> directory()
                        .configure(
                                streamName(),
                                id,
                                current -> checked(current, change.apply(current), bookies),
                                nameVersion)));
    }

    private StreamConfig checked(StreamConfig current, StreamConfig next, OptionalInt bookies) {
        if (next != null) {
            ReplicationCheck.checkChange(name, current, next, bookies);
        }
        return next;
    }

    @Override
    public CompletableFuture<StreamInfo> truncate(StartPosition before) {
        Objects.requireNonNull(before, "before must not be null; use a position such as StartPosition.tail()");
        Function<StreamMetadata, @Nullable StreamException> current =
                components.deletion().unlessRestoredLater();
        return changeAndDescribe(() -> checkClock()
                .thenCompose(ready -> before.kind() == StartPosition.Kind.TIME
                        ? truncationOffset(
                                before.value(),
                                OptionalLong.of(components.clock().localMillis()))
                        // A cursor can be beyond the tail. The second lookup rejects such an offset.
                        : offsetOf(before).thenCompose(offset -> offsetOf(StartPosition.offset(offset))))
                .thenCompose(offset -> components.deletion().truncateIf(current, id, offset)));
    }

    @Override
    public CompletableFuture<StreamInfo> requestCompaction() {
        return changeAndDescribe(() -> loop().<Tail>adopt(components.readers().tail(id))
                .thenCompose(tail -> components.deletion().requestCompaction(tail.metadata(), tail.offset())));
    }

    @Override
    public CompletableFuture<Long> truncationOffset(long beforeMillis, OptionalLong callerMillis) {
        ClusterClock clock = components.clock();
        long calledNanos = clock.nanos();
        return lifecycle.call(() -> checkClock().thenCompose(ready -> {
            long calledMillis = clock.millis() - TimeUnit.NANOSECONDS.toMillis(clock.nanos() - calledNanos);
            long aheadMillis = callerMillis.orElse(calledMillis) - calledMillis;
            return offsetOf(StartPosition.time(Instant.ofEpochMilli(beforeMillis)))
                    .thenCompose(offset -> components.deletion().checkTime(id, beforeMillis, offset, aheadMillis));
        }));
    }

    @Override
    public CompletableFuture<StreamInfo> seal(WriterOptions options) {
        Objects.requireNonNull(options, "options must not be null; use WriterOptions.DEFAULT");
        return changeAndDescribe(() -> newWriter(options).thenCompose(StreamWriter::seal));
    }

    @Override
    public CompletableFuture<StreamInfo> forceClose(long sequence) {
        return changeAndDescribe(
                () -> checkClock().thenCompose(ready -> components.deletion().forceClose(id, sequence)));
    }

    @Override
    public CompletableFuture<StreamInfo> acceptLoss(long sequence) {
        return changeAndDescribe(
                () -> checkClock().thenCompose(ready -> components.deletion().acceptLoss(id, sequence)));
    }

    @Override
    public CompletableFuture<StreamInfo> acceptLosses() {
        return changeAndDescribe(() -> components.deletion().acceptLosses(id));
    }

    @Override
    public String toString() {
        return "stream '" + name + "' (" + id + ")";
    }

    /** Opens a writer. Must be called on the main loop. */
    CompletableFuture<StreamWriter> newWriter(WriterOptions options) {
        return newWriter(options, WriterClaim.NEW);
    }

    private CompletableFuture<StreamWriter> newWriter(WriterOptions options, WriterClaim claim) {
        ConditionalTruncation truncation =
                (offset, condition) -> components.deletion().truncateIf(condition, id, offset);
        return checkClock()
                .thenCompose(ready ->
                        components.writers().open(id, claim.isProxy() ? name : null, options, claim, truncation))
                .thenApply(writer -> {
                    writer.closed().exceptionally(failure -> {
                        if (Futures.cause(failure) instanceof StreamException.Unavailable unavailable
                                && unavailable.isFinal()) {
                            components.unplaceable().add(id, loop());
                        }
                        return null;
                    });
                    return lifecycle.trackWriter(writer);
                });
    }

    /** Warns if the cluster is too small for a new stream. This is not an error: more bookies may start soon. */
    Promise<Void> reportIfUnplaceable(StreamConfig config) {
        return ReplicationCheck.clusterSize(components.ledgers(), loop()).thenCompose(bookies -> {
            String problem = ReplicationCheck.problem(name, config.replication(), bookies);
            if (problem == null) {
                return loop().completed(null);
            }
            LOG.warn("appends will fail: {}", problem);
            return components.unplaceable().add(id, loop());
        });
    }

    CompletableFuture<StreamReader> newReader(StartPosition start, ReaderOptions options) {
        CompletableFuture<StreamReader> opened = needsOffsetLookup(start)
                ? offsetOf(start, options.skipped().contains(Gap.Reason.TRUNCATED))
                        .thenCompose(offset -> openResolved(StartPosition.offset(offset), options))
                : openResolved(start, options);
        return opened.thenApply(lifecycle::trackReader);
    }

    /**
     * Opens a reader at a position in {@code snapshot}. A cursor or an exact txid is resolved against the current state
     * of the stream instead; a cursor, for example, may have moved beyond the snapshot's tail.
     */
    CompletableFuture<StreamReader> openReader(Snapshot snapshot, StartPosition start, ReaderOptions options) {
        return needsOffsetLookup(start)
                ? openReader(start, options)
                : lifecycle.callOn(
                        streamLoop(),
                        result -> snapshot.openReader(start, options).thenApply(lifecycle::trackReader),
                        StreamReader::close);
    }

    /** Returns whether {@link #offsetOf} must resolve the position, because the stream's readers cannot. */
    private static boolean needsOffsetLookup(StartPosition start) {
        return start.kind() == StartPosition.Kind.CURSOR || start.kind() == StartPosition.Kind.EXACT_TXID;
    }

    private Promise<StreamReader> openResolved(StartPosition start, ReaderOptions options) {
        if (cache != null) {
            // Skip the check for a contested name. The proxy has made it at the start of the request, and comes here to
            // reopen the request's readers at their offsets.
            return cache.openReader(id, start, options);
        }
        return ContestedName.needsConfirmation(start) && !SystemStreams.isSystemName(name)
                ? components.readers().openConfirmed(id, start, options)
                : components.readers().open(id, start, options);
    }

    /**
     * Acquires a cursor. Must be called on the main loop.
     *
     * @param mode the condition under which the cursor is acquired
     * @param call the application's future; the acquisition stops if that future is cancelled or times out
     */
    CompletableFuture<StreamCursor> acquireCursor(
            String cursor, CursorOptions options, CursorAcquisition.Mode mode, CompletableFuture<?> call) {
        StreamName cursorName = StreamName.ofCursor(cursor);
        String holder = components.instances().newHolderId();
        Loop streamLoop = streamLoop();
        return directory()
                .metadata(id)
                .thenCompose(metadata -> Async.on(streamLoop, () -> {
                    StreamAccess.check(
                            metadata,
                            mode instanceof CursorAcquisition.Resume ? Operation.USE_BY_ID : Operation.USE_BY_NAME);
                    Supplier<CompletableFuture<Long>> start =
                            () -> options.start().kind() == StartPosition.Kind.HEAD
                                    ? streamLoop.completed(metadata.head())
                                    : offsetOf(options.start(), false)
                                            .thenCompose(
                                                    offset -> startAfterRestore(metadata, options.start(), offset));
                    Promise<HeldCursor> acquired = new CursorAcquisition(
                                    components.cursors(),
                                    id,
                                    cursorName,
                                    options,
                                    holder,
                                    mode,
                                    start,
                                    new ConfirmedTail(components.readers(), id, streamLoop),
                                    streamLoop)
                            .start();
                    call.whenComplete((value, failure) -> acquired.cancel(false));
                    return acquired.thenApply(lifecycle::trackCursor);
                }));
    }

    /**
     * A restore loses the cursors that are newer than its backup. If such a cursor is created again at the tail, its
     * consumer would skip records, so during a restore it starts where the backup ends.
     */
    private CompletableFuture<Long> startAfterRestore(StreamMetadata metadata, StartPosition start, long offset) {
        long backupEnd =
                Math.max(metadata.head(), RestoreMutations.backupEnd(metadata).orElse(offset));
        boolean relative = start.kind() == StartPosition.Kind.TAIL || start.kind() == StartPosition.Kind.LAST;
        return relative && backupEnd < offset
                ? components.cursors().isRestoring(streamLoop()).thenApply(restoring -> restoring ? backupEnd : offset)
                : CompletableFuture.completedFuture(offset);
    }

    private CompletableFuture<StreamInfo> changeAndDescribe(Supplier<CompletableFuture<Void>> change) {
        return lifecycle.call(() -> change.get()
                .thenCompose(changed -> components.readers().describe(id))
                .thenApply(NamedStream::info));
    }

    /** Resolves a position to the offset that it currently refers to. */
    private CompletableFuture<Long> offsetOf(StartPosition position) {
        return offsetOf(position, true);
    }

    /** @param allowsTruncated whether an exact txid may be before the head */
    private CompletableFuture<Long> offsetOf(StartPosition position, boolean allowsTruncated) {
        if (position.kind() == StartPosition.Kind.EXACT_TXID) {
            // Check the txid against the tail before the search, and against the head after it. Head and tail only
            // advance, so both checks then also hold at the time of the search.
            long txid = position.value();
            return txidQuery()
                    .requireExact(txid, true)
                    .thenCompose(reached -> offsetOf(StartPosition.txid(txid)))
                    .thenCompose(offset -> allowsTruncated
                            ? CompletableFuture.completedFuture(offset)
                            : txidQuery().requireExact(txid, false).thenApply(exact -> offset));
        }
        String cursor = position.cursor();
        if (position.kind() != StartPosition.Kind.CURSOR || cursor == null) {
            return components.readers().resolve(id, position);
        }
        return readCursor(StreamName.ofCursor(cursor), streamLoop())
                .thenCompose(found -> found != null
                        ? CompletableFuture.completedFuture(found.value().getOffset())
                        // The cursor is also missing if its stream is gone.
                        : Async.on(loop(), this::checkNameConfirmed).<Long>thenApply(exists -> {
                            throw StreamException.NotFound.ofCursor(
                                    "the stream has no cursor '%s'; a cursor is created when a consumer first opens it"
                                            .formatted(cursor));
                        }));
    }

    private Promise<CursorNodes.@Nullable Stored> readCursor(StreamName cursor, Loop caller) {
        return MetadataRetry.<CursorNodes.@Nullable Stored>read(
                caller,
                "read cursor '%s' of %s".formatted(cursor, this),
                () -> components.cursors().read(id, cursor, caller));
    }

    /** Fails with Unavailable if this stream was restored from a backup and may have a {@link ContestedName}. */
    private Promise<Void> checkNameConfirmed() {
        return directory().metadata(id).thenAccept(latest -> StreamAccess.check(latest, Operation.USE_BY_NAME));
    }

    /**
     * Completes once the local clock has been compared with the clock of the metadata store. The first call starts
     * these comparisons, so a process that only reads never makes them.
     */
    private Promise<Void> checkClock() {
        return MetadataRetry.read(loop(), "read the clock of the metadata store", components.clock()::ready)
                .recover(RejectedExecutionException.class, stopped -> {
                    throw NamespaceLifecycle.closedFailure(Outcome.NOT_APPLIED);
                });
    }

    /** Fences the open ledgers of a deleted stream, so that the bookies reject further appends by its last owner. */
    Promise<StreamInfo> fenceAll(StreamMetadata deleted) {
        return NameRelease.fenceAll(deleted, components.ledgers(), FENCE_TIMEOUT, loop())
                .recover(
                        Exception.class,
                        Outages.unavailable(
                                Outcome.UNKNOWN,
                                "stream %s is deleted, but its open segment could not be fenced".formatted(name)))
                .thenApply(fenced -> info(new Tail(deleted, deleted.endOfEnded(), Map.of(), OptionalLong.empty())));
    }

    static CursorInfo info(String name, CursorRecord cursor) {
        return new CursorInfo(
                name,
                cursor.getOffset(),
                cursor.getHolder(),
                cursor.getKept(),
                cursor.getUpdatedMs(),
                cursor.getLeaseMs());
    }

    static StreamInfo info(Tail tail) {
        StreamMetadata metadata = tail.metadata();
        List<StreamInfo.Segment> segments = new ArrayList<>();
        for (SegmentInfo segment : metadata.segments()) {
            segments.add(new StreamInfo.Segment(
                    segment.seq(),
                    segment.evicted() ? -1 : segment.ledger().value(),
                    segment.lossAccepted()
                            ? StreamInfo.Segment.LOSS_ACCEPTED
                            : segment.state().name(),
                    segment.startOffset(),
                    segment.endOffset(),
                    tail.bytes(segment)));
        }
        return new StreamInfo(
                metadata.name(),
                metadata.id(),
                metadata.config(),
                metadata.createdMillis(),
                metadata.epoch(),
                metadata.owner(),
                metadata.state() == LifeState.SEALED,
                metadata.head(),
                tail.offset(),
                segments,
                TopicMetadata.describe(metadata),
                CompactionState.describe(metadata),
                ArchiveState.describe(metadata));
    }

    private TxidQuery txidQuery() {
        return new TxidQuery(components.readers(), id, streamLoop());
    }

    private StreamName streamName() {
        return new StreamName(name);
    }

    private StreamDirectory directory() {
        return components.directory();
    }

    private Loop streamLoop() {
        return components.loops().of(id.value());
    }

    private Loop loop() {
        return components.loop();
    }
}
