package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import io.daybook.proxy.service.ServiceLimits;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The format of a request's body: its media type, charset and content codings. The format is checked from the headers
 * alone, so that an unsupported body is rejected before it is read.
 */
final class RequestBody {
    private static final int BYTES_MAX = ServiceLimits.REQUEST_BYTES_MAX;

    private static final Set<String> NDJSON_ALIASES =
            Set.of("application/ndjson", "application/jsonl", "application/jsonlines", "application/x-jsonlines");

    /**
     * The content types that common clients send by default. On a route that accepts only JSON, such a body is parsed
     * as JSON.
     */
    private static final Set<String> UNTYPED = Set.of("", MediaTypes.FORM, MediaTypes.TEXT, MediaTypes.BINARY);

    /** The bodies that clients send when they mean to send no content. */
    private static final Set<String> EMPTY_BODIES = Set.of("", "{}", "null");

    private static final int EMPTY_BODY_BYTES_MAX = 16;

    private final Route route;
    private final String type;
    private final @Nullable Charset charset;
    private final ContentCodings codings;

    private RequestBody(Route route, String type, @Nullable Charset charset, ContentCodings codings) {
        this.route = route;
        this.type = type;
        this.charset = charset;
        this.codings = codings;
    }

    /**
     * Determines the format of the body that follows {@code headers}.
     *
     * @throws HttpProblem with 415 if {@code route} does not support it
     */
    static RequestBody of(Route route, RequestHeaders headers) {
        if (route.requestTypes().isEmpty()) {
            return new RequestBody(route, "", null, ContentCodings.parse(List.of()));
        }
        if (headers.contains(HttpHeaderNames.CONTENT_RANGE)) {
            throw new HttpProblem(
                    HttpStatus.BAD_REQUEST, "Content-Range is not supported in requests; send the whole body");
        }
        List<MediaRange> declared = MediaRange.parseAll(headers.getAll(HttpHeaderNames.CONTENT_TYPE));
        if (declared.size() > 1 && Set.copyOf(declared).size() > 1) {
            throw new HttpProblem(HttpStatus.BAD_REQUEST, "the request has several content types; send one");
        }
        String type = mediaType(route, declared.isEmpty() ? "" : declared.get(0).type());
        String charset = declared.isEmpty() || type.equals(MediaTypes.BINARY)
                ? null
                : declared.get(0).parameters().get("charset");
        return new RequestBody(
                route,
                type,
                charset == null ? null : charset(charset),
                ContentCodings.parse(headers.getAll(HttpHeaderNames.CONTENT_ENCODING)));
    }

    private static String mediaType(Route route, String declared) {
        String type = NDJSON_ALIASES.contains(declared) ? MediaTypes.NDJSON : declared;
        if (route.requestTypes().contains(type)) {
            return type;
        }
        if (route != Route.APPEND_RECORDS && UNTYPED.contains(type)) {
            return MediaTypes.JSON;
        }
        String supported = String.join(", ", route.requestTypes());
        String problem = switch (type) {
            case "" -> "the request has no Content-Type";
            case MediaTypes.FORM -> "Content-Type %s, the default of curl -d, is not supported".formatted(type);
            default -> "Content-Type %s is not supported".formatted(type);
        };
        String advice = route == Route.APPEND_RECORDS
                ? "send 'Content-Type: text/plain' for one record on each line (with curl, use --data-binary to keep"
                        + " line breaks), application/octet-stream for one binary record, application/json or"
                        + " application/x-ndjson"
                : "send " + supported;
        throw new HttpProblem(
                HttpStatus.UNSUPPORTED_MEDIA_TYPE,
                problem + "; " + advice,
                HttpHeaders.of(route == Route.UPDATE_STREAM ? "accept-patch" : "accept", supported));
    }

    private static Charset charset(String name) {
        try {
            return Charset.forName(name);
        } catch (IllegalArgumentException unknown) {
            throw new HttpProblem(
                    HttpStatus.UNSUPPORTED_MEDIA_TYPE,
                    "charset '%s' is not supported; send the body in UTF-8".formatted(name));
        }
    }

