package io.daybook.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;

/**
 * Converts the records of the admin API to and from JSON.
 *
 * <p>Fields are written in the order of the record's components. A null component is omitted, but a null value in a map
 * is written. Reading tolerates other versions: unknown fields are ignored, and missing fields become empty or zero.
 */
public final class AdminJson {
    private static final int NESTING_DEPTH_MAX = 32;

    private static final ObjectMapper MAPPER = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(NESTING_DEPTH_MAX)
                            .build())
                    .build())
            .defaultPropertyInclusion(JsonInclude.Value.construct(Include.NON_NULL, Include.ALWAYS))
            .defaultSetterInfo(JsonSetter.Value.construct(Nulls.AS_EMPTY, Nulls.SKIP))
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    private AdminJson() {}

    /** Returns a response with status 200 and {@code body} as indented JSON. */
    public static HttpResponse response(Object body) {
        return response(HttpStatus.OK, body);
    }

    /** Returns a response with the given status and {@code body} as indented JSON. */
    public static HttpResponse response(HttpStatus status, Object body) {
        return HttpResponse.of(status, MediaType.JSON, HttpData.wrap(indented(body)));
    }

    /** Returns indented JSON in UTF-8. It ends with a line feed, so that it prints well in a terminal. */
    static byte[] indented(Object value) {
        byte[] json = write(MAPPER.writerWithDefaultPrettyPrinter(), value);
        byte[] terminated = Arrays.copyOf(json, json.length + 1);
        terminated[json.length] = '\n';
        return terminated;
    }

    /** Returns JSON in UTF-8 on a single line, without a line feed, as server-sent events need it. */
    public static byte[] compact(Object value) {
        return write(MAPPER.writer(), value);
    }

    /** Parses JSON. Throws an {@link IOException} if it is malformed, nested too deeply, or not of the given type. */
    public static <T> T parse(byte[] json, Class<T> type) throws IOException {
        T value = MAPPER.readValue(json, type);
        if (value == null) {
            throw new IOException("expected a JSON object, but found null");
        }
        return value;
    }

    private static byte[] write(ObjectWriter writer, Object value) {
        try {
            return writer.writeValueAsBytes(value);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }
}
