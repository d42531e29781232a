package io.daybook.proxy.http;

import io.daybook.stream.StreamException;
import java.io.ByteArrayOutputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Percent-encoding of UTF-8 (RFC 3986). Unlike {@link java.net.URLDecoder}, decoding never replaces invalid bytes. */
final class PercentEncoding {
    private PercentEncoding() {}

    /** Encodes {@code text} for a path segment or a query value. */
    static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /**
     * Decodes a path segment or a query value.
     *
     * @throws StreamException.Invalid if an escape is malformed, or the bytes are not UTF-8
     */
    static String decode(String encoded) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(encoded.length());
        int i = 0;
        while (i < encoded.length()) {
            char c = encoded.charAt(i);
            if (c == '%' && isHex(encoded, i + 1) && isHex(encoded, i + 2)) {
                bytes.write(HexFormat.fromHexDigits(encoded, i + 1, i + 3));
                i += 3;
            } else if (c != '%' && c <= 0xFF) {
                // The server presents each byte that a client left unescaped as one character.
                bytes.write(c);
                i++;
            } else {
                throw malformed(encoded);
            }
        }
        String text = Utf8.decode(bytes.toByteArray());
        if (text == null) {
            throw malformed(encoded);
        }
        return text;
    }

    private static boolean isHex(String text, int index) {
        return index < text.length() && HexFormat.isHexDigit(text.charAt(index));
    }

    private static StreamException malformed(String encoded) {
        return new StreamException.Invalid(
                "'%s' in the URL is not percent-encoded UTF-8; write each byte that is not a letter or digit as %%XX"
                        .formatted(encoded));
    }
}
