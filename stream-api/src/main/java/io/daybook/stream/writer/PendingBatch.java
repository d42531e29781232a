package io.daybook.stream.writer;

import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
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
 * One batch from its first record to its answers: it is filled, sealed, sent, and sent again if a ledger fails. Holds the requests it answers, in order, and
 * behind them refusals and flushes that wait for it. Owns its bytes until it is stored or has failed. Belongs to the stream's loop.
 */
final class PendingBatch {
    @Nullable
    PendingBatch next; // sent to the same segment

    private @Nullable OpenBatch filling; // until it is sealed
    private @Nullable Function<BatchStamp, RecordBatch> whole; // a batch that is not filled, until it is sealed
    private final boolean ofSegment; // its start, end or snapshot: of no use in another
    private final long fence; // after it
    private @Nullable RecordBatch sealed;
    private @Nullable TailState after; // what the batch behind it continues from, once it is sealed
    private @Nullable AppendRequest first; // a chain
    private @Nullable AppendRequest last;
    private long requestBytes; // the requests' share of the queue
    private boolean answered;

    /** A batch to be filled. */
    PendingBatch(OpenBatch filling, long fence) {
        this.filling = filling;
        this.ofSegment = false;
        this.fence = fence;
    }

    /** A batch that nothing is added to: a control batch between those with records, or records that came encoded. */
    PendingBatch(Function<BatchStamp, RecordBatch> whole, long fence) {
        this.whole = whole;
        this.ofSegment = false;
        this.fence = fence;
    }

    /** A control batch about its segment, for which nobody waits. */
    PendingBatch(RecordBatch control) {
        this.sealed = control;
        this.after = TailState.after(control.header());
        this.ofSegment = true;
        this.fence = control.header().fence();
    }

    // ---- being filled

    /** Encodes the records of {@code request}, which get the offsets from {@code offset} on. */
    void add(AppendRequest request, long offset) {
        OpenBatch batch = filling();
        ProducerSequence producer = request.options.producer();
        if (producer != null) {
            batch.beginAppend(producer, request.count);
        }
        EncodedRecords encoded = request.encodedRecords();
        if (encoded != null && !encoded.body().hasTxids()) {
            batch.add(encoded);
        } else {
            for (int i = 0; i < request.count; i++) {
                batch.add(request.record(i));
            }
        }
        carry(request, offset);
    }

    /** Answers {@code request}, whose records are in this batch from {@code offset} on. */
    void carry(AppendRequest request, long offset) {
        request.encoded(offset);
        requestBytes += request.size;
        follow(request);
    }

    /** Answers {@code request}, which adds no records here, after those that are in this batch. */
    void follow(AppendRequest request) {
        request.next = null;
        AppendRequest end = last;
        if (end == null) {
            first = request;
        } else {
            end.next = request;
        }
        last = request;
    }

    /** Whether the records of {@code request} fit in, too, in a batch of {@code bytesMax}. */
    boolean takes(AppendRequest request, int bytesMax) {
        return filling != null && filling.fits(request.options.producer(), request.count, request.size, bytesMax);
    }

    /** Bytes, header included. */
    int size() {
        return sealed != null ? sealed.size() : filling != null ? filling.size() : RecordFormat.HEADER_BYTES;
    }

    /** The application's fence after it. */
    long fence() {
        return fence;
    }

    /** Whether it has been handed to a segment; until then whoever follows it is answered after the append that carries it. */
    boolean sent() {
        return sealed != null || answered;
    }

    /** Room in the queue that its requests have taken. */
    long requestBytes() {
        return requestBytes;
    }

