package io.daybook.stream.reader;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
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
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.StreamRecords;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers a stream's records in offset order. One number drives it, the offset to fetch next; the record, its watch and all polls only help to find
 * the data for that number, so that none of them has to be timely or even right.
 *
 * <p><b>Threads.</b> Public methods are safe from any thread; the rest belongs to the stream's loop.
 *
 * <p><b>Failure.</b> What can pass (a bookie away, a ledger gone since its segment was empty) is tried again until {@code stallCheck * stallLimit} have
 * passed without progress. Corrupt and DataLost stay. A reader whose position a metadata restore has made
 * meaningless ends with DataLost; see {@link ReadHistory}.
 */
final class TailingReader implements StreamReader, ReadAhead.Listener, RecordFollower.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(TailingReader.class);
    private static final long PAUSE_NANOS_MIN = 20_000_000;
    private static final long PAUSE_NANOS_MAX = 2_000_000_000;

    private final StreamId stream;
    private final ReaderConfig config;
    private final ReaderOptions options;
    private final LedgerAhead ahead;
    private final Loop loop;
    private final SegmentLocator locator = new SegmentLocator();
    private final ReadHistory history;
    private final DeletedLedgers deletedLedgers;
    private final ReadAhead readAhead;
    private final RecordFollower follower;
    private final ReaderMetrics metrics;

    private @Nullable PositionToken hint;
    private @Nullable SegmentInfo reading; // being opened or read
    private long pauseNanos = PAUSE_NANOS_MIN;
    private long progressNanos; // when something was last fetched, or nothing was there to fetch
    private long checkedPosition = -1;
    private int fruitless;
    private Loop.@Nullable Timer stallTimer;

    private @Nullable StreamException failure; // told once everything before it is delivered
    private @Nullable PendingRead waiting;
    private boolean closed;
    private volatile Delivery delivery; // written by the loop

    /** Reads from {@code offset} on; {@code hint} may tell the entry. */
    TailingReader(
            StreamId stream,
            long offset,
            @Nullable PositionToken hint,
            ReaderConfig config,
            ReaderOptions options,
            StreamRecords records,
            StreamMetadata record,
            LedgerClient ledgers,
            Loop loop,
            ReaderMetrics metrics) {
        this.stream = stream;
        this.hint = hint;
        this.config = config;
        this.options = options;
        this.ahead = new LedgerAhead(ledgers, loop);
        this.loop = loop;
        this.metrics = metrics;
        this.history = new ReadHistory(record);
        this.deletedLedgers = new DeletedLedgers(records, loop, config.stallCheck());
        this.readAhead = new ReadAhead(config, loop, this, offset, options.skipped(), metrics);
        this.follower = new RecordFollower(records, loop, config.stallCheck(), record, this);
        this.progressNanos = loop.clock().nanos();
        this.delivery = Delivery.none(new PositionToken(stream, offset, 0, 0));
    }

    /**
     * Where the reader is, as any thread sees it: {@code after} from the moment in which {@code answer} has its records, {@code before} until then and if its
     * caller gives up first. So a position never lags behind what was delivered, and never counts what was not.
     *
     * @param answer what is being delivered, or null for nothing
     */
    private record Delivery(@Nullable CompletableFuture<Records> answer, PositionToken before, PositionToken after) {

        static Delivery none(PositionToken place) {
            return new Delivery(null, place, place);
        }

        PositionToken place() {
            return answer != null && answer.isDone() && !answer.isCompletedExceptionally() ? after : before;
        }
    }

    /** Only from the loop, once. */
    void start() {
        metrics.readers.add(1);
        follower.start();
        advance();
        guard();
    }

    // ---- any thread

    @Override
    public CompletableFuture<Records> next(int maxRecords, long maxBytes, Duration maxWait) {
        if (maxWait.isNegative() || maxRecords < 1 || maxBytes < 1) {
            return CompletableFuture.failedFuture(new StreamException.Invalid(
                    "a read asks for at least one record and one byte, and waits 0 s or more; not for %d records, %d bytes and %s"
                            .formatted(maxRecords, maxBytes, maxWait)));
        }
        Promise<Records> promise = loop.promise();
        PendingRead request = new PendingRead(promise, maxRecords, maxBytes);
        try {
            // never within this call: a caller who asks again in each answer would go ever deeper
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
    public PositionToken position() {
        return delivery.place();
    }

    @Override
    public void close() {
        try {
            loop.run(() -> end(closedFailure()));
        } catch (RejectedExecutionException loopEnded) {
            LOG.debug("stream={} the loop {} has ended before its reader", stream, loop.name());
        }
    }

    // ---- delivery

    private void accept(PendingRead request, Duration maxWait) {
        PendingRead before = waiting;
        if (before != null && !before.promise.isDone()) {
            request.fail(new StreamException.Invalid("another read of this reader is still waiting"));
            return;
        }
        if (before != null) {
            before.stopTimer();
        }
        waiting = request;
        deliver();
        (waiting == request ? metrics.awaited : metrics.ready).increment();
        if (waiting == request) {
            long nanos = Deadline.after(loop.clock(), maxWait).remainingNanos(loop.clock());
            request.limit(loop.schedule(Math.max(0, nanos), () -> {
                if (waiting == request) {
                    waiting = null;
                    request.answer(Records.NONE);
                }
            }));
        }
    }

    private void deliver() {
        PendingRead request = waiting;
        if (request == null) {
            return;
        }
        if (request.promise.isDone()) { // given up by the caller: nothing is consumed
            waiting = null;
            request.stopTimer();
            return;
        }
        PositionToken before = place();
        List<Gap> gaps = readAhead.takeGaps();
        List<ReadRecord> out = options.stored() ? List.of() : readAhead.take(request.maxRecords, request.maxBytes);
        List<StoredBatch> stored = options.stored() ? readAhead.takeStored(request.maxBytes) : List.of();
        if (gaps.isEmpty() && out.isEmpty() && stored.isEmpty()) {
            gaps = readAhead.takeGaps(); // a batch that could not be decoded has just become one
        }
        StreamException refused = readAhead.refusal();
        if (refused != null && !closed) {
            leave();
            failure = refused;
        }
        StreamException failed = failure;
        if (!out.isEmpty() || !stored.isEmpty() || !gaps.isEmpty() || (failed == null && atEnd())) {
            waiting = null;
            delivery = new Delivery(request.promise, before, place());
            if (!request.answer(new Records(out, atEnd(), gaps, stored))) {
                readAhead.putBack(gaps, out);
                readAhead.putBackStored(stored, before.offset());
            }
            delivery = Delivery.none(place());
        } else if (failed != null) {
            waiting = null;
            request.fail(failed);
            if (!closed && !isPermanent(failed)) {
                failure = null;
                advance();
            }
        }
        readAhead.fill();
    }

    private static boolean isPermanent(StreamException failure) {
        return failure instanceof StreamException.Corrupt
                || failure instanceof StreamException.Unsupported
                || failure instanceof StreamException.Deleted;
    }

    private PositionToken place() {
        return new PositionToken(stream, readAhead.offset(), readAhead.segment(), 0);
    }

    /** Closes this reader after an unexpected exception; every read then fails with {@code why}. */
    void onBroken(StreamException why) {
        PendingRead request = waiting;
        waiting = null;
        end(why);
        if (request != null) {
            request.fail(why);
        }
    }

    private void end(StreamException why) {
        if (closed) {
            return;
        }
        closed = true;
        metrics.readers.add(-1);
        leave();
        readAhead.close();
        ahead.close();
        follower.close();
        if (stallTimer != null) {
            stallTimer.cancel();
        }
        failure = why;
        deliver();
    }

    private StreamException closedFailure() {
        return new StreamException.Closed(Outcome.NOT_APPLIED, "the reader of stream %s was closed".formatted(name()));
    }

    private boolean atEnd() {
        StreamMetadata record = follower.record();
        return record.state() == LifeState.SEALED && readAhead.offset() == record.sealedOffset();
    }

    private String name() {
        return follower.record().name();
    }

    // ---- finding data

    /**
     * Reads on in the segment that holds the next offset by the record as it is now. A segment that was read and does not hold it any more, or is not
     * listed any more, is left at once: nobody may ever write to its ledger again, nor close it.
     */
    private void advance() {
        if (closed || failure != null) {
            return;
        }
        StreamMetadata record = follower.record();
        ahead.follow(record);
        long position = readAhead.position();
        SegmentInfo segment = record.head() > position ? null : locator.locate(record, position);
        if (segment != null && isRead(segment)) {
            SegmentCursor cursor = readAhead.cursor();
            if (cursor != null) {
                cursor.update(segment);
            }
            if (segment.state() == SegmentInfo.State.OPEN) {
                ahead.prepare(record);
            }
            return;
        }
        leave();
        if (record.head() > position) {
            skip(
                    record.head(),
                    Gap.Reason.TRUNCATED,
                    new StreamException.OffsetTruncated(
                            record.head(),
                            "offset %d of stream %s is gone: the oldest is %d"
                                    .formatted(position, record.name(), record.head())));
        } else if (segment == null) {
            progressNanos = loop.clock().nanos(); // nothing to read is no stall
            follower.reloadLater(config.refreshInterval(), () -> reading == null);
            deliver(); // perhaps the end of the stream
        } else if (segment.state() == SegmentInfo.State.LOST) {
            skip(
                    segment.endOffset(),
                    Gap.Reason.LOST,
                    new StreamException.DataLost("stream %s has lost its records from offset %d on; read on from %d"
                            .formatted(name(), position, segment.endOffset())));
        } else {
            open(segment, position);
        }
    }

    private boolean isRead(SegmentInfo segment) {
        SegmentInfo present = reading;
        return present != null
                && present.seq() == segment.seq()
                && present.ledger().equals(segment.ledger())
                && segment.state() != SegmentInfo.State.LOST;
    }

    private void open(SegmentInfo segment, long position) {
        reading = segment;
        PositionToken token = hint;
        long entryHint = token != null && token.segment() == segment.seq() ? token.entry() : -1;
        hint = null;
        Futures.whenDone(
                SegmentCursor.open(
                        ahead.open(segment.ledger()), stream, segment, position, entryHint, loop, options.skipped()),
                loop,
                (cursor, failed) -> {
                    if (reading != segment) { // left meanwhile
                        if (cursor != null) {
                            cursor.close();
                        }
                    } else if (failed instanceof LedgerException.NoSuchLedger && deletedLedgers.confirmLoss(segment)) {
                        skip(
                                segment.endOffset(),
                                Gap.Reason.LOST,
                                new StreamException.DataLost(
                                        "stream %s has lost its records from offset %d on, because ledger %s no longer exists; read on from %d"
                                                .formatted(name(), position, segment.ledger(), segment.endOffset())));
                    } else if (cursor == null) {
                        leave();
                        recover(failed);
                    } else {
                        readAhead.use(cursor);
                        advance(); // what the record has told of the segment meanwhile
                    }
                });
    }

    /** Reads no segment; what was fetched stays. */
    private void leave() {
        reading = null;
        readAhead.drop();
    }

    @Override
    public void onReady() {
        if (reading != null) {
            history.fetched(reading, readAhead.position());
        }
        progressNanos = loop.clock().nanos();
        pauseNanos = PAUSE_NANOS_MIN;
        fruitless = 0;
        deliver();
    }

    @Override
    public void onEnded(SegmentCursor cursor) {
        reading = null;
        long position = readAhead.position();
        SegmentInfo segment = cursor.segment();
        if (position < segment.endOffset()) { // as the record tells it; opening it again would not help
            skip(
                    segment.endOffset(),
                    Gap.Reason.LOST,
                    new StreamException.DataLost(
                            "stream %s has lost its records from offset %d on, because ledger %s ends too early; read on from %d"
                                    .formatted(name(), position, segment.ledger(), segment.endOffset())));
            return;
        }
        locator.exhausted(segment.seq(), position);
        pauseNanos = PAUSE_NANOS_MIN;
        advance();
        if (reading == null) {
            follower.reload(); // the successor may be listed already
        }
    }

    @Override
    public void onFailed(SegmentCursor cursor, Throwable failed) {
        reading = null;
        recover(failed);
    }

    private void recover(@Nullable Throwable failed) {
        if (closed) {
            return;
        }
        if (failed instanceof StreamException refused) {
            fail(refused);
            return;
        }
        if (failed instanceof LedgerException.DataLost) {
            fail(new StreamException.DataLost(
                    "offset %d of stream %s cannot be read: %s; if it was truncated before a metadata restore, truncate the stream again"
                            .formatted(readAhead.position(), name(), failed.getMessage())));
            return;
        }
        long stalled = loop.clock().nanos() - progressNanos;
        if (Duration.ofNanos(stalled).compareTo(config.stallCheck().multipliedBy(config.stallLimit())) > 0) {
            progressNanos = loop.clock().nanos();
            fail(new StreamException.ReadStalled(
                    "offset %d of stream %s could not be read for %d s: %s"
                            .formatted(
                                    readAhead.position(),
                                    name(),
                                    Duration.ofNanos(stalled).toSeconds(),
                                    failed == null ? "no answer" : failed.getMessage()),
                    failed));
            return;
        }
        loop.schedule(pauseNanos, follower::reload); // a segment that was empty is gone, or a bookie is away
        pauseNanos = Math.min(PAUSE_NANOS_MAX, pauseNanos * 2);
    }

    /** Goes on at offset {@code to}, if the options say so, or fails. */
    private void skip(long to, Gap.Reason reason, StreamException otherwise) {
        if (!options.skipped().contains(reason)) {
            fail(otherwise);
            return;
        }
        leave();
        readAhead.skip(to, reason);
        deliver();
        advance();
    }

    private void fail(StreamException failed) {
        leave();
        failure = failed;
        deliver();
    }

    // ---- the record

    @Override
    public void onRecord(StreamMetadata newer) {
        if (newer.state() == LifeState.DELETING) {
            fail(new StreamException.Deleted(
                    Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(newer.name())));
            return;
        }
        switch (history.update(newer, readAhead.position())) {
            case CONTINUED -> advance();
            case LOST_AHEAD -> {
                leave();
                ahead.close();
                locator.reset();
                advance();
            }
            case LOST_BEHIND ->
                end(new StreamException.DataLost(
                        "stream %s has lost records before offset %d, as after a metadata restore, and their offsets can be used again; discard this reader's position and open a new reader"
                                .formatted(newer.name(), readAhead.position()),
                        true));
        }
    }

    @Override
    public void onUnread(@Nullable Throwable unread) {
        if (unread instanceof StreamException.Deleted deleted) {
            fail(deleted);
        } else if (reading == null
                || (unread instanceof StreamException refused && isPermanent(refused) && !reading.ended())) {
            // Only the metadata can tell that the stream continues elsewhere, so a reader at the tail would wait
            // forever.
            recover(unread);
        }
    }

    // ---- the guard against waiting for something that is there

    private void guard() {
        stallTimer = loop.schedule(config.stallCheck().toNanos(), () -> {
            if (!closed) {
                check();
                guard();
            }
        });
    }

    private void check() {
        SegmentCursor cursor = readAhead.cursor();
        long position = readAhead.position();
        boolean stuck = position == checkedPosition && cursor != null && position == readAhead.offset();
        checkedPosition = position;
        if (!stuck || cursor == null) {
            return;
        }
        follower.reload();
        Futures.whenDone(cursor.behind(), loop, (behind, failed) -> {
            if (closed || readAhead.cursor() != cursor || readAhead.position() != position) {
                return;
            }
            if (behind == null || !behind) {
                fruitless = 0;
                progressNanos = loop.clock().nanos(); // truly idle
                return;
            }
            leave();
            if (++fruitless > config.stallLimit()) {
                fruitless = 0;
                fail(new StreamException.ReadStalled(
                        "offset %d of stream %s is stored but is not delivered".formatted(position, name()), null));
            } else {
                advance();
            }
        });
    }
}
