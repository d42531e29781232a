package io.daybook.proxy.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import io.daybook.stream.StreamException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

class RequestBodyTest {
    private static final byte[] TEXT = "caf\u00e9\r\ntwo\n".getBytes(UTF_8);

    static byte[] gzip(byte[] data) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(data);
        }
        return bytes.toByteArray();
    }

    private static byte[] deflate(byte[] data, boolean bare) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Deflater deflater = new Deflater(Deflater.DEFAULT_COMPRESSION, bare);
        try (OutputStream out = new DeflaterOutputStream(bytes, deflater)) {
            out.write(data);
        }
        deflater.end();
        return bytes.toByteArray();
    }

    private static byte[] concat(byte[] first, byte[] second) {
        return ByteBuffer.allocate(first.length + second.length)
                .put(first)
                .put(second)
                .array();
    }

    private static byte[] decode(String type, String coding, byte[] body) {
        RequestHeaders headers =
                RequestHeaders.of(HttpMethod.POST, "/", "content-type", type, "content-encoding", coding);
        return RequestBody.of(Route.APPEND_RECORDS, headers).decode(body);
    }

    private static void assertRejected(int status, String type, String coding, byte[] body) {
        assertThatThrownBy(() -> decode(type, coding, body))
                .isInstanceOfSatisfying(
                        HttpProblem.class,
                        problem -> assertThat(problem.status().code()).isEqualTo(status));
    }

    @Test
    void removesContentCodings() throws IOException {
        assertThat(decode("text/plain", "identity", TEXT)).isEqualTo(TEXT);
        assertThat(decode("text/plain", "GZip", gzip(TEXT))).isEqualTo(TEXT);
        assertThat(decode("text/plain", "x-gzip", gzip(TEXT))).isEqualTo(TEXT);
        assertThat(decode("text/plain", "deflate", deflate(TEXT, false))).isEqualTo(TEXT);
        assertThat(decode("text/plain", "deflate", deflate(TEXT, true))).isEqualTo(TEXT);
        assertThat(decode("text/plain", "deflate, identity, gzip", gzip(deflate(TEXT, false))))
                .isEqualTo(TEXT);
        assertThat(decode("text/plain", "gzip", concat(gzip(TEXT), gzip(TEXT)))).isEqualTo(concat(TEXT, TEXT));
    }

    @Test
    void skipsTheOptionalFieldsOfAGzipHeader() throws IOException {
        byte[] plain = gzip(TEXT);
        byte[] header = HexFormat.of().parseHex("1f8b081c000000000003" + "02004142" + "6100" + "626300");

        assertThat(decode("text/plain", "gzip", concat(header, Arrays.copyOfRange(plain, 10, plain.length))))
                .isEqualTo(TEXT);
    }

    @Test
    void rejectsEveryTruncation() throws IOException {
        byte[] gzip = gzip(TEXT);
        for (int length = 1; length < gzip.length; length++) {
            assertRejected(400, "text/plain", "gzip", Arrays.copyOf(gzip, length));
            assertRejected(400, "text/plain", "gzip", concat(gzip, Arrays.copyOf(gzip, length)));
        }
        byte[] deflate = deflate(TEXT, false);
        for (int length = 0; length < deflate.length; length++) {
            assertRejected(400, "text/plain", "deflate", Arrays.copyOf(deflate, length));
        }
    }

    @Test
    void rejectsCorruptData() throws IOException {
        byte[] wrongChecksum = gzip(TEXT);
        wrongChecksum[wrongChecksum.length - 8] ^= 1;

        assertRejected(400, "text/plain", "gzip", wrongChecksum);
        assertRejected(400, "text/plain", "gzip", TEXT);
        assertRejected(400, "text/plain", "deflate", concat(deflate(TEXT, false), TEXT));
        assertRejected(400, "text/plain", "", gzip(TEXT));
        assertRejected(415, "text/plain", "br", TEXT);
    }

    @Test
    void limitsTheSizeAfterDecompression() throws IOException {
        byte[] largest = gzip(new byte[8 << 20]);

        assertThat(decode("text/plain", "gzip", largest).length).isEqualTo(8 << 20);
        assertRejected(413, "text/plain", "gzip", concat(largest, gzip(new byte[1])));
    }

    @Test
    void convertsADeclaredCharsetToUtf8() {
        String text = new String(TEXT, UTF_8);

        assertThat(decode("Text/Plain; Charset=\"ISO-8859-1\"", "", text.getBytes(ISO_8859_1)))
                .isEqualTo(TEXT);
        assertThat(decode("text/plain;charset=utf-16", "", text.getBytes(UTF_16)))
                .isEqualTo(TEXT);
        assertThat(decode("text/plain;charset=utf-16le", "", ("\uFEFF" + text).getBytes(UTF_16LE)))
                .isEqualTo(TEXT);
        assertRejected(400, "text/plain;charset=us-ascii", "", TEXT);
        assertRejected(415, "text/plain;charset=unknown", "", TEXT);
    }

    @Test
    void keepsTheBytesOfTextThatNeedsNoConversion() {
        byte[] bytes = HexFormat.of().parseHex("efbbbfff000d0a");

        assertThat(decode("text/plain", "", bytes)).isEqualTo(bytes);
        assertThat(decode("text/plain;charset=UTF-8", "", bytes)).isEqualTo(bytes);
    }

    @Test
    void detectsJsonInUtf16() {
        String json = "{\"a\":\"\u00e9\"}";

        assertThat(decode("application/json", "", json.getBytes(UTF_16))).isEqualTo(json.getBytes(UTF_8));
        assertThat(decode("application/json", "", json.getBytes(UTF_16LE))).isEqualTo(json.getBytes(UTF_8));
    }

    @Test
    void limitsRecordCountForBodyOfEmptyLines() {
        byte[] lines = new byte[8 << 20];
        Arrays.fill(lines, (byte) '\n');

        assertThatThrownBy(() -> AppendBody.parse("text/plain", lines, Query.parse("/", Route.APPEND_RECORDS)))
                .isInstanceOf(StreamException.TooLarge.class);
    }
}
