package io.daybook.stream.reader;

import io.daybook.base.error.Check;
import io.daybook.base.exec.ConcurrencyLimit;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.stream.Gap;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.memory.ClientMemory;
import io.daybook.stream.memory.ReaderAccount;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.SparseBatchBuilder;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Prefetches batches for one reader and hands out their records. The buffer is limited in bytes and in batches, and the
 * next fetch starts when a quarter of it is free. A batch is decoded only when the consumer reaches it, because it is
 * smaller in encoded form.
 *
 * <p>The buffer starts small and grows as the consumer takes batches, so a reader that wants few records fetches few.
 * The large fetches of all readers of a client take turns. They would otherwise queue in the connections and at the
 * bookies, in front of every append and small read.
 *
 * <p>The client's memory budget limits the buffer further. A reader without space fetches only for a waiting read,
 * decodes only a part of a batch, and discards the rest, which it fetches again later.
 *
 * <p>Owns the buffered batches. Thread safety: confined to the reader's loop.
 */
final class ReadAhead {
    private static final int QUARTERS = 4;
    // Up to this size, a larger fetch costs noticeably less per byte.
    private static final long EFFICIENT_FETCH_BYTES = 1 << 20;

    // A slow read is also sent to the other replicas, and each of them responds.
    private static final int RESPONSES_PER_FETCH = 3;
    // The initial size of the buffer, and the largest fetch that needs no turn.
    private static final long SMALL_FETCH_BYTES = 32 << 10;
    // Each step of growth costs a round trip.
    private static final int WINDOW_PER_CONSUMED_BYTE = 16;
    // One response is processed while the next is on its way.
    private static final int LARGE_FETCHES_PER_LOOP = 2;
    // A fetch that takes longer is waiting for a disk or a distant server, so the next one may start.
    private static final Duration FETCH_HOLD_MAX = Duration.ofMillis(50);
    private static final Duration FETCH_WAIT_MAX = Duration.ofSeconds(2);

    private final ReaderConfig config;
    private final Loop loop;
    private final Listener listener;
    private final Set<Gap.Reason> skipped;
    private final ReaderMetrics metrics;
    private final ReaderAccount account;
    private final ConcurrencyLimit largeFetches;
    private final LentBatches lent = new LentBatches();

    private @Nullable SegmentCursor cursor;
    private boolean fetching;
    // The memory that is reserved for the fetch in flight. Without it, many readers would all plan with the same
    // memory.
    private long reservedBytes;
    private final ArrayDeque<Fetched> batches = new ArrayDeque<>();

    // The size of the last fetched batch, as an estimate for the next.
    private long lastBatchBytes;
    // The total size of the batches that were fetched since the last discard.
    private long fetchedBytes;

    // Whether fetching waits for memory, or for a read.
    private boolean paused;

    // Whether the buffer was fetched for a read that has timed out since. Discarding it would starve a polling reader.
    private boolean awaited;

    // How often buffered batches have been discarded.
    private int discards;

    // The heap that the decoded records use.
    private long decodedBytes;

    // The heap that the result of the last read uses.
    private long pageBytes;
    // The total size of the buffered batches.
    private long bufferedBytes;
    // The offset after the last fetched batch.
    private long position;
    // Skipped offset ranges between the buffered batches, or after the last one.
    private final ArrayDeque<Gap> gaps = new ArrayDeque<>(0);

    // Batches that were taken for a read that was then cancelled.
    private final ArrayDeque<StoredBatch> putBack = new ArrayDeque<>(0);
    // The decoded records of the current batch.
    private List<ReadRecord> records = List.of();
    // The number of decoded records that have been taken.
    private int taken;
    // The offset of the next record to take.
    private long offset;
    // The end of the last batch that was decoded or copied completely. It can be after the last record of that batch.
    private long unpackedEnd = -1;
    // The segment of the last record taken.
    private long segment;
    private @Nullable StreamException decodeFailure;

