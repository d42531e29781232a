package io.daybook.stream.writer;

import io.daybook.stream.ProducerSequence;
import io.daybook.stream.TxidMode;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.EncodedBody;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.OpenBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Batches that are yet to be sent: decides which requests share one. The last may still grow, those before it are full. Belongs to the stream's loop.
 *
 * <p>No batch has records of before and after the application's fence rose, since its header names one fence.
 */
final class BatchQueue {
    private static final int SIZE_HINT_MAX = 1 << 18;
    private static final int ROOM = 256; // for what surrounds the records
    private static final int WHOLE_BYTES_MIN = 16 << 10;

    private final WriterEnvironment env;
    private final boolean ownTxids;
    private final int targetBytes;

    /** Retention cannot split a batch, so appends are not merged beyond what a size limit allows for a segment. */
    private final long mergedBytesMax;

    private @Nullable PendingBatch open; // being filled
    private @Nullable ArrayDeque<PendingBatch> full; // older than the open one; null until there is any
    private @Nullable PendingBatch newest; // with the highest offsets, sent or not
    private int sizeHint = 1 << 10; // as the batch before: a stream's batches resemble each other
    private long fence;

    /** Continues from a stream with {@code fence}. */
    BatchQueue(WriterEnvironment env, long fence) {
        this.env = env;
        this.ownTxids = env.config().txidMode() == TxidMode.APPLICATION;
        this.targetBytes = (int)
                Math.min(Integer.MAX_VALUE, env.settings().targetBatchSize().bytes());
        this.mergedBytesMax =
                RollLimits.of(env.config(), env.settings().readGrace()).recordBytes();
        this.fence = fence;
    }

    /** The application's fence after all that was put here. */
    long fence() {
        return fence;
    }

    boolean isEmpty() {
        return open == null && (full == null || full.isEmpty());
    }

    /** Whether the last batch need not grow any more. */
    boolean isLarge() {
        return open != null && open.size() >= targetBytes;
    }

    /** Puts the records of {@code request} into a batch, with offsets from {@code offset} on; true if that is a new one. */
    boolean add(AppendRequest request, long offset) {
        long next = Math.max(fence, request.options.fence());
        if (open != null
                && (next > fence || !open.takes(request, (int) Math.min(env.batchBytesMax(), mergedBytesMax)))) {
            shelve();
        }
        fence = next;
        EncodedRecords encoded = request.encodedRecords();
        if (encoded != null && isStoredAsItIs(encoded.body())) {
            shelve();
            ProducerSequence producer = request.options.producer();
            PendingBatch whole =
                    new PendingBatch(stamp -> encoded.batch(offset, producer, stamp, env.allocator()), fence);
            whole.carry(request, offset);
            shelf().add(whole);
            newest = whole;
            return true;
        }
        PendingBatch batch = open;
        boolean first = batch == null;
        if (batch == null) {
            ProducerSequence producer = request.options.producer();
            int size = Math.max(sizeHint, request.size + ROOM);
            batch = new PendingBatch(new OpenBatch(env.allocator(), offset, ownTxids, producer != null, size), fence);
            open = batch;
            newest = batch;
        }
        batch.add(request, offset);
        return first;
    }

    /** Whether records that came encoded make a batch of their own. Few would make many small entries, and the stream's codec is not the client's to choose. */
    private boolean isStoredAsItIs(EncodedBody body) {
        return body.plainLength() >= WHOLE_BYTES_MIN
                && body.codec() == env.config().codec();
    }

    /** Has {@code request} answered when a batch is committed that is yet to be sent; one with {@code note} if none waits, or if it raises the fence. */
    void add(AppendRequest request, ControlRecord note, long offset) {
        boolean raises = request.options.fence() > fence;
        PendingBatch last = newest;
        if (raises || last == null || last.sent()) {
            fence = Math.max(fence, request.options.fence());
            shelve();
            last = new PendingBatch(stamp -> ControlRecord.encode(note, offset, stamp, env.allocator()), fence);
            shelf().add(last);
            newest = last;
        }
        last.follow(request);
    }

    /** Has {@code request} answered behind everything before it; false if all of that is answered. */
    boolean follow(AppendRequest request) {
        PendingBatch before = newest;
        if (before == null || before.answered()) {
            return false;
        }
        before.follow(request);
        return true;
    }

    /** Takes the next batch that is full, or the last one if {@code notFull}; null if there is none. */
    @Nullable
    PendingBatch next(boolean notFull) {
        PendingBatch batch = full == null ? null : full.poll();
        if (batch == null && open != null && (notFull || isLarge())) {
            batch = open;
            onFilled(batch);
        }
        return batch;
    }

    /** Takes everything. */
    List<PendingBatch> takeAll() {
        List<PendingBatch> all = new ArrayList<>();
        for (PendingBatch batch = next(true); batch != null; batch = next(true)) {
            all.add(batch);
        }
        return all;
    }

    /** The open batch takes no more. */
    private void shelve() {
        PendingBatch batch = open;
        if (batch != null) {
            shelf().add(batch);
            onFilled(batch);
        }
    }

    private ArrayDeque<PendingBatch> shelf() {
        if (full == null) {
            full = new ArrayDeque<>();
        }
        return full;
    }

    private void onFilled(PendingBatch batch) {
        open = null;
        sizeHint = Math.min(batch.size() + ROOM, SIZE_HINT_MAX);
    }
}
