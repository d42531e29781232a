package io.daybook.stream;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;

/**
 * A header of a record: a name and a value, both arbitrary bytes. A record may have several headers with the same name.
 * The arrays are not copied, and must not be modified.
 *
 * @param name the name, which may be empty
 * @param value the value, which may be empty
 */
public record RecordHeader(byte[] name, byte[] value) {

    public RecordHeader {
        Objects.requireNonNull(name, "the name of a header must not be null");
        Objects.requireNonNull(value, "the value of a header must not be null");
    }

    /**
     * Creates a header from text.
     *
     * @param name the name, which is encoded as UTF-8
     * @param value the value, which is encoded as UTF-8
     * @return the header
     */
    public static RecordHeader of(String name, String value) {
        return new RecordHeader(name.getBytes(StandardCharsets.UTF_8), value.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof RecordHeader h && Arrays.equals(name, h.name) && Arrays.equals(value, h.value);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(name) + Arrays.hashCode(value);
    }

    @Override
    public String toString() {
        return new String(name, StandardCharsets.UTF_8) + "=" + new String(value, StandardCharsets.UTF_8);
    }
}