    /**
     * Creates a buffer that starts at {@code offset}.
     *
     * @param skipped the kinds of gap to skip instead of failing
     */
    ReadAhead(
            ReaderConfig config,
            Loop loop,
            Listener listener,
            long offset,
            Set<Gap.Reason> skipped,
            ReaderMetrics metrics,
            ReaderAccount account,
            ConcurrencyLimit largeFetches) {
        this.account = account;
        this.largeFetches = largeFetches;
        this.metrics = metrics;
        this.skipped = skipped;
        this.config = config;
        this.loop = loop;
        this.listener = listener;
        this.position = offset;
        this.offset = offset;
    }

    /** Returns the limit that the readers of a client with {@code loops} loops share. */
    static ConcurrencyLimit newFetchLimit(int loops) {
        return new ConcurrencyLimit(LARGE_FETCHES_PER_LOOP * loops, FETCH_HOLD_MAX, FETCH_WAIT_MAX);
    }

    /** A buffered batch, with the cursor and the first entry of the fetch that returned it. */
    private record Fetched(RecordBatch batch, SegmentCursor cursor, long entry) {}

    /** Callbacks, invoked on the reader's loop. */
    interface Listener {
        /** Returns whether a read waits for records. */
        boolean isWaiting();

        /** Returns whether buffered batches could be fetched again. */
        boolean mayDiscard();

        /** Called when the position has moved back, and the cursor was closed. The listener must provide another. */
        void onDiscarded();

        void onReady();

        /** Called when the cursor has reached the end of its segment. The listener must provide the next cursor. */
        void onEnded(SegmentCursor cursor);

        /** Called when a fetch has failed. The cursor is already closed. */
        void onFailed(SegmentCursor cursor, Throwable failure);
    }

    // ---- fetching

    /** Continues fetching from {@code next}, and takes ownership of it. */
    void setCursor(SegmentCursor next) {
        closeCursor();
        cursor = next;
        fill();
    }

    /** Closes the current cursor. Buffered batches are kept. */
    void closeCursor() {
        SegmentCursor old = cursor;
        cursor = null;
        endFetch();
        if (old != null) {
            old.close();
        }
    }

    /** Starts a fetch if enough of the buffer is free. */
    void fill() {
        startFetch();
        updateAccount();
    }

    private void startFetch() {
        SegmentCursor from = cursor;
        paused = false;
        if (from == null || fetching) {
            return;
        }
        long allowance = account.allowance();
        // Fetch once a quarter is free, so that fetching overlaps with consuming, and no fetch is tiny.
        long window = window();
        long fetchBytes = Math.max(
                1,
                Math.min(
                        Math.max(SMALL_FETCH_BYTES, window / QUARTERS),
                        Math.min(config.readAheadSize().bytes(), allowance / 2) / QUARTERS));
        int fetchEntries = Math.max(1, config.readAheadEntries() / QUARTERS);
        boolean hasSpace =
                window - bufferedBytes >= fetchBytes && config.readAheadEntries() - batches.size() >= fetchEntries;
        if (!hasSpace && !batches.isEmpty()) {
            return;
        }
        boolean needed = batches.isEmpty() && listener.isWaiting();
        paused = !needed && heldBytes() + Math.max(fetchBytes, lastBatchBytes) > allowance;
        if (paused) {
            return;
        }
        if (!from.isAtTail()) {
            fetchBytes = Math.max(fetchBytes, catchUpFetchBytes(allowance));
        }
        fetching = true;
        reservedBytes = from.isAtTail() ? 0 : RESPONSES_PER_FETCH * fetchBytes;
        long entry = from.nextEntry();
        Futures.whenDone(fetch(from, fetchEntries, fetchBytes), loop, (chunk, failure) -> {
            if (from != cursor) {
                // The cursor was replaced while the fetch was in flight.
                if (chunk != null) {
                    chunk.batches().forEach(RecordBatch::close);
                }
                updateAccount();
                return;
            }
            endFetch();
            if (chunk == null) {
                closeCursor();
                listener.onFailed(from, failure == null ? new IllegalStateException() : failure);
                updateAccount();
                return;
            }
            for (RecordBatch batch : chunk.batches()) {
                if (batch.header().baseOffset() > position) {
                    // The cursor has skipped unreadable entries.
                    Check.state(
                            skipped.contains(chunk.missing()), "the records from offset %s on were skipped", position);
                    skip(batch.header().baseOffset(), chunk.missing());
                }
                batches.add(new Fetched(batch, from, entry));
                lastBatchBytes = batch.size();
                fetchedBytes += batch.size();
                addBufferedBytes(batch.size());
                position = batch.header().endOffset();
            }
            int discardsBefore = discards;
            if (!chunk.batches().isEmpty()) {
                RecordBatch last = chunk.batches().getLast();
                metrics.recordLag(loop.clock().millis() - last.header().timestamp());
                awaited = needed;
                listener.onReady();
                trim();
            }
            if (from != cursor || discards != discardsBefore) {
                // The cursor has been closed, replaced or moved back.
                return;
            }
            if (chunk.ended()) {
                closeCursor();
                listener.onEnded(from);
                updateAccount();
            } else {
                fill();
            }
        });
    }

