package io.daybook.proxy.kafka.produce;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.daybook.base.config.DataSize;
import io.daybook.proxy.kafka.produce.BatchConversion.Converted;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.KafkaBody;
import io.daybook.stream.record.RecordParts;
import io.daybook.stream.record.RecordParts.Standing;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.UnsupportedCompressionTypeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.Crc32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;

class BatchConversionTest {
    private static final short VERSION = 9;
    private static final StreamConfig CONFIG = StreamConfig.builder()
            .recordSizeMax(DataSize.kibibytes(32))
            .batchSizeMax(DataSize.kibibytes(128))
            .build()
            .withEventTimes(true);
    private static final BatchRules RULES = new BatchRules(CONFIG, 32 << 10, false, true, "uncompressed");
    private static final Header[] HEADERS = new RecordHeaders()
            .add("h", bytes("1"))
            .add("h", null)
            .add("", new byte[0])
            .toArray();
    private static final SimpleRecord[] RECORDS = {
        new SimpleRecord(1_000, bytes("k"), bytes("v"), HEADERS),
        new SimpleRecord(5, null, new byte[0]),
        new SimpleRecord(RecordBatch.NO_TIMESTAMP, new byte[0], null)
    };

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static MemoryRecords batch(CompressionType type, SimpleRecord... records) {
        return MemoryRecords.withRecords(Compression.of(type).build(), records);
    }

    private static Converted convert(MemoryRecords records) {
        return convert(records, RULES);
    }

    private static Converted convert(MemoryRecords records, BatchRules rules) {
        return (Converted) BatchConversion.convert(records, VERSION, rules, Standing.NONE, Long.MAX_VALUE);
    }

    private static MemoryRecords withCorrectCrc(ByteBuffer batch) {
        int start = DefaultRecordBatch.CRC_OFFSET + Integer.BYTES;
        batch.putInt(DefaultRecordBatch.CRC_OFFSET, (int) Crc32C.compute(batch, start, batch.limit() - start));
        return MemoryRecords.readableRecords(batch);
    }

    @ParameterizedTest
    @EnumSource
    void keepsKeysValuesHeadersAndTimes(CompressionType type) {
        List<LogRecord> records = convert(batch(type, RECORDS)).records();

        assertThat(records).extracting(LogRecord::eventTime).containsExactly(1_000L, 5L, LogRecord.NO_EVENT_TIME);
        assertThat(records).extracting(LogRecord::key).containsExactly(bytes("k"), null, new byte[0]);
        assertThat(records).extracting(LogRecord::value).containsExactly(bytes("v"), new byte[0], null);
        assertThat(records.get(0).headers())
                .containsExactly(
                        new RecordHeader(bytes("h"), bytes("1")),
                        RecordHeader.withoutValue(bytes("h")),
                        new RecordHeader(new byte[0], new byte[0]));
        assertThat(records.get(1).headers()).isEmpty();
    }

