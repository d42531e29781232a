package io.daybook.stream.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests {@link RecordCursor} and {@link RecordEncoder}, with records as buffers and as objects. */
class RecordCursorTest {
    private static final long TIMESTAMP = 5_000;
    private static final long EARLIER_MAX_EVENT_TIME = 100;
    private static final BatchStamp VERSION_2 =
            new BatchStamp(7, 2, 3, 0, false, TIMESTAMP, 0, 0, EARLIER_MAX_EVENT_TIME);
    private static final LogRecord FULL = LogRecord.of("value".repeat(4))
            .withEventTime(300)
            .withKey(new byte[] {1})
            .withHeader(RecordHeader.withoutValue(new byte[] {2}))
            .withHeader(RecordHeader.of("n", "v"));

    @Property(tries = 200)
    void roundTripsRecordsAsBuffersAndAsObjects(@ForAll("records") List<LogRecord> records, @ForAll Codec codec) {
        EncodedRecords encoded = encode(records, codec);
        EncodedRecords checked = EncodedRecords.checked(encoded.body(), RecordFormat.BODY_BYTES_MAX);
        assertThat(checked.contentBytes())
                .isEqualTo(encoded.contentBytes())
                .isEqualTo(records.stream().mapToLong(LogRecord::contentBytes).sum());
        assertThat(checked.needsEventTimes())
                .isEqualTo(encoded.needsEventTimes())
                .isEqualTo(records.stream().anyMatch(RecordFormat::needsEventTimes));
        OpenBatch fromObjects = new OpenBatch(ByteBufAllocator.DEFAULT, 17, false, true, false, 256);
        records.forEach(fromObjects::add);
        assertThat(fromObjects.size())
                .isLessThanOrEqualTo(RecordFormat.headerBytes(true)
                        + records.stream().mapToInt(OpenBatch::sizeMax).sum());
        OpenBatch merged = new OpenBatch(ByteBufAllocator.DEFAULT, 17, false, true, false, 256);
        merged.add(checked);
        long maxEventTime = records.stream()
                .mapToLong(record -> record.eventTime() == LogRecord.NO_EVENT_TIME ? TIMESTAMP : record.eventTime())
                .reduce(EARLIER_MAX_EVENT_TIME, Math::max);

        for (RecordBatch batch : List.of(
                fromObjects.seal(VERSION_2, codec),
                merged.seal(VERSION_2, codec),
                encoded.batch(17, null, VERSION_2, ByteBufAllocator.DEFAULT))) {
            StoredBatch stored = stored(batch);
            assertThat(RecordCursor.of(stored).header().maxEventTime()).isEqualTo(maxEventTime);
            assertThat(decode(stored)).isEqualTo(records);
            assertThat(iterate(stored)).isEqualTo(records);
        }
    }

    @Provide
    Arbitrary<List<LogRecord>> records() {
        // 127 and 128 bytes lie on both sides of a one-byte length, with and without the increment for null values.
        Arbitrary<byte[]> blob = Arbitraries.of(0, 1, 126, 127, 128, 3_000).map(byte[]::new);
        Arbitrary<RecordHeader> header = Combinators.combine(blob, blob.injectNull(0.3))
                .as((name, value) -> value == null ? RecordHeader.withoutValue(name) : new RecordHeader(name, value));
        Arbitrary<Long> time = Arbitraries.of(LogRecord.NO_EVENT_TIME, 0L, 128L, 1_700_000_000_000L, Long.MAX_VALUE);
        return Combinators.combine(blob.injectNull(0.3), header.list().ofMaxSize(3), blob.injectNull(0.3), time)
                .as(RecordCursorTest::record)
                .list()
                .ofMinSize(1)
                .ofMaxSize(12);
    }

    @Test
    void compressesOnlyBodiesThatAWriterStoresUnchanged() {
        for (Codec codec : Codec.values()) {
            assertThat(encode(Collections.nCopies(100, FULL), codec).body().codec())
                    .isEqualTo(Codec.NONE);
            assertThat(encode(Collections.nCopies(1_000, FULL), codec).body().codec())
                    .isEqualTo(codec);
        }
    }

    @Test
    void skipsRecordsWithoutDecodingThem() {
        LogRecord nullable = FULL.withHeader(new RecordHeader(new byte[0], new byte[127]))
                .withHeader(RecordHeader.withoutValue(new byte[0]));
        List<LogRecord> records = List.of(LogRecord.tombstone(new byte[1]), nullable, LogRecord.of(new byte[20_000]));

        for (Codec codec : Codec.values()) {
            for (int first = 0; first < 3; first++) {
                assertThat(encode(records, codec).from(first)).isEqualTo(records.subList(first, 3));
            }
        }
    }

    @Test
    void refusesToEncodeWhatNoBatchCanHold() {
        RecordEncoder encoder = new RecordEncoder(0);
        ByteBuffer large = ByteBuffer.allocate(RecordFormat.BODY_BYTES_MAX);

        assertThatThrownBy(() -> encoder.add(-2, null, visitor -> {}, null))
                .isInstanceOf(StreamException.Invalid.class);
        assertThatThrownBy(() -> encoder.add(0, null, visitor -> {}, large))
                .isInstanceOf(StreamException.TooLarge.class);
        assertThatThrownBy(() -> encoder.finish(Codec.NONE)).isInstanceOf(StreamException.Invalid.class);
    }

