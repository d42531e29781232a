package io.daybook.proxy.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.daybook.stream.StreamException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * A strict reader of one JSON value in UTF-8. It rejects invalid UTF-8, lone surrogates, duplicate fields and trailing
 * content with {@link StreamException.Invalid}. Its messages name fields and positions, but never quote a record.
 */
final class JsonInput {
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .disable(JsonFactory.Feature.CHARSET_DETECTION)
            .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
            .build();
    private static final int VALIDATION_BUFFER_CHARS = 4_096;

    /** Reads the value at which the input is positioned. */
    interface ValueReader<T> {
        T read(JsonInput in) throws IOException;
    }

    private final JsonParser parser;

    private JsonInput(JsonParser parser) {
        this.parser = parser;
    }

    /** Parses {@code json}, which must contain exactly one value. */
    static <T> T parse(byte[] json, ValueReader<T> reader) {
        requireUtf8(json);
        int start = Utf8.bomLength(json);
        try (JsonParser parser = FACTORY.createParser(json, start, json.length - start)) {
            require(parser.nextToken() != null, "expected a JSON object, but the input is empty");
            T value = reader.read(new JsonInput(parser));
            require(
                    parser.nextToken() == null,
                    "unexpected content after the JSON object; send one object, or use application/x-ndjson with one"
                            + " record on each line");
            return value;
        } catch (JsonProcessingException malformed) {
            throw new StreamException.Invalid(describe(malformed));
        } catch (IOException impossible) {
            throw new UncheckedIOException("reading from memory failed", impossible);
        }
    }

    /** Describes a parse error by its kind and position only, because Jackson's own message may quote the input. */
    private static String describe(JsonProcessingException malformed) {
        JsonLocation at = malformed.getLocation();
        if (at == null) {
            return "the JSON contains a number or a field name that is too long";
        }
        String kind = String.valueOf(malformed.getOriginalMessage()).startsWith("Duplicate field")
                ? "duplicate JSON field"
                : "malformed JSON";
        return "%s at line %d, column %d".formatted(kind, at.getLineNr(), at.getColumnNr());
    }

    /** Checks the encoding, because Jackson accepts overlong forms and encoded surrogates, which UTF-8 forbids. */
    private static void requireUtf8(byte[] json) {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer bytes = ByteBuffer.wrap(json);
        CharBuffer chars = CharBuffer.allocate(Math.min(json.length + 1, VALIDATION_BUFFER_CHARS));
        CoderResult result;
        do {
            result = decoder.decode(bytes, chars.clear(), true);
        } while (result.isOverflow());
        if (result.isError()) {
            throw new StreamException.Invalid(
                    "the JSON is not valid UTF-8 at byte %d; send binary data in base64".formatted(bytes.position()));
        }
    }

    boolean isNull() {
        return parser.currentToken() == JsonToken.VALUE_NULL;
    }

    boolean isObject() {
        return parser.currentToken() == JsonToken.START_OBJECT;
    }

    boolean isNumber() {
        return parser.currentToken().isNumeric();
    }

    void requireObject(String what) {
        requireType(isObject(), what, "a JSON object");
    }

    void requireArray(String what) {
        requireType(parser.currentToken() == JsonToken.START_ARRAY, what, "an array");
    }

    /** Advances to the value of the next field and returns the field's name, or null at the end of the object. */
    @Nullable
    String nextField() throws IOException {
        String name = parser.nextFieldName();
        if (name != null) {
            parser.nextToken();
        }
        return name;
    }

    /** Advances to the next element; returns false at the end of the array. */
    boolean nextElement() throws IOException {
        return parser.nextToken() != JsonToken.END_ARRAY;
    }

    String string(String field) throws IOException {
        requireType(parser.currentToken() == JsonToken.VALUE_STRING, field, "a string");
        return requireUnicode(field, parser.getText());
    }

    /** Returns a string, or a number as it was written. */
    String stringOrNumber(String field) throws IOException {
        return isNumber() ? parser.getText() : string(field);
    }

    byte[] utf8(String field) throws IOException {
        return string(field).getBytes(StandardCharsets.UTF_8);
    }

    /** Decodes a string in base64; {@code textField} is the field that takes plain text instead. */
    byte[] base64(String field, String textField) throws IOException {
        requireType(parser.currentToken() == JsonToken.VALUE_STRING, field, "a string in base64");
        try {
            return Base64.getDecoder().decode(parser.getText());
        } catch (IllegalArgumentException malformed) {
            throw new StreamException.Invalid(
                    "%s is not valid base64; to send plain text, use the field %s".formatted(field, textField));
        }
    }

    /** Returns a non-negative integer, which may be written as a number or as a string. */
    long integer(String field) throws IOException {
        requireType(isNumber() || parser.currentToken() == JsonToken.VALUE_STRING, field, "an integer");
        return Integers.parse(field, parser.getText(), 0, Long.MAX_VALUE);
    }

    boolean bool(String field) {
        requireType(parser.currentToken().isBoolean(), field, "true or false");
        return parser.currentToken() == JsonToken.VALUE_TRUE;
    }

    /** Returns {@code text} unless it has a lone surrogate, which has no encoding in UTF-8. */
    static String requireUnicode(String field, String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                if (!Character.isSupplementaryCodePoint(text.codePointAt(i))) {
                    throw new StreamException.Invalid(
                            "%s contains a lone surrogate at index %d; send binary data in base64".formatted(field, i));
                }
                i++;
            }
        }
        return text;
    }

    static StreamException unknownField(String field, String known) {
        return new StreamException.Invalid("unknown field '%s'; expected %s".formatted(field, known));
    }

    static void require(boolean condition, String message) {
        if (!condition) {
            throw new StreamException.Invalid(message);
        }
    }

    private void requireType(boolean matches, String what, String expected) {
        if (!matches) {
            throw new StreamException.Invalid(
                    "%s must be %s, not %s".formatted(what, expected, RecordJson.describe(parser.currentToken())));
        }
    }
}
