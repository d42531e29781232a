package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.SystemClock;
import io.daybook.proxy.kafka.api.ResponseRecords;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.BufferLease;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.RecordFormat;
import io.daybook.stream.record.SparseBatchBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Converts stored batches, and decodes the result with Kafka's own classes. */
class BatchBufferTest {
    private static final long APPEND_TIME = 1_700_000_000_000L;

    private final MemoryBudget budget = new MemoryBudget("responses", 1 << 30, SystemClock.INSTANCE);
    private final ConvertedBatches converted = new ConvertedBatches(1 << 20);
    private final Random random = new Random(1);

    private static StoredBatch batch(long firstOffset, List<LogRecord> records, Codec codec) {
        BatchStamp stamp =
                new BatchStamp(1, 1, 1, 0, false, APPEND_TIME + firstOffset, 0, 0, APPEND_TIME + firstOffset);
        try (RecordBatch batch =
                EncodedRecords.encode(records, codec).batch(firstOffset, null, stamp, ByteBufAllocator.DEFAULT)) {
            return batch.stored();
        }
    }

    private byte[] field() {
        byte[] bytes = new byte[new int[] {0, 1, 63, 64, 127, 128, 9_000}[random.nextInt(7)]];
        Arrays.fill(bytes, (byte) ('a' + random.nextInt(26)));
        return bytes;
    }

    private LogRecord record() {
        List<RecordHeader> headers = new ArrayList<>();
        for (int i = random.nextInt(3); i > 0; i--) {
            headers.add(random.nextBoolean() ? new RecordHeader(field(), field()) : RecordHeader.withoutValue(field()));
        }
        return LogRecord.read(random.nextBoolean() ? field() : null, headers, random.nextInt(4) > 0 ? field() : null)
                .withEventTime(random.nextLong(APPEND_TIME));
    }

    private static byte @Nullable [] bytes(@Nullable ByteBuffer buffer) {
        return buffer == null ? null : Utils.toArray(buffer);
    }

    private static List<LogRecord> decode(ResponseRecords response, long firstOffset) {
        ByteBuffer bytes = ByteBuffer.allocateDirect(response.sizeInBytes());
        response.writeTo(bytes);
        assertThat(bytes.remaining()).isZero();
        MemoryRecords records = MemoryRecords.readableRecords(bytes.flip());
        List<LogRecord> decoded = new ArrayList<>();
        for (var batch : records.batches()) {
            batch.ensureValid();
            for (var record : batch) {
                assertThat(record.offset()).isEqualTo(firstOffset + decoded.size());
                assertThat(record.timestamp()).isLessThanOrEqualTo(batch.maxTimestamp());
                List<RecordHeader> headers = new ArrayList<>();
                for (var header : record.headers()) {
                    byte[] name = Utils.utf8(header.key());
                    headers.add(
                            header.value() == null
                                    ? RecordHeader.withoutValue(name)
                                    : new RecordHeader(name, header.value()));
                }
                decoded.add(LogRecord.read(bytes(record.key()), headers, bytes(record.value()))
                        .withEventTime(record.timestamp()));
            }
            assertThat(batch.nextOffset()).isEqualTo(firstOffset + decoded.size());
        }
        return decoded;
    }

    @Test
    void convertsALentBatchInPlaceEvenIfItIsRevokedMeanwhile() {
        List<LogRecord> written = IntStream.range(0, 40).mapToObj(i -> record()).toList();
        byte[] bytes = batch(0, written, Codec.NONE).bytes();
        ByteBuf memory = Unpooled.wrappedBuffer(bytes);
        BufferLease lease = new BufferLease(memory);
        BatchBuffer buffer = new BatchBuffer(0, converted, budget.newReservation());
        buffer.add(List.of(new StoredBatch(0, written.size(), new byte[0], lease)), false);

        List<LogRecord> read = decode(buffer.take(bytes.length / 2, true, true), 0);
        ResponseRecords rest = buffer.take(1 << 24, true, true);
        assertThat(lease.isLent()).isTrue();
        lease.revoke();
        Arrays.fill(bytes, (byte) -1);
        read.addAll(decode(rest, read.size()));

        assertThat(read).isEqualTo(written);
    }

    @Test
    void convertsEveryRecordOnceWithinAnyLimit() {
        for (int round = 0; round < 30; round++) {
            List<LogRecord> written = new ArrayList<>();
            List<StoredBatch> batches = new ArrayList<>();
            for (Codec codec : Codec.values()) {
                List<LogRecord> records = IntStream.range(0, 3 + random.nextInt(70))
                        .mapToObj(i -> record())
                        .toList();
                batches.add(batch(written.size(), records, codec));
                written.addAll(records);
            }
            int start = random.nextInt(3);
            int limit = 1 << random.nextInt(10, 22);
            BatchBuffer buffer = new BatchBuffer(start, converted, budget.newReservation());
            buffer.add(batches, random.nextBoolean());
            assertThat(budget.used()).isPositive();
            List<LogRecord> read = new ArrayList<>();
            while (!buffer.isEmpty()) {
                ResponseRecords records = buffer.take(limit, true, true);
                List<LogRecord> part = decode(records, start + read.size());
                assertThat(part).hasSizeBetween(1, records.sizeInBytes() > limit ? 1 : written.size());
                read.addAll(part);
            }
            assertThat(read).isEqualTo(written.subList(start, written.size()));
            assertThat(budget.used()).isZero();
        }
    }

