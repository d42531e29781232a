package io.daybook.cli;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** How records stand on standard input and output. What one command prints, another takes in the same form. */
enum RecordForm {
    /** Each line is the value of a record, its bytes as they are. */
    TEXT,
    /** One record: its value is all there is to read; values are printed with nothing between them. */
    RAW,
    /** Each line is an object with {@code value}, and {@code key} and {@code headers} where there are any. */
    JSON,
    /** Each line is the value of a record in base64. */
    BASE64;

    private static final JsonFactory FACTORY = new JsonFactory();

    /** Reads records from {@code in}; null at the end. */
    interface Source {
        @Nullable
        LogRecord next() throws IOException;
    }

    /** @param valueBytesMax longest value that a record may have */
    Source source(InputStream in, LineReader lines, int valueBytesMax) {
        if (this == RAW) {
            boolean[] read = {false};
            return () -> {
                byte[] all = read[0] ? null : in.readNBytes(valueBytesMax + 1);
                read[0] = true;
                if (all != null && all.length > valueBytesMax) {
                    throw new CommandFailure(
                            ExitCode.REFUSED,
                            "the input is longer than %d bytes, the most one record may have".formatted(valueBytesMax));
                }
                return all == null ? null : LogRecord.of(all);
            };
        }
        long[] count = {0};
        return () -> {
            byte[] line = lines.next();
            count[0]++;
            return line == null ? null : this == TEXT ? LogRecord.of(line) : parse(line, count[0]);
        };
    }

    /** Longest line that can hold a value of {@code valueBytesMax}. */
    int lineBytesMax(int valueBytesMax) {
        return this == TEXT ? valueBytesMax : 2 * valueBytesMax + (1 << 16);
    }

    private LogRecord parse(byte[] line, long number) {
        try {
            return this == BASE64
                    ? LogRecord.of(decode(new String(line, StandardCharsets.UTF_8)
                            .replace("\uFEFF", "")
                            .strip()))
                    : object(line);
        } catch (IOException | IllegalArgumentException malformed) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "line %d is not %s"
                            .formatted(
                                    number,
                                    this == BASE64 ? "base64" : "a record in JSON, such as {\"value\": \"hello\"}"),
                    malformed);
        }
    }

    private static byte[] decode(String text) {
        return Base64.getDecoder().decode(text);
    }

    // ---- JSON

    private static LogRecord object(byte[] line) throws IOException {
        byte[] key = null;
        byte[] value = null;
        boolean hasValue = false;
        List<RecordHeader> headers = new ArrayList<>();
        try (JsonParser json = FACTORY.createParser(line)) {
            require(json.nextToken() == JsonToken.START_OBJECT);
            while (json.nextToken() != JsonToken.END_OBJECT) {
                String field = json.currentName();
                json.nextToken();
                switch (field) {
                    case "key", "keyBase64" -> key = bytes(json, field);
                    case "value", "valueBase64" -> {
                        value = bytes(json, field);
                        hasValue = true;
                    }
                    case "headers" -> {
                        require(json.currentToken() == JsonToken.START_ARRAY);
                        while (json.nextToken() != JsonToken.END_ARRAY) {
                            headers.add(header(json));
                        }
                    }
                    case "offset", "timestamp", "txid" ->
                        require(json.currentToken().isNumeric());
                    default -> throw new IllegalArgumentException("a record has no field " + field);
                }
            }
            require(hasValue && json.nextToken() == null);
        }
        return LogRecord.read(key, headers, value);
    }

    private static RecordHeader header(JsonParser json) throws IOException {
        require(json.currentToken() == JsonToken.START_OBJECT);
        byte[] name = null;
        byte[] value = null;
        while (json.nextToken() != JsonToken.END_OBJECT) {
            String field = json.currentName();
            json.nextToken();
            switch (field) {
                case "name", "nameBase64" -> name = bytes(json, field);
                case "value", "valueBase64" -> value = bytes(json, field);
                default -> throw new IllegalArgumentException("a header has no field " + field);
            }
        }
        if (name == null || value == null) {
            throw new IllegalArgumentException("a header has a name and a value");
        }
        return new RecordHeader(name, value);
    }

    private static byte @Nullable [] bytes(JsonParser json, String field) throws IOException {
        if (json.currentToken() == JsonToken.VALUE_NULL) {
            return null;
        }
        require(json.currentToken() == JsonToken.VALUE_STRING);
        String text = json.getText();
        return field.endsWith("Base64") ? decode(text) : text.getBytes(StandardCharsets.UTF_8);
    }

    private static void require(boolean ok) {
        if (!ok) {
            throw new IllegalArgumentException("this is not the JSON of a record");
        }
    }

    // ---- output

    void print(Results out, ReadRecord record) {
        switch (this) {
            case TEXT -> out.line(record.value());
            case RAW -> out.bytes(record.value());
            case BASE64 -> out.line(Base64.getEncoder().encodeToString(record.value()));
            case JSON -> out.line(JsonOutput.line(row(record)));
        }
    }

    private static Map<String, Object> row(ReadRecord record) {
        Map<String, Object> row = new LinkedHashMap<>();
        row.put("offset", record.offset());
        row.put("timestamp", record.timestamp());
        if (record.txid() != record.timestamp()) {
            row.put("txid", record.txid());
        }
        byte[] key = record.content().key();
        if (key != null) {
            Results.putBytes(row, "key", key);
        }
        if (!record.content().headers().isEmpty()) {
            List<Object> headers = new ArrayList<>();
            for (RecordHeader header : record.content().headers()) {
                Map<String, Object> one = new LinkedHashMap<>();
                Results.putBytes(one, "name", header.name());
                Results.putBytes(one, "value", header.value());
                headers.add(one);
            }
            row.put("headers", headers);
        }
        if (record.content().value() == null) {
            row.put("value", null);
        } else {
            Results.putBytes(row, "value", record.value());
        }
        return row;
    }
}
