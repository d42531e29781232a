package io.daybook.proxy.client;

import com.google.protobuf.ByteString;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.memory.ClientMemory;
import io.daybook.stream.memory.ReaderAccount;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.SparseBatchBuilder;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The content of one read response. A proxy usually forwards stored batches without decoding them. They are verified on
 * arrival, and decoded in parts as the application reads, because decoded records need far more memory.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class ReadChunk {
    private final ArrayDeque<RecordBatch> encoded = new ArrayDeque<>();
    private final List<StoredBatch> stored = new ArrayList<>();
    private final int responseBytes;
    private final boolean acceptsHoles;
    private final boolean resumed;
    private List<Gap> gaps;
    private List<ReadRecord> decoded;
    private long decodedBytes;
    private int delivered;

    // The offset of the first record that has not been decoded.
    private long decodedEnd;

    private long next;
    private long timestamp;
    private boolean endOfStream;
    private @Nullable StreamException failure;

    /**
     * Verifies a response whose records are expected to start at {@code offset}.
     *
     * @param resumed whether an earlier session has advanced the reader
     */
    ReadChunk(ReadResponse response, StreamId stream, long offset, ReaderOptions options, boolean resumed) {
        this.acceptsHoles = options.skipped().contains(Gap.Reason.REMOVED);
        this.resumed = resumed;
        Records plain = Messages.records(response);
        this.responseBytes = response.getSerializedSize();
        this.gaps = plain.gaps();
        this.decoded = plain.records();
        this.decodedBytes = ClientMemory.heapBytes(decoded);
        this.endOfStream = plain.endOfStream();
        if (response.getBatchesCount() == 0) {
            next = response.getNext();
            timestamp = decoded.isEmpty() ? 0 : decoded.getLast().timestamp();
            return;
        }
        next = gaps.isEmpty() ? offset : gaps.getLast().to();
        decodedEnd = next;
        try {
            response.getBatchesList().forEach(bytes -> add(bytes, stream, options));
        } catch (StreamException.Corrupt | StreamException.Unsupported unreadable) {
            failure = unreadable;
            endOfStream = false;
        }
    }

    /** The batches are heap arrays, so they need not be closed. */
    private void add(ByteString bytes, StreamId stream, ReaderOptions options) {
        RecordBatch batch = RecordBatch.parse(Unpooled.wrappedBuffer(bytes.toByteArray()));
        BatchHeader header = batch.header();
        boolean follows =
                encoded.isEmpty() && stored.isEmpty() ? header.baseOffset() <= next : header.baseOffset() == next;
        if (header.control() || header.streamId() != stream.value() || !follows || header.endOffset() <= next) {
            throw new StreamException.Corrupt(
                    "a proxy sent records %d to %d of stream %s, but offset %d of stream %s was expected"
                            .formatted(
                                    header.baseOffset(),
                                    header.endOffset(),
                                    Long.toHexString(header.streamId()),
                                    next,
                                    stream),
                    null);
        }
        if (options.stored()) {
            // Compaction may have moved the boundaries of the batches since the earlier session. A proxy can also
            // still have the original batch in its buffer, after the reader has had a part of its replacement.
            boolean overlaps =
                    resumed && acceptsHoles && (header.sparse() || gaps.isEmpty()) && header.baseOffset() < next;
            stored.add(overlaps ? SparseBatchBuilder.suffix(batch.stored(), next) : batch.stored());
        } else {
            encoded.add(batch);
        }
        next = header.endOffset();
        timestamp = header.timestamp();
    }

    /** Returns the offset after the last record, or after the hole that follows it. */
    long next() {
        return next;
    }

    /** Returns the timestamp of the last record. */
    long timestamp() {
        return timestamp;
    }

    boolean endOfStream() {
        return endOfStream;
    }

    /** Returns why the batch at {@link #next} cannot be read, or null. */
    @Nullable
    StreamException failure() {
        return failure;
    }

    boolean hasRecords() {
        return delivered < decoded.size() || !encoded.isEmpty() || !stored.isEmpty();
    }

    boolean hasGaps() {
        return !gaps.isEmpty();
    }

    int responseBytes() {
        return responseBytes;
    }

    long heapBytes() {
        return (encoded.isEmpty() && stored.isEmpty() ? 0 : responseBytes) + decodedBytes;
    }

    /**
     * A result for a read.
     *
     * @param next the offset after the page
     * @param last whether no record of this chunk remains after the page
     */
    record Page(Records records, long next, long heapBytes, boolean last) {}

    /**
     * Returns the next records without consuming them. Throws Corrupt or Unsupported if they cannot be decoded.
     *
     * @param offset the reader's position, which can be in a hole before this chunk
     */
    Page peek(long offset, int maxRecords, long maxBytes, ReaderAccount account) {
        if (delivered == decoded.size()) {
            decodeMore(account.decodedBytesMax());
        }
        long heapBytesMax = account.pageBytesMax();
        int end = delivered;
        long bytes = 0;
        long heapBytes = 0;
        while (end < decoded.size() && end - delivered < maxRecords && bytes < maxBytes && heapBytes < heapBytesMax) {
            LogRecord record = decoded.get(end++).content();
            bytes += record.contentBytes();
            heapBytes += ClientMemory.heapBytes(record);
        }
        boolean last = end == decoded.size() && encoded.isEmpty();
        Records records = new Records(decoded.subList(delivered, end), false, gapsFrom(offset), stored);
        long pageEnd = last && !acceptsHoles ? next : records.endOffset(offset);
        if (last && endOfStream && pageEnd == next) {
            records = new Records(records.records(), true, records.gaps(), records.batches());
        }
        return new Page(records, pageEnd, stored.isEmpty() ? heapBytes : responseBytes, last);
    }

    private List<Gap> gapsFrom(long offset) {
        if (!acceptsHoles || gaps.isEmpty() || gaps.get(0).from() <= offset) {
            return gaps;
        }
        List<Gap> all = new ArrayList<>(gaps);
        all.add(0, new Gap(offset, gaps.get(0).from(), Gap.Reason.REMOVED));
        return all;
    }

    void consume(Page page) {
        gaps = List.of();
        delivered += page.records().records().size();
    }

    private void decodeMore(long heapBytesMax) {
        List<ReadRecord> records = new ArrayList<>();
        decoded = records;
        delivered = 0;
        decodedBytes = 0;
        while (!encoded.isEmpty() && decodedBytes < heapBytesMax) {
            RecordBatch batch = encoded.element();
            List<ReadRecord> part = batch.records(decodedEnd, heapBytesMax - decodedBytes);
            records.addAll(part);
            decodedBytes += ClientMemory.heapBytes(part);
            decodedEnd =
                    part.isEmpty() ? batch.header().endOffset() : part.getLast().offset() + 1;
            if (decodedEnd == batch.header().endOffset()) {
                encoded.remove();
            }
        }
    }
}
