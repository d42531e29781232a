package io.daybook.proxy.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records and requests as JSON. Numbers may arrive as text, and leave as numbers. */
final class Json {
    private static final JsonFactory FACTORY = new JsonFactory();

    /** What an append asks for. */
    record Append(List<LogRecord> records, AppendOptions options) {}

    /** Writes one value. */
    interface Writing {
        void write(JsonGenerator out) throws IOException;
    }

    private Json() {}

    /** An answer of one value and a line feed, for the sake of terminals. */
    static HttpResponse answer(HttpStatus status, MediaType type, Writing writing) {
        byte[] value = of(writing);
        byte[] line = Arrays.copyOf(value, value.length + 1);
        line[value.length] = '\n';
        return HttpResponse.of(status, type, HttpData.wrap(line));
    }

    /** The UTF-8 of what {@code writing} writes. */
    static byte[] of(Writing writing) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator out = FACTORY.createGenerator(bytes)) {
            writing.write(out);
        } catch (IOException impossible) { // memory does not fail
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }

    // ---- to clients

    static void write(JsonGenerator out, StreamInfo info) throws IOException {
        out.writeStartObject();
        out.writeStringField("name", info.name());
        out.writeStringField("id", info.id().toString());
        out.writeNumberField("head", info.head());
        out.writeNumberField("tail", info.tail());
        out.writeBooleanField("sealed", info.sealed());
        out.writeNumberField("created", info.createdMillis());
        out.writeNumberField("segments", info.segments().size());
        out.writeArrayFieldStart("ledgers");
        for (StreamInfo.Segment segment : info.segments()) {
            write(out, segment);
        }
        out.writeEndArray();
        StreamOwner owner = info.owner();
        if (owner != null) {
            out.writeStringField("owner", owner.address());
        }
        out.writeEndObject();
    }

    /** The offsets {@code from} (included) to {@code to} (excluded), where they are known. */
    private static void write(JsonGenerator out, StreamInfo.Segment segment) throws IOException {
        out.writeStartObject();
        out.writeNumberField("ledger", segment.ledger());
        out.writeStringField("state", segment.state());
        if (segment.startOffset() >= 0) {
            out.writeNumberField("from", segment.startOffset());
        }
        if (segment.endOffset() >= 0) {
            out.writeNumberField("to", segment.endOffset());
            out.writeNumberField("bytes", segment.bytes());
        }
        out.writeEndObject();
    }

    /** {@code value} in base64, and as {@code text} where it is some. */
    static void write(JsonGenerator out, ReadRecord record) throws IOException {
        out.writeStartObject();
        out.writeNumberField("offset", record.offset());
        out.writeNumberField("timestamp", record.timestamp());
        if (record.txid() != record.timestamp()) {
            out.writeNumberField("txid", record.txid());
        }
        byte[] key = record.content().key();
        if (key != null) {
            writeText(out, "key", key);
        }
        if (!record.content().headers().isEmpty()) {
            out.writeArrayFieldStart("headers");
            for (RecordHeader header : record.content().headers()) {
                out.writeStartObject();
                writeText(out, "name", header.name());
                writeText(out, "value", header.value());
                out.writeEndObject();
            }
            out.writeEndArray();
        }
        byte[] value = record.content().value();
        if (value == null) {
            out.writeNullField("value");
        } else {
            String text = text(value);
            if (text != null) {
                out.writeStringField("text", text);
            }
            out.writeStringField("value", Base64.getEncoder().encodeToString(value));
        }
        out.writeEndObject();
    }

    /** As text or, if it is none, in base64 under another name. */
    private static void writeText(JsonGenerator out, String name, byte[] bytes) throws IOException {
        String text = text(bytes);
        if (text == null) {
            out.writeStringField(name + "Base64", Base64.getEncoder().encodeToString(bytes));
        } else {
            out.writeStringField(name, text);
        }
    }

    private static @Nullable String text(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException noText) {
            return null;
        }
    }

    // ---- from clients

    /** Reads {@code {"before":OFFSET}}; fails with Invalid. */
    static long before(byte[] body) {
        long[] before = {-1};
        read(body, (field, json) -> {
            if (!field.equals("before")) {
                throw unknown(field, "before");
            }
            before[0] = number(json, field);
        });
        if (before[0] < 0) {
            throw new StreamException.Invalid("say before which offset, as {\"before\":1000}");
        }
        return before[0];
    }

    private interface Field {
        void read(String name, JsonParser json) throws IOException;
    }

    /** Reads the one object that {@code body} is, field by field; fails with Invalid. */
    private static void read(byte[] body, Field each) {
        try (JsonParser json = FACTORY.createParser(body)) {
            require(json.nextToken() == JsonToken.START_OBJECT, "the body is one JSON object");
            while (json.nextToken() != JsonToken.END_OBJECT) {
                String field = json.currentName();
                json.nextToken();
                each.read(field, json);
            }
            require(json.nextToken() == null, "nothing follows the object");
        } catch (JsonProcessingException malformed) {
            // its own message quotes the body, which may be a record
            throw new StreamException.Invalid("the body is not JSON from line %d, column %d on"
                    .formatted(
                            malformed.getLocation().getLineNr(),
                            malformed.getLocation().getColumnNr()));
        } catch (IOException | IllegalArgumentException refused) {
            throw new StreamException.Invalid(String.valueOf(refused.getMessage()));
        }
    }

    /** Reads {@code {"records":[…],"expectedOffset":…,"fence":…,"producer":{"id":…,"epoch":…,"sequence":…}}}; fails with Invalid. */
    static Append append(byte[] body) {
        List<LogRecord> records = new ArrayList<>();
        AppendOptions[] options = {AppendOptions.DEFAULT};
        read(body, (field, json) -> {
            switch (field) {
                case "records" -> {
                    require(json.currentToken() == JsonToken.START_ARRAY, "records is a list");
                    while (json.nextToken() != JsonToken.END_ARRAY) {
                        records.add(record(json));
                    }
                }
                case "expectedOffset" -> options[0] = options[0].withExpectedOffset(number(json, field));
                case "fence" -> options[0] = options[0].withFence(number(json, field));
                case "producer" -> options[0] = options[0].withProducer(producer(json));
                default -> throw unknown(field, "records, expectedOffset, fence and producer");
            }
        });
        return new Append(records, options[0]);
    }

    private static LogRecord record(JsonParser json) throws IOException {
        require(json.currentToken() == JsonToken.START_OBJECT, "a record is an object, such as {\"text\":\"hello\"}");
        byte[] key = null;
        byte[] value = null;
        boolean hasValue = false;
        long txid = LogRecord.NO_TXID;
        List<RecordHeader> headers = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_OBJECT) {
            String field = json.currentName();
            json.nextToken();
            switch (field) {
                case "value", "text" -> {
                    require(!hasValue, "a record has a value or a text, not both");
                    hasValue = true;
                    value = json.currentToken() == JsonToken.VALUE_NULL
                            ? null
                            : bytes(json, field, field.equals("value"));
                }
                case "key" -> key = bytes(json, field, false);
                case "keyBase64" -> key = bytes(json, field, true);
                case "txid" -> txid = number(json, field);
                case "headers" -> headers(json, headers);
                default -> throw unknown(field, "value or text, key, headers and txid");
            }
        }
        require(hasValue, "a record has a value, in base64, or a text");
        LogRecord record = LogRecord.read(key, headers, value);
        return txid == LogRecord.NO_TXID ? record : record.withTxid(txid);
    }

    /** {@code {"name":"value"}}, or a list of them as they are read. */
    private static void headers(JsonParser json, List<RecordHeader> headers) throws IOException {
        if (json.currentToken() == JsonToken.START_OBJECT) {
            while (json.nextToken() != JsonToken.END_OBJECT) {
                String name = json.currentName();
                json.nextToken();
                headers.add(new RecordHeader(name.getBytes(StandardCharsets.UTF_8), bytes(json, "a header", false)));
            }
            return;
        }
        require(json.currentToken() == JsonToken.START_ARRAY, "headers are an object of names and values");
        while (json.nextToken() != JsonToken.END_ARRAY) {
            require(json.currentToken() == JsonToken.START_OBJECT, "a header is an object");
            byte[] name = new byte[0];
            byte[] value = new byte[0];
            while (json.nextToken() != JsonToken.END_OBJECT) {
                String field = json.currentName();
                json.nextToken();
                switch (field) {
                    case "name", "nameBase64" -> name = bytes(json, field, field.endsWith("Base64"));
                    case "value", "valueBase64" -> value = bytes(json, field, field.endsWith("Base64"));
                    default -> throw unknown(field, "name and value");
                }
            }
            headers.add(new RecordHeader(name, value));
        }
    }

    private static ProducerSequence producer(JsonParser json) throws IOException {
        require(json.currentToken() == JsonToken.START_OBJECT, "producer is an object with id, epoch and sequence");
        String id = "";
        long epoch = 0;
        long sequence = -1;
        while (json.nextToken() != JsonToken.END_OBJECT) {
            String field = json.currentName();
            json.nextToken();
            switch (field) {
                case "id" -> id = json.getText();
                case "epoch" -> epoch = number(json, field);
                case "sequence" -> sequence = number(json, field);
                default -> throw unknown(field, "id, epoch and sequence");
            }
        }
        require(!id.isEmpty() && sequence >= 0, "a producer has an id and a sequence that counts from 0");
        require(epoch <= Integer.MAX_VALUE, "the epoch of a producer is at most " + Integer.MAX_VALUE);
        return new ProducerSequence(ProducerSequence.idOf(id), (int) epoch, sequence);
    }

    private static byte[] bytes(JsonParser json, String field, boolean base64) throws IOException {
        require(json.currentToken() == JsonToken.VALUE_STRING, field + " is text");
        String text = json.getText();
        if (!base64) {
            return text.getBytes(StandardCharsets.UTF_8);
        }
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    field + " is not base64; send plain text as " + (field.equals("value") ? "text" : "key"),
                    malformed);
        }
    }

    private static long number(JsonParser json, String field) throws IOException {
        String word = json.currentToken().isScalarValue() ? json.getText() : "";
        try {
            long number = Long.parseLong(word);
            if (number >= 0) {
                return number;
            }
        } catch (NumberFormatException malformed) {
            // reported below
        }
        throw new IllegalArgumentException(field + " is a whole number from 0 on, not '" + word + "'");
    }

    private static IllegalArgumentException unknown(String field, String known) {
        return new IllegalArgumentException("there is no field '%s' here, only %s".formatted(field, known));
    }

    private static void require(boolean holds, String rule) {
        if (!holds) {
            throw new IllegalArgumentException(rule);
        }
    }
}
