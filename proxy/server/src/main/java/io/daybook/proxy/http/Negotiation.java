package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpStatus;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the media type of a response from the Accept header (RFC 9110, section 12.5.1).
 *
 * <p>Each type gets the weight of the most specific range that matches it, and the highest weight wins. Ties are broken
 * first by the more specific range, then by the order of the ranges in the header, and then by the order of the route's
 * types.
 */
final class Negotiation {
    private static final Pattern WEIGHT = Pattern.compile("0(\\.\\d*)?|1(\\.0*)?|\\.\\d+");
    private static final Set<String> UTF_8 = Set.of("utf-8", "utf8");

    /**
     * The API's media types other than JSON. Some clients send the same Accept header with every request. A route with
     * a single response type therefore responds normally if the header lists one of these types.
     */
    private static final List<String> OTHER_API_TYPES =
            List.of(MediaTypes.TEXT, MediaTypes.NDJSON, MediaTypes.EVENTS, MediaTypes.BINARY, MediaTypes.PROBLEM);

    private record Match(String type, double weight, int specificity, int position) {
        boolean isBetterThan(Match other) {
            if (weight != other.weight) {
                return weight > other.weight;
            }
            return specificity != other.specificity ? specificity > other.specificity : position < other.position;
        }
    }

    private Negotiation() {}

    /**
     * Returns the best of {@code offered}, which must not be empty.
     *
     * @param accept the lines of the Accept header
     * @throws HttpProblem with 406 if none is acceptable
     */
    static String choose(List<String> accept, List<String> offered) {
        List<MediaRange> ranges = MediaRange.parseAll(accept);
        if (ranges.isEmpty()) {
            return offered.get(0);
        }
        Match best = best(ranges, offered, true);
        if (best == null) {
            best = best(ranges, offered, false);
        }
        if (best != null && best.weight() > 0) {
            return best.type();
        }
        if (best == null && offered.size() == 1) {
            Match other = best(ranges, OTHER_API_TYPES, false);
            if (other != null && other.weight() > 0) {
                return offered.get(0);
            }
        }
        if (best == null && ranges.stream().noneMatch(range -> OTHER_API_TYPES.contains(range.type()))) {
            // The header is not about this API, such as the default of an HTTP library or a browser.
            return offered.get(0);
        }
        throw new HttpProblem(
                HttpStatus.NOT_ACCEPTABLE,
                "the Accept header allows none of this resource's media types: %s (text is always UTF-8)"
                        .formatted(String.join(", ", offered)));
    }

    /**
     * Returns the best match, which may have weight 0, or null if no range matches any type.
     *
     * @param strict whether to ignore ranges that have a parameter which the API does not define
     */
    private static @Nullable Match best(List<MediaRange> ranges, List<String> offered, boolean strict) {
        Match best = null;
        for (String type : offered) {
            Match match = null;
            for (int i = 0; i < ranges.size(); i++) {
                int specificity = specificity(ranges.get(i), type, strict);
                if (specificity >= 0 && (match == null || specificity > match.specificity())) {
                    match = new Match(type, weight(ranges.get(i)), specificity, i);
                }
            }
            if (match != null && (best == null || match.isBetterThan(best))) {
                best = match;
            }
        }
        return best;
    }

    /** Returns how specifically {@code range} matches {@code type}, or -1 if it does not. */
    private static int specificity(MediaRange range, String type, boolean strict) {
        int bonus = 0;
        for (Map.Entry<String, String> parameter : range.parameters().entrySet()) {
            if (parameter.getKey().equals("charset")) {
                // Only text types have a charset; it has no meaning for JSON (RFC 8259, section 11).
                if (type.startsWith("text/") && !UTF_8.contains(parameter.getValue())) {
                    return -1;
                }
                bonus = 1;
            } else if (strict && !parameter.getKey().equals("q")) {
                return -1;
            }
        }
        if (range.type().equals(type)) {
            return 4 + bonus;
        }
        if (range.type().equals(type.substring(0, type.indexOf('/')) + "/*")) {
            return 2 + bonus;
        }
        return range.type().equals("*/*") || range.type().equals("*") ? bonus : -1;
    }

    private static double weight(MediaRange range) {
        String weight = range.parameters().getOrDefault("q", "1");
        if (!WEIGHT.matcher(weight).matches()) {
            throw new HttpProblem(
                    HttpStatus.BAD_REQUEST,
                    "the weight of %s in the Accept header must be from 0 to 1, not '%s'"
                            .formatted(range.type(), weight));
        }
        return Double.parseDouble(weight);
    }
}