    @Test
    void rejectsExactlyTheBodiesThatTheReferenceDecoderRejects() {
        LogRecord plain = LogRecord.of("value").withHeader(RecordHeader.of("n", "v"));
        BatchStamp version1 = new BatchStamp(7, 2, 3, 0, false, TIMESTAMP, 0, 0);
        for (StoredBatch whole : List.of(
                stored(encode(List.of(FULL, plain), Codec.NONE).batch(17, null, VERSION_2, ByteBufAllocator.DEFAULT)),
                stored(encode(List.of(plain, plain), Codec.NONE)
                        .batch(17, null, version1, ByteBufAllocator.DEFAULT)))) {
            int headerLength = RecordCursor.of(whole).header().headerLength();
            for (int at = headerLength; at < whole.bytes().length; at++) {
                for (int value : new int[] {0, 1, 2, 4, 8, 16, 18, 27, 32, 0x7F, 0x80, 0xFF}) {
                    StoredBatch changed = withByte(whole, headerLength, at, value);
                    assertThat(nullIfCorrupt(() -> iterate(changed)))
                            .as("%d at %d", value, at)
                            .isEqualTo(nullIfCorrupt(() -> decode(changed)))
                            .isEqualTo(nullIfCorrupt(() -> ReferenceDecoder.decode(changed)));
                }
            }
        }
    }

    @Test
    void rejectsTheAttributesOfVersion2InVersion1() {
        BatchStamp version1 = new BatchStamp(7, 2, 3, 0, false, TIMESTAMP, 0, 0);
        StoredBatch whole = stored(
                encode(List.of(LogRecord.of("x")), Codec.NONE).batch(17, null, version1, ByteBufAllocator.DEFAULT));
        StoredBatch timed =
                withByte(whole, RecordFormat.HEADER_BYTES, RecordFormat.HEADER_BYTES + 1, RecordFormat.ATTR_EVENT_TIME);

        assertThatThrownBy(() -> iterate(timed))
                .isInstanceOf(StreamException.Corrupt.class)
                .hasMessageContaining("attributes");
    }

    private static StoredBatch withByte(StoredBatch batch, int headerLength, int at, int value) {
        byte[] bytes = batch.bytes().clone();
        bytes[at] = (byte) value;
        ByteBuf entry = Unpooled.wrappedBuffer(bytes);
        entry.setInt(12, RecordFormat.crc(entry, headerLength, bytes.length - headerLength));
        entry.setInt(RecordFormat.AT_HEADER_CRC, RecordFormat.headerCrc(entry, headerLength));
        return new StoredBatch(batch.firstOffset(), batch.count(), bytes);
    }

    private static @Nullable List<LogRecord> nullIfCorrupt(Supplier<List<LogRecord>> decoder) {
        try {
            return decoder.get();
        } catch (StreamException.Corrupt rejected) {
            return null;
        }
    }

    private static StoredBatch stored(RecordBatch batch) {
        try (batch) {
            return batch.stored();
        }
    }

    private static EncodedRecords encode(List<LogRecord> records, Codec codec) {
        RecordEncoder encoder = new RecordEncoder(16);
        for (LogRecord record : records) {
            HeaderSource headers = visitor -> record.headers()
                    .forEach(header -> visitor.visit(ByteBuffer.wrap(header.name()), buffer(header.nullableValue())));
            encoder.add(record.eventTime(), buffer(record.key()), headers, buffer(record.value()));
        }
        return encoder.finish(codec);
    }

    /** Returns a buffer whose content does not start at position 0. */
    private static @Nullable ByteBuffer buffer(byte @Nullable [] bytes) {
        return bytes == null
                ? null
                : ByteBuffer.allocate(bytes.length + 1).put((byte) 9).put(bytes).position(1);
    }

    private static List<LogRecord> decode(StoredBatch stored) {
        try (RecordBatch batch = RecordBatch.parse(Unpooled.wrappedBuffer(stored.bytes()))) {
            return batch.records(0).stream().map(ReadRecord::content).toList();
        }
    }

    private static List<LogRecord> iterate(StoredBatch stored) {
        List<LogRecord> records = new ArrayList<>();
        RecordCursor cursor = RecordCursor.of(stored);
        while (cursor.next()) {
            assertThat(cursor.offset()).isEqualTo(stored.firstOffset() + records.size());
            cursor.nextHeader();
            cursor.rewindHeaders();
            List<RecordHeader> headers = new ArrayList<>();
            while (cursor.nextHeader()) {
                byte[] name =
                        Objects.requireNonNull(field(cursor, cursor.headerNameIndex(), cursor.headerNameLength()));
                byte[] value = field(cursor, cursor.headerValueIndex(), cursor.headerValueLength());
                headers.add(value == null ? RecordHeader.withoutValue(name) : new RecordHeader(name, value));
            }
            records.add(record(
                    field(cursor, cursor.keyIndex(), cursor.keyLength()),
                    headers,
                    field(cursor, cursor.valueIndex(), cursor.valueLength()),
                    cursor.eventTime()));
        }
        return records;
    }

    private static byte @Nullable [] field(RecordCursor cursor, int index, int length) {
        if (length < 0) {
            return null;
        }
        byte[] field = new byte[length];
        cursor.copy(index, length, field, 0);
        return field;
    }

    private static LogRecord record(
            byte @Nullable [] key, List<RecordHeader> headers, byte @Nullable [] value, long eventTime) {
        LogRecord record = LogRecord.read(key, headers, value);
        return eventTime == LogRecord.NO_EVENT_TIME ? record : record.withEventTime(eventTime);
    }
}
