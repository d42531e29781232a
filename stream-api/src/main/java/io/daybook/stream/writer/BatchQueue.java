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
 * The batches that have not been sent yet. This class decides which requests share a batch. Only the newest batch is
 * open for more records.
 *
 * <p>A batch header has one fencing token, so a new batch starts whenever the application raises the token.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class BatchQueue {
    private static final int SIZE_HINT_MAX = 1 << 18;
    // Extra buffer capacity for the header and framing of a batch.
    private static final int ROOM = 256;
    private static final int WHOLE_BYTES_MIN = 16 << 10;

    private final WriterEnvironment env;
    private final boolean ownTxids;
    private final int targetBytes;

    /** Retention cannot split a batch, so appends are not merged beyond what a size limit allows for a segment. */
    private final long mergedBytesMax;

    // The batch that is being filled.
    private @Nullable PendingBatch open;
    // The closed batches, oldest first. Allocated on first use.
    private @Nullable ArrayDeque<PendingBatch> full;
    // The most recently created batch, even if it has been sent.
    private @Nullable PendingBatch newest;
    // The initial buffer size for the next batch. The batches of a stream tend to have similar sizes.
    private int sizeHint = 1 << 10;
    private long fence;

    /** Creates a queue for a stream whose current fencing token is {@code fence}. */
    BatchQueue(WriterEnvironment env, long fence) {
        this.env = env;
        this.ownTxids = env.config().txidMode() == TxidMode.APPLICATION;
        this.targetBytes = (int)
                Math.min(Integer.MAX_VALUE, env.settings().targetBatchSize().bytes());
        this.mergedBytesMax =
                RollLimits.of(env.config(), env.settings().readGrace()).recordBytes();
        this.fence = fence;
    }

    /** Returns the fencing token that the stream will have when all queued batches are stored. */
    long fence() {
        return fence;
    }

    boolean isEmpty() {
        return open == null && (full == null || full.isEmpty());
    }

    /** Returns whether the open batch has reached the target size. */
    boolean isLarge() {
        return open != null && open.size() >= targetBytes;
    }

    /**
     * Adds the records of {@code request} to a batch, starting at {@code offset}. Returns true if that starts a new
     * batch.
     */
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

    /**
     * Returns whether pre-encoded records can be stored as a batch of their own, without re-encoding. Small ones would
     * create many small entries, and a client must not override the stream's codec.
     */
    private boolean isStoredAsItIs(EncodedBody body) {
        return body.plainLength() >= WHOLE_BYTES_MIN
                && body.codec() == env.config().codec();
    }

    /**
     * Queues a barrier or fence, which completes when a batch that is sent after this call is committed. It shares the
     * newest unsent batch if possible. A control batch with {@code control} is added if there is no unsent batch, or if
     * the request raises the fencing token.
     */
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

    /** Makes {@code request} complete after all earlier requests. Returns false if those have all completed already. */
    boolean follow(AppendRequest request) {
        PendingBatch before = newest;
        if (before == null || before.answered()) {
            return false;
        }
        before.follow(request);
        return true;
    }

    /**
     * Removes and returns the oldest batch that is ready to send, or null. An open batch that is below the target size
     * is returned only if {@code allowPartial} is true.
     */
    @Nullable
    PendingBatch next(boolean notFull) {
        PendingBatch batch = full == null ? null : full.poll();
        if (batch == null && open != null && (notFull || isLarge())) {
            batch = open;
            onFilled(batch);
        }
        return batch;
    }

    /** Removes and returns all batches. */
    List<PendingBatch> takeAll() {
        List<PendingBatch> all = new ArrayList<>();
        for (PendingBatch batch = next(true); batch != null; batch = next(true)) {
            all.add(batch);
        }
        return all;
    }

    /** Closes the open batch, if there is one, so that it accepts no more records. */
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
