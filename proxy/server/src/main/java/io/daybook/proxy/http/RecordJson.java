package io.daybook.proxy.http;

import static io.daybook.proxy.http.JsonInput.require;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonToken;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The JSON form of a record, shared by the HTTP API and the command line's NDJSON format. It is described in
 * docs/reference/http.md. {@link #parse} accepts everything that {@link #toBytes} writes, and returns the same content.
 */
public final class RecordJson {
    private static final String BASE64_SUFFIX = "Base64";
    private static final byte[] NO_BYTES = {};

    /**
     * The maximum number of headers in a record. Even the largest batch holds fewer headers, so the only purpose of
     * this limit is to stop an array of empty headers from filling the heap.
     */
    private static final int HEADERS_MAX = 450_000;

    private RecordJson() {}

    /** Returns {@code record} as one JSON object in UTF-8, without any line feed. */
    public static byte[] toBytes(ReadRecord record) {
        return JsonBytes.toBytes(out -> write(out, record));
    }

    /**
     * Parses one JSON object in UTF-8 as a record to append.
     *
     * @throws StreamException.Invalid if {@code json} is anything else
     */
    public static LogRecord parse(byte[] json) {
        return JsonInput.parse(json, RecordJson::read);
    }

    static void write(JsonGenerator out, ReadRecord record) throws IOException {
        LogRecord content = record.content();
        out.writeStartObject();
        JsonBytes.writeLong(out, "offset", record.offset());
        out.writeNumberField("timestamp", record.timestamp());
        if (content.eventTime() != LogRecord.NO_EVENT_TIME) {
            JsonBytes.writeLong(out, "eventTime", content.eventTime());
        }
        if (content.txid() != LogRecord.NO_TXID || record.txid() != record.timestamp()) {
            JsonBytes.writeLong(out, "txid", record.txid());
        }
        byte[] key = content.key();
        if (key != null) {
            writeTextOrBase64(out, "key", key);
        }
        if (!content.headers().isEmpty()) {
            out.writeArrayFieldStart("headers");
            for (RecordHeader header : content.headers()) {
                out.writeStartObject();
                writeTextOrBase64(out, "name", header.name());
                if (header.hasValue()) {
                    writeTextOrBase64(out, "value", header.value());
                } else {
                    out.writeNullField("value");
                }
                out.writeEndObject();
            }
            out.writeEndArray();
        }
        byte[] value = content.value();
        if (value == null) {
            out.writeNullField("value");
        } else {
            if (Utf8.isValid(value)) {
                writeText(out, "text", value);
            }
            out.writeBinaryField("value", value);
        }
        out.writeEndObject();
    }

    private static void writeTextOrBase64(JsonGenerator out, String name, byte[] bytes) throws IOException {
        if (Utf8.isValid(bytes)) {
            writeText(out, name, bytes);
        } else {
            out.writeBinaryField(name + BASE64_SUFFIX, bytes);
        }
    }

    private static void writeText(JsonGenerator out, String name, byte[] utf8) throws IOException {
        out.writeFieldName(name);
        if (Utf8.hasFourByteCharacter(utf8)) {
            // Only this method escapes such a character as two surrogates.
            out.writeString(new String(utf8, StandardCharsets.UTF_8));
        } else {
            out.writeUTF8String(utf8, 0, utf8.length);
        }
    }

    static LogRecord read(JsonInput in) throws IOException {
        in.requireObject("a record");
        byte[] key = null;
        byte[] value = null;
        boolean hasValue = false;
        boolean hasOffset = false;
        boolean hasTimestamp = false;
        ExactInteger txid = new ExactInteger("txid");
        ExactInteger eventTime = new ExactInteger("eventTime");
        List<RecordHeader> headers = List.of();
        for (String field = in.nextField(); field != null; field = in.nextField()) {
            switch (field) {
                case "text" -> {
                    hasValue = true;
                    value = in.isNull() ? value : requireEqual(value, in.utf8(field), "text and value");
                }
                case "value" -> {
                    hasValue = true;
                    value = in.isNull() ? value : requireEqual(value, in.base64(field, "text"), "text and value");
                }
                case "key", "keyBase64" -> key = in.isNull() ? key : readTextOrBase64(in, field, "key", key);
                case "headers" -> headers = in.isNull() ? headers : readHeaders(in);
                case "txid", "txidString" -> {
                    if (!in.isNull()) {
                        txid.read(in, field);
                    }
                }
                case "eventTime", "eventTimeString" -> {
                    if (!in.isNull()) {
                        eventTime.read(in, field);
                    }
                }
                case "offset" -> {
                    in.stringOrNumber(field);
                    hasOffset = true;
                }
                case "offsetString" -> in.integer(field);
                case "timestamp" -> {
                    in.stringOrNumber(field);
                    hasTimestamp = true;
                }
                default ->
                    throw JsonInput.unknownField(field, "text, value, key, keyBase64, headers, txid or eventTime");
            }
        }
        require(hasValue, "a record needs the field text, or value in base64, such as {\"text\":\"hello\"}");
        // A record with both offset and timestamp was copied from a read response, so the two fields are ignored. If
        // only one is present, the client is trying to set that value, which is not possible.
        require(
                hasOffset == hasTimestamp,
                "the stream assigns offset and timestamp; remove the field. For a conditional append use"
                        + " expectedOffset, and for a time of your own use eventTime or a header");
        LogRecord record = LogRecord.read(key, headers, value);
        record = eventTime.isPresent() ? record.withEventTime(eventTime.value()) : record;
        return txid.isPresent() ? record.withTxid(txid.value()) : record;
    }

    /** Reads {@code {"NAME":"VALUE"}}, or the array that {@link #write} produces. */
    private static List<RecordHeader> readHeaders(JsonInput in) throws IOException {
        List<RecordHeader> headers = new ArrayList<>();
        if (in.isObject()) {
            for (String name = in.nextField(); name != null; name = in.nextField()) {
                require(headers.size() < HEADERS_MAX, "the record has too many headers to be stored");
                byte[] nameBytes =
                        JsonInput.requireUnicode("a header name", name).getBytes(StandardCharsets.UTF_8);
                headers.add(
                        in.isNull()
                                ? RecordHeader.withoutValue(nameBytes)
                                : new RecordHeader(nameBytes, in.utf8("a header value")));
            }
            return headers;
        }
        in.requireArray("headers, unless it is an object,");
        while (in.nextElement()) {
            require(headers.size() < HEADERS_MAX, "the record has too many headers to be stored");
            in.requireObject("a header");
            byte[] name = null;
            byte[] value = null;
            boolean nullValue = false;
            for (String field = in.nextField(); field != null; field = in.nextField()) {
                switch (field) {
                    case "name", "nameBase64" -> name = readTextOrBase64(in, field, "name", name);
                    case "value", "valueBase64" -> {
                        nullValue |= in.isNull();
                        value = in.isNull() ? value : readTextOrBase64(in, field, "value", value);
                    }
                    default -> throw JsonInput.unknownField(field, "name, nameBase64, value or valueBase64");
                }
            }
            // The value is null only if no field supplies one and some field is null. A missing value is empty.
            boolean hasValue = value != null || !nullValue;
            headers.add(new RecordHeader(name == null ? NO_BYTES : name, value == null ? NO_BYTES : value, hasValue));
        }
        return headers;
    }

    private static byte[] readTextOrBase64(JsonInput in, String field, String textField, byte @Nullable [] earlier)
            throws IOException {
        byte[] bytes = field.equals(textField) ? in.utf8(field) : in.base64(field, textField);
        return earlier == null ? bytes : requireEqual(earlier, bytes, textField + " and " + textField + BASE64_SUFFIX);
    }

    private static byte[] requireEqual(byte @Nullable [] earlier, byte[] bytes, String fields) {
        if (earlier != null && !Arrays.equals(earlier, bytes)) {
            throw new StreamException.Invalid("the fields %s differ; send only one of them".formatted(fields));
        }
        return bytes;
    }

    /** Names the type of a JSON value for an error message, such as "an array". */
    public static String describe(@Nullable JsonToken token) {
        if (token == null) {
            return "nothing";
        }
        return switch (token) {
            case START_OBJECT -> "an object";
            case START_ARRAY -> "an array";
            case VALUE_STRING -> "a string";
            case VALUE_NULL -> "null";
            case VALUE_TRUE, VALUE_FALSE -> "a boolean";
            default -> "a number";
        };
    }
}
