package io.daybook.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonEOFException;
import io.daybook.proxy.http.RecordJson;
import io.daybook.stream.LogRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamException.Invalid;
import io.daybook.stream.TxidMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses the lines of one input in the format {@code json}. It also accepts records in the format of the HTTP API where
 * they are unambiguous: {@code value} is text here, but base64 in the HTTP API. Not thread-safe.
 */
final class JsonLineParser {
    private static final JsonFactory FACTORY = new JsonFactory();
    private static final String BASE64_SUFFIX = "Base64";
    private static final String AS_IT_IS = "to store each line as it is, use --format text";

    /** Whether a line had the field {@code text}, which suggests the HTTP API's format with base64 values. */
    private boolean sawText;

    private boolean warnedOfTxid;

    private final TxidMode txids;

    /** @param txids the mode of the stream, which decides whether the field {@code txid} is stored or assigned anew */
    JsonLineParser(TxidMode txids) {
        this.txids = txids;
    }

    /**
     * Returns the record in a line.
     *
     * @throws Invalid if the line is JSON, but not a record; the message names the field
     * @throws IOException if the line is not JSON
     */
    LogRecord parse(byte[] line) throws IOException {
        try (JsonParser json = FACTORY.createParser(line)) {
            json.nextToken();
            require(json, JsonToken.START_OBJECT, "a record", "an object such as {\"value\": \"hello\"}");
            LogRecord record = record(json);
            if (json.nextToken() != null) {
                throw new Invalid("it has more than one record");
            }
            return record;
        }
    }

    private LogRecord record(JsonParser json) throws IOException {
        byte[] key = null;
        byte[] value = null;
        long eventTime = LogRecord.NO_EVENT_TIME;
        long txid = LogRecord.NO_TXID;
        List<RecordHeader> headers = List.of();
        Set<String> seen = new HashSet<>();
        for (String field = nextField(json, seen); field != null; field = nextField(json, seen)) {
            switch (field) {
                case "key", "keyBase64" -> key = merge("key", key, bytes(json, field));
                case "value", "valueBase64", "text" -> value = merge("value", value, value(json, field));
                case "headers" -> headers = headers(json);
                case "eventTime", "eventTimeString" -> eventTime = eventTime(json, field, eventTime);
                case "offset", "offsetString", "timestamp" -> requireNumber(json, field);
                case "txid" -> txid = txid(json);
                default ->
                    throw new Invalid("unknown field '%s' (a record has value, key, headers and eventTime); %s"
                            .formatted(field, AS_IT_IS));
            }
        }
        if (!seen.contains("value") && !seen.contains("valueBase64") && !seen.contains("text")) {
            throw new Invalid("the field 'value' is missing; give a string, or null for a tombstone");
        }
        LogRecord record = LogRecord.read(key, headers, value);
        record = txid == LogRecord.NO_TXID ? record : record.withTxid(txid);
        return eventTime == LogRecord.NO_EVENT_TIME ? record : record.withEventTime(eventTime);
    }

    private byte @Nullable [] value(JsonParser json, String field) throws IOException {
        JsonToken token = json.currentToken();
        if (!field.endsWith(BASE64_SUFFIX) && token != JsonToken.VALUE_STRING && token != JsonToken.VALUE_NULL) {
            throw new Invalid(
                    "'%1$s' must be a string or null, not %2$s; to store its JSON, convert the input with jq -c '.%1$s |= tojson'"
                            .formatted(field, RecordJson.describe(token)));
        }
        byte[] value = bytes(json, field);
        if (value != null && field.equals("value") && sawText) {
            throw new Invalid(
                    "the input has both 'text' and 'value', so 'value' may be base64; if it is, use --format ndjson, and otherwise rename 'text' to 'value'");
        }
        sawText |= value != null && field.equals("text");
        return value;
    }

    /** Advances to the value of the next field and returns its name, or null at the end of the object. */
    private static @Nullable String nextField(JsonParser json, Set<String> seen) throws IOException {
        String field = json.nextFieldName();
        if (field != null) {
            if (!seen.add(field)) {
                throw givenTwice(field);
            }
            json.nextToken();
        }
        return field;
    }

    /** Merges two forms of a field, such as key and keyBase64. A null is ignored; two different values are invalid. */
    private static byte @Nullable [] merge(String field, byte @Nullable [] earlier, byte @Nullable [] later) {
        if (earlier != null && later != null && !Arrays.equals(earlier, later)) {
            throw givenTwice(field);
        }
        return later == null ? earlier : later;
    }

    private static Invalid givenTwice(String field) {
        return new Invalid("'%s' is given twice; keep one".formatted(field));
    }

    private static long eventTime(JsonParser json, String field, long earlier) throws IOException {
        if (json.currentToken() == JsonToken.VALUE_NULL) {
            return earlier;
        }
        long millis = wholeNumber(json);
        if (millis < 0) {
            throw new Invalid("'%s' must be a whole number of milliseconds since 1970".formatted(field));
        }
        if (earlier != LogRecord.NO_EVENT_TIME && earlier != millis) {
            throw givenTwice("eventTime");
        }
        return millis;
    }

    private long txid(JsonParser json) throws IOException {
        if (txids == TxidMode.TIMESTAMP) {
            requireNumber(json, "txid");
            if (!warnedOfTxid) {
                warnedOfTxid = true;
                System.err.println(
                        "warning: the txids of the input are not stored, because this stream uses timestamps as txids; to keep them, append to a stream that was created with --txid-mode application");
            }
            return LogRecord.NO_TXID;
        }
        long txid = wholeNumber(json);
        if (txid < 0) {
            throw new Invalid("'txid' must be a whole number, 0 or greater");
        }
        return txid;
    }

