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
import java.util.Objects;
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
    private static final int OVERHEAD_BYTES = 256;

    private final WriterEnvironment env;
    private final boolean applicationTxids;
    private final int targetBytes;

    /**
     * The size up to which appends are merged into one batch. Retention cannot split a batch, so a batch must not
     * outgrow the segment size that the retention's size limit allows.
     */
    private long mergedBytesMax;

    // The batch that is being filled.
    private @Nullable PendingBatch open;
    // The closed batches, oldest first. Allocated on first use.
    private @Nullable ArrayDeque<PendingBatch> closed;
    // The most recently created batch, even if it has been sent.
    private @Nullable PendingBatch newest;
    // The initial buffer size for the next batch. The batches of a stream tend to have similar sizes.
    private int sizeHint = 1 << 10;
    private long fence;

    /** Creates a queue for a stream whose current fencing token is {@code fence}. */
    BatchQueue(WriterEnvironment env, long fence) {
        this.env = env;
        this.applicationTxids = env.config().txidMode() == TxidMode.APPLICATION;
        this.targetBytes = (int)
                Math.min(Integer.MAX_VALUE, env.settings().targetBatchSize().bytes());

        this.fence = fence;
    }

    /** Returns the fencing token that the stream will have when all queued batches are stored. */
    long fence() {
        return fence;
    }

    boolean isEmpty() {
        return open == null && (closed == null || closed.isEmpty());
    }

    /** Returns whether the open batch has reached the target size. */
    boolean isTargetSizeReached() {
        return open != null && open.size() >= targetBytes;
    }

    /**
     * Adds the records of {@code request} to a batch, starting at {@code offset}. Returns true if that starts a new
     * batch.
     */
    boolean add(AppendRequest request, long offset) {
        long next = Math.max(fence, request.options.fence());
        if (open != null
                && (next > fence || !open.fits(request, (int) Math.min(env.batchBytesMax(), mergedBytesMax)))) {
            closeOpenBatch();
        }
        fence = next;
        EncodedRecords encoded = request.encodedRecords();
        if (encoded != null && (encoded.hasKafkaBody() || canStoreUnchanged(encoded.body()))) {
            addUnchanged(request, offset);
            return true;
        }
        PendingBatch batch = open;
        boolean first = batch == null;
        if (batch == null) {
            ProducerSequence producer = request.options.producer();
            mergedBytesMax =
                    RollLimits.of(env.config(), env.settings().readGrace()).recordBytes();
            int size = Math.max(sizeHint, request.size + OVERHEAD_BYTES);
            batch = new PendingBatch(
                    new OpenBatch(
                            env.allocator(),
                            offset,
                            applicationTxids,
                            env.config().eventTimes(),
                            producer != null,
                            size),
                    fence);
            open = batch;
            newest = batch;
        }
        batch.add(request, offset);
        return first;
    }

    /** Adds the pre-encoded records of {@code request} as a batch of their own, starting at {@code offset}. */
    void addUnchanged(AppendRequest request, long offset) {
        EncodedRecords encoded = Objects.requireNonNull(request.encodedRecords());
        fence = Math.max(fence, request.options.fence());
        closeOpenBatch();
        ProducerSequence producer = request.options.producer();
        List<Integer> appendSizes = request.appendSizes();
        PendingBatch preencoded = new PendingBatch(
                stamp -> encoded.batch(offset, producer, appendSizes, request.frameEnd, stamp, env.allocator()), fence);
        preencoded.addEncodedRequest(request, offset);
        closedBatches().add(preencoded);
        newest = preencoded;
    }

    /**
     * Returns whether pre-encoded records can be stored as a batch of their own, without re-encoding. Small bodies are
     * merged with other appends instead, to avoid many small entries. A body with another codec is re-encoded, because
     * a client must not override the stream's codec.
     */
    private boolean canStoreUnchanged(EncodedBody body) {
        return body.plainLength() >= EncodedRecords.STORED_UNCHANGED_BYTES_MIN
                && body.codec() == env.config().codec();
    }

    /**
     * Queues a barrier or fence, which completes when a batch that is sent after this call is committed. It shares the
     * newest unsent batch if possible. A control batch with {@code control} is added if there is no unsent batch, or if
     * the request raises the fencing token.
     */
    void add(AppendRequest request, ControlRecord control, long offset) {
        boolean raises = request.options.fence() > fence;
        PendingBatch last = newest;
        if (raises || last == null || last.sent()) {
            fence = Math.max(fence, request.options.fence());
            closeOpenBatch();
            last = new PendingBatch(stamp -> ControlRecord.encode(control, offset, stamp, env.allocator()), fence);
            closedBatches().add(last);
            newest = last;
        }
        last.addRequest(request);
    }

    /** Makes {@code request} complete after all earlier requests. Returns false if those have all completed already. */
    boolean completeAfterPending(AppendRequest request) {
        PendingBatch before = newest;
        if (before == null || before.completed()) {
            return false;
        }
        before.addRequest(request);
        return true;
    }

    /**
     * Removes and returns the oldest batch that is ready to send, or null. An open batch that is below the target size
     * is returned only if {@code allowPartial} is true.
     */
    @Nullable
    PendingBatch next(boolean allowPartial) {
        PendingBatch batch = closed == null ? null : closed.poll();
        if (batch == null && open != null && (allowPartial || isTargetSizeReached())) {
            batch = open;
            onFilled(batch);
        }
        return batch;
    }

    /** Returns all batches, oldest first. The queue keeps them. */
    List<PendingBatch> all() {
        closeOpenBatch();
        return List.copyOf(closedBatches());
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
    private void closeOpenBatch() {
        PendingBatch batch = open;
        if (batch != null) {
            closedBatches().add(batch);
            onFilled(batch);
        }
    }

    private ArrayDeque<PendingBatch> closedBatches() {
        if (closed == null) {
            closed = new ArrayDeque<>();
        }
        return closed;
    }

    private void onFilled(PendingBatch batch) {
        open = null;
        sizeHint = Math.min(batch.size() + OVERHEAD_BYTES, SIZE_HINT_MAX);
    }
}
