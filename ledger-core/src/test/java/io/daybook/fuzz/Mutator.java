package io.daybook.fuzz;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Mutates inputs to imitate corrupt or malicious data. It flips bits, truncates, splices in parts of other samples,
 * sets lengths and counts to boundary values, and inserts numbers and tokens.
 */
final class Mutator {
    private static final int SIZE_MAX = 64 << 10;
    private static final long[] BOUNDARY_VALUES = {
        0,
        1,
        2,
        7,
        8,
        16,
        127,
        128,
        255,
        256,
        1024,
        4096,
        65_535,
        65_536,
        1 << 20,
        1 << 24,
        1 << 28,
        1 << 30,
        Integer.MAX_VALUE - 8,
        Integer.MAX_VALUE,
        1L << 31,
        0xFFFF_FFFFL,
        1L << 32,
        1L << 62,
        Long.MAX_VALUE,
        Long.MIN_VALUE,
        -1,
        -2,
        -102
    };
    private static final List<byte[]> TOKENS = List.of(
                    "\n",
                    "\t",
                    ":",
                    ",",
                    ";",
                    "=",
                    "/",
                    "\"",
                    "\\",
                    "{",
                    "}",
                    "[",
                    "]",
                    "<",
                    ">",
                    "'",
                    " ",
                    "#",
                    "-",
                    "@",
                    "*",
                    "&a ",
                    "*a",
                    "? ",
                    "| ",
                    "> ",
                    "\0",
                    "\u00e9",
                    "\u0663",
                    "\ufeff",
                    "\ud83d\ude00",
                    "0",
                    "-1",
                    "9999999999",
                    "99999999999999999999",
                    "9223372036854775807",
                    "-9223372036854775808",
                    "0x7fffffff",
                    "1e9",
                    "NaN",
                    "CLOSED",
                    "null",
                    "true",
                    "readonly",
                    "KiB",
                    "ms",
                    "!!int ",
                    "---\n",
                    "%")
            .stream()
            .map(word -> word.getBytes(StandardCharsets.UTF_8))
            .toList();

    private final SplittableRandom random;

    Mutator(long seed) {
        this.random = new SplittableRandom(seed);
    }

    int below(int bound) {
        return random.nextInt(bound);
    }

    /** Returns a random input from {@code pool} with one to eight mutations. */
    byte[] next(List<byte[]> pool) {
        byte[] input = pool.get(below(pool.size()));
        for (int changes = 1 << below(4); changes > 0; changes--) {
            input = change(input, pool);
        }
        return input.length <= SIZE_MAX ? input : Arrays.copyOf(input, SIZE_MAX);
    }

    private byte[] change(byte[] in, List<byte[]> pool) {
        if (in.length == 0) {
            return random(1 + below(32));
        }
        int at = below(in.length);
        int length = 1 + below(Math.min(in.length - at, below(8) == 0 ? Integer.MAX_VALUE : 16));
        return switch (below(14)) {
            case 0, 1 -> with(in, at, (byte) (in[at] ^ 1 << below(8)));
            case 2 -> with(in, at, (byte) random.nextInt());
            case 3 -> with(in, at, (byte) (in[at] + below(33) - 16));
            case 4 -> Arrays.copyOf(in, at);
            case 5 -> replaced(in, at, length, new byte[0]);
            case 6 -> replaced(in, at, 0, random(length));
            case 7 -> replaced(in, at, 0, Arrays.copyOfRange(in, at, at + length));
            case 8 -> spliced(in, at, pool.get(below(pool.size())));
            case 9, 10 -> withBoundaryValue(in, at);
            case 11 -> replaced(in, at, below(2) == 0 ? 0 : 1, varint(number(in)));
            case 12 -> replaced(in, at, below(2) == 0 ? 0 : length, TOKENS.get(below(TOKENS.size())));
            default -> replaced(in, at, below(2) == 0 ? 0 : length, repeated(in, at, length));
        };
    }

    private byte[] random(int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) random.nextInt();
        }
        return bytes;
    }

    /** Returns a boundary value or the length of the input, plus -1, 0 or 1. */
    private long number(byte[] in) {
        long number = below(4) == 0 ? in.length : BOUNDARY_VALUES[below(BOUNDARY_VALUES.length)];
        return number + below(3) - 1;
    }

    private byte[] withBoundaryValue(byte[] in, int at) {
        int width = 1 << below(4);
        byte[] out = in.clone();
        byte[] number = ByteBuffer.allocate(8).putLong(number(in)).array();
        for (int i = 0; i < width && at + i < out.length; i++) {
            out[at + i] = number[8 - width + i];
        }
        return out;
    }

    private static byte[] varint(long number) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        long rest = number;
        while ((rest & ~0x7FL) != 0) {
            out.write((int) (rest & 0x7F | 0x80));
            rest >>>= 7;
        }
        out.write((int) rest);
        return out.toByteArray();
    }

    private byte[] repeated(byte[] in, int at, int length) {
        int times = 1 << below(12);
        byte[] out = new byte[Math.min(length * times, SIZE_MAX)];
        for (int i = 0; i < out.length; i++) {
            out[i] = in[at + i % length];
        }
        return out;
    }

    private byte[] spliced(byte[] in, int at, byte[] other) {
        int from = below(other.length + 1);
        return replaced(in, at, below(2) == 0 ? in.length - at : 0, Arrays.copyOfRange(other, from, other.length));
    }

    private static byte[] with(byte[] in, int at, byte value) {
        byte[] out = in.clone();
        out[at] = value;
        return out;
    }

    private static byte[] replaced(byte[] in, int at, int length, byte[] by) {
        byte[] out = new byte[in.length - length + by.length];
        System.arraycopy(in, 0, out, 0, at);
        System.arraycopy(by, 0, out, at, by.length);
        System.arraycopy(in, at + length, out, at + by.length, in.length - at - length);
        return out;
    }
}
