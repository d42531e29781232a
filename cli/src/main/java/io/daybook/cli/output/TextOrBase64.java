package io.daybook.cli.output;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * A byte string in the form that JSON output uses: text if the bytes are valid UTF-8, and base64 otherwise. A result
 * has a pair of fields for it, such as {@code value} and {@code valueBase64}, of which at most one is set.
 */
public record TextOrBase64(@Nullable String text, @Nullable String base64) {
    /** Encodes {@code bytes}. If they are null, so are both components. */
    public static TextOrBase64 of(byte @Nullable [] bytes) {
        if (bytes == null) {
            return new TextOrBase64(null, null);
        }
        try {
            return new TextOrBase64(
                    StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(bytes))
                            .toString(),
                    null);
        } catch (CharacterCodingException notText) {
            return new TextOrBase64(null, Base64.getEncoder().encodeToString(bytes));
        }
    }
}
