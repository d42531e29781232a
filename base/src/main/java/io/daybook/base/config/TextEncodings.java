package io.daybook.base.config;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Decodes the small text files that operators edit: settings, rules, credentials, tokens and keys. Windows editors put
 * a byte-order mark before UTF-8, and a redirection in PowerShell writes UTF-16.
 */
public final class TextEncodings {
    private TextEncodings() {}

    /**
     * Reads a text file, without its byte-order mark.
     *
     * @param file a file in UTF-8, UTF-16 or UTF-32
     * @throws IOException if the file is unreadable or has another encoding; the message does not quote its content
     */
    public static String read(Path file) throws IOException {
        try {
            return decode(Files.readAllBytes(file));
        } catch (CharacterCodingException notUnicode) {
            throw new FileSystemException(file.toString(), null, "it is not UTF-8 text; save it as UTF-8");
        }
    }

    /**
     * Converts text to UTF-8 without a byte-order mark. Returns other content, such as a key in DER, unchanged.
     *
     * @param bytes the content of a file
     */
    public static byte[] toUtf8(byte[] bytes) {
        try {
            return decode(bytes).getBytes(StandardCharsets.UTF_8);
        } catch (CharacterCodingException binary) {
            return bytes;
        }
    }

    private static String decode(byte[] bytes) throws CharacterCodingException {
        String text = detect(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        return text.startsWith("\ufeff") ? text.substring(1) : text;
    }

    /**
     * Detects the encoding from the byte-order mark. If there is no mark, the first character is assumed to be ASCII,
     * and the zero bytes around it identify UTF-16 and UTF-32.
     *
     * @param bytes the content of a file
     */
    public static Charset detect(byte[] bytes) {
        int first = 0;
        for (int i = 0; i < 4; i++) {
            first = first << 8 | (i < bytes.length ? bytes[i] & 0xFF : 0xFF);
        }
        if (first == 0x0000FEFF || first >>> 8 == 0) {
            return Charset.forName("UTF-32BE");
        }
        if (first == 0xFFFE0000 || (first & 0x00FFFFFF) == 0) {
            return Charset.forName("UTF-32LE");
        }
        if (first >>> 16 == 0xFEFF || (first & 0xFF00FF00) == 0) {
            return StandardCharsets.UTF_16BE;
        }
        if (first >>> 16 == 0xFFFE || (first & 0x00FF00FF) == 0) {
            return StandardCharsets.UTF_16LE;
        }
        return StandardCharsets.UTF_8;
    }
}
