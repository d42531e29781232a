package io.daybook.stream.reader;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.stream.Gap;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.source.SegmentSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the batches of one segment in order, and verifies that their offsets are contiguous.
 *
 * <p>Thread safety: confined to the reader's loop. At most one {@link #fetch} may be in flight.
 */
final class SegmentCursor implements AutoCloseable {
    private static final Duration FOLLOWING_TIME = Duration.ofSeconds(1);

    private final StreamId stream;
    private final SegmentSource reader;
    private final Loop loop;

    private SegmentInfo segment;
    private long nextEntry;
    // The offset at which the next batch must start. The first batch may start before it.
    private long position;
    private boolean positioned;
    private boolean ended;
    // The fetch that is long-polling for the next entry to be committed.
    private @Nullable Promise<Chunk> pendingPoll;
    // The deadline until which the last long poll counts as recent.
    private @Nullable Deadline following;
    private final Set<Gap.Reason> skipped;
    // Why entries before the next batch were skipped, or null if none were.
    private Gap.@Nullable Reason missing;
    // The maximum number of entries per read. Halved after each failed range read, to locate the unreadable entry.
    private int rangeMax = Integer.MAX_VALUE;

    private SegmentCursor(
            StreamId stream,
            SegmentInfo segment,
            SegmentSource reader,
            Loop loop,
            long position,
            Set<Gap.Reason> skipped) {
        this.skipped = skipped;
        this.stream = stream;
        this.segment = segment;
        this.reader = reader;
        this.loop = loop;
        this.position = position;
    }

    /**
     * Opens a cursor at the entry of {@code segment} that contains {@code offset}.
     *
     * @param ledger the source of the segment's entries, which the cursor closes
     * @param entryHint the entry to try first, or -1
     * @param skipped the kinds of gap to skip instead of failing
     */
    static Promise<SegmentCursor> open(
            CompletableFuture<SegmentSource> ledger,
            StreamId stream,
            SegmentInfo segment,
            long offset,
            long entryHint,
            Loop loop,
            Set<Gap.Reason> skipped) {
        return loop.adopt(ledger).thenCompose(reader -> {
            SegmentCursor cursor = new SegmentCursor(stream, segment, reader, loop, offset, skipped);
            if (segment.state() == SegmentInfo.State.NEXT
                    || offset == segment.startOffset()
                    || cursor.lastEntry() < 0) {
                return loop.completed(cursor);
            }
            EntrySearch search = new EntrySearch(reader, loop, segment.startOffset(), cursor.lastEntry(), offset);
            return Async.on(loop, () -> search.start(entryHint))
                    .exceptionallyCompose(failure -> {
                        // If the search has hit a damaged entry that may be skipped, scan from the first entry.
                        if (cursor.maySkip(Futures.cause(failure))) {
                            return loop.completed(0L);
                        }
                        cursor.close();
                        return loop.failed(failure);
                    })
                    .thenApply(entry -> {
                        cursor.nextEntry = entry;
                        return cursor;
                    });
        });
    }

    /**
     * The result of a fetch.
     *
     * @param batches the data batches in order; the receiver must close them
     * @param ended whether the end of the segment has been reached
     * @param missing the reason for any gap before or between the batches
     */
    record Chunk(List<RecordBatch> batches, boolean ended, Gap.Reason missing) {
        Chunk(List<RecordBatch> batches, boolean ended) {
            this(batches, ended, Gap.Reason.LOST);
        }
    }

