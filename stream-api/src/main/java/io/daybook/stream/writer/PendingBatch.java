package io.daybook.stream.writer;

import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.record.AdaptiveCompression;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.OpenBatch;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.RecordFormat;
import io.daybook.stream.record.TailState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One batch of a writer, from its first record until its requests have completed. A batch is filled, sealed (its header
 * is written and its body compressed) and sent. If the ledger fails, it may be sent again to the next segment.
 *
 * <p>The batch holds a list of the requests that complete with it, in order: the appends whose records it contains, and
 * the flushes and rejected appends that must complete after them. It owns its buffer until it is stored or has failed.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class PendingBatch {
    @Nullable
    // The next batch in flight to the same segment.
    PendingBatch next;

    // The records that have been added; null once the batch is sealed.
    private @Nullable OpenBatch filling;
    // Creates the batch when it is sealed, if its content is fixed; otherwise null.
    private @Nullable Function<BatchStamp, RecordBatch> fixedContent;
    // Whether this is a start marker, end marker or producer snapshot, which is valid only in its own segment.
    private final boolean segmentSpecific;
    // The stream's fencing token after this batch.
    private final long fence;
    private @Nullable RecordBatch sealed;
    // The state of the stream after this batch. Set when the batch is sealed.
    private @Nullable TailState after;
    // The largest event time before this batch, from which the parts of a split continue.
    private long maxEventTimeBefore;
    // The head of the linked list of requests.
    private @Nullable AppendRequest first;
    private @Nullable AppendRequest last;
    // The space that the requests occupy in the request queue.
    private long requestBytes;
    private boolean completed;

    /** Creates a batch to which records will be added. */
    PendingBatch(OpenBatch filling, long fence) {
        this.filling = filling;
        this.segmentSpecific = false;
        this.fence = fence;
    }

    /** Creates a batch with fixed content: a barrier, a fence, or pre-encoded records. */
    PendingBatch(Function<BatchStamp, RecordBatch> fixedContent, long fence) {
        this.fixedContent = fixedContent;
        this.segmentSpecific = false;
        this.fence = fence;
    }

    /** Creates a sealed control batch that belongs to one segment and has no requests. */
    PendingBatch(RecordBatch control) {
        this.sealed = control;
        this.after = TailState.after(control.header());
        this.segmentSpecific = true;
        this.fence = control.header().fence();
    }

    // ---- filling

    /** Encodes the records of {@code request}, starting at {@code offset}. */
    void add(AppendRequest request, long offset) {
        OpenBatch batch = filling();
        ProducerSequence producer = request.options.producer();
        if (producer != null) {
            batch.beginAppends(producer, request.count, request.appendSizes());
        }
        EncodedRecords encoded = request.encodedRecords();
        if (encoded != null && !encoded.hasTxids()) {
            batch.add(encoded);
        } else {
            for (int i = 0; i < request.count; i++) {
                batch.add(request.record(i));
            }
        }
        addEncodedRequest(request, offset);
    }

    /** Registers a request whose records are already in this batch, starting at {@code offset}. */
    void addEncodedRequest(AppendRequest request, long offset) {
        request.encoded(offset);
        requestBytes += request.size;
        addRequest(request);
    }

    /** Adds a request to the end of the list of requests that complete with this batch. */
    void addRequest(AppendRequest request) {
        request.next = null;
        AppendRequest end = last;
        if (end == null) {
            first = request;
        } else {
            end.next = request;
        }
        last = request;
    }

    /** Returns whether the records of {@code request} can be added without exceeding {@code bytesMax}. */
    boolean fits(AppendRequest request, int bytesMax) {
        return filling != null
                && filling.fits(
                        request.options.producer(),
                        request.count,
                        request.appendSizes().size(),
                        request.size,
                        bytesMax);
    }

    /** Returns the size in bytes, including the header. */
    int size() {
        return sealed != null ? sealed.size() : filling != null ? filling.size() : RecordFormat.HEADER_BYTES;
    }

    /** Returns the stream's fencing token after this batch. */
    long fence() {
        return fence;
    }

    /** Returns whether this batch has been passed to a segment. A barrier can share only an unsent batch. */
    boolean sent() {
        return sealed != null || completed;
    }

    /** Returns the space that the requests occupy in the request queue. */
    long requestBytes() {
        return requestBytes;
    }

    /** Seals the batch. {@code compression} decides whether to try to compress it. */
    void seal(BatchStamp stamp, AdaptiveCompression compression) {
        maxEventTimeBefore = stamp.maxEventTime();
        Function<BatchStamp, RecordBatch> factory = fixedContent;
        if (factory != null) {
            fixedContent = null;
            sealed = factory.apply(stamp);
            after = TailState.after(sealed.header());
            return;
        }
        OpenBatch batch = filling();
        Codec codec = batch.compressible() ? compression.next() : Codec.NONE;
        BatchHeader header = seal(stamp, codec);
        if (codec != Codec.NONE) {
            compression.onAttempt(header.codec() != Codec.NONE);
        }
    }

    private BatchHeader seal(BatchStamp stamp, Codec codec) {
        RecordBatch batch = filling().seal(stamp, codec);
        sealed = batch;
        filling = null;
        after = TailState.after(batch.header());
        return batch.header();
    }

    private OpenBatch filling() {
        return Objects.requireNonNull(filling, "cannot add to a batch that has been sealed");
    }

    // ---- sending

    private RecordBatch sealed() {
        return Objects.requireNonNull(sealed, "the batch has not been sealed");
    }

    BatchHeader header() {
        return sealed().header();
    }

    /** Returns the state of the stream after this batch. */
    TailState after() {
        return Objects.requireNonNull(after, "the batch has not been sealed");
    }

    /** Returns the bytes to send. The caller owns the returned reference. */
    ByteBuf frame() {
        return sealed().frame();
    }

    /** Returns whether this is a control batch that is valid only in its own segment. */
    boolean segmentSpecific() {
        return segmentSpecific;
    }

    /**
     * Rewrites the header for segment {@code seq}, because the ledger of the original segment has failed.
     *
     * @param producersSinceSnapshot see {@link BatchStamp}
     */
    void moveTo(long seq, boolean producersSinceSnapshot, ByteBufAllocator allocator) {
        RecordBatch old = sealed();
        sealed = old.movedTo(seq, 0, producersSinceSnapshot, allocator);
        old.close();
    }

    /**
     * Splits this batch because the size limit has decreased since it was filled. The parts have the same records,
     * offsets and timestamp, and a request is never split. This object becomes the last part, because later requests
     * may be waiting for it.
     */
    List<PendingBatch> split(int bytesMax, ByteBufAllocator allocator) {
        if (size() <= bytesMax || first == last || Objects.requireNonNull(first).count == header().recordCount()) {
            return List.of(this);
        }
        List<PendingBatch> parts = new ArrayList<>();
        BatchHeader original = header();
        List<ReadRecord> records = sealed().records(original.baseOffset());
        sealed().close();
        PendingBatch part = null;
        AppendRequest request = first;
        while (request != null) {
            AppendRequest following = request.next;
            boolean stored = request.writesRecords();
            if (part == null || stored && !part.fits(request, bytesMax)) {
                // Each part starts with a request that has records.
                part = new PendingBatch(
                        new OpenBatch(
                                allocator,
                                request.firstOffset,
                                original.hasTxids(),
                                original.eventTimes(),
                                request.options.producer() != null,
                                request.size + 128),
                        fence);
                parts.add(part);
            }
            if (stored) {
                ProducerSequence producer = request.options.producer();
                if (producer != null) {
                    part.filling().beginAppends(producer, request.count, request.appendSizes());
                }
                int from = (int) (request.firstOffset - original.baseOffset());
                for (ReadRecord record : records.subList(from, from + request.count)) {
                    part.filling().add(record.content());
                }
            }
            part.addRequest(request);
            request = following;
        }
        for (PendingBatch each : parts) {
            each.maxEventTimeBefore = maxEventTimeBefore;
            BatchStamp stamp = new BatchStamp(
                    original.streamId(),
                    original.seq(),
                    original.epoch(),
                    original.snapshotEntry(),
                    original.producersSinceSnapshot(),
                    original.timestamp(),
                    original.firstTxid(),
                    original.fence(),
                    maxEventTimeBefore);
            maxEventTimeBefore = each.seal(stamp, original.codec()).maxEventTime();
        }
        PendingBatch end = parts.set(parts.size() - 1, this);
        sealed = end.sealed;
        maxEventTimeBefore = end.maxEventTimeBefore;
        first = end.first;
        last = end.last;
        return parts;
    }

    // ---- completion

    /** Returns whether the requests of this batch have completed. */
    boolean completed() {
        return completed;
    }

    /** Completes the requests in order, after the batch has been stored. */
    void complete() {
        long timestamp = header().timestamp();
        release();
        for (AppendRequest request = takeRequests(); request != null; ) {
            AppendRequest following = request.next;
            request.next = null;
            StreamException refusal = request.refusal;
            if (refusal != null) {
                request.completeExceptionally(refusal);
            } else if (request.duplicateResult != null) {
                request.complete(request.duplicateResult);
            } else {
                request.complete(
                        new AppendResult(request.firstOffset, request.firstOffset + request.count - 1, timestamp));
            }
            request = following;
        }
    }

    /**
     * Fails the requests in order. A rejected request is reported as NOT_APPLIED, and the others with {@code outcome}.
     * An append with an unknown outcome gets an {@link AppendAttempt}, so that a later writer can resolve it.
     */
    void fail(Function<Outcome, StreamException> failureFactory, Outcome outcome) {
        release();
        for (AppendRequest request = takeRequests(); request != null; ) {
            AppendRequest following = request.next;
            request.next = null;
            if (request.refusal != null) {
                request.completeExceptionally(failureFactory.apply(Outcome.NOT_APPLIED));
            } else if (request.duplicateResult != null) {
                // The request is a duplicate, and the original append may have been stored.
                request.completeExceptionally(failureFactory.apply(Outcome.UNKNOWN));
            } else if (request.count > 0 && outcome == Outcome.UNKNOWN) {
                BatchHeader sent = header();
                request.completeExceptionally(failureFactory
                        .apply(outcome)
                        .of(new AppendAttempt(
                                new StreamId(sent.streamId()), sent.epoch(), request.firstOffset, request.count)));
            } else {
                request.completeExceptionally(failureFactory.apply(outcome));
            }
            request = following;
        }
    }

    /**
     * Adds the requests to {@code into}, so that the caller can fail them although this batch may still be stored. The
     * batch keeps only those whose records it has, because {@link #split} needs them.
     */
    void expireRequests(List<AppendRequest> into) {
        AppendRequest request = first;
        first = null;
        last = null;
        while (request != null) {
            AppendRequest following = request.next;
            request.next = null;
            if (request.writesRecords()) {
                addRequest(request);
            }
            if (!request.isDone()) {
                into.add(request);
            }
            request = following;
        }
    }

    private @Nullable AppendRequest takeRequests() {
        AppendRequest chain = first;
        first = null;
        last = null;
        completed = true;
        return chain;
    }

    /** Frees the buffer without completing any request. */
    void release() {
        if (sealed != null) {
            sealed.close();
        } else if (filling != null) {
            filling.release();
        }
    }
}