    /** Returns one of the route's request types, or an empty string if the route takes no body. */
    String type() {
        return type;
    }

    /** Returns whether the body is compressed, in which case decoding is too slow for an event loop. */
    boolean isCompressed() {
        return !codings.isIdentity();
    }

    /**
     * Decompresses {@code received}, and converts text that is not in UTF-8 to UTF-8. Text without a charset stays as
     * it is.
     *
     * @throws HttpProblem with 400 if the body is not what its headers say, or 413 if it is too large
     */
    byte[] decode(byte[] received) {
        return decode(received, bytes -> {});
    }

    /** Decodes a body, and reports the size of each decompressed piece to {@code onExpanded} before it is stored. */
    byte[] decode(byte[] received, IntConsumer onExpanded) {
        if (route.requestTypes().isEmpty() && !isEmpty(received)) {
            throw new HttpProblem(HttpStatus.BAD_REQUEST, "this request takes no body; send it without one");
        }
        if (received.length == 0 && route != Route.APPEND_RECORDS) {
            return received;
        }
        byte[] content = codings.decode(received, BYTES_MAX, onExpanded);
        // Armeria hides the Transfer-Encoding header from services, so a gzip transfer coding can only be detected from
        // the content.
        if (type.equals(MediaTypes.TEXT) && ContentCodings.looksLikeGzip(content)) {
            throw new HttpProblem(
                    HttpStatus.BAD_REQUEST,
                    "the body is gzip data, not text; send 'Content-Encoding: gzip' to have it decompressed, or"
                            + " 'Content-Type: application/octet-stream' to store it as one record");
        }
        boolean json = !type.equals(MediaTypes.TEXT) && !type.equals(MediaTypes.BINARY);
        Charset actual = charset == null && json ? detectJsonCharset(content) : charset;
        return actual == null || actual.equals(StandardCharsets.UTF_8) ? content : toUtf8(content, actual);
    }

    /** Returns whether {@code content} is blank, {@code {}} or {@code null}. */
    static boolean isEmpty(byte[] content) {
        return content.length == 0
                || (content.length <= EMPTY_BODY_BYTES_MAX
                        && EMPTY_BODIES.contains(
                                new String(content, StandardCharsets.ISO_8859_1).replaceAll("\\s", "")));
    }

    /** Detects UTF-16 and UTF-32 from the first bytes, which in JSON are a byte order mark or an ASCII character. */
    private static Charset detectJsonCharset(byte[] json) {
        if (json.length < 4) {
            return StandardCharsets.UTF_8;
        }
        int first = Byte.toUnsignedInt(json[0]);
        if (first == 0 || first == 0xFE) {
            return json[1] == 0 ? Charset.forName("UTF-32BE") : StandardCharsets.UTF_16BE;
        }
        if (json[1] == 0 || first == 0xFF) {
            return json[2] == 0 && json[3] == 0 ? Charset.forName("UTF-32LE") : StandardCharsets.UTF_16LE;
        }
        return StandardCharsets.UTF_8;
    }

    private static byte[] toUtf8(byte[] content, Charset charset) {
        String text;
        try {
            text = charset.newDecoder().decode(ByteBuffer.wrap(content)).toString();
        } catch (CharacterCodingException invalid) {
            throw new HttpProblem(
                    HttpStatus.BAD_REQUEST,
                    "the body is not valid %s; name its actual charset in Content-Type".formatted(charset.name()));
        }
        JsonInput.requireUnicode("the body", text);
        byte[] utf8 = (text.startsWith("\uFEFF") ? text.substring(1) : text).getBytes(StandardCharsets.UTF_8);
        if (utf8.length > BYTES_MAX) {
            throw tooLarge("in UTF-8");
        }
        return utf8;
    }

    static HttpProblem tooLarge(String when) {
        return new HttpProblem(
                HttpStatus.REQUEST_ENTITY_TOO_LARGE,
                "the body is larger than %d MiB %s; split it into several requests".formatted(BYTES_MAX >> 20, when));
    }
}