    /**
     * Fetches up to {@code countMax} batches and about {@code bytesMax} bytes. At the tail, waits up to {@code wait}
     * for a batch to be committed. If the result is empty and has not ended, the caller should fetch again.
     *
     * <p>Fails with a {@code LedgerException} if the read fails, or a {@code StreamException} if a batch is invalid.
     */
    Promise<Chunk> fetch(int countMax, long bytesMax, Duration wait) {
        Promise<Chunk> chunk = loop.promise();
        long last = lastEntry();
        if (ended || (nextEntry > last && (segment.ended() || reader.closed()))) {
            chunk.complete(new Chunk(List.of(), true));
        } else if (nextEntry > last) {
            pendingPoll = chunk;
            Futures.whenDone(reader.poll(nextEntry, wait), loop, (poll, failure) -> {
                LedgerEntry polledEntry = poll == null ? null : poll.entry();
                if (pendingPoll != chunk) {
                    // The metadata has reported the segment's end during the poll.
                    if (polledEntry != null) {
                        polledEntry.close();
                    }
                    return;
                }
                pendingPoll = null;
                following = Deadline.after(loop.clock(), FOLLOWING_TIME);
                if (poll == null) {
                    chunk.completeExceptionally(failure == null ? new IllegalStateException() : failure);
                } else {
                    accept(polledEntry == null ? List.of() : List.of(polledEntry), chunk);
                }
            });
        } else {
            // Read up to the end recorded in the metadata, even if the bookies report a lower LAC.
            boolean single = nextEntry > reader.lastAddConfirmed() || rangeMax == 1;
            int count = single ? 1 : (int) Math.min(Math.min(countMax, rangeMax), last - nextEntry + 1);
            var entries = single
                    ? reader.readUnconfirmed(nextEntry, nextEntry)
                    : reader.readBatch(nextEntry, count, bytesMax);
            Futures.whenDone(entries, loop, (read, failure) -> {
                if (read != null) {
                    rangeMax = rangeMax < countMax ? 2 * rangeMax : Integer.MAX_VALUE;
                    accept(read.entries(), chunk);
                } else if ((EntrySearch.isUnreadable(failure) || failure instanceof StreamException.Corrupt)
                        && segment.ended()
                        && position >= segment.endOffset()) {
                    // All records have been read, and only control entries remain.
                    chunk.complete(new Chunk(List.of(), true));
                } else if (EntrySearch.isUnreadable(failure) && count > 1 && reachesTrailingEntries(count)) {
                    rangeMax = count / 2;
                    chunk.complete(new Chunk(List.of(), false));
                } else if (maySkip(failure)) {
                    narrowOrSkip(
                            count, failure instanceof StreamException.Corrupt ? Gap.Reason.CORRUPT : Gap.Reason.LOST);
                    chunk.complete(new Chunk(List.of(), false));
                } else {
                    chunk.completeExceptionally(failure == null ? new IllegalStateException() : failure);
                }
            });
        }
        return chunk;
    }

    private boolean reachesTrailingEntries(int count) {
        return segment.ended() && segment.lastEntry() - (nextEntry + count - 1) < EntrySearch.TRAILING_ENTRIES;
    }

    private boolean maySkip(@Nullable Throwable failure) {
        return failure instanceof LedgerException.DataLost && skipped.contains(Gap.Reason.LOST)
                || failure instanceof StreamException.Corrupt && skipped.contains(Gap.Reason.CORRUPT);
    }

    /** Handles a read of {@code count} entries of which some are lost: narrows the range, or skips a single entry. */
    private void narrowOrSkip(int count, Gap.Reason reason) {
        if (count == 1) {
            missing = reason;
            nextEntry = reader.nextAfterDamage(nextEntry);
        } else {
            rangeMax = count / 2;
        }
    }

    /** Goes back to {@code offset}, which is in {@code entry} or a later one. No fetch may be in flight. */
    void rewind(long entry, long offset) {
        nextEntry = entry;
        position = offset;
        positioned = false;
        ended = false;
        missing = null;
    }

    /** Asks the bookies whether they have confirmed entries that this cursor has not fetched. */
    CompletableFuture<Boolean> hasUnreadEntries() {
        return reader.readLastAddConfirmed().thenApply(confirmed -> confirmed >= nextEntry);
    }

    /** Applies newer metadata of this segment. If the segment has ended, a pending long poll completes immediately. */
    void update(SegmentInfo newer) {
        segment = newer;
        Promise<Chunk> polling = pendingPoll;
        if (polling != null && newer.ended()) {
            pendingPoll = null;
            polling.complete(new Chunk(List.of(), false));
        }
    }

    /** Returns why the entries at the end of the segment were skipped. */
    Gap.Reason missingAtEnd() {
        return missing == null ? Gap.Reason.LOST : missing;
    }

    SegmentInfo segment() {
        return segment;
    }