    /** What a producer can get stored unchanged, both kinds of reader must decode as the conversion does. */
    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void keepsOnlyCompressedRecordsThatAllReadersDecodeAlike(CompressionType type) {
        Random random = new Random(1);
        SimpleRecord[] records = {
            RECORDS[0], new SimpleRecord(7, null, new byte[3_000]), RECORDS[1], new SimpleRecord(9, bytes("k"), null)
        };
        assertThat(isKept(batch(type, records))).isTrue();
        for (int round = 0; round < 1_000; round++) {
            ByteBuffer changed = batch(type, records).buffer();
            int index = random.nextInt(DefaultRecordBatch.CRC_OFFSET, changed.limit());
            changed.put(index, (byte) (changed.get(index) ^ (1 << random.nextInt(8))));
            isKept(withCorrectCrc(changed));
        }
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void keepsCompressedRecordsOnlyInOnePartWithTimesAndAGain(CompressionType type) {
        SimpleRecord large = new SimpleRecord(7, null, new byte[30_000]);
        byte[] noise = new byte[5_000];
        new Random(1).nextBytes(noise);

        assertThat(isKept(batch(type, large, large, large, large))).isTrue();
        assertThat(isKept(batch(type, large, large, large, large, large))).isFalse();
        assertThat(isKept(batch(type, large, RECORDS[2]))).isFalse();
        assertThat(convert(batch(type, large)).records().parts()).noneMatch(EncodedRecords::hasKafkaBody);
        assertThat(isKept(batch(type, new SimpleRecord(7, null, noise)))).isFalse();
        assertThat(isKept(batch(type, new SimpleRecord(7, null, new byte[1_000]))))
                .isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void keepsCompressedRecordsThatAreDecompressedInPieces(CompressionType type) {
        SimpleRecord[] records = new SimpleRecord[ConversionBuffers.WINDOW_BYTES / 1_000];
        Arrays.fill(records, new SimpleRecord(7, null, new byte[1_100]));

        assertThat(isKept(batch(type, records), StreamConfig.DEFAULT.withEventTimes(true)))
                .isTrue();
    }

    /** Returns whether a batch is accepted and stored unchanged, and then verifies all its decoders. */
    private static boolean isKept(MemoryRecords sent) {
        return isKept(sent, CONFIG);
    }

    private static boolean isKept(MemoryRecords sent, StreamConfig config) {
        List<EncodedRecords> parts;
        try {
            parts = convert(sent, new BatchRules(config, 32 << 10, false, true, "producer"))
                    .records()
                    .parts();
        } catch (ApiException | StreamException.TooLarge refused) {
            return false;
        }
        List<LogRecord> expected = convert(sent).records();
        assertThat(parts.stream().flatMap(List::stream)).containsExactlyElementsOf(expected);
        if (parts.stream().noneMatch(EncodedRecords::hasKafkaBody)) {
            return false;
        }
        // A proxy forwards the ordinary form, and a writer stores the rest of a partly stored retry in it.
        assertThat(EncodedRecords.checked(parts.get(0).body(), Integer.MAX_VALUE))
                .containsExactlyElementsOf(expected);
        assertThat(parts.get(0).from(expected.size() - 1)).containsExactly(expected.getLast());
        try (var batch =
                parts.get(0).batch(0, null, new BatchStamp(1, 1, 1, 0, false, 1, 0, 0, 0), ByteBufAllocator.DEFAULT)) {
            assertThat(decode(batch.stored())).isEqualTo(expected);
            assertThat(decode(io.daybook.stream.record.RecordBatch.withoutKafkaBody(batch.stored())))
                    .isEqualTo(expected);
            ByteBuffer forConsumers = ByteBuffer.wrap(batch.stored().bytes())
                    .position(batch.header().headerLength() + KafkaBody.BATCH_INDEX)
                    .slice();
            RecordBatch consumed = MemoryRecords.readableRecords(forConsumers).firstBatch();
            consumed.ensureValid();
            assertThat(consumed)
                    .map(record -> record.timestamp())
                    .isEqualTo(expected.stream().map(LogRecord::eventTime).toList());
            assertThat(consumed.maxTimestamp()).isEqualTo(batch.header().maxEventTime());
        }
        return true;
    }

    private static List<LogRecord> decode(StoredBatch stored) {
        try (var batch = io.daybook.stream.record.RecordBatch.parse(Unpooled.wrappedBuffer(stored.bytes()))) {
            return batch.records(0).stream().map(ReadRecord::content).toList();
        }
    }

    @Test
    void numbersRecordsOfIdempotentProducer() {
        MemoryRecords records = MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 2, 40, RECORDS);

        assertThat(convert(records).options().producer()).isEqualTo(ProducerSequence.ofRecords(7, 2, 40));
    }

    @Test
    void dropsTimesAndRefusesNullHeaderValuesWithoutEventTimes() {
        BatchRules rules = new BatchRules(CONFIG.withEventTimes(false), 1_000, false, false, "uncompressed");

        assertThat(convert(batch(CompressionType.NONE, RECORDS[1]), rules).records())
                .containsExactly(LogRecord.of(""));
        assertThatThrownBy(() -> convert(batch(CompressionType.NONE, RECORDS), rules))
                .isInstanceOf(InvalidRecordException.class)
                .hasMessageContaining("null header value");
    }

    @ParameterizedTest
    @EnumSource
    void appliesLimitsOfStreamToBatchAboveMaxMessageBytes(CompressionType type) {
        Random random = new Random(1);
        SimpleRecord[] large =
                Stream.generate(() -> noise(random, 30_000)).limit(5).toArray(SimpleRecord[]::new);

        assertThat(convert(batch(type, Arrays.copyOf(large, 4))).records()).hasSize(4);
        assertThatThrownBy(() -> convert(batch(type, large)))
                .isInstanceOf(StreamException.TooLarge.class)
                .hasMessageContaining("batch.size");
        assertThatThrownBy(() -> convert(batch(type, new SimpleRecord(new byte[200_000]))))
                .isInstanceOf(StreamException.TooLarge.class)
                .hasMessageContaining("send smaller records");
        assertThatThrownBy(() -> convert(batch(type, noise(random, 40_000))))
                .isInstanceOf(StreamException.TooLarge.class)
                .hasMessageContaining("max.message.bytes");
    }

    private static SimpleRecord noise(Random random, int bytes) {
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        return new SimpleRecord(value);
    }

    @ParameterizedTest
    @EnumSource
    void dividesBatchThatFitsMaxMessageBytes(CompressionType type) {
        Random random = new Random(1);
        List<String> values = IntStream.range(0, 300)
                .mapToObj(i -> Integer.toString(i).repeat(random.nextInt(i % 20 == 0 ? 40_000 : 300)))
                .toList();
        MemoryRecords sent = batch(
                type,
                values.stream().map(value -> new SimpleRecord(bytes(value))).toArray(SimpleRecord[]::new));
        BatchRules exact = new BatchRules(CONFIG, sent.sizeInBytes(), false, true, "uncompressed");
        BatchRules lower = new BatchRules(CONFIG, sent.sizeInBytes() - 1, false, true, "uncompressed");

        RecordParts records = convert(sent, exact).records();

        assertThat(records).isEqualTo(values.stream().map(LogRecord::of).toList());
        assertThat(records.parts()).hasSizeGreaterThan(3);
        assertThat(BatchConversion.convert(sent, VERSION, exact, Standing.NONE, 1_000))
                .isEqualTo(new BatchConversion.Measured(records.plainBytes()));
        assertThatThrownBy(() -> convert(sent, lower)).hasMessageContaining("max.message.bytes");
    }

    @Test
    void allocatesNoObjectsForHeaders() {
        Header[] headers = new Header[500_000];
        Arrays.fill(headers, HEADERS[2]);
        MemoryRecords sent = batch(CompressionType.NONE, new SimpleRecord(0, bytes("k"), bytes("v"), headers));
        BatchRules rules = new BatchRules(StreamConfig.DEFAULT, 1 << 20, false, false, "uncompressed");
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        assertThat(convert(batch(CompressionType.NONE, RECORDS)).records().get(0))
                .isNotNull();

        long before = threads.getCurrentThreadAllocatedBytes();
        LogRecord decoded = convert(sent, rules).records().get(0);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(40L * headers.length);
        assertThat(decoded.headers()).hasSize(headers.length);
    }

    @Test
    void limitsExpansion() {
        SimpleRecord[] records = new SimpleRecord[BatchRules.EXPANDED_BYTES_MAX / 100_000 + 1];
        Arrays.fill(records, new SimpleRecord(new byte[100_000]));

        assertThatThrownBy(() -> convert(batch(CompressionType.ZSTD, records)))
                .isInstanceOf(StreamException.TooLarge.class)
                .hasMessageContaining("expands");
    }

    @Test
    void asksForMemoryBeforeItExpandsLargeSnappyBlock() throws IOException {
        SimpleRecord[] records = new SimpleRecord[20];
        Arrays.fill(records, new SimpleRecord(new byte[100_000]));
        int header = DefaultRecordBatch.RECORD_BATCH_OVERHEAD;
        ByteBuffer plain = batch(CompressionType.NONE, records).buffer();
        byte[] block = Snappy.compress(Arrays.copyOfRange(plain.array(), header, plain.limit()));
        ByteBuffer bytes = ByteBuffer.allocate(header + block.length)
                .put(batch(CompressionType.SNAPPY, records).buffer().limit(header))
                .put(block)
                .flip();
        MemoryRecords sent = withCorrectCrc(bytes.putInt(Records.SIZE_OFFSET, bytes.limit() - Records.LOG_OVERHEAD));
        BatchRules rules = new BatchRules(CONFIG, 1 << 20, false, true, "uncompressed");
        long needed = 2L * (plain.limit() - header);

        assertThat(BatchConversion.convert(sent, VERSION, rules, Standing.NONE, 1 << 20))
                .isEqualTo(new BatchConversion.Measured(needed));
        assertThat(((Converted) BatchConversion.convert(sent, VERSION, rules, Standing.NONE, needed)).records())
                .hasSize(records.length);
    }

    private static ByteBuffer readSnappy(ByteBuffer block, int bytesMax) {
        try (BatchDecompression source = new BatchDecompression(
                CompressionType.SNAPPY, block, bytesMax, bytesMax, () -> RULES.batchTooLarge(1))) {
            return source.fill(bytesMax);
        }
    }

    @Test
    void readsSingleSnappyBlockAndDistrustsItsDeclaredSize() throws IOException {
        ByteBuffer block = ByteBuffer.wrap(Snappy.compress(bytes("plain")));
        ByteBuffer large = ByteBuffer.wrap(Snappy.compress(new byte[1 << 20]));
        ByteBuffer fourGibibytes = ByteBuffer.wrap(new byte[] {-1, -1, -1, -1, 0x0f, 0});

        assertThat(readSnappy(block, 5)).isEqualTo(ByteBuffer.wrap(bytes("plain")));
        assertThatThrownBy(() -> readSnappy(large, 1 << 10)).isInstanceOf(StreamException.TooLarge.class);
        assertThatThrownBy(() -> readSnappy(fourGibibytes, 1 << 20)).isInstanceOf(InvalidRecordException.class);
    }

    @Test
    void refusesWrongCrcAndWrongCount() {
        ByteBuffer bytes = batch(CompressionType.NONE, RECORDS).buffer();
        for (int count : new int[] {0, 2, 4, Integer.MAX_VALUE}) {
            bytes.putInt(DefaultRecordBatch.RECORDS_COUNT_OFFSET, count);
            bytes.putInt(DefaultRecordBatch.LAST_OFFSET_DELTA_OFFSET, count - 1);

            assertThatThrownBy(() -> convert(MemoryRecords.readableRecords(bytes)))
                    .isInstanceOf(CorruptRecordException.class);
            assertThatThrownBy(() -> convert(withCorrectCrc(bytes))).isInstanceOf(InvalidRecordException.class);
        }
    }

    @Test
    void refusesBatchesThatItCannotStore() {
        ByteBuffer one = batch(CompressionType.NONE, RECORDS).buffer();
        ByteBuffer two = ByteBuffer.allocate(2 * one.remaining())
                .put(one.duplicate())
                .put(one)
                .flip();

        for (MemoryRecords records : List.of(
                MemoryRecords.EMPTY,
                MemoryRecords.readableRecords(two),
                MemoryRecords.withRecords(RecordBatch.MAGIC_VALUE_V1, Compression.NONE, RECORDS[1]),
                MemoryRecords.withTransactionalRecords(Compression.NONE, 7, (short) 0, 0, RECORDS))) {
            assertThatThrownBy(() -> convert(records)).isInstanceOf(InvalidRecordException.class);
        }
        assertThatThrownBy(() -> BatchConversion.convert(
                        batch(CompressionType.ZSTD, RECORDS), (short) 6, RULES, Standing.NONE, 0))
                .isInstanceOf(UnsupportedCompressionTypeException.class);
    }

    @ParameterizedTest
    @EnumSource
    void reportsDamagedBatchAsClientError(CompressionType type) {
        Random random = new Random(1);
        ByteBuffer valid = batch(type, RECORDS).buffer();
        for (int i = 0; i < 300; i++) {
            ByteBuffer damaged = ByteBuffer.allocate(valid.remaining())
                    .put(valid.duplicate())
                    .flip();
            damaged.put(random.nextInt(damaged.limit()), (byte) random.nextInt());
            try {
                assertThat(convert(withCorrectCrc(damaged)).records()).hasSize(RECORDS.length);
            } catch (RuntimeException refusal) {
                assertThat(refusal).isInstanceOfAny(ApiException.class, StreamException.TooLarge.class);
            }
        }
    }
}
