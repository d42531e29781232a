package io.daybook.base.config;

import java.util.List;

/**
 * An amount of data in bytes. Its text form has a binary unit, as in {@code 512KiB} or {@code 5MiB}.
 *
 * @param bytes the number of bytes, which must not be negative
 */
public record DataSize(long bytes) implements Comparable<DataSize> {
    private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");
    private static final List<Long> FACTORS = List.of(1L, 1L << 10, 1L << 20, 1L << 30, 1L << 40);

    public DataSize {
        if (bytes < 0) {
            throw new IllegalArgumentException("a size is 0 or more bytes, not " + bytes);
        }
    }

    /** Returns a size of {@code n} bytes. */
    public static DataSize bytes(long n) {
        return new DataSize(n);
    }

    /** Returns a size of {@code n} KiB (1,024 bytes each). */
    public static DataSize kibibytes(long n) {
        return new DataSize(Math.multiplyExact(n, 1L << 10));
    }

    /** Returns a size of {@code n} MiB (1,024 KiB each). */
    public static DataSize mebibytes(long n) {
        return new DataSize(Math.multiplyExact(n, 1L << 20));
    }

    /** Returns a size of {@code n} GiB (1,024 MiB each). */
    public static DataSize gibibytes(long n) {
        return new DataSize(Math.multiplyExact(n, 1L << 30));
    }

    /**
     * Parses a size such as {@code 512KiB}.
     *
     * @param text an integer followed by B, KiB, MiB, GiB or TiB
     * @throws IllegalArgumentException if the text is not a valid size; the message describes the expected form
     */
    public static DataSize parse(String text) {
        if (text.strip().equals("0")) {
            return new DataSize(0);
        }
        Quantity quantity = Quantity.parse(text, "a size", "512KiB, 5MiB or 1GiB");
        long factor = Quantity.factor(quantity.unit(), UNITS, FACTORS);
        if (factor == 0) {
            throw new IllegalArgumentException("'%s' is not a size: the unit is one of B, KiB, MiB, GiB, TiB%s"
                    .formatted(text, binaryHint(quantity.unit())));
        }
        return new DataSize(quantity.times(factor, text));
    }

    /**
     * Returns the number of bytes as an int.
     *
     * @throws ArithmeticException if the size is 2 GiB or more
     */
    public int intBytes() {
        return Math.toIntExact(bytes);
    }

    private static String binaryHint(String unit) {
        for (String known : UNITS) {
            String letter = known.substring(0, 1);
            if (unit.equalsIgnoreCase(known) || unit.equalsIgnoreCase(letter) || unit.equalsIgnoreCase(letter + "B")) {
                return "; did you mean " + known + "?";
            }
        }
        return "";
    }

    @Override
    public int compareTo(DataSize other) {
        return Long.compare(bytes, other.bytes);
    }

    /**
     * Formats the size in the largest unit up to GiB that divides it evenly, such as {@code 512KiB} or {@code 1000B}.
     */
    @Override
    public String toString() {
        if (bytes != 0 && bytes % (1L << 30) == 0) {
            return (bytes >> 30) + "GiB";
        }
        if (bytes != 0 && bytes % (1L << 20) == 0) {
            return (bytes >> 20) + "MiB";
        }
        if (bytes != 0 && bytes % (1L << 10) == 0) {
            return (bytes >> 10) + "KiB";
        }
        return bytes + "B";
    }
}