    @Test
    void sendsEverySurvivorOnceInBatchesThatBeginAndEndWithARecord() {
        for (int round = 0; round < 200; round++) {
            int start = random.nextInt(60);
            int oneIn = 1 + random.nextInt(20);
            List<List<Long>> expected = new ArrayList<>();
            List<StoredBatch> batches = new ArrayList<>();
            for (int base = 0; base < 300; base += 30) {
                SparseBatchBuilder builder = new SparseBatchBuilder(1, base, Codec.LZ4, Integer.MAX_VALUE);
                for (int offset = base; offset < base + 30; offset += 3) {
                    LogRecord record = random.nextBoolean() ? record() : LogRecord.read(field(), List.of(), field());
                    builder.add(RecordCursor.of(batch(offset, List.of(record, record, record), Codec.NONE)), each -> {
                        boolean kept = random.nextInt(oneIn) == 0;
                        if (kept && each.offset() >= start) {
                            expected.add(List.of(each.offset(), each.eventTimeOrTimestamp()));
                        }
                        return kept;
                    });
                }
                batches.add(builder.finish().get(0).stored());
            }
            BatchBuffer buffer = new BatchBuffer(start, converted, budget.newReservation());
            buffer.add(batches, random.nextBoolean());

            List<List<Long>> read = new ArrayList<>();
            while (buffer.availableBytes() > 0) {
                read.addAll(offsetsAndTimes(buffer.take(1 << random.nextInt(20), true, random.nextBoolean())));
                assertThat(buffer.position()).isEqualTo(read.getLast().get(0) + 1);
            }

            assertThat(read).isEqualTo(expected);
            assertThat(buffer.end()).isEqualTo(300);
            assertThat(budget.used()).isZero();
        }
    }

    private static List<List<Long>> offsetsAndTimes(ResponseRecords response) {
        ByteBuffer bytes = ByteBuffer.allocate(response.sizeInBytes());
        response.writeTo(bytes);
        assertThat(bytes.remaining()).isZero();
        List<List<Long>> all = new ArrayList<>();
        for (var batch : MemoryRecords.readableRecords(bytes.flip()).batches()) {
            batch.ensureValid();
            int first = all.size();
            batch.forEach(record -> all.add(List.of(record.offset(), record.timestamp())));
            assertThat(all.get(first)).startsWith(batch.baseOffset());
            assertThat(all.getLast()).startsWith(batch.lastOffset());
        }
        assertThat(all).isNotEmpty();
        return all;
    }

    @Test
    void keepsADenseBatchApartFromTheSparseOneThatReplacesIt() {
        StoredBatch dense = batch(0, List.of(record(), record(), record()), Codec.NONE);
        SparseBatchBuilder builder = new SparseBatchBuilder(1, 0, Codec.NONE, Integer.MAX_VALUE);
        builder.add(RecordCursor.of(dense), each -> each.offset() == 1);

        assertThat(converted.convert(dense, 100, false).endOffset()).isEqualTo(3);
        assertThat(converted
                        .convert(builder.finish().get(0).stored(), 100, false)
                        .endOffset())
                .isEqualTo(2);
    }

    @Test
    void returnsTheRecordsBeforeACorruptBatchAndThenFails() {
        StoredBatch corrupt = batch(1, List.of(record()), Codec.NONE);
        // The length of the first record.
        corrupt.bytes()[RecordFormat.headerBytes(true)] = 0;
        BatchBuffer buffer = new BatchBuffer(0, converted, budget.newReservation());
        buffer.add(
                List.of(batch(0, List.of(record()), Codec.NONE), corrupt, batch(2, List.of(record()), Codec.NONE)),
                false);
        assertThat(decode(buffer.take(1 << 20, true, true), 0)).hasSize(1);
        assertThatThrownBy(() -> buffer.take(1 << 20, true, true)).isInstanceOf(StreamException.Corrupt.class);
        assertThat(buffer.position()).isOne();
    }

    @Test
    void convertsASharedBatchOnceUntilItIsEvicted() {
        StoredBatch first = batch(0, List.of(record()), Codec.LZ4);
        EncodedBatch result = converted.convert(first, 600_000, false);
        assertThat(converted.convert(first, 600_000, false)).isSameAs(result);
        converted.convert(batch(1, List.of(record()), Codec.LZ4), 600_000, false);
        assertThat(converted.convert(first, 600_000, false)).isNotSameAs(result);
    }
}
