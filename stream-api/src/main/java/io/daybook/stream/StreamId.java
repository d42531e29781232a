package io.daybook.stream;

/**
 * The permanent id of a stream. It is chosen at random when the stream is created, is not changed by a rename, and is
 * never reused. Its text form is 16 hexadecimal digits.
 *
 * @param value any number except 0
 */
public record StreamId(long value) implements Comparable<StreamId> {

    public StreamId {
        if (value == 0) {
            throw new IllegalArgumentException("a stream id must not be 0");
        }
    }

    /**
     * Parses a stream id.
     *
     * @param hex 16 hexadecimal digits, as {@link #toString} returns them
     * @return the id
     * @throws IllegalArgumentException if {@code hex} is not a stream id
     */
    public static StreamId parse(String hex) {
        if (hex.length() != 16) {
            throw new IllegalArgumentException("'" + hex + "' is not a stream id: 16 hexadecimal digits are needed");
        }
        try {
            return new StreamId(Long.parseUnsignedLong(hex, 16));
        } catch (NumberFormatException notHex) {
            throw new IllegalArgumentException(
                    "'" + hex + "' is not a stream id: 16 hexadecimal digits are needed", notHex);
        }
    }

    @Override
    public int compareTo(StreamId other) {
        return Long.compareUnsigned(value, other.value);
    }

    @Override
    public String toString() {
        String digits = Long.toHexString(value);
        return "0".repeat(16 - digits.length()) + digits;
    }
}
