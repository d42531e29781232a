package io.daybook.proxy.http;

import io.daybook.stream.StreamException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Parses an integer that {@link JsonBytes#writeLong} wrote and a client has sent back. A JavaScript client may have
 * rounded the field {@code NAME}, so {@code NAMEString} takes precedence if both are present.
 */
final class ExactInteger {
    private final String name;
    private @Nullable String written;
    private long exact = -1;

    ExactInteger(String name) {
        this.name = name;
    }

    /** Reads the value of {@code field}, which is {@code NAME} or {@code NAMEString}. */
    void read(JsonInput in, String field) throws IOException {
        if (field.equals(name)) {
            written = in.stringOrNumber(field);
        } else {
            exact = in.integer(field);
        }
    }

    boolean isPresent() {
        return written != null || exact >= 0;
    }

    /**
     * Returns the integer, which must be {@linkplain #isPresent present}.
     *
     * @throws StreamException.Invalid if it is malformed, or if the two fields differ by more than rounding
     */
    long value() {
        if (exact < 0) {
            return Integers.parse(name, String.valueOf(written), 0, Long.MAX_VALUE);
        }
        if (written != null && !roundsLikeExact(written)) {
            throw new StreamException.Invalid("the fields %s and %s%s differ; send only one of them"
                    .formatted(name, name, JsonBytes.EXACT_SUFFIX));
        }
        return exact;
    }

    private boolean roundsLikeExact(String number) {
        try {
            return Double.parseDouble(number) == (double) exact;
        } catch (NumberFormatException malformed) {
            return false;
        }
    }
}
