package io.daybook.stream.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamException;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class EncodedRecordsTest {
    private static final int PLAIN_BYTES_MAX = 8 << 20;
    private static final BatchStamp STAMP = new BatchStamp(7, 2, 3, 0, false, 1_000, 0, 5);

    private static List<LogRecord> records(int count, boolean txids) {
        List<LogRecord> records = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            LogRecord record = switch (i % 4) {
                case 0 -> LogRecord.of("text ".repeat(i % 50));
                case 1 -> LogRecord.tombstone(new byte[] {(byte) i});
                case 2 -> LogRecord.of("x").withHeader(RecordHeader.of("name", "" + i));
                default -> LogRecord.of(new byte[0]).withKey(new byte[0]);
            };
            records.add(txids ? record.withTxid(10L + i / 3 * 200L) : record);
        }
        return records;
    }

    private static EncodedBody with(EncodedBody body, byte[] bytes, int count, int plainLength) {
        int crc = RecordFormat.crc(Unpooled.wrappedBuffer(bytes), 0, bytes.length);
        return new EncodedBody(body.codec(), bytes, crc, count, plainLength, body.firstTxid(), body.lastTxid());
    }

    @ParameterizedTest
    @EnumSource(Codec.class)
    void validatesEncodedRecordsAndStoresThemUnchanged(Codec codec) {
        for (boolean txids : new boolean[] {false, true}) {
            List<LogRecord> records = records(300, txids);
            EncodedBody sent = EncodedRecords.encode(records, codec).body();
            assertThat(sent.codec()).isEqualTo(codec);

            EncodedRecords checked = EncodedRecords.checked(sent, PLAIN_BYTES_MAX);

            assertThat(checked).isEqualTo(records);
            assertThat(checked.contentBytes())
                    .isEqualTo(
                            records.stream().mapToLong(LogRecord::contentBytes).sum());
            assertThat(checked.recordBytesMax()).isEqualTo(49 / 4 * 4 * 5);
            try (RecordBatch batch =
                    checked.batch(17, new ProducerSequence(9, 0, 4), STAMP, ByteBufAllocator.DEFAULT)) {
                try (RecordBatch read = RecordBatch.parse(batch.frame())) {
                    assertThat(read.records(0)).extracting(ReadRecord::content).isEqualTo(records);
                    assertThat(read.bodyBytes()).isEqualTo(sent.bytes());
                    assertThat(read.header().bodyCrc()).isEqualTo(sent.crc());
                    assertThat(read.header().frames()).containsExactly(new BatchHeader.ProducerFrame(9, 0, 4, 0, 300));
                }
            }
        }
    }

    /** Validation must accept exactly those bodies that a reader can decode. */
    @Test
    void rejectsExactlyTheBodiesThatAReaderRejects() {
        int refusals = 0;
        int changes = 0;
        for (boolean txids : new boolean[] {false, true}) {
            EncodedBody whole =
                    EncodedRecords.encode(records(12, txids), Codec.NONE).body();
            for (int at = 0; at < whole.bytes().length; at++) {
                for (int value : new int[] {0, 1, 2, 4, 7, 8, 16, 18, 26, 32, 0x7F, 0x80, 0xFF}) {
                    byte[] bytes = whole.bytes().clone();
                    bytes[at] = (byte) value;
                    EncodedBody changed = with(whole, bytes, whole.count(), bytes.length);
                    boolean readable = isReadable(changed);
                    boolean passes = passesValidation(changed);
                    assertThat(passes).as("%d at %d", value, at).isEqualTo(readable);
                    refusals += passes ? 0 : 1;
                    changes++;
                }
            }
        }
        assertThat(refusals).isBetween(changes / 20, changes * 19 / 20);
    }

    private static boolean passesValidation(EncodedBody body) {
        try {
            EncodedRecords.checked(body, PLAIN_BYTES_MAX);
            return true;
        } catch (StreamException.Invalid refused) {
            return false;
        }
    }

    private static boolean isReadable(EncodedBody body) {
        BatchHeader header = new BatchHeader(
                false,
                body.codec(),
                body.codec().number() | (body.hasTxids() ? RecordFormat.FLAG_TXIDS : 0),
                RecordFormat.headerBytes(true),
                body.crc(),
                1,
                0,
                0,
                0,
                body.count(),
                body.bytes().length,
                body.plainLength(),
                0,
                0,
                Math.max(0, body.firstTxid()),
                Math.max(0, body.lastTxid()),
                0,
                Long.MAX_VALUE,
                List.of());
        var entry = Unpooled.buffer().writeZero(header.headerLength()).writeBytes(body.bytes());
        RecordFormat.writeHeader(entry, header);
        try (RecordBatch batch = RecordBatch.parse(entry)) {
            return batch.records(0).size() == body.count();
        } catch (StreamException.Corrupt refused) {
            return false;
        }
    }

    @ParameterizedTest
    @EnumSource(Codec.class)
    void rejectsWrongDeclaredProperties(Codec codec) {
        EncodedBody body = EncodedRecords.encode(records(100, false), codec).body();

        for (int plainLength : new int[] {-1, 0, 1, body.plainLength() - 1, body.plainLength() + 1, PLAIN_BYTES_MAX}) {
            assertThat(passesValidation(with(body, body.bytes(), body.count(), plainLength)))
                    .as("%d bytes", plainLength)
                    .isFalse();
        }
        for (int count : new int[] {-1, 0, 99, 101}) {
            assertThat(passesValidation(with(body, body.bytes(), count, body.plainLength())))
                    .as("%d records", count)
                    .isFalse();
        }
        byte[] damaged = body.bytes().clone();
        damaged[damaged.length / 2] ^= 1;
        assertThatThrownBy(() -> EncodedRecords.checked(
                        new EncodedBody(codec, damaged, body.crc(), 100, body.plainLength(), -1, -1), PLAIN_BYTES_MAX))
                .isInstanceOf(StreamException.Invalid.class)
                .hasMessageContaining("checksum")
                .hasMessageContaining("send them again");
    }

    @Test
    void rejectsADecompressionBombByItsDeclaredLength() {
        for (Codec codec : new Codec[] {Codec.LZ4, Codec.ZSTD}) {
            EncodedBody bomb = EncodedRecords.encode(List.of(LogRecord.of(new byte[9 << 20])), codec)
                    .body();
            assertThat(bomb.bytes().length).isLessThan(100_000);

            assertThatThrownBy(() -> EncodedRecords.checked(bomb, PLAIN_BYTES_MAX))
                    .isInstanceOf(StreamException.TooLarge.class)
                    .hasMessageContaining("over the limit of " + PLAIN_BYTES_MAX);
            assertThat(passesValidation(with(bomb, bomb.bytes(), 1, PLAIN_BYTES_MAX - 1)))
                    .as("a declared length that is too small")
                    .isFalse();
        }
    }
}
