package io.daybook.stream.reader;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerReader;
import io.daybook.stream.Gap;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.RecordBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A place in one segment: which ledger, which entry. Delivers its batches in order, each checked to be the one that must follow. Belongs to the
 * reader's loop; at most one {@link #fetch} at a time.
 */
final class SegmentCursor implements AutoCloseable {
    private final StreamId stream;
    private final LedgerReader reader;
    private final Loop loop;

    private SegmentInfo segment;
    private long nextEntry;
    private long position; // offset the next batch must start at; of the first batch, at or before
    private boolean positioned;
    private boolean ended;
    private @Nullable Promise<Chunk> waiting; // for an entry that is not committed yet
    private final Set<Gap.Reason> skipped;
    private Gap.@Nullable Reason missing; // why entries before the next batch were passed over, or null if none were
    // Entries; halved each time that some entry of a range is lost, until it is found
    private int rangeMax = Integer.MAX_VALUE;

    private SegmentCursor(
            StreamId stream,
            SegmentInfo segment,
            LedgerReader reader,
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
     * Reads {@code segment} from the entry on that holds {@code offset}.
     *
     * @param ledger the segment's, which the cursor closes
     * @param entryHint entry to try first, or −1
     * @param skipped reasons for which entries are passed over
     */
    static Promise<SegmentCursor> open(
            CompletableFuture<LedgerReader> ledger,
            StreamId stream,
            SegmentInfo segment,
            long offset,
            long entryHint,
            Loop loop,
            Set<Gap.Reason> skipped) {
        Promise<SegmentCursor> opened = loop.promise();
        Futures.whenDone(ledger, loop, (reader, failure) -> {
            if (reader == null) {
                opened.completeExceptionally(failure == null ? new IllegalStateException() : failure);
                return;
            }
            SegmentCursor cursor = new SegmentCursor(stream, segment, reader, loop, offset, skipped);
            boolean fromStart = segment.state() == SegmentInfo.State.NEXT || offset == segment.startOffset();
            if (fromStart || cursor.lastEntry() < 0) {
                opened.complete(cursor);
                return;
            }
            EntrySearch search = new EntrySearch(reader, loop, segment.startOffset(), cursor.lastEntry(), offset);
            Futures.whenDone(search.start(entryHint), loop, (entry, unfound) -> {
                if (entry == null && cursor.passesOver(unfound)) {
                    opened.complete(cursor); // from its first entry on
                } else if (entry == null) {
                    cursor.close();
                    opened.completeExceptionally(unfound == null ? new IllegalStateException() : unfound);
                } else {
                    cursor.nextEntry = entry;
                    opened.complete(cursor);
                }
            });
        });
        return opened;
    }

    /**
     * Some batches.
     *
     * @param batches data batches in order; the receiver closes them
     * @param ended whether nothing will follow in this segment
     * @param missing why offsets between or before the batches are missing, if they are
     */
    record Chunk(List<RecordBatch> batches, boolean ended, Gap.Reason missing) {
        Chunk(List<RecordBatch> batches, boolean ended) {
            this(batches, ended, Gap.Reason.LOST);
        }
    }

    /**
     * The next batches, up to {@code countMax} and about {@code bytesMax}; waits up to {@code wait} for one to be committed. An empty chunk that has not
     * ended means: ask again. Fails with LedgerException, or StreamException for batches that may not be delivered.
     */
    Promise<Chunk> fetch(int countMax, long bytesMax, Duration wait) {
        Promise<Chunk> chunk = loop.promise();
        long last = lastEntry();
        if (ended || (nextEntry > last && (segment.ended() || reader.closed()))) {
            chunk.complete(new Chunk(List.of(), true));
        } else if (nextEntry > last) {
            waiting = chunk;
            Futures.whenDone(reader.poll(nextEntry, wait), loop, (poll, failure) -> {
                LedgerEntry along = poll == null ? null : poll.entry();
                if (waiting != chunk) { // the record has told the end meanwhile
                    if (along != null) {
                        along.close();
                    }
                    return;
                }
                waiting = null;
                if (poll == null) {
                    chunk.completeExceptionally(failure == null ? new IllegalStateException() : failure);
                } else {
                    accept(along == null ? List.of() : List.of(along), chunk);
                }
            });
        } else {
            // up to the recorded end, whatever a bookie believes to be confirmed
            boolean single = nextEntry > reader.lastAddConfirmed() || rangeMax == 1;
            int count = single ? 1 : (int) Math.min(Math.min(countMax, rangeMax), last - nextEntry + 1);
            var entries = single
                    ? reader.readUnconfirmed(nextEntry, nextEntry)
                    : reader.readBatch(nextEntry, count, bytesMax);
            Futures.whenDone(entries, loop, (read, failure) -> {
                if (read != null) {
                    rangeMax = rangeMax < countMax ? 2 * rangeMax : Integer.MAX_VALUE;
                    accept(read.entries(), chunk);
                } else if (EntrySearch.unreadable(failure) && segment.ended() && position >= segment.endOffset()) {
                    chunk.complete(new Chunk(List.of(), true)); // only entries without records remain
                } else if (EntrySearch.unreadable(failure) && count > 1 && reachesTrailingEntries(count)) {
                    rangeMax = count / 2;
                    chunk.complete(new Chunk(List.of(), false));
                } else if (passesOver(failure)) {
                    passOverLost(count);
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

    private boolean passesOver(@Nullable Throwable failure) {
        return failure instanceof LedgerException.DataLost && skipped.contains(Gap.Reason.LOST)
                || failure instanceof StreamException.Corrupt && skipped.contains(Gap.Reason.CORRUPT);
    }

    /** Some of the next {@code count} entries are lost: finds out which, and leaves them out. */
    private void passOverLost(int count) {
        if (count == 1) {
            missing = Gap.Reason.LOST;
            nextEntry++;
        } else {
            rangeMax = count / 2;
        }
    }

    /** Asks the bookies whether there is more than this cursor has seen. */
    CompletableFuture<Boolean> behind() {
        return reader.readLastAddConfirmed().thenApply(confirmed -> confirmed >= nextEntry);
    }

    /** What the record says of this segment now; with the end known, nobody waits for bookies to tell of it. */
    void update(SegmentInfo newer) {
        segment = newer;
        Promise<Chunk> waits = waiting;
        if (waits != null && newer.ended()) {
            waiting = null;
            waits.complete(new Chunk(List.of(), false));
        }
    }

    SegmentInfo segment() {
        return segment;
    }

    /** Entry that will be fetched next. */
    long nextEntry() {
        return nextEntry;
    }

    @Override
    public void close() {
        reader.close();
    }

    private long lastEntry() {
        return segment.ended() ? segment.lastEntry() : reader.lastAddConfirmed();
    }

    private void accept(List<LedgerEntry> entries, Promise<Chunk> chunk) {
        List<RecordBatch> batches = new ArrayList<>(entries.size());
        StreamException refused = null;
        Gap.Reason reason = missing == null ? Gap.Reason.LOST : missing;
        for (LedgerEntry entry : entries) {
            if (refused != null || ended || (segment.ended() && entry.entryId() > segment.lastEntry())) {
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
                    refused = bad;
                }
            }
        }
        if (refused == null) {
            chunk.complete(new Chunk(batches, ended, reason));
        } else if (batches.isEmpty()) {
            chunk.completeExceptionally(refused);
        } else {
            chunk.complete(new Chunk(batches, false)); // the good ones first; the bad one is met again
        }
    }

    /** Adds the batch of {@code entry} to {@code batches} if it is to be delivered. Takes the entry over, also when it throws. */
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

    /** Whether the batch is to be delivered; fails if it is damaged or does not belong here. */
    private boolean check(RecordBatch batch, long entry) {
        BatchHeader header = batch.header();
        boolean follows = (positioned ? header.baseOffset() == position : header.baseOffset() <= position)
                || missing != null && header.baseOffset() > position;
        @Nullable String wrong = null;
        if (header.streamId() != stream.value() || header.seq() != segment.seq() || entry != nextEntry) {
            wrong = "belongs elsewhere";
        } else if (!follows) {
            wrong = "does not continue at offset " + position;
        }
        if (wrong == null && header.control()) {
            ControlRecord control = batch.control();
            if (control instanceof ControlRecord.SegmentStart start
                    && start.from().nextOffset() != header.baseOffset()) {
                wrong = "contradicts itself";
            }
            ended |= control instanceof ControlRecord.SegmentEnd || control instanceof ControlRecord.Seal;
        } else if (wrong == null && entry == 0) {
            wrong = "stands where the segment's start must be";
        }
        if (wrong != null) {
            throw new StreamException.Corrupt(
                    "entry %d of ledger %s of stream %s %s: %s"
                            .formatted(entry, segment.ledger(), stream, wrong, batch),
                    null);
        }
        if (header.endOffset() <= position && !positioned) {
            return false; // before the place that was asked for
        }
        positioned |= !header.control() || header.baseOffset() >= position;
        missing = header.control() ? missing : null;
        position = Math.max(position, header.endOffset());
        return !header.control();
    }
}
