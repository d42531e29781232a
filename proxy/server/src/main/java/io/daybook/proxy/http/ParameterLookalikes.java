package io.daybook.proxy.http;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Recognizes query parameter names that a client probably intended for this API, so that they can be rejected instead
 * of ignored. Such names are the API's own parameters and fields, their synonyms in similar APIs, and abbreviations and
 * misspellings of the parameters. The comparison ignores case, punctuation and array subscripts.
 */
final class ParameterLookalikes {
    private static final List<String> BODY_FIELDS = List.of(
            "before",
            "name",
            "offset",
            "rewind",
            "takeOver",
            "text",
            "value",
            "keyBase64",
            "header",
            "headers",
            "records",
            "next",
            "head",
            "tail",
            "stream",
            "settings");
    private static final List<String> SYNONYMS = List.of(
            "streamId",
            "start",
            "startOffset",
            "startTime",
            "fromOffset",
            "fromTime",
            "fromCursor",
            "position",
            "to",
            "until",
            "end",
            "endOffset",
            "maxOffset",
            "firstOffset",
            "lastOffset",
            "nextOffset",
            "count",
            "max",
            "maxRecords",
            "maxBytes",
            "size",
            "page",
            "pageSize",
            "pageToken",
            "perPage",
            "timeout",
            "timeoutMs",
            "waitMs",
            "follow",
            "format",
            "group",
            "consumer",
            "commit",
            "expected",
            "expectedVersion",
            "ifOffset",
            "producerId",
            "producerEpoch",
            "producerSequence",
            "seq",
            "retention",
            "ttl",
            "create",
            "dryRun");

    /**
     * Misspellings are detected only for names of this length or more. Shorter names are one edit away from too many
     * unrelated words.
     */
    private static final int MISSPELT_LENGTH_MIN = 5;

    /** The minimum length of an abbreviated word. Shorter ones would match the names of cache-busting parameters. */
    private static final int ABBREVIATION_LENGTH_MIN = 3;

    private static final Pattern WORD_START = Pattern.compile("(?=[A-Z])");
    private static final List<List<String>> PARAMETER_WORDS = Arrays.stream(Parameter.values())
            .map(parameter -> WORD_START
                    .splitAsStream(parameter.queryName())
                    .map(word -> word.toLowerCase(Locale.ROOT))
                    .toList())
            .toList();
    private static final Pattern SEPARATORS = Pattern.compile("[^a-z0-9]|\\d+]");
    private static final Set<String> PARAMETERS =
            normalize(Arrays.stream(Parameter.values()).map(Parameter::queryName));
    private static final Set<String> OTHERS =
            normalize(Stream.of(BODY_FIELDS, SYNONYMS, SettingsJson.FIELDS).flatMap(List::stream));

    /** The usual names of parameters that only defeat caches. No request acts differently because one is ignored. */
    private static final Set<String> CACHE_BUSTERS = Set.of(
            "",
            "t",
            "ts",
            "time",
            "timestamp",
            "now",
            "date",
            "v",
            "r",
            "cb",
            "cachebust",
            "cachebuster",
            "nocache",
            "rand",
            "random",
            "rnd",
            "nonce");

    /** Further such names, which would be conditions in a request that changes something. */
    private static final Set<String> READ_CACHE_BUSTERS = Set.of("epoch", "seq");

    private ParameterLookalikes() {}

    static boolean isCacheBuster(String name, Route route) {
        String normalized = normalize(name);
        return (CACHE_BUSTERS.contains(normalized) && (!normalized.isEmpty() || name.startsWith("_")))
                || (route.isSafe() && READ_CACHE_BUSTERS.contains(normalized));
    }

    static boolean contains(String name) {
        String normalized = normalize(name);
        return PARAMETERS.contains(normalized)
                || OTHERS.contains(normalized)
                || PARAMETER_WORDS.stream().anyMatch(words -> isAbbreviation(normalized, words))
                || PARAMETERS.stream().anyMatch(parameter -> isMisspelling(normalized, parameter));
    }

    private static Set<String> normalize(Stream<String> names) {
        return names.map(ParameterLookalikes::normalize).collect(Collectors.toUnmodifiableSet());
    }

    private static String normalize(String name) {
        return SEPARATORS.matcher(name.toLowerCase(Locale.ROOT)).replaceAll("");
    }

    /**
     * Returns whether {@code name} is made of prefixes of the leading {@code words}. For example, "expect" and
     * "expOffset" abbreviate "expectedOffset".
     */
    private static boolean isAbbreviation(String name, List<String> words) {
        if (words.isEmpty()) {
            return false;
        }
        String word = words.get(0);
        for (int length = ABBREVIATION_LENGTH_MIN; length <= word.length(); length++) {
            if (name.startsWith(word.substring(0, length))
                    && (name.length() == length
                            || isAbbreviation(name.substring(length), words.subList(1, words.size())))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether {@code name} is {@code parameter} with two adjacent letters swapped. For a longer parameter, one
     * added, missing or wrong letter also counts.
     */
    private static boolean isMisspelling(String name, String parameter) {
        int shorter = Math.min(name.length(), parameter.length());
        int prefix = 0;
        while (prefix < shorter && name.charAt(prefix) == parameter.charAt(prefix)) {
            prefix++;
        }
        int suffix = 0;
        while (suffix < shorter - prefix
                && name.charAt(name.length() - 1 - suffix) == parameter.charAt(parameter.length() - 1 - suffix)) {
            suffix++;
        }
        String typed = name.substring(prefix, name.length() - suffix);
        String intended = parameter.substring(prefix, parameter.length() - suffix);
        boolean swapped = intended.length() == 2
                && typed.length() == 2
                && typed.charAt(0) == intended.charAt(1)
                && typed.charAt(1) == intended.charAt(0);
        return swapped || (parameter.length() >= MISSPELT_LENGTH_MIN && typed.length() <= 1 && intended.length() <= 1);
    }
}