    /** Ends the filling; {@code compression} decides whether to try a codec. */
    void seal(BatchStamp stamp, AdaptiveCompression compression) {
        Function<BatchStamp, RecordBatch> made = whole;
        if (made != null) {
            whole = null;
            sealed = made.apply(stamp);
            after = TailState.after(sealed.header());
            return;
        }
        OpenBatch batch = filling();
        Codec codec = batch.compressible() ? compression.next() : Codec.NONE;
        BatchHeader header = seal(stamp, codec);
        if (codec != Codec.NONE) {
            compression.tried(header.codec() != Codec.NONE);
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
        return Objects.requireNonNull(filling, "a batch is filled after it was sealed");
    }

    // ---- being sent

    private RecordBatch sealed() {
        return Objects.requireNonNull(sealed, "a batch is sent before it was sealed");
    }

    BatchHeader header() {
        return sealed().header();
    }

    /** What the batch behind it continues from. */
    TailState after() {
        return Objects.requireNonNull(after, "a batch is sent before it was sealed");
    }

    /** The bytes to send; the caller gets a reference of its own. */
    ByteBuf frame() {
        return sealed().frame();
    }

    /** Whether it is about its segment only. */
    boolean ofSegment() {
        return ofSegment;
    }

    /**
     * Makes it a batch of segment {@code seq}, since the old ledger has failed.
     *
     * @param producersSince as in {@link BatchStamp}
     */
    void moveTo(long seq, boolean producersSince, ByteBufAllocator allocator) {
        RecordBatch old = sealed();
        sealed = old.movedTo(seq, 0, producersSince, allocator);
        old.close();
    }

    /**
     * What to send if {@code bytesMax} has become less than it was when the batch was filled: parts with the same records, offsets and timestamp, and no request in
     * two of them. The last part is this batch, since later requests may wait for it. One request cannot be divided.
     */
    List<PendingBatch> divide(int bytesMax, ByteBufAllocator allocator) {
        if (size() <= bytesMax || first == last) {
            return List.of(this);
        }
        List<PendingBatch> parts = new ArrayList<>();
        BatchHeader whole = header();
        List<ReadRecord> records = sealed().records(whole.baseOffset());
        sealed().close();
        PendingBatch part = null;
        AppendRequest request = first;
        while (request != null) {
            AppendRequest following = request.next;
            boolean stored = request.stores();
            if (part == null || stored && !part.takes(request, bytesMax)) { // begins with a request that has records
                part = new PendingBatch(
                        new OpenBatch(
                                allocator,
                                request.firstOffset,
                                whole.hasTxids(),
                                request.options.producer() != null,
                                request.size + 128),
                        fence);
                parts.add(part);
            }
            if (stored) {
                ProducerSequence producer = request.options.producer();
                if (producer != null) {
                    part.filling().beginAppend(producer, request.count);
                }
                int from = (int) (request.firstOffset - whole.baseOffset());
                for (ReadRecord record : records.subList(from, from + request.count)) {
                    part.filling().add(record.content());
                }
            }
            part.follow(request);
            request = following;
        }
        BatchStamp stamp = new BatchStamp(
                whole.streamId(),
                whole.seq(),
                whole.epoch(),
                whole.snapshotEntry(),
                whole.producersSinceSnapshot(),
                whole.timestamp(),
                whole.firstTxid(),
                whole.fence());
        parts.forEach(each -> each.seal(stamp, whole.codec()));
        PendingBatch end = parts.set(parts.size() - 1, this);
        sealed = end.sealed;
        first = end.first;
        last = end.last;
        return parts;
    }

    // ---- the end

    /** Whether its requests know their outcome. */
    boolean answered() {
        return answered;
    }

    /** It is stored: answers its requests in order. */
    void complete() {
        long timestamp = header().timestamp();
        release();
        for (AppendRequest p = takeRequests(); p != null; ) {
            AppendRequest following = p.next;
            p.next = null;
            StreamException refusal = p.refusal;
            if (refusal != null) {
                p.completeExceptionally(refusal);
            } else if (p.known != null) {
                p.complete(p.known);
            } else {
                p.complete(new AppendResult(p.firstOffset, p.firstOffset + p.count - 1, timestamp));
            }
            p = following;
        }
    }

    /**
     * Fails its requests: one that was refused was certainly not applied, for the others {@code outcome} says what is known. Who may have to ask later gets the
     * means to.
     */
    void fail(Function<Outcome, StreamException> why, Outcome outcome) {
        release();
        for (AppendRequest p = takeRequests(); p != null; ) {
            AppendRequest following = p.next;
            p.next = null;
            if (p.refusal != null) {
                p.completeExceptionally(why.apply(Outcome.NOT_APPLIED));
            } else if (p.known != null) { // perhaps long since stored
                p.completeExceptionally(why.apply(Outcome.UNKNOWN));
            } else if (p.count > 0 && outcome == Outcome.UNKNOWN) {
                BatchHeader sent = header();
                p.completeExceptionally(why.apply(outcome)
                        .of(new AppendAttempt(new StreamId(sent.streamId()), sent.epoch(), p.firstOffset, p.count)));
            } else {
                p.completeExceptionally(why.apply(outcome));
            }
            p = following;
        }
    }

    private @Nullable AppendRequest takeRequests() {
        AppendRequest chain = first;
        first = null;
        last = null;
        answered = true;
        return chain;
    }

    /** Gives its bytes up; only if nobody waits for it. */
    void release() {
        if (sealed != null) {
            sealed.close();
        } else if (filling != null) {
            filling.release();
        }
    }
}
