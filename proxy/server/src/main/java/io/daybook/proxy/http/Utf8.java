package io.daybook.proxy.http;

import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Strict handling of UTF-8: invalid bytes are reported, never replaced. */
final class Utf8 {
    private Utf8() {}

    /** Returns the text that {@code bytes} encode, or null if they are not valid UTF-8. */
    static @Nullable String decode(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException invalid) {
            return null;
        }
    }

    /** Returns whether {@code bytes} are valid UTF-8, without decoding them. */
    static boolean isValid(byte[] bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes).isValidUtf8();
    }

    /** Returns whether valid UTF-8 has a character outside the Basic Multilingual Plane. */
    static boolean hasFourByteCharacter(byte[] bytes) {
        for (byte b : bytes) {
            if ((b & 0xF0) == 0xF0) {
                return true;
            }
        }
        return false;
    }

    /** Returns the length of the byte order mark at the start of {@code bytes}, or 0 if there is none. */
    static int bomLength(byte[] bytes) {
        return bytes.length >= 3 && bytes[0] == (byte) 0xEF && bytes[1] == (byte) 0xBB && bytes[2] == (byte) 0xBF
                ? 3
                : 0;
    }
}
