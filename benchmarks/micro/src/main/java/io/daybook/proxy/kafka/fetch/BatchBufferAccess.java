package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.SystemClock;
import io.daybook.proxy.kafka.api.ResponseFrame;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.record.BufferLease;
import io.daybook.stream.record.RecordBatch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;

/** Gives the benchmarks access to the package-private path from stored batches to a Fetch response. */
public final class BatchBufferAccess {
    private static final RequestHeader REQUEST = new RequestHeader(ApiKeys.FETCH, (short) 12, "", 1);

    private final MemoryBudget budget = new MemoryBudget("responses", 1 << 30, SystemClock.INSTANCE);
    private final ConvertedBatches converted = new ConvertedBatches(0);

    /** Encodes consecutive batches as for a consumer that is catching up, and returns the memory of the responses. */
    public long send(List<RecordBatch> batches) {
        try (var memory = budget.newReservation()) {
            BatchBuffer buffer = new BatchBuffer(batches.getFirst().header().baseOffset(), converted, memory);
            buffer.setCodecs(Set.of(CompressionType.LZ4));
            buffer.add(batches.stream().map(BatchBufferAccess::lend).toList(), false);
            long bytes = 0;
            while (!buffer.isEmpty()) {
                FetchResponseData response = new FetchResponseData();
                PartitionData partition = new PartitionData().setRecords(buffer.take(1 << 20, true, true));
                response.responses()
                        .add(new FetchableTopicResponse().setTopic("t").setPartitions(List.of(partition)));
                ResponseFrame frame =
                        ResponseFrame.encode(REQUEST, FetchResponse.of(response), ByteBufAllocator.DEFAULT);
                frame.parts().forEach(ByteBuf::release);
                bytes += frame.heldBytes();
            }
            return bytes;
        }
    }

    private static StoredBatch lend(RecordBatch batch) {
        return new StoredBatch(
                batch.header().baseOffset(), batch.header().recordCount(), new byte[0], new BufferLease(batch.frame()));
    }
}
