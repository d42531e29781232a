package io.daybook.stream.reader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.BufferLease;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordBatch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LentBatchesTest {
    private final LentBatches lent = new LentBatches();

    private static RecordBatch batch(int valueBytes) {
        return EncodedRecords.encode(List.of(LogRecord.of(new byte[valueBytes])), Codec.NONE)
                .batch(0, null, new BatchStamp(1, 1, 1, 0, false, 1, 0, 0, 0), UnpooledByteBufAllocator.DEFAULT);
    }

    private StoredBatch handOut(int valueBytes) {
        try (RecordBatch batch = batch(valueBytes)) {
            return lent.handOut(batch);
        }
    }

    @Test
    void lendsOnlyLargeBatchesAndOnlyOnRequest() {
        assertThat(handOut(100_000).lease()).isNull();
        lent.startLending();
        assertThat(handOut(100).lease()).isNull();
        assertThat(((BufferLease) handOut(100_000).lease()).isLent()).isTrue();
        lent.revokeAll();
    }

    @Test
    void batchOutlivesItsReader() {
        lent.startLending();
        RecordBatch batch = batch(100_000);
        byte[] expected = batch.stored().bytes();
        ByteBuf memory = batch.frame();
        StoredBatch stored = lent.handOut(batch);
        batch.close();
        ByteBuf sending = BufferLease.retainBuffer(stored);

        lent.revokeAll();

        assertThat(stored.bytes()).isEqualTo(expected);
        assertThat(ByteBufUtil.getBytes(sending)).isEqualTo(expected);
        sending.release();
        memory.release();
        assertThat(memory.refCnt()).isZero();
    }

    @Test
    void takesBackTheBuffersOfBatchesThatAreNeverReleased() {
        lent.startLending();
        List<StoredBatch> dropped =
                IntStream.range(0, 30).mapToObj(i -> handOut(500_000)).toList();

        assertThat(dropped.stream()
                        .filter(batch -> ((BufferLease) batch.lease()).isLent())
                        .mapToInt(StoredBatch::size)
                        .sum())
                .isBetween(1, LentBatches.LENT_BYTES_MAX);
        lent.revokeAll();
    }

    @Test
    void releasedBatchCannotBeRead() {
        lent.startLending();
        StoredBatch stored = handOut(100_000);

        stored.release();

        assertThatThrownBy(stored::bytes).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> BufferLease.retainBuffer(stored)).isInstanceOf(IllegalStateException.class);
    }
}
