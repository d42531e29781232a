package io.daybook.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;

/**
 * Serializes the results of commands with Jackson.
 *
 * <p>A result is a record. Its components become JSON fields in the order of their declaration, and null components are
 * omitted. Scripts depend on the field names, so do not rename the components.
 *
 * <p>The first use of this class loads jackson-databind, which is slow. Use it only when JSON output was requested.
 */
public final class JsonOutput {
    private static final ObjectMapper MAPPER = new ObjectMapper()
            .setDefaultPropertyInclusion(JsonInclude.Value.construct(Include.NON_NULL, Include.ALWAYS));

    private JsonOutput() {}

    /**
     * Returns one line of JSON in UTF-8, without a line feed.
     *
     * @param result a record, or a map if the field names are not known in advance
     */
    public static byte[] toBytes(Object result) {
        try {
            return MAPPER.writeValueAsBytes(result);
        } catch (JsonProcessingException bug) {
            throw new IllegalStateException(
                    "cannot serialize a " + result.getClass().getName(), bug);
        }
    }

    /** Prints a record or a map as one line of JSON on standard output. */
    public static void print(Object result) {
        System.out.println(new String(toBytes(result), UTF_8));
    }
}
