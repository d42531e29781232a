package io.daybook.proxy.http;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A media type or range with its parameters, as in Content-Type and Accept. Parsing is lenient, because stock clients
 * send forms that the grammar does not allow, such as {@code *; q=.2}.
 *
 * @param type such as {@code text/plain} or {@code text/*}, in lower case
 * @param parameters the unquoted values by name, both in lower case
 */
record MediaRange(String type, Map<String, String> parameters) {

    static MediaRange parse(String text) {
        List<String> parts = split(text.toLowerCase(Locale.ROOT), ';');
        if (parts.size() == 1) {
            return new MediaRange(parts.get(0), Map.of());
        }
        Map<String, String> parameters = new HashMap<>();
        for (String part : parts.subList(1, parts.size())) {
            int equals = part.indexOf('=');
            if (equals > 0) {
                parameters.put(
                        part.substring(0, equals).strip(),
                        part.substring(equals + 1).strip().replace("\"", ""));
            }
        }
        return new MediaRange(parts.get(0), parameters);
    }

    /** Parses the comma-separated elements of all {@code lines} of a header, skipping empty ones. */
    static List<MediaRange> parseAll(List<String> lines) {
        List<MediaRange> ranges = new ArrayList<>(1);
        for (String line : lines) {
            for (String element : split(line, ',')) {
                if (!element.isEmpty()) {
                    ranges.add(parse(element));
                }
            }
        }
        return ranges;
    }

    /** Splits at each separator outside a quoted string, and strips the parts. */
    private static List<String> split(String text, char separator) {
        List<String> parts = new ArrayList<>(2);
        boolean quoted = false;
        boolean escaped = false;
        int start = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' && !escaped) {
                quoted = !quoted;
            } else if (c == separator && !quoted) {
                parts.add(text.substring(start, i).strip());
                start = i + 1;
            }
            escaped = quoted && !escaped && c == '\\';
        }
        parts.add(text.substring(start).strip());
        return parts;
    }
}
