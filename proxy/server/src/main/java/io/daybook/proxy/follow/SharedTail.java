package io.daybook.proxy.follow;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.record.RecordFormat;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A buffer of the newest records of one stream. One reader fills the buffer, and all followers of the stream share it.
 * The buffer starts at the offset that was the tail when the first follower arrived. A follower whose position is
 * before the buffer uses a private reader until it has caught up.
 *
 * <p>The buffer never has holes, so it can serve followers that do not accept them. If key compaction overtakes the
 * reader, the shared tail ends, and each follower continues with a private reader that has its own options.
 *
 * <p>Thread safety: confined to one loop, except {@link #head} and {@link #end()}.
 */
final class SharedTail {
    private static final int RECORDS_MAX = 10_000;
    private static final int CHUNK_BYTES = 1 << 20;
    static final long BUFFER_BYTES_MAX = 8 << 20;
    private static final Duration FOREVER = Duration.ofDays(36_500);
    private static final Duration SEALED_CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final Duration OUTAGE_CHECK_INTERVAL = Duration.ofSeconds(1);

    private final LogStream stream;
    private final Loop loop;
    private final EndListener onEnd;
    private final LongConsumer onSizeChange;
    private final ArrayDeque<Chunk> chunks = new ArrayDeque<>();
    // The callbacks of the followers that wait for the next change.
    private final Set<Runnable> waiting = new LinkedHashSet<>();
    private volatile @Nullable StreamReader reader;
    private long bufferedBytes;
    // The offset after the last buffered record, or -1 until the reader is open.
    private volatile long next = -1;
    private @Nullable Throwable outage;
    private boolean checkingOutage;
    private boolean closed;

    interface EndListener {
        /**
         * Reports that the positions of the followers may no longer be valid. Called before the waiting followers are
         * woken.
         */
        void failed(Throwable failure);

        /** Reports that the shared tail is closed. Unless it failed, followers can continue with private readers. */
        void ended();
    }

    /** The result of one read: consecutive records or batches, starting at offset {@code first}. */
    private record Chunk(long first, Records content, long bytes) {
        long next() {
            return content.endOffset(first);
        }
    }

    /**
     * Starts to read at the tail of {@code stream}.
     *
     * @param stored whether to buffer stored batches instead of decoded records
     * @param onSizeChange receives each change of the buffer's size in bytes, which may be negative
     */
    SharedTail(LogStream stream, boolean stored, Loop loop, LongConsumer onSizeChange, EndListener onEnd) {
        this.stream = stream;
        this.onEnd = onEnd;
        this.loop = loop;
        this.onSizeChange = onSizeChange;
        ReaderOptions options = ReaderOptions.skipping(Gap.Reason.REMOVED).withStored(stored);
        loop.<StreamReader>adopt(stream.openReader(StartPosition.tail(), options))
                .onComplete(this::onOpened, failure -> end(null));
    }

    private void onOpened(StreamReader opened) {
        if (closed) {
            opened.close();
            return;
        }
        reader = opened;
        next = opened.offset();
        wake();
        read(opened);
    }

    private void read(StreamReader from) {
        loop.<Records>adopt(from.next(RECORDS_MAX, CHUNK_BYTES, FOREVER))
                .onComplete(records -> onRecords(from, records), failure -> onFailure(from, failure));
    }

    private void onRecords(StreamReader from, Records records) {
        if (closed || !records.gaps().isEmpty() || hasHoles(records)) {
            end(null);
            return;
        }
        outage = null;
        add(records);
        if (records.endOfStream()) {
            checkSealedLater(from);
        } else {
            read(from);
        }
    }

    private boolean hasHoles(Records records) {
        for (StoredBatch batch : records.batches()) {
            if (RecordFormat.isSparse(batch)) {
                return true;
            }
        }
        return records.batches().isEmpty() && records.endOffset(next) != next + records.size();
    }

    /**
     * Handles a failed read. The metadata may be restored from a backup during an outage, and only a reader that was
     * opened before the outage can detect that. This reader is therefore kept after an Unavailable failure, while a
     * request for the tail waits for the outage to end. If that request also fails with Unavailable, the followers that
     * wait at the tail fail. Followers that are catching up continue.
     */
    private void onFailure(StreamReader from, Throwable failure) {
        if (closed || !(failure instanceof StreamException.Unavailable)) {
            end(ifRollback(failure));
            return;
        }
        Futures.whenDone(loop.adopt(stream.tail()), loop, (tail, stillFailing) -> {
            outage = stillFailing instanceof StreamException.Unavailable ? stillFailing : null;
            if (outage != null) {
                wake();
                checkOutageLater();
            }
            if (!closed) {
                read(from);
            }
        });
    }

    /** Polls until the outage ends, because the reader of an idle stream returns no records that would show it. */
    private void checkOutageLater() {
        if (closed || outage == null || checkingOutage) {
            return;
        }
        checkingOutage = true;
        Futures.whenDone(
                Async.delay(loop, OUTAGE_CHECK_INTERVAL).thenCompose(due -> stream.tail()), loop, (tail, failure) -> {
                    checkingOutage = false;
                    if (!(failure instanceof StreamException.Unavailable)) {
                        outage = null;
                    }
                    checkOutageLater();
                });
    }

    /** Returns the failure to report to followers at the tail during an outage, or null if there is no outage. */
    @Nullable
    Throwable outage() {
        return outage;
    }

    /** Keeps polling a sealed stream, because a metadata restore can undo the seal and lose the buffered records. */
    private void checkSealedLater(StreamReader from) {
        loop.schedule(SEALED_CHECK_INTERVAL.toNanos(), () -> {
            if (closed) {
                return;
            }
            Futures.whenDone(loop.adopt(from.next(1, 1, Duration.ZERO)), loop, (records, failure) -> {
                if (records != null && records.isEmpty() && records.endOfStream()) {
                    checkSealedLater(from);
                } else {
                    end(ifRollback(failure));
                }
            });
        });
    }

    private static @Nullable Throwable ifRollback(@Nullable Throwable failure) {
        return failure instanceof StreamException.DataLost lost && lost.rolledBack() ? lost : null;
    }

    private void add(Records records) {
        long bytes = 0;
        for (ReadRecord record : records) {
            bytes += record.content().contentBytes() + 64;
        }
        for (StoredBatch batch : records.batches()) {
            bytes += batch.bytes().length + 64;
        }
        chunks.add(new Chunk(next, records, bytes));
        next = records.endOffset(next);
        bufferedBytes += bytes;
        while (bufferedBytes > BUFFER_BYTES_MAX && chunks.size() > 1) {
            bytes -= dropOldest();
        }
        wake();
        onSizeChange.accept(bytes);
    }

    private long dropOldest() {
        long bytes = chunks.remove().bytes();
        bufferedBytes -= bytes;
        return bytes;
    }

    /**
     * Evicts the oldest records until at most {@code bytesMax} remain, and returns the number of bytes evicted. The
     * last chunk of a sealed stream is never evicted.
     */
    long shrink(long bytesMax) {
        long dropped = 0;
        while (bufferedBytes > bytesMax && !chunks.element().content().endOfStream()) {
            dropped += dropOldest();
        }
        return dropped;
    }

    private void end(@Nullable Throwable failure) {
        if (!closed) {
            if (failure != null) {
                onEnd.failed(failure);
            }
            close();
            onEnd.ended();
        }
    }

    private void wake() {
        List<Runnable> callback = List.copyOf(waiting);
        waiting.clear();
        callback.forEach(Runnable::run);
    }

    /** Returns the head of the stream, or 0 until the reader is open. The buffer can start before the head. */
    long head() {
        StreamReader opened = reader;
        return opened == null ? 0 : opened.knownHead();
    }

    /** Returns the offset after the newest record that was read, or -1 until the reader is open. */
    long end() {
        return next;
    }

    /** Returns whether the reader is still being opened, so that the start of the buffer is unknown. */
    boolean opening() {
        return !closed && next < 0;
    }

    /** Returns whether {@link #take} can serve {@code offset}, either now or when the next record arrives. */
    boolean has(long offset) {
        return !closed
                && next >= 0
                && offset <= next
                && offset >= (chunks.isEmpty() ? next : chunks.peek().first());
    }

    /** Returns records from {@code offset} on, or null if none has arrived yet. Requires {@code has(offset)}. */
    @Nullable
    Records take(long offset, int maxRecords, long maxBytes) {
        Iterator<Chunk> newestFirst = chunks.descendingIterator();
        ArrayDeque<Chunk> unread = new ArrayDeque<>(1);
        while (newestFirst.hasNext()) {
            Chunk chunk = newestFirst.next();
            boolean endsAfterOffset = offset < chunk.next();
            if (!endsAfterOffset && !(chunk.content().endOfStream() && offset == next)) {
                break;
            }
            unread.addFirst(chunk);
        }
        Chunk found = unread.peek();
        if (found == null) {
            return null;
        }
        Records all = found.content();
        if (!all.batches().isEmpty()) {
            return batches(unread, offset, maxBytes);
        }
        int from = (int) (offset - found.first());
        int to = from;
        long bytes = 0;
        while (to < all.size() && to - from < maxRecords && bytes < maxBytes) {
            bytes += all.records().get(to++).content().contentBytes();
        }
        return new Records(all.records().subList(from, to), all.endOfStream() && to == all.size());
    }

    /**
     * Returns the batches of {@code unread} that end after {@code offset}. Stops after the batch that brings the total
     * size to {@code maxBytes}.
     */
    private static Records batches(ArrayDeque<Chunk> unread, long offset, long maxBytes) {
        List<StoredBatch> selected = new ArrayList<>();
        long bytes = 0;
        for (Chunk chunk : unread) {
            for (StoredBatch batch : chunk.content().batches()) {
                if (bytes >= maxBytes) {
                    return new Records(List.of(), false, List.of(), selected);
                }
                if (batch.endOffset() > offset) {
                    selected.add(batch);
                    bytes += batch.bytes().length;
                }
            }
        }
        return new Records(List.of(), unread.getLast().content().endOfStream(), List.of(), selected);
    }

    /** Registers a callback that runs once, when the reader opens, records arrive, or this tail is closed. */
    void await(Runnable callback) {
        waiting.add(callback);
    }

    void cancelAwait(Runnable callback) {
        waiting.remove(callback);
    }

    void close() {
        closed = true;
        onSizeChange.accept(-bufferedBytes);
        bufferedBytes = 0;
        chunks.clear();
        if (reader != null) {
            reader.close();
        }
        wake();
    }
}