    /** Returns how many bytes may be buffered now. */
    private long window() {
        long consumed = fetchedBytes - bufferedBytes;
        return Math.min(
                config.readAheadSize().bytes(), Math.max(SMALL_FETCH_BYTES, WINDOW_PER_CONSUMED_BYTE * consumed));
    }

    private Promise<SegmentCursor.Chunk> fetch(SegmentCursor from, int entries, long bytes) {
        if (!needsTurn(from, bytes)) {
            return from.fetch(entries, bytes, config.pollTimeout());
        }
        return largeFetches
                .newTicket(loop)
                .run(() -> from == cursor
                        ? from.fetch(entries, bytes, config.pollTimeout())
                        : loop.completed(new SegmentCursor.Chunk(List.of(), false)));
    }

    /** A follower needs no turn while its backlog fits in its read-ahead. The archive has its own turns. */
    private boolean needsTurn(SegmentCursor from, long bytes) {
        long backlogMax = from.isFollowing() ? config.readAheadSize().bytes() : SMALL_FETCH_BYTES;
        return bytes > SMALL_FETCH_BYTES
                && from.remainingEntries() * lastBatchBytes > backlogMax
                && !from.segment().evicted();
    }

    /** Returns the size of a fetch that fills a small buffer at once, or 0 until the reader has proved to read far. */
    private long catchUpFetchBytes(long allowance) {
        long size = config.readAheadSize().bytes();
        long affordable = Math.min(EFFICIENT_FETCH_BYTES, (allowance - heldBytes()) / 2 / QUARTERS);
        return fetchedBytes < 2 * size ? 0 : Math.min(size - bufferedBytes, affordable);
    }

    @Nullable
    SegmentCursor cursor() {
        return cursor;
    }

    /** Records a gap up to offset {@code to}, and continues fetching there. */
    void skip(long to, Gap.Reason reason) {
        gaps.add(new Gap(position, to, reason));
        position = to;
    }

    private void addBufferedBytes(long delta) {
        bufferedBytes += delta;
        metrics.ahead.add(delta);
    }

    private void endFetch() {
        fetching = false;
        reservedBytes = 0;
    }

    /** Must be the last step of a change: freed memory runs callbacks of writers, which may close the reader. */
    private void updateAccount() {
        account.set(heldBytes() + reservedBytes);
    }

    private long heldBytes() {
        return bufferedBytes + decodedBytes + pageBytes;
    }

    /** Returns whether fetching waits for memory or for a read, so that a lack of progress is no stall. */
    boolean isPaused() {
        return paused;
    }

    /** Notes that the application has started another read, and no longer needs the result of the last one. */
    void onRead() {
        pageBytes = 0;
        lent.forgetReturned();
    }

