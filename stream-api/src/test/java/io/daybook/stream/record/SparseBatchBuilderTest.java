package io.daybook.stream.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SparseBatchBuilderTest {
    private static StoredBatch dense(long offset, int count, long timestamp, boolean txids) {
        OpenBatch open = new OpenBatch(UnpooledByteBufAllocator.DEFAULT, offset, txids, false, 0);
        for (long each = offset; each < offset + count; each++) {
            LogRecord record = LogRecord.of("v".repeat((int) (each % 200))).withKey(new byte[] {'k'});
            open.add(txids ? record.withTxid(100 * each) : record);
        }
        try (RecordBatch batch = open.seal(new BatchStamp(1, 1, 1, 0, false, timestamp, 0, 0), Codec.LZ4)) {
            return batch.stored();
        }
    }

    private static List<ReadRecord> decode(List<StoredBatch> batches) {
        return batches.stream()
                .flatMap(batch -> RecordBatch.parse(Unpooled.wrappedBuffer(batch.bytes())).records(0).stream())
                .toList();
    }

    private static List<StoredBatch> repack(List<StoredBatch> sources, Codec codec, Predicate<Long> keep) {
        SparseBatchBuilder builder = new SparseBatchBuilder(2, 0, codec, 700);
        List<RecordBatch> batches = new ArrayList<>();
        sources.forEach(
                source -> batches.addAll(builder.add(RecordCursor.of(source), record -> keep.test(record.offset()))));
        batches.addAll(builder.finish());
        return batches.stream().map(RecordBatch::stored).toList();
    }

    @ParameterizedTest
    @EnumSource
    void repeatedRepackingKeepsTheSelectedRecordsAndCoversAllOffsets(Codec codec) {
        Random random = new Random(1);
        for (boolean txids : List.of(false, true)) {
            // The timestamps decrease once, as they can after a restore.
            List<StoredBatch> batches = IntStream.range(0, 40)
                    .mapToObj(i -> dense(10L * i, 10, 1000L * (i % 25), txids))
                    .toList();
            List<ReadRecord> expected = decode(batches);
            while (!expected.isEmpty()) {
                expected =
                        expected.stream().filter(record -> random.nextBoolean()).toList();
                batches = repack(
                        batches,
                        codec,
                        expected.stream().map(ReadRecord::offset).toList()::contains);

                assertThat(decode(batches)).isEqualTo(expected);
                long next = 0;
                for (StoredBatch batch : batches) {
                    assertThat(batch.firstOffset()).isEqualTo(next);
                    next = batch.endOffset();
                }
                assertThat(next).isEqualTo(400);
            }
        }
    }

    @Test
    void encodesTheExampleOfTheFormat() {
        byte[] bytes = repack(
                        List.of(dense(0, 2, 1000, false), dense(2, 1, 1005, false)), Codec.NONE, offset -> offset == 1)
                .get(0)
                .bytes();

        assertThat(ByteBufUtil.hexDump(bytes)).startsWith("4459010200000064").endsWith("06010105016b76");
        assertThat(bytes).hasSize(107);
    }

    @Test
    void rejectsAnOffsetBeyondTheBatch() {
        StoredBatch batch = repack(List.of(dense(0, 2, 1000, false)), Codec.NONE, offset -> true)
                .get(0);
        batch.bytes()[RecordFormat.HEADER_BYTES + 2] = 2;

        assertThatThrownBy(RecordCursor.ofVerified(batch)::next).isInstanceOf(StreamException.Corrupt.class);
    }

    @Test
    void keepsEventTimesAboveTheLargestOfALaterBatch() {
        List<StoredBatch> sources = new ArrayList<>();
        for (int offset = 0; offset < 2; offset++) {
            OpenBatch open = new OpenBatch(UnpooledByteBufAllocator.DEFAULT, offset, false, true, false, 0);
            open.add(LogRecord.of("v").withEventTime(9 - offset));
            try (RecordBatch batch = open.seal(new BatchStamp(1, 1, 1, 0, false, 1, 0, 0, 0), Codec.NONE)) {
                sources.add(batch.stored());
            }
        }

        assertThat(decode(repack(sources, Codec.NONE, offset -> true))).isEqualTo(decode(sources));
    }

    @Test
    void cutsOffTheStartOfABatch() {
        StoredBatch whole = dense(0, 10, 1000, true);
        StoredBatch suffix = SparseBatchBuilder.suffix(whole, 4);

        assertThat(suffix.firstOffset()).isEqualTo(4);
        assertThat(decode(List.of(suffix))).isEqualTo(decode(List.of(whole)).subList(4, 10));
    }
}
