package io.daybook.stream.reader;

import io.daybook.base.error.ShellQuoting;
import io.daybook.base.exec.ConcurrencyLimit;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerException;
import io.daybook.stream.Gap;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.memory.ReaderAccount;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.source.SegmentSources;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers a stream's records in offset order, and follows its tail. The reader's only essential state is the next
 * offset to fetch. The metadata, its watch and the long polls merely locate the data for that offset, so stale or
 * missed notifications cannot cause wrong results.
 *
 * <p>Thread safety: public methods may be called from any thread. All other state is confined to the stream's loop.
 *
 * <p>Transient failures, such as an unavailable bookie or the deleted ledger of an empty segment, are retried until
 * there has been no progress for {@code stallCheck * stallLimit}. {@code Corrupt} and {@code DataLost} are not retried.
 * If a metadata restore invalidates the position, the reader closes with {@code DataLost}; see {@link ReadHistory}.
 */
final class TailingReader implements StreamReader, ReadAhead.Listener, MetadataFollower.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(TailingReader.class);
    private static final long MIN_BACKOFF_NANOS = 20_000_000;
    private static final long MAX_BACKOFF_NANOS = 2_000_000_000;

    /** A denial of access needs an operator, so a waiting read fails after this time instead of the stall limit. */
    private static final Duration DENIAL_LIMIT = Duration.ofSeconds(3);

    private final StreamId stream;
    private final ReaderConfig config;
    private final ReaderOptions options;
    private final LedgerPrefetcher prefetcher;
    private final Loop loop;
    private final SegmentLocator locator = new SegmentLocator();
    private final ReadHistory history;
    private final DeletedLedgers deletedLedgers;
    private final LedgerOpener ledgers;
    private final SegmentSources sources;
    private final long startOffset;
    private final boolean inCluster;
    private final ReadAhead readAhead;
    private final MetadataFollower follower;
    private final ReaderMetrics metrics;
    private final SeenTails seenTails;
    private final AtomicLong seenTail;

    private @Nullable PositionToken hint;
    // The segment that is being opened or read.
    private @Nullable SegmentInfo currentSegment;
    // The number of the latest attempt to open a segment. Two attempts for one segment can differ in their offsets.
    private int openAttempts;
    private long backoffNanos = MIN_BACKOFF_NANOS;
    // The last time that the reader fetched a batch or found nothing to fetch.
    private long progressNanos;
    private long checkedPosition = -1;
    private int stalledChecks;
    private Loop.@Nullable Timer stallTimer;

    // Reported to the caller after all earlier records have been delivered.
    private @Nullable StreamException failure;
    private @Nullable PendingRead pendingRead;
    // Whether the metadata comes from a backup that ends before the reader's position, and the restore is unfinished.
    private boolean awaitsRestore;
    // Whether the reader is still open after it has delivered records; see prepareForOutage().
    private boolean consuming;
    // Whether a read that no bookie could serve is about to be retried, with or without new metadata.
    private boolean awaitsBookies;
    private boolean closed;
    // Written on the loop, and read from any thread.
    private volatile Delivery delivery;
    private volatile long head;

    /**
     * Creates a reader at {@code offset}.
     *
     * @param hint a token that may identify the entry, to speed up the search
     * @param inCluster false if the metadata is derived from an archive, so that its losses cannot be accepted
     */
    TailingReader(
            StreamId stream,
            long offset,
            @Nullable PositionToken hint,
            ReaderConfig config,
            ReaderOptions options,
            StreamMetadataHandle metadataHandle,
            StreamMetadata metadata,
            LedgerOpener ledgers,
            boolean inCluster,
            Loop loop,
            ReaderMetrics metrics,
            ReaderAccount account,
            ConcurrencyLimit largeFetches,
            SeenTails seenTails) {
        this.stream = stream;
        this.head = metadata.head();
        this.hint = hint;
        this.config = config;
        this.options = options;
        this.ledgers = ledgers;
        this.sources = new SegmentSources(metadataHandle.store(), stream, loop);
        this.startOffset = offset;
        this.inCluster = inCluster;
        this.prefetcher = new LedgerPrefetcher(ledgers);
        this.loop = loop;
        this.metrics = metrics;
        this.seenTails = seenTails;
        this.seenTail = seenTails.open(stream);
        this.seenTail.accumulateAndGet(offset, Math::max);
        this.history = new ReadHistory(metadata);
        this.deletedLedgers = new DeletedLedgers(metadataHandle, loop, config.stallCheck());
        this.readAhead = new ReadAhead(config, loop, this, offset, options.skipped(), metrics, account, largeFetches);
        this.follower = new MetadataFollower(metadataHandle, loop, config.stallCheck(), metadata, this);
        this.progressNanos = loop.clock().nanos();
        this.delivery = Delivery.none(new PositionToken(stream, offset, 0, 0));
    }

    /**
     * The reader's position as seen from other threads. The position is {@code after} once {@code read} has completed
     * normally. While the read is pending, or if it is cancelled, the position is {@code before}. The position
     * therefore always matches the delivered records exactly.
     *
     * @param read the read being completed, or null if there is none
     */
    private record Delivery(@Nullable CompletableFuture<Records> read, PositionToken before, PositionToken after) {

        static Delivery none(PositionToken currentToken) {
            return new Delivery(null, currentToken, currentToken);
        }

        PositionToken currentToken() {
            return read != null && read.isDone() && !read.isCompletedExceptionally() ? after : before;
        }
    }

    /**
     * Starts reading. Must be called once, on the loop.
     *
     * @param current whether the reader's metadata is still current; if not, it is read again
     */
    void start(boolean current) {
        metrics.readers.add(1);
        ledgers.onMetadata(follower.metadata());
        sources.prepare(follower.metadata());
        follower.start(current);
        advance();
        scheduleStallCheck();
    }

    // ---- any thread

    @Override
    public CompletableFuture<Records> next(int maxRecords, long maxBytes, Duration maxWait) {
        if (maxWait.isNegative() || maxRecords < 1 || maxBytes < 1) {
            return CompletableFuture.failedFuture(new StreamException.Invalid(
                    "a read needs maxRecords and maxBytes of at least 1 and a wait of at least 0, but got %d, %d and %s"
                            .formatted(maxRecords, maxBytes, maxWait)));
        }
        Promise<Records> promise = loop.promise();
        PendingRead request = new PendingRead(promise, maxRecords, maxBytes);
        try {
            // Always use a new task. Otherwise a caller that reads again from its callback would overflow the stack.
            loop.execute(() -> accept(request, maxWait));
        } catch (RejectedExecutionException loopEnded) {
            return CompletableFuture.failedFuture(closedFailure());
        }
        return promise;
    }

    @Override
    public StreamId stream() {
        return stream;
    }

    @Override
    public long offset() {
        return position().offset();
    }

    @Override
    public long knownHead() {
        return head;
    }

    @Override
    public PositionToken position() {
        return delivery.currentToken();
    }

    @Override
    public void close() {
        try {
            loop.run(() -> closeWith(closedFailure()));
        } catch (RejectedExecutionException loopEnded) {
            LOG.debug("stream={} the loop {} was closed before its reader", stream, loop.name());
        }
    }

    void lendBatches() {
        readAhead.lendBatches();
    }

    // ---- delivery

    private void accept(PendingRead request, Duration maxWait) {
        PendingRead before = pendingRead;
        if (before != null && !before.promise.isDone()) {
            request.fail(new StreamException.Invalid("another read of this reader is still waiting"));
            return;
        }
        if (before != null) {
            before.stopTimer();
        }
        pendingRead = request;
        readAhead.onRead();
        prepareForOutage();
        deliver();
        (pendingRead == request ? metrics.awaited : metrics.ready).increment();
        if (pendingRead == request) {
            long nanos = Deadline.after(loop.clock(), maxWait).remainingNanos(loop.clock());
            request.setTimer(loop.schedule(Math.max(0, nanos), () -> {
                if (pendingRead == request) {
                    pendingRead = null;
                    request.complete(Records.NONE);
                }
            }));
        }
    }

    /** Prefetches the ledger metadata of the segments ahead, unless the reader is used for only one read. */
    private void prepareForOutage() {
        if (!consuming && !closed && readAhead.offset() > startOffset) {
            consuming = true;
            ledgers.onConsuming(readAhead::offset);
            prefetchUnended();
        }
    }

    private void prefetchUnended() {
        SegmentInfo segment = currentSegment;
        if (segment != null && (consuming || segment.state() == SegmentInfo.State.OPEN)) {
            prefetcher.prefetchAfter(segment, follower.metadata());
        }
    }

    private void deliver() {
        PendingRead request = pendingRead;
        if (request == null) {
            return;
        }
        if (request.promise.isDone()) {
            // The caller has cancelled the read, so consume nothing.
            pendingRead = null;
            request.stopTimer();
            return;
        }
        PositionToken before = currentToken();
        List<Gap> gaps = readAhead.takeGaps();
        List<ReadRecord> out = options.stored() ? List.of() : readAhead.take(request.maxRecords, request.maxBytes);
        List<StoredBatch> stored = options.stored() ? readAhead.takeStored(request.maxBytes) : List.of();
        if (gaps.isEmpty() && out.isEmpty() && stored.isEmpty()) {
            // Decoding may just have turned a corrupt batch into a gap.
            gaps = readAhead.takeGaps();
            if (gaps.isEmpty()
                    && (failure != null
                            || readAhead.position()
                                    >= follower.metadata().tail().nextOffset())) {
                gaps = readAhead.takeTrailingHole();
            }
        }
        StreamException streamFailure = readAhead.decodeFailure();
        if (streamFailure != null && !closed) {
            abandonSegment();
            failure = streamFailure;
        }
        StreamException failed = failure;
        if (!out.isEmpty() || !stored.isEmpty() || !gaps.isEmpty() || (failed == null && atEnd())) {
            pendingRead = null;
            delivery = new Delivery(request.promise, before, currentToken());
            if (!request.complete(new Records(out, atEnd(), gaps, stored))) {
                readAhead.putBack(gaps, out, before.offset());
                readAhead.putBackStored(stored, before.offset());
            }
            delivery = Delivery.none(currentToken());
        } else if (failed != null) {
            pendingRead = null;
            request.fail(failed);
            if (!closed && !isPermanent(failed)) {
                failure = null;
                advance();
            }
        }
        readAhead.trim();
        readAhead.fill();
    }

    private static boolean isPermanent(StreamException failure) {
        return failure instanceof StreamException.Corrupt
                || failure instanceof StreamException.Unsupported
                || failure instanceof StreamException.Deleted;
    }

    private PositionToken currentToken() {
        return new PositionToken(stream, readAhead.offset(), readAhead.segment(), 0);
    }

    /** Closes this reader after an unexpected exception; every read then fails with {@code cause}. */
    void onInternalError(StreamException cause) {
        PendingRead request = pendingRead;
        pendingRead = null;
        closeWith(cause);
        if (request != null) {
            request.fail(cause);
        }
    }

    private void closeWith(StreamException cause) {
        if (closed) {
            return;
        }
        closed = true;
        metrics.readers.add(-1);
        seenTails.close(stream);
        abandonSegment();
        readAhead.close();
        prefetcher.close();
        follower.close();
        ledgers.onReaderClosed();
        if (stallTimer != null) {
            stallTimer.cancel();
        }
        failure = cause;
        deliver();
    }

    private StreamException closedFailure() {
        return new StreamException.Closed(Outcome.NOT_APPLIED, "the reader of stream %s was closed".formatted(name()));
    }

    private boolean atEnd() {
        StreamMetadata metadata = follower.metadata();
        return metadata.state() == LifeState.SEALED && readAhead.offset() == metadata.sealedOffset();
    }

    private String name() {
        return follower.metadata().name();
    }

    // ---- locating the next segment

    /**
     * Makes sure that the reader is fetching from the segment that, according to the current metadata, contains the
     * next offset. Any other segment is abandoned immediately, because its ledger may never be written or closed again.
     */
    private void advance() {
        if (closed || failure != null || awaitsRestore) {
            return;
        }
        StreamMetadata metadata = follower.metadata();
        prefetcher.discardIfUnlisted(metadata);
        long position = readAhead.position();
        SegmentInfo segment = metadata.head() > position ? null : locator.locate(metadata, position);
        if (segment != null && isCurrent(segment)) {
            currentSegment = segment;
            SegmentCursor cursor = readAhead.cursor();
            if (cursor != null) {
                cursor.update(segment);
            }
            prefetchUnended();
            return;
        }
        abandonSegment();
        if (metadata.head() > position) {
            skip(
                    metadata.head(),
                    Gap.Reason.TRUNCATED,
                    new StreamException.OffsetTruncated(
                            metadata.head(),
                            "offset %d of stream %s has been truncated; the oldest offset is %d"
                                    .formatted(position, metadata.name(), metadata.head())));
        } else if (segment == null) {
            // Having nothing to read is not a stall.
            progressNanos = loop.clock().nanos();
            follower.reloadLater(config.refreshInterval(), () -> currentSegment == null);
            // The reader may have reached the end of a sealed stream.
            deliver();
        } else if (mayPass(segment)) {
            pass(segment.endOffset(), Gap.Reason.LOST);
        } else if (segment.state() == SegmentInfo.State.LOST) {
            skip(
                    segment.endOffset(),
                    Gap.Reason.LOST,
                    new StreamException.DataLost(
                            "stream %s has lost its records from offset %d on; continue reading at offset %d%s"
                                    .formatted(name(), position, segment.endOffset(), lossAdvice(segment))));
        } else {
            open(segment, position);
        }
    }

    private @Nullable SegmentInfo segmentAtPosition() {
        return locator.locate(follower.metadata(), readAhead.position());
    }

    /** Returns whether the loss of a segment is accepted, and this reader passes it because it accepts holes. */
    private boolean mayPass(@Nullable SegmentInfo segment) {
        return segment != null && segment.lossAccepted() && options.skipped().contains(Gap.Reason.REMOVED);
    }

    /** Returns the end of a message, which says how readers can pass the lost records of {@code segment}. */
    private String lossAdvice(@Nullable SegmentInfo segment) {
        if (segment == null || !inCluster) {
            return "";
        }
        if (segment.lossAccepted()) {
            return "; the loss is accepted, so a reader passes it with ReaderOptions.skipping(Gap.Reason.REMOVED), with REMOVED in the gRPC field skip, or with skip=removed over HTTP";
        }
        String quoted = ShellQuoting.quote(name());
        if (segment.state() == SegmentInfo.State.LOST) {
            return "; to let readers pass the loss, run 'daybook stream force-close %s --accept-loss'"
                    .formatted(quoted);
        }
        return "; %sto abandon the whole segment permanently and let readers pass it, run 'daybook stream force-close %s --segment %d --accept-loss'"
                .formatted(segment.evicted() ? "put the object back if you can; " : "", quoted, segment.seq());
    }

    private boolean isCurrent(SegmentInfo segment) {
        SegmentInfo present = currentSegment;
        return present != null
                && present.seq() == segment.seq()
                && present.ledger().equals(segment.ledger())
                && Objects.equals(present.copy(), segment.copy())
                && present.evicted() == segment.evicted()
                && segment.state() != SegmentInfo.State.LOST;
    }

    private void open(SegmentInfo segment, long position) {
        currentSegment = segment;
        awaitsBookies = false;
        int attempt = ++openAttempts;
        PositionToken token = hint;
        long entryHint = token != null && token.segment() == segment.seq() ? token.entry() : -1;
        hint = null;
        Futures.whenDone(
                SegmentCursor.open(
                        sources.open(segment, prefetcher::open),
                        stream,
                        segment,
                        position,
                        entryHint,
                        loop,
                        options.skipped()),
                loop,
                (cursor, failed) -> {
                    if (currentSegment == null || attempt != openAttempts) {
                        // The reader abandoned this segment while it was being opened.
                        if (cursor != null) {
                            cursor.close();
                        }
                    } else if (failed instanceof LedgerException.NoSuchLedger && deletedLedgers.confirmLoss(segment)) {
                        skip(
                                segment.endOffset(),
                                Gap.Reason.LOST,
                                new StreamException.DataLost(
                                        "stream %s has lost its records from offset %d on, because ledger %s no longer exists; continue reading at offset %d%s"
                                                .formatted(
                                                        name(),
                                                        position,
                                                        segment.ledger(),
                                                        segment.endOffset(),
                                                        lossAdvice(segment))));
                    } else if (cursor == null) {
                        abandonSegment();
                        retryOrFail(failed);
                    } else {
                        readAhead.setCursor(cursor);
                        // Apply any metadata changes that arrived while the segment was being opened.
                        advance();
                    }
                });
    }

    /** Stops fetching from the current segment. Prefetched batches are kept. */
    private void abandonSegment() {
        currentSegment = null;
        readAhead.closeCursor();
    }

    @Override
    public boolean isWaiting() {
        return pendingRead != null;
    }

    @Override
    public boolean mayDiscard() {
        return failure == null;
    }

    @Override
    public void onDiscarded() {
        currentSegment = null;
        locator.reset();
        advance();
    }

    @Override
    public void onReady() {
        seenTail.accumulateAndGet(readAhead.position(), Math::max);
        if (currentSegment != null) {
            history.fetched(currentSegment, readAhead.position());
        }
        progressNanos = loop.clock().nanos();
        backoffNanos = MIN_BACKOFF_NANOS;
        stalledChecks = 0;
        deliver();
    }

    @Override
    public void onEnded(SegmentCursor cursor) {
        currentSegment = null;
        long position = readAhead.position();
        SegmentInfo segment = cursor.segment();
        if (position < segment.endOffset()) {
            // The ledger is shorter than the metadata says, so reopening it would not help.
            skip(
                    segment.endOffset(),
                    segment.copy() == null ? Gap.Reason.LOST : cursor.missingAtEnd(),
                    new StreamException.DataLost(
                            "stream %s has lost its records from offset %d on, because ledger %s ends too early; continue reading at offset %d%s"
                                    .formatted(
                                            name(),
                                            position,
                                            segment.ledger(),
                                            segment.endOffset(),
                                            lossAdvice(segment))));
            return;
        }
        locator.exhausted(segment.seq(), position);
        backoffNanos = MIN_BACKOFF_NANOS;
        advance();
        if (currentSegment == null) {
            // The next segment may already be listed.
            follower.poll();
        }
    }

    @Override
    public void onFailed(SegmentCursor cursor, Throwable failed) {
        currentSegment = null;
        retryOrFail(failed);
    }

    private void retryOrFail(@Nullable Throwable failed) {
        if (closed) {
            return;
        }
        if (failed instanceof StreamException.DataLost lost && !lost.rolledBack()) {
            fail(new StreamException.DataLost(lost.getMessage() + lossAdvice(segmentAtPosition())));
            return;
        }
        if (failed instanceof StreamException streamFailure) {
            fail(streamFailure);
            return;
        }
        if (failed instanceof LedgerException.DataLost) {
            fail(new StreamException.DataLost(
                    "offset %d of stream %s cannot be read: %s; if it was truncated before a metadata restore, truncate the stream again%s"
                            .formatted(
                                    readAhead.position(),
                                    name(),
                                    failed.getMessage(),
                                    lossAdvice(segmentAtPosition()))));
            return;
        }
        long stalled = loop.clock().nanos() - progressNanos;
        boolean denied = failed instanceof ObjectStoreException refused
                ? refused.kind() == ObjectStoreException.Kind.DENIED
                : failed != null && failed.getCause() instanceof LedgerException.Unauthorized;
        Duration limit = config.stallCheck().multipliedBy(config.stallLimit());
        if (Duration.ofNanos(stalled).compareTo(limit) > 0
                || (denied && pendingRead != null && stalled > DENIAL_LIMIT.toNanos())) {
            progressNanos = loop.clock().nanos();
            fail(new StreamException.ReadStalled(
                    "offset %d of stream %s could not be read for %d s: %s"
                            .formatted(
                                    readAhead.position(),
                                    name(),
                                    Duration.ofNanos(stalled).toSeconds(),
                                    failed == null ? "no response" : failed.getMessage()),
                    failed));
            return;
        }
        // Probably an empty segment was removed, or a bookie is unavailable. Retry with fresh metadata.
        loop.schedule(backoffNanos, follower::reload);
        if ((failed instanceof LedgerException.ReadFailed || failed instanceof ObjectStoreException)
                && !awaitsBookies) {
            // Also retry with the known metadata: the bookies or the archive may return before the metadata store.
            awaitsBookies = true;
            int attempt = openAttempts;
            loop.schedule(backoffNanos + CachedStream.HEDGE_DELAY.toNanos(), () -> {
                if (attempt == openAttempts) {
                    awaitsBookies = false;
                    advance();
                }
            });
        }
        backoffNanos = Math.min(MAX_BACKOFF_NANOS, backoffNanos * 2);
    }

    /** Skips to offset {@code to} if the reader's options allow gaps of this kind, and fails otherwise. */
    private void skip(long to, Gap.Reason reason, StreamException otherwise) {
        if (!options.skipped().contains(reason)) {
            fail(otherwise);
            return;
        }
        pass(to, reason);
    }

    private void pass(long to, Gap.Reason reason) {
        abandonSegment();
        readAhead.skip(to, reason);
        deliver();
        advance();
    }

    private void fail(StreamException failed) {
        abandonSegment();
        failure = failed;
        deliver();
    }

    // ---- metadata changes

    @Override
    public void onMetadata(StreamMetadata newer) {
        if (newer.state() == LifeState.DELETING) {
            fail(new StreamException.Deleted(
                    Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(newer.name())));
            return;
        }
        head = newer.head();
        ledgers.onMetadata(newer);
        sources.prepare(newer);
        ReadHistory.Change change = history.update(newer, readAhead.position());
        awaitsRestore = change == ReadHistory.Change.UNDECIDED;
        switch (change) {
            case CONTINUED -> {
                // The reader may have found a loss ahead of its caller, before an operator accepted that loss.
                if (!closed && failure instanceof StreamException.DataLost && mayPass(segmentAtPosition())) {
                    failure = null;
                }
                advance();
            }
            case UNDECIDED -> {
                abandonSegment();
                prefetcher.close();
                locator.reset();
                // Waiting for the restore is not a stall.
                progressNanos = loop.clock().nanos();
                follower.reloadLater(config.refreshInterval(), () -> awaitsRestore);
            }
            case LOST_AHEAD -> {
                abandonSegment();
                prefetcher.close();
                locator.reset();
                advance();
            }
            case LOST_BEHIND -> closeWith(new StreamException.DataLost(describeRollback(newer), true));
        }
    }

    /** Returns the message for lost history. Until {@code cluster restore} has finished, the records may return. */
    private String describeRollback(StreamMetadata newer) {
        return (RestoreMutations.backupEnd(newer).isPresent()
                        ? "stream %s was restored from a backup that lacks records before offset %d; once 'daybook cluster restore' has finished without a loss in this stream, open a new reader at the same position"
                        : "stream %s has lost records before offset %d, as after a metadata restore, and their offsets can be used again; discard this reader's position and open a new reader")
                .formatted(newer.name(), readAhead.position());
    }

    @Override
    public void onReadFailure(@Nullable Throwable readFailure) {
        if (readFailure instanceof StreamException.Deleted deleted) {
            fail(deleted);
        } else if (awaitsBookies && readFailure instanceof StreamException.Unavailable) {
            LOG.debug("stream={} is read with its known metadata: {}", stream, readFailure.getMessage());
        } else if (currentSegment == null
                || (readFailure instanceof StreamException streamFailure
                        && isPermanent(streamFailure)
                        && !currentSegment.ended())) {
            // Only the metadata shows where the stream continues, so without it a reader at the tail would wait
            // forever.
            retryOrFail(readFailure);
        }
    }

    // ---- stall detection

    private void scheduleStallCheck() {
        stallTimer = loop.schedule(config.stallCheck().toNanos(), () -> {
            if (!closed) {
                // Other readers and writers may need the memory of an idle reader.
                readAhead.trim();
                prepareForOutage();
                checkForStall();
                scheduleStallCheck();
            }
        });
    }

    private void checkForStall() {
        SegmentCursor cursor = readAhead.cursor();
        long position = readAhead.position();
        boolean stuck = position == checkedPosition && cursor != null && readAhead.isDrained();
        checkedPosition = position;
        if (!stuck || cursor == null || readAhead.isPaused()) {
            return;
        }
        follower.poll();
        Futures.whenDone(cursor.hasUnreadEntries(), loop, (hasUnread, failed) -> {
            if (closed || readAhead.cursor() != cursor || readAhead.position() != position) {
                return;
            }
            if (failed != null && failed.getCause() instanceof LedgerException.Unauthorized denial) {
                // Long polls that the bookies deny look like those of an idle stream. One check is tolerated, because
                // a bookie may lag in reloading its rules.
                if (++stalledChecks < 2) {
                    return;
                }
                fail(new StreamException.ReadStalled(
                        "offset %d of stream %s cannot be read: %s".formatted(position, name(), denial.getMessage()),
                        failed));
                return;
            }
            if (hasUnread == null || !hasUnread) {
                stalledChecks = 0;
                // There are no unread entries, so the reader is idle, not stalled.
                progressNanos = loop.clock().nanos();
                return;
            }
            abandonSegment();
            if (++stalledChecks > config.stallLimit()) {
                stalledChecks = 0;
                fail(new StreamException.ReadStalled(
                        "offset %d of stream %s is stored but %s"
                                .formatted(
                                        position,
                                        name(),
                                        cursor.segment().evicted()
                                                ? "the archive does not respond"
                                                : "is not delivered"),
                        null));
            } else {
                advance();
            }
        });
    }
}