    /** Discards buffered records if the reader is well above its allowance, and updates its account. */
    void trim() {
        long allowance = account.allowance();
        if (heldBytes() > allowance + allowance / 2
                && !awaited
                && gaps.isEmpty()
                && putBack.isEmpty()
                && listener.mayDiscard()) {
            if (decodedBytes > allowance) {
                clearDecoded();
                unpackedEnd = -1;
            }
            discardFrom(Math.max(
                    unpackedEnd, taken < records.size() ? records.getLast().offset() + 1 : offset));
        }
        updateAccount();
    }

    private void discardFrom(long from) {
        if (from >= position) {
            return;
        }
        Fetched first = batches.peek();
        boolean inCursor = first != null
                && first.cursor() == cursor
                && !fetching
                && first.batch().header().baseOffset() <= from;
        releaseBatches();
        position = from;
        discards++;
        fetchedBytes = 0;
        if (first != null && inCursor) {
            first.cursor().rewind(first.entry(), from);
            fill();
        } else {
            closeCursor();
            listener.onDiscarded();
        }
    }

    private void releaseBatches() {
        batches.forEach(fetched -> fetched.batch().close());
        batches.clear();
        addBufferedBytes(-bufferedBytes);
    }

    private void clearDecoded() {
        records = List.of();
        taken = 0;
        decodedBytes = 0;
    }

    /** Returns the offset after the last fetched batch. */
    long position() {
        return position;
    }

    // ---- consuming

    /**
     * Takes buffered records, possibly none. Stops at a gap, at {@code maxRecords}, or after the record that reaches
     * {@code maxBytes}.
     */
    List<ReadRecord> take(int maxRecords, long maxBytes) {
        List<ReadRecord> out = new ArrayList<>();
        long size = 0;
        awaited = false;
        long pageBytesMax = account.pageBytesMax();
        while (out.size() < maxRecords
                && size < maxBytes
                && pageBytes < pageBytesMax
                && !atGap()
                && (taken < records.size() || decodeNext())) {
            ReadRecord next = records.get(taken++);
            out.add(next);
            long contentBytes = next.content().contentBytes();
            size += contentBytes;
            pageBytes += ClientMemory.heapBytes(
                    contentBytes, next.content().headers().size());
            offset = next.offset() + 1;
        }
        if (taken == records.size()) {
            clearDecoded();
        }
        return out;
    }

    /**
     * Takes buffered batches without decoding them, stopping after the batch that reaches {@code maxBytes}. A reader
     * uses either this method or {@link #take}, never both.
     */
    List<StoredBatch> takeStored(long maxBytes) {
        List<StoredBatch> out = new ArrayList<>();
        long size = 0;
        awaited = false;
        long sizeMax = Math.min(maxBytes, account.pageBytesMax());
        while (size < sizeMax && !atGap() && !(putBack.isEmpty() && batches.isEmpty())) {
            StoredBatch next = putBack.isEmpty() ? copyNext() : putBack.remove();
            out.add(next);
            size += next.size();
            offset = next.endOffset();
        }
        pageBytes += size;
        return out;
    }

    private StoredBatch copyNext() {
        try (RecordBatch batch = batches.remove().batch()) {
            addBufferedBytes(-batch.size());
            segment = batch.header().seq();
            // The batches of a compacted segment have other boundaries than those that they replace.
            boolean overlaps = unpackedEnd == offset && batch.header().baseOffset() < offset;
            unpackedEnd = batch.header().endOffset();
            return overlaps ? SparseBatchBuilder.suffix(batch.stored(), offset) : lent.handOut(batch);
        }
    }

    /**
     * Returns batches to the buffer after a cancelled read.
     *
     * @param before the offset before they were taken
     */
    void putBackStored(List<StoredBatch> undelivered, long before) {
        for (int i = undelivered.size() - 1; i >= 0; i--) {
            putBack.addFirst(undelivered.get(i));
        }
        offset = undelivered.isEmpty() ? offset : before;
    }

