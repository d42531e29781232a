package io.daybook.proxy.client;

import com.google.protobuf.ByteString;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.Gap;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordBatch;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The content of one read response. A proxy usually forwards stored batches without decoding them, so they are verified
 * here.
 *
 * @param records the decoded records, or the stored batches if the reader's options request those
 * @param next the offset after the last record
 * @param timestamp the timestamp of the last record, or 0 if there is none
 * @param failure why the batch at {@code next} cannot be read, or null
 */
record ReceivedBatches(
        Records records,
        long next,
        long timestamp,
        @Nullable StreamException failure) {

    /** Decodes a response whose records are expected to start at {@code offset}. */
    static ReceivedBatches read(ReadResponse response, StreamId stream, long offset, ReaderOptions options) {
        Records plain = Messages.records(response);
        if (response.getBatchesCount() == 0) {
            int count = response.getRecordsCount();
            long timestamp = count == 0 ? 0 : response.getRecords(count - 1).getTimestamp();
            return new ReceivedBatches(plain, response.getNext(), timestamp, null);
        }
        List<Gap> gaps = new ArrayList<>(plain.gaps());
        long next = gaps.isEmpty() ? offset : gaps.get(gaps.size() - 1).to();
        List<ReadRecord> records = new ArrayList<>();
        List<StoredBatch> batches = new ArrayList<>();
        long timestamp = 0;
        for (ByteString bytes : response.getBatchesList()) {
            try (RecordBatch batch = RecordBatch.parse(Unpooled.wrappedBuffer(bytes.toByteArray()))) {
                check(batch.header(), stream, next, records.isEmpty() && batches.isEmpty());
                if (options.stored()) {
                    batches.add(batch.stored());
                } else {
                    records.addAll(batch.records(next));
                }
                next = batch.header().endOffset();
                timestamp = batch.header().timestamp();
            } catch (StreamException.Corrupt | StreamException.Unsupported unreadable) {
                return new ReceivedBatches(new Records(records, false, gaps, batches), next, timestamp, unreadable);
            }
        }
        return new ReceivedBatches(new Records(records, plain.endOfStream(), gaps, batches), next, timestamp, null);
    }

    private static void check(BatchHeader header, StreamId stream, long next, boolean first) {
        boolean follows = first ? header.baseOffset() <= next : header.baseOffset() == next;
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
    }
}
