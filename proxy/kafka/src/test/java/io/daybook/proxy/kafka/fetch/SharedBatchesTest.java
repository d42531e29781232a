package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.kafka.api.PreparedBatches;
import io.daybook.proxy.kafka.api.ResponseFrame;
import io.daybook.proxy.kafka.api.ResponseRecords;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.record.BufferLease;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.ResponseHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that lent Kafka batches become part of a response without a copy. */
final class SharedBatchesTest {
    private static final int HEADER_BYTES = 20;
    private static final int BATCH_BYTES = 10_000;

    private final List<ByteBuf> memory = new ArrayList<>();

    private ResponseRecords records(int count) {
        List<StoredBatch> stored = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] bytes = new byte[HEADER_BYTES + BATCH_BYTES];
            new Random(i).nextBytes(bytes);
            ByteBuf buffer = Unpooled.directBuffer(bytes.length).writeBytes(bytes);
            memory.add(buffer);
            stored.add(new StoredBatch(i, 1, new byte[0], new BufferLease(buffer)));
        }
        return new ResponseRecords(
                stored.stream()
                        .<ResponseRecords.Batch>map(batch -> new UnchangedBatch(batch, HEADER_BYTES))
                        .toList(),
                stored);
    }

    @Test
    void preparesWhatItWouldCopyAndFreesItIfTheResponseIsDropped() {
        UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
        PreparedBatches buffers = new PreparedBatches(allocator);
        ResponseRecords converted = new ResponseRecords(List.of(new EncodedBatch(new byte[] {1, 2, 3}, 1)));
        ResponseRecords mixed = converted.append(records(30)).append(converted).append(converted);
        ByteBuffer expected = ByteBuffer.allocate(mixed.sizeInBytes());
        mixed.writeTo(expected);

        ResponseRecords prepared = mixed.prepare(buffers).prepare(buffers);

        assertThat(prepared.sharedBytes()).isEqualTo(mixed.sharedBytes() + 9);
        assertThat(allocator.metric().usedDirectMemory()).isEqualTo(9);
        ByteBuffer written = ByteBuffer.allocate(prepared.sizeInBytes());
        prepared.writeTo(written);
        assertThat(written.flip()).isEqualTo(expected.flip());
        buffers.releaseUnsent();
        assertThat(allocator.metric().usedDirectMemory()).isZero();
        memory.forEach(ByteBuf::release);
    }

    @Test
    void releasesTheStoredBatchesThatItHasCopiedInAdvance() {
        PreparedBatches buffers = new PreparedBatches(UnpooledByteBufAllocator.DEFAULT);

        ResponseRecords prepared = records(2).prepare(buffers);

        assertThat(prepared.sharedBytes()).isEqualTo(2 * BATCH_BYTES);
        assertThat(memory).allMatch(buffer -> buffer.refCnt() == 0);
        buffers.releaseUnsent();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30, 700})
    void sendsTheSameBytesAsACopyAndThenFreesThem(int batches) {
        ResponseRecords records = records(batches);
        ByteBuffer expected = ByteBuffer.allocate(records.sizeInBytes());
        records.writeTo(expected);
        short version = 12;
        FetchResponseData data = new FetchResponseData();
        data.responses()
                .add(new FetchResponseData.FetchableTopicResponse()
                        .setTopic("t")
                        .setPartitions(List.of(new FetchResponseData.PartitionData().setRecords(records))));

        ResponseFrame frame = ResponseFrame.encode(
                new RequestHeader(ApiKeys.FETCH, version, "", 7),
                FetchResponse.of(data),
                UnpooledByteBufAllocator.DEFAULT);

        assertThat(memory).allMatch(buffer -> buffer.refCnt() == (batches == 1 ? 0 : 1));
        assertThat(frame.heldBytes()).isGreaterThan(records.sizeInBytes());
        ByteBuf sent = Unpooled.buffer();
        frame.parts().forEach(part -> sent.writeBytes(part));
        frame.parts().forEach(ByteBuf::release);
        assertThat(memory).allMatch(buffer -> buffer.refCnt() == 0);
        assertThat(sent.readInt()).isEqualTo(sent.readableBytes());
        ByteBuffer bytes = sent.nioBuffer();
        assertThat(ResponseHeader.parse(bytes, ApiKeys.FETCH.responseHeaderVersion(version))
                        .correlationId())
                .isEqualTo(7);
        var received = new FetchResponseData(new ByteBufferAccessor(bytes), version)
                .responses()
                .get(0)
                .partitions()
                .get(0)
                .records();
        assertThat(((MemoryRecords) received).buffer()).isEqualTo(expected.flip());
    }
}