    /** Takes the gaps that directly follow the last record taken, and advances the offset past them. */
    List<Gap> takeGaps() {
        if (!atGap()) {
            return List.of();
        }
        List<Gap> out = new ArrayList<>();
        while (atGap()) {
            Gap gap = offset < gaps.element().from()
                    ? new Gap(offset, gaps.element().from(), Gap.Reason.REMOVED)
                    : gaps.remove();
            offset = gap.to();
            out.add(gap);
        }
        return out;
    }

    /** Takes the hole after the last record, if there is one and nothing is buffered after it. */
    List<Gap> takeTrailingHole() {
        if (!isDrained() || offset == position) {
            return List.of();
        }
        Gap hole = new Gap(offset, position, Gap.Reason.REMOVED);
        offset = position;
        return List.of(hole);
    }

    /** Returns whether all fetched records have been taken. */
    boolean isDrained() {
        return offsetAfterHole() == position;
    }

    /** Returns the first offset that is neither taken nor known to be in a hole. */
    private long offsetAfterHole() {
        return taken < records.size() || !putBack.isEmpty() ? offset : Math.max(offset, unpackedEnd);
    }

    private boolean atGap() {
        Gap next = gaps.peek();
        return next != null && next.from() <= offsetAfterHole();
    }

    private boolean decodeNext() {
        while (!batches.isEmpty() && !atGap()) {
            RecordBatch next = batches.element().batch();
            try {
                records = next.records(offsetAfterHole(), account.decodedBytesMax());
                taken = 0;
                decodedBytes = ClientMemory.heapBytes(records);
                segment = next.header().seq();
                if (records.isEmpty()
                        || records.getLast().offset() + 1 == next.header().endOffset()) {
                    unpackedEnd = next.header().endOffset();
                    removeFirstBatch();
                }
            } catch (StreamException invalid) {
                removeFirstBatch();
                if (invalid instanceof StreamException.Corrupt && skipped.contains(Gap.Reason.CORRUPT)) {
                    gaps.addFirst(new Gap(offsetAfterHole(), next.header().endOffset(), Gap.Reason.CORRUPT));
                    return false;
                }
                decodeFailure = invalid;
                release();
                return false;
            }
            if (!records.isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private void removeFirstBatch() {
        try (RecordBatch batch = batches.remove().batch()) {
            addBufferedBytes(-batch.size());
        }
    }

    /** Returns the most recently taken records, and the gaps before them, to the buffer after a cancelled read. */
    void putBack(List<Gap> before, List<ReadRecord> undelivered, long offsetBefore) {
        offset = offsetBefore;
        for (int i = before.size() - 1; i >= 0; i--) {
            gaps.addFirst(before.get(i));
        }
        if (undelivered.isEmpty()) {

            return;
        }
        List<ReadRecord> all = new ArrayList<>(undelivered);
        all.addAll(records.subList(taken, records.size()));
        records = all;
        decodedBytes = ClientMemory.heapBytes(all);
        taken = 0;
    }

    /** Returns the error from decoding the next batch, or null. No record is delivered after such an error. */
    @Nullable
    StreamException decodeFailure() {
        return decodeFailure;
    }

    /** Returns the offset of the next record to take. */
    long offset() {
        return offset;
    }

    /** Returns the segment of the last record taken, as a hint for position tokens. */
    long segment() {
        return segment;
    }

    /** Closes the cursor and releases all buffered batches. */
    void close() {
        release();
        lent.revokeAll();
        account.set(0);
    }

    /** Makes {@link #takeStored} lend large batches instead of copying them. May be called from any thread. */
    void lendBatches() {
        lent.startLending();
    }

    private void release() {
        unpackedEnd = -1;
        closeCursor();
        releaseBatches();
        putBack.clear();
        gaps.clear();
        clearDecoded();
        pageBytes = 0;
    }
}
