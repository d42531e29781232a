package io.daybook.stream;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A header of a record: a name and a value, both arbitrary bytes. A record may have several headers with the same name.
 * The arrays are not copied, and must not be modified.
 *
 * @param name the name, which may be empty
 * @param value the value, which may be empty; an empty array if the value is null
 * @param hasValue false if the value is null, which only streams with {@link StreamConfig#eventTimes} accept
 */
public record RecordHeader(byte[] name, byte[] value, boolean hasValue) {
    private static final byte[] NO_BYTES = new byte[0];

    public RecordHeader {
        Objects.requireNonNull(name, "the name of a header must not be null");
        Objects.requireNonNull(value, "the value of a header must not be null; use RecordHeader.withoutValue");
        if (!hasValue && value.length > 0) {
            throw new IllegalArgumentException("a header without a value cannot have " + value.length + " value bytes");
        }
    }

    /**
     * Creates a header with a value.
     *
     * @param name the name, which may be empty
     * @param value the value, which may be empty
     */
    public RecordHeader(byte[] name, byte[] value) {
        this(name, value, true);
    }

    /**
     * Creates a header whose value is null, which differs from an empty value. Only streams with
     * {@link StreamConfig#eventTimes} accept such a header.
     *
     * @param name the name, which may be empty
     * @return the header
     */
    public static RecordHeader withoutValue(byte[] name) {
        return new RecordHeader(name, NO_BYTES, false);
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

    /** Returns the value, or null if the header has none. */
    public byte @Nullable [] nullableValue() {
        return hasValue ? value : null;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof RecordHeader h
                && Arrays.equals(name, h.name)
                && Arrays.equals(value, h.value)
                && hasValue == h.hasValue;
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(name) + Arrays.hashCode(value);
    }

    @Override
    public String toString() {
        String text = new String(name, StandardCharsets.UTF_8);
        return hasValue ? text + "=" + new String(value, StandardCharsets.UTF_8) : text;
    }
}
