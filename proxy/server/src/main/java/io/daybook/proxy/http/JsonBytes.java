package io.daybook.proxy.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/** Writes JSON in UTF-8, without line breaks inside a value. */
final class JsonBytes {
    /** The suffix of the field that repeats a large integer as a string. */
    static final String EXACT_SUFFIX = "String";

    private static final JsonFactory FACTORY = new JsonFactory();
    private static final long JAVASCRIPT_SAFE_MAX = (1L << 53) - 1;

    /** Writes one value. */
    interface ValueWriter {
        void write(JsonGenerator out) throws IOException;
    }

    private JsonBytes() {}

    /** Returns the JSON that {@code writer} produces. */
    static byte[] toBytes(ValueWriter writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        writeTo(bytes, writer);
        return bytes.toByteArray();
    }

    /** Appends the JSON that {@code writer} produces to a stream in memory. */
    static void writeTo(OutputStream bytes, ValueWriter writer) {
        try (JsonGenerator out = FACTORY.createGenerator(bytes)) {
            out.setRootValueSeparator(null);
            writer.write(out);
        } catch (IOException impossible) {
            throw new UncheckedIOException("writing to memory failed", impossible);
        }
    }

    /**
     * Returns the JSON that {@code writer} produces, followed by a line feed so that it displays well in a terminal.
     */
    static byte[] toLine(ValueWriter writer) {
        return toBytes(out -> {
            writer.write(out);
            out.writeRaw('\n');
        });
    }

    /** Writes a 64-bit field. A value that JavaScript would round is repeated as a string in {@code NAMEString}. */
    static void writeLong(JsonGenerator out, String name, long value) throws IOException {
        out.writeNumberField(name, value);
        if (value > JAVASCRIPT_SAFE_MAX) {
            out.writeStringField(name + EXACT_SUFFIX, Long.toString(value));
        }
    }

    /** Writes a field as {@link #writeLong} does, after other fields of an object that {@code out} has not started. */
    static void appendLong(JsonGenerator out, String name, long value) throws IOException {
        out.writeRaw(",\"" + name + "\":" + value);
        if (value > JAVASCRIPT_SAFE_MAX) {
            out.writeRaw(",\"" + name + EXACT_SUFFIX + "\":\"" + value + '"');
        }
    }
}
