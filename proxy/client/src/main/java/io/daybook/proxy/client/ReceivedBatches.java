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
 * What an answer brought whose records may be in batches as they are stored. These are checked here as a reader of ledgers checks them, since no proxy has looked into them.
 *
 * @param records decoded, unless the reader's options want batches
 * @param next offset behind them
 * @param failure why the next batch cannot be read, or null
 */
record ReceivedBatches(Records records, long next, @Nullable StreamException failure) {

    /** @param offset where the reader is */
    static ReceivedBatches read(ReadResponse response, StreamId stream, long offset, ReaderOptions options) {
        Records plain = Messages.records(response);
        if (response.getBatchesCount() == 0) {
            return new ReceivedBatches(plain, response.getNext(), null);
        }
        List<Gap> gaps = new ArrayList<>(plain.gaps());
        long next = gaps.isEmpty() ? offset : gaps.get(gaps.size() - 1).to();
        List<ReadRecord> records = new ArrayList<>();
        List<StoredBatch> batches = new ArrayList<>();
        for (ByteString bytes : response.getBatchesList()) {
            try (RecordBatch batch = RecordBatch.parse(Unpooled.wrappedBuffer(bytes.toByteArray()))) {
                check(batch.header(), stream, next, records.isEmpty() && batches.isEmpty());
                if (options.stored()) {
                    batches.add(batch.stored());
                } else {
                    records.addAll(batch.records(next));
                }
                next = batch.header().endOffset();
            } catch (StreamException.Corrupt | StreamException.Unsupported refused) {
                return new ReceivedBatches(new Records(records, false, gaps, batches), next, refused);
            }
        }
        return new ReceivedBatches(new Records(records, plain.endOfStream(), gaps, batches), next, null);
    }

    private static void check(BatchHeader header, StreamId stream, long next, boolean first) {
        boolean follows = first ? header.baseOffset() <= next : header.baseOffset() == next;
        if (header.control() || header.streamId() != stream.value() || !follows || header.endOffset() <= next) {
            throw new StreamException.Corrupt(
                    "a proxy sent records %d to %d of stream %s where offset %d of stream %s was due"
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
