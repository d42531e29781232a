package io.daybook.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.admin.JsonAnswer;

/** Writes values as one line of JSON. */
public final class JsonOutput {

    private JsonOutput() {}

    /** One line for {@code value}: maps, collections, numbers, booleans, null; all else as text. */
    public static String line(Object value) {
        return new String(JsonAnswer.line(value), UTF_8);
    }
}