    long nextEntry() {
        return nextEntry;
    }

    @Override
    public void close() {
        reader.close();
    }

    /** Returns whether the next fetch has to wait for a new entry. */
    boolean isAtTail() {
        return nextEntry > lastEntry();
    }

    /** Returns the number of entries that can be fetched without waiting. */
    long remainingEntries() {
        return lastEntry() - nextEntry + 1;
    }

    /** Returns whether this cursor has just polled for the entry after the last one that it knew. */
    boolean isFollowing() {
        return following != null && !following.expired(loop.clock());
    }

    private long lastEntry() {
        return segment.ended() ? segment.lastEntry() : reader.lastAddConfirmed();
    }

    private void accept(List<LedgerEntry> entries, Promise<Chunk> chunk) {
        List<RecordBatch> batches = new ArrayList<>(entries.size());
        StreamException invalid = null;
        Gap.Reason reason = missing == null ? Gap.Reason.LOST : missing;
        for (LedgerEntry entry : entries) {
            if (invalid != null || ended || (segment.ended() && entry.entryId() > segment.lastEntry())) {
                entry.close();
                continue;
            }
            try {
                take(entry, batches);
                nextEntry = entry.entryId() + 1;
            } catch (StreamException bad) {
                if (bad instanceof StreamException.Corrupt && skipped.contains(Gap.Reason.CORRUPT)) {
                    missing = Gap.Reason.CORRUPT;
                    reason = Gap.Reason.CORRUPT;
                    nextEntry = entry.entryId() + 1;
                } else {
                    invalid = bad;
                }
            }
        }
        if (invalid == null) {
            chunk.complete(new Chunk(batches, ended, reason));
        } else if (batches.isEmpty()) {
            chunk.completeExceptionally(invalid);
        } else {
            // Deliver the valid batches first. The next fetch reads the invalid one again and fails.
            chunk.complete(new Chunk(batches, false, reason));
        }
    }

    /**
     * Validates {@code entry} and adds its batch to {@code batches} if it has records to deliver. Takes ownership of
     * the entry, even if it throws.
     */
    private void take(LedgerEntry entry, List<RecordBatch> batches) {
        RecordBatch batch = RecordBatch.parse(entry.payload());
        boolean delivered = false;
        try {
            delivered = check(batch, entry.entryId());
        } finally {
            if (delivered) {
                batches.add(batch);
            } else {
                batch.close();
            }
        }
    }

    /** Returns whether the batch has records to deliver. Throws if it is corrupt or out of sequence. */
    private boolean check(RecordBatch batch, long entry) {
        BatchHeader header = batch.header();
        boolean contiguous = (positioned ? header.baseOffset() == position : header.baseOffset() <= position)
                || missing != null && header.baseOffset() > position;
        @Nullable String problem = null;
        if (header.streamId() != stream.value() || header.seq() != segment.seq() || entry != nextEntry) {
            problem = "belongs to another stream, segment or entry";
        } else if (!contiguous) {
            problem = "does not continue at offset " + position;
        }
        if (problem == null && header.control()) {
            ControlRecord control = batch.control();
            if (control instanceof ControlRecord.SegmentStart start
                    && start.from().nextOffset() != header.baseOffset()) {
                problem = "is a segment start with an inconsistent offset";
            }
            ended |= control instanceof ControlRecord.SegmentEnd || control instanceof ControlRecord.Seal;
        } else if (problem == null && entry == 0) {
            problem = "is a data batch, but a segment must begin with a start marker";
        }
        if (problem != null) {
            throw new StreamException.Corrupt(
                    "entry %d of ledger %s of stream %s %s: %s"
                            .formatted(entry, segment.ledger(), stream, problem, batch),
                    null);
        }
        if (header.endOffset() <= position && !positioned) {
            // The batch ends before the requested offset.
            return false;
        }
        if (header.sparse() && !skipped.contains(Gap.Reason.REMOVED)) {
            throw CompactionState.holesNotAccepted(stream.toString());
        }
        positioned |= !header.control() || header.baseOffset() >= position;
        missing = header.control() ? missing : null;
        position = Math.max(position, header.endOffset());
        return !header.control();
    }
}