    /** Returns the current value, which can be a number or a string, or -1 if it is not a whole number. */
    private static long wholeNumber(JsonParser json) throws IOException {
        try {
            return Long.parseLong(json.getText());
        } catch (NumberFormatException notWhole) {
            return -1;
        }
    }

    /** Validates a field that {@code stream read} prints but an append ignores, because the stream assigns it. */
    private static void requireNumber(JsonParser json, String field) throws IOException {
        if (!json.currentToken().isNumeric() && !json.getText().matches("\\d+")) {
            throw new Invalid(
                    "'%s' is assigned by the stream, and must be a number or absent; for a time of your own, use 'eventTime'"
                            .formatted(field));
        }
    }

    private static List<RecordHeader> headers(JsonParser json) throws IOException {
        List<RecordHeader> headers = new ArrayList<>();
        if (json.currentToken() == JsonToken.START_OBJECT) {
            Set<String> seen = new HashSet<>();
            for (String name = nextField(json, seen); name != null; name = nextField(json, seen)) {
                headers.add(header(utf8("a header's name", name), text(json, "the header '" + name + "'")));
            }
        } else if (json.currentToken() != JsonToken.VALUE_NULL) {
            require(json, JsonToken.START_ARRAY, "'headers'", "an object such as {\"trace\": \"7\"} or an array");
            while (json.nextToken() != JsonToken.END_ARRAY) {
                headers.add(headerElement(json));
            }
        }
        return headers;
    }

    private static RecordHeader headerElement(JsonParser json) throws IOException {
        require(
                json,
                JsonToken.START_OBJECT,
                "an element of 'headers'",
                "an object such as {\"name\": \"trace\", \"value\": \"7\"}");
        Set<String> seen = new HashSet<>();
        byte[] name = null;
        byte[] value = null;
        for (String field = nextField(json, seen); field != null; field = nextField(json, seen)) {
            switch (field) {
                case "name", "nameBase64" -> name = merge("name", name, bytes(json, field));
                case "value", "valueBase64" -> value = merge("value", value, bytes(json, field));
                default -> throw new Invalid("unknown field '%s' (a header has name and value)".formatted(field));
            }
        }
        if (name == null) {
            throw new Invalid("a header lacks the field 'name'");
        }
        return header(name, seen.contains("value") || seen.contains("valueBase64") ? value : new byte[0]);
    }

    private static RecordHeader header(byte[] name, byte @Nullable [] value) {
        return value == null ? RecordHeader.withoutValue(name) : new RecordHeader(name, value);
    }

    private static byte @Nullable [] bytes(JsonParser json, String field) throws IOException {
        byte[] text = text(json, "'" + field + "'");
        if (text == null || !field.endsWith(BASE64_SUFFIX)) {
            return text;
        }
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException malformed) {
            throw new Invalid(
                    "'%s' is not base64; for text, use '%s'".formatted(field, field.replace(BASE64_SUFFIX, "")));
        }
    }

    private static byte @Nullable [] text(JsonParser json, String subject) throws IOException {
        if (json.currentToken() == JsonToken.VALUE_NULL) {
            return null;
        }
        require(json, JsonToken.VALUE_STRING, subject, "a string or null");
        return utf8(subject, json.getText());
    }

    private static byte[] utf8(String subject, String text) {
        if (text.codePoints().anyMatch(point -> Character.getType(point) == Character.SURROGATE)) {
            throw new Invalid(
                    "%s contains an unpaired surrogate, which UTF-8 cannot encode; give binary data in a field such as 'valueBase64'"
                            .formatted(subject));
        }
        return text.getBytes(UTF_8);
    }

    private static void require(JsonParser json, JsonToken expected, String subject, String form) {
        if (json.currentToken() != expected) {
            throw new Invalid(
                    "%s must be %s, not %s".formatted(subject, form, RecordJson.describe(json.currentToken())));
        }
    }

    /**
     * Explains why a rejected line, in format {@code json} or {@code ndjson}, is not a single JSON object in UTF-8.
     * Returns null if the syntax is not the problem. Never quotes the line, which may be confidential.
     */
    static @Nullable String syntaxProblem(byte[] line) throws IOException {
        String text;
        try {
            text = UTF_8.newDecoder().decode(ByteBuffer.wrap(line)).toString();
        } catch (CharacterCodingException otherEncoding) {
            text = null;
        }
        if (text == null || text.indexOf('\0') >= 0) {
            return "it is not UTF-8 text; convert the input, for example with iconv -f %s -t UTF-8"
                    .formatted(new String(line, UTF_8).indexOf('\0') >= 0 ? "UTF-16" : "WINDOWS-1252");
        }
        if (text.replace("\uFEFF", "").stripLeading().startsWith("[")) {
            return "it starts an array, but each line must be one object; convert the input with jq -c '.[]'";
        }
        try (JsonParser json = FACTORY.createParser(line)) {
            json.nextToken();
            json.skipChildren();
            return json.nextToken() == null
                    ? null
                    : "it has more than one JSON value; put each on its own line, for example with jq -c .";
        } catch (JsonProcessingException malformed) {
            JsonLocation at = malformed.getLocation();
            if (malformed instanceof JsonEOFException
                    || String.valueOf(malformed.getOriginalMessage()).contains("end-of-input")) {
                return "its JSON is incomplete; if records span several lines, convert the input with jq -c .";
            }
            return "malformed JSON%s; %s"
                    .formatted(
                            at == null ? "" : " near column " + at.getColumnNr(),
                            text.contains("{")
                                    ? "JSON has no comments, single quotes or trailing commas"
                                    : "remove the line; or, " + AS_IT_IS);
        }
    }
}
