package io.daybook.proxy.token;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Splits an ASN.1 DER sequence into its elements, which is enough to tell key formats from random bytes. */
final class Der {
    static final int INTEGER = 0x02;
    static final int OBJECT_IDENTIFIER = 0x06;
    static final int SEQUENCE = 0x30;

    /** An element of a sequence. Its content is in the parsed array, from index {@code start} to {@code end}. */
    record Element(int tag, int start, int end) {
        byte[] content(byte[] parsed) {
            return Arrays.copyOfRange(parsed, start, end);
        }
    }

    private Der() {}

    /** Returns the elements of the sequence that {@code bytes} start with, or none if it is not well-formed. */
    static List<Element> sequence(byte[] bytes) {
        Element outer = element(bytes, 0, bytes.length);
        if (outer == null || outer.tag() != SEQUENCE) {
            return List.of();
        }
        List<Element> elements = new ArrayList<>();
        for (int position = outer.start(); position < outer.end(); ) {
            Element next = element(bytes, position, outer.end());
            if (next == null) {
                return List.of();
            }
            elements.add(next);
            position = next.end();
        }
        return elements;
    }

    private static @Nullable Element element(byte[] bytes, int position, int limit) {
        if (position + 2 > limit) {
            return null;
        }
        int start = position + 2;
        int length = bytes[position + 1] & 0xff;
        if (length >= 0x80) {
            int lengthBytes = length - 0x80;
            if (lengthBytes < 1 || lengthBytes > 3 || start + lengthBytes > limit) {
                return null;
            }
            length = 0;
            for (int i = 0; i < lengthBytes; i++) {
                length = (length << 8) | (bytes[start++] & 0xff);
            }
        }
        return start + length <= limit ? new Element(bytes[position] & 0xff, start, start + length) : null;
    }
}
