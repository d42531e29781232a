package io.daybook.proxy.http;

import io.daybook.stream.StreamException;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * What a path is about: {@code /v1/streams}, {@code /v1/streams/NAME}, {@code /v1/streams/NAME/records} or {@code /v1/streams/NAME:VERB}.
 *
 * @param stream name of the stream, or null for all of them
 * @param part {@code records}, a verb with its colon, or an empty word
 */
record Target(@Nullable String stream, String part) {
    private static final String ROOT = "/v1/streams";

    /** Reads the path of a request, as it was sent; null if it is about nothing. Fails with Invalid where percent signs make no sense. */
    static @Nullable Target parse(String path) {
        int end = path.indexOf('?');
        String whole = end < 0 ? path : path.substring(0, end);
        if (!whole.startsWith(ROOT)) {
            return null;
        }
        String rest = whole.substring(ROOT.length());
        if (rest.isEmpty() || rest.equals("/")) {
            return new Target(null, "");
        }
        String[] steps = rest.split("/", -1);
        if (!steps[0].isEmpty() || steps.length > 3 || steps[1].isEmpty()) {
            return null;
        }
        if (steps.length == 3) {
            return steps[2].equals("records") ? new Target(decode(steps[1]), "records") : null;
        }
        int colon = steps[1].lastIndexOf(':');
        return colon < 0
                ? new Target(decode(steps[1]), "")
                : new Target(decode(steps[1].substring(0, colon)), steps[1].substring(colon));
    }

    private static String decode(String step) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            for (int i = 0; i < step.length(); i++) {
                char c = step.charAt(i);
                if (c == '%') {
                    bytes.write(Integer.parseInt(step, i + 1, i + 3, 16));
                    i += 2;
                } else {
                    bytes.writeBytes(String.valueOf(c).getBytes(StandardCharsets.UTF_8));
                }
            }
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes.toByteArray()))
                    .toString();
        } catch (IndexOutOfBoundsException | NumberFormatException | CharacterCodingException malformed) {
            throw new StreamException.Invalid(
                    "'%s' is no name in a path: write its bytes in UTF-8, and each that is not a letter or digit as %%xx"
                            .formatted(step));
        }
    }
}
