package io.daybook.proxy.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecordJsonTest {
    private static final byte[] BINARY = {0, (byte) 0xFF};

    private static LogRecord parse(String json) {
        return RecordJson.parse(json.getBytes(UTF_8));
    }

    private static String write(long offset, long timestamp, LogRecord content) {
        long txid = content.txid() == LogRecord.NO_TXID ? timestamp : content.txid();
        return new String(RecordJson.toBytes(new ReadRecord(offset, timestamp, txid, content)), UTF_8);
    }

    private static void assertRejected(String json, String message) {
        assertThatThrownBy(() -> parse(json))
                .as(json)
                .isInstanceOf(StreamException.Invalid.class)
                .hasMessageContaining(message);
    }

    @Test
    void writesTheDocumentedShape() {
        LogRecord record = LogRecord.of("hi").withKey(BINARY).withHeader(RecordHeader.of("a", "b"));

        assertThat(write(3, 7, record))
                .isEqualTo("{\"offset\":3,\"timestamp\":7,\"keyBase64\":\"AP8=\","
                        + "\"headers\":[{\"name\":\"a\",\"value\":\"b\"}],\"text\":\"hi\",\"value\":\"aGk=\"}");
    }

    @Test
    void writesAndParsesEventTimesAndNullHeaderValues() {
        LogRecord record = LogRecord.of("").withEventTime(5).withHeader(RecordHeader.withoutValue("a".getBytes(UTF_8)));

        assertThat(write(3, 7, record)).contains("\"eventTime\":5,\"headers\":[{\"name\":\"a\",\"value\":null}]");
        assertThat(parse("{\"text\":\"\",\"eventTime\":5,\"headers\":{\"a\":null}}"))
                .isEqualTo(record);
        assertRejected("{\"text\":\"\",\"eventTime\":-1}", "eventTime");
    }

    @Test
    void roundTripsRecordContent() {
        for (LogRecord record : List.of(
                LogRecord.of(""),
                LogRecord.of("two\nlines \uD83D\uDE00".repeat(50)),
                LogRecord.of(BINARY).withKey(BINARY).withHeader(new RecordHeader(BINARY, BINARY)),
                LogRecord.of("x").withHeader(RecordHeader.of("a", "1")).withHeader(RecordHeader.of("a", "2")),
                LogRecord.tombstone("k".getBytes(UTF_8)),
                LogRecord.of("its txid equals its timestamp").withTxid(7),
                LogRecord.of("x")
                        .withEventTime(0)
                        .withHeader(RecordHeader.withoutValue(BINARY))
                        .withHeader(RecordHeader.of("a", "")),
                LogRecord.of("x").withEventTime(Long.MAX_VALUE),
                LogRecord.of("x").withTxid(Long.MAX_VALUE))) {
            String json = write(1L << 60, 7, record);
            assertThat(json).doesNotContain("\n");
            assertThat(parse(json)).as(json).isEqualTo(record);
        }
    }

    @Test
    void preservesLargeTxidDespiteJavaScriptRounding() {
        long txid = (1L << 53) + 1;
        String json = write(0, 7, LogRecord.of("x").withTxid(txid));

        assertThat(json).contains("\"txid\":9007199254740993,\"txidString\":\"9007199254740993\"");
        assertThat(parse(json.replace(":9007199254740993", ":9007199254740992")).txid())
                .isEqualTo(txid);
        assertThat(parse("{\"text\":\"x\",\"txid\":\"9007199254740993\"}").txid())
                .isEqualTo(txid);
        assertRejected(json.replace(":9007199254740993", ":5"), "txid and txidString differ");
    }

    @Test
    void rejectsObjectWithMoreHeadersThanAnyBatchHolds() {
        StringBuilder json = new StringBuilder("{\"text\":\"x\",\"headers\":{");
        for (int i = 0; i < 450_000; i++) {
            json.append('"').append(i).append("\":null,");
        }

        assertRejected(json + "\"last\":null}}", "too many headers");
    }

    @Test
    void rejectsLoneSurrogates() {
        assertRejected("{\"text\":\"\\ud800\"}", "lone surrogate");
        assertRejected("{\"text\":\"x\",\"key\":\"\\ude00\\ud83d\"}", "lone surrogate");
        assertRejected("{\"text\":\"x\",\"headers\":{\"a\":\"\\ud800x\"}}", "lone surrogate");
        assertRejected("{\"text\":\"x\",\"headers\":{\"\\ud800\":\"b\"}}", "");
    }

    @Test
    void rejectsInvalidUtf8() {
        for (String bytes : List.of("\u00ff", "\u00c0\u0080", "\u00ed\u00a0\u0080")) {
            assertThatThrownBy(() -> RecordJson.parse(("{\"text\":\"" + bytes + "\"}").getBytes(ISO_8859_1)))
                    .hasMessageContaining("not valid UTF-8 at byte 9");
        }
    }

    @Test
    void rejectsInputThatItCannotApply() {
        assertRejected("{\"text\":\"a\",\"text\":\"b\"}", "duplicate JSON field");
        assertRejected("{\"text\":\"a\",\"value\":\"Yg==\"}", "text and value differ");
        assertRejected("{\"text\":\"a\",\"key\":\"a\",\"keyBase64\":\"Yg==\"}", "key and keyBase64 differ");
        assertRejected("{\"text\":\"a\"}{\"text\":\"b\"}", "unexpected content after");
        assertRejected("{\"text\":\"a\",\"timestamp\":5}", "the stream assigns offset and timestamp");
        assertRejected("{\"text\":\"a\",\"offset\":5}", "expectedOffset");
        assertRejected("{\"text\":\"a\",\"txid\":1.5}", "txid is a whole number");
        assertRejected("{\"text\":\"a\",\"txid\":" + "9".repeat(2_000) + "}", "too long");
        assertRejected("{\"value\":{\"a\":1}}", "value must be a string in base64, not an object");
        assertRejected("{\"message\":\"a\"}", "unknown field 'message'");
    }

    @Test
    void omitsRecordContentFromErrorMessages() {
        assertThatThrownBy(() -> parse("{\"text\":secret}")).message().doesNotContain("secret");
    }

    @Test
    void acceptsAByteOrderMarkAndNullForOptionalFields() {
        assertThat(parse("\uFEFF{\"text\":\"a\",\"value\":null,\"key\":null,\"headers\":null,\"txid\":null}\r"))
                .isEqualTo(LogRecord.of("a"));
    }
}
