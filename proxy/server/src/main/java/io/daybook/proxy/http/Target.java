package io.daybook.proxy.http;

import io.daybook.stream.StreamException;
import org.jspecify.annotations.Nullable;

/**
 * The resource that a request's path names.
 *
 * @param stream the name of the stream, or null for the list of streams
 * @param part {@code records}, {@code cursors}, a custom method with its colon, or an empty string
 * @param item the offset of a record or the name of a cursor, or an empty string
 */
record Target(@Nullable String stream, String part, String item) {
    private static final String ROOT = "/v1/streams";

    Target(@Nullable String stream, String part) {
        this(stream, part, "");
    }

    /**
     * Parses a path as it was sent, with or without its query.
     *
     * @return null if the path has none of the API's forms
     * @throws StreamException.Invalid if a name is not percent-encoded UTF-8
     */
    static @Nullable Target parse(String rawPath) {
        int query = rawPath.indexOf('?');
        String path = query < 0 ? rawPath : rawPath.substring(0, query);
        if (path.equals(ROOT) || path.equals(ROOT + "/")) {
            return new Target(null, "");
        }
        if (!path.startsWith(ROOT + "/")) {
            return null;
        }
        String[] segments = path.substring(ROOT.length() + 1).split("/", -1);
        String name = segments[0];
        if (name.isEmpty() || segments.length > 3 || segments[segments.length - 1].isEmpty()) {
            return null;
        }
        if (segments.length == 1) {
            int colon = name.lastIndexOf(':');
            return colon < 0
                    ? new Target(PercentEncoding.decode(name), "")
                    : new Target(PercentEncoding.decode(name.substring(0, colon)), name.substring(colon));
        }
        if (!segments[1].equals("records") && !segments[1].equals("cursors")) {
            return null;
        }
        return new Target(
                PercentEncoding.decode(name),
                segments[1],
                segments.length == 3 ? PercentEncoding.decode(segments[2]) : "");
    }

    /** Returns the path template under which {@link Route} lists this resource. */
    String template() {
        if (stream == null) {
            return ROOT;
        }
        String base = ROOT + "/{stream}";
        return switch (part) {
            case "records" -> base + (item.isEmpty() ? "/records" : "/records/{offset}");
            case "cursors" -> base + (item.isEmpty() ? "/cursors" : "/cursors/{cursor}");
            default -> base + part;
        };
    }

    /** Returns the path of the stream with this name. */
    static String pathOf(String stream) {
        return ROOT + "/" + PercentEncoding.encode(stream);
    }
}
