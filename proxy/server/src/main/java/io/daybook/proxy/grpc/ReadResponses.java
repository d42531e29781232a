package io.daybook.proxy.grpc;

import com.google.protobuf.UnsafeByteOperations;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.proto.Record;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.transport.Responses;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.RecordBatch;
import java.util.List;
import java.util.OptionalLong;

/**
 * Splits a page of records into one or more responses, each within the default message size limit of gRPC clients. One
 * response is not always enough: the page size limit counts only the content of records, and offsets, timestamps and
 * headers add to the encoded size. Not thread-safe.
 */
final class ReadResponses {
    /** The largest encoding of a gap, with its tag and length. */
    private static final int GAP_BYTES = 22;

    private static final int RECORD_OVERHEAD_BYTES = 48;
    private static final int EVENT_TIME_BYTES = 10;
    private static final int HEADER_OVERHEAD_BYTES = 15;

    private final Page page;
    private final long until;
    private final boolean kafkaBodies;
    private int nextRecord;
    private int nextBatch;
    private int nextGap;
    private boolean done;

    /**
     * @param until records at this offset or later are left out
     * @param kafkaBodies whether the client can decode them
     */
    ReadResponses(Page page, long until, boolean kafkaBodies) {
        this.kafkaBodies = kafkaBodies;
        this.page = page;
        this.until = until;
    }

    /** Returns the memory reservation for the responses of a call. It is released when the call ends. */
    static ResponseMemory memory(OpenCall<?, ?> call) {
        return Responses.memory(call.context(), call.service(), ReadResponses::encodedSizeBound);
    }

    private static long encodedSizeBound(ReadRecord record) {
        LogRecord content = record.content();
        return RECORD_OVERHEAD_BYTES
                + (content.eventTime() == LogRecord.NO_EVENT_TIME ? 0 : EVENT_TIME_BYTES)
                + content.contentBytes()
                + (long) HEADER_OVERHEAD_BYTES * content.headers().size();
    }

    boolean hasNext() {
        return !done;
    }

    ReadResponse next() {
        Records records = page.records();
        ReadResponse.Builder response = ReadResponse.newBuilder().setTail(page.tail());
        ResponseSize size = new ResponseSize();
        size.reserve((long) GAP_BYTES * (records.gaps().size() - nextGap));
        OptionalLong leftOut = records.batches().isEmpty() ? addRecords(response, size) : addBatches(response, size);
        long next = leftOut.orElse(page.next());
        while (nextGap < records.gaps().size() && records.gaps().get(nextGap).from() < next) {
            response.addGaps(Messages.of(records.gaps().get(nextGap++)));
        }
        done = leftOut.isEmpty() || next >= until;
        return response.setNext(next)
                .setEnd(leftOut.isEmpty() && records.endOfStream())
                .build();
    }

    /** Adds the records that fit, and returns the offset of the first record that was left out, if any. */
    private OptionalLong addRecords(ReadResponse.Builder response, ResponseSize size) {
        List<ReadRecord> records = page.records().records();
        for (; nextRecord < records.size(); nextRecord++) {
            ReadRecord record = records.get(nextRecord);
            Record message = Messages.of(record);
            if (record.offset() >= until || !size.tryAdd(message)) {
                return OptionalLong.of(record.offset());
            }
            response.addRecords(message);
        }
        return OptionalLong.empty();
    }

    /** Adds the batches that fit, and returns the first offset of the first batch that was left out, if any. */
    private OptionalLong addBatches(ReadResponse.Builder response, ResponseSize size) {
        List<StoredBatch> batches = page.records().batches();
        // Converted batches can be much larger than the page for which memory is reserved.
        long bytesLeft =
                batches.stream().mapToLong(batch -> batch.bytes().length).sum();
        for (; nextBatch < batches.size(); nextBatch++) {
            StoredBatch batch = batches.get(nextBatch);
            // Always send the first batch. It can start before the page does, so its first offset would be a wrong
            // position for the client to continue from.
            boolean beyondEnd = nextBatch > 0 && batch.firstOffset() >= until;
            if (beyondEnd || bytesLeft <= 0) {
                return OptionalLong.of(batch.firstOffset());
            }
            try {
                batch = kafkaBodies ? batch : RecordBatch.withoutKafkaBody(batch);
            } catch (StreamException unconvertible) {
                if (response.getBatchesCount() == 0) {
                    throw unconvertible;
                }
                // The next response fails.
                return OptionalLong.of(batch.firstOffset());
            }
            if (!size.tryAdd(batch.bytes().length)) {
                return OptionalLong.of(batch.firstOffset());
            }
            response.addBatches(UnsafeByteOperations.unsafeWrap(batch.bytes()));
            bytesLeft -= batch.bytes().length;
        }
        return OptionalLong.empty();
    }
}
