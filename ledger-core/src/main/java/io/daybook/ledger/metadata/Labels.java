package io.daybook.ledger.metadata;

import io.daybook.base.Internal;
import java.util.Collections;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The labels that describe a bookie's location, such as {@code zone=a} and {@code rack=r1}. Placement uses the keys
 * {@link #ZONE}, {@link #RACK} and {@link #WEIGHT}. Other keys are only shown to operators.
 *
 * @param byKey the values by key; a label without a value maps to the empty string
 */
public record Labels(SortedMap<String, String> byKey) {

    /** The key for a failure domain such as a data centre or an availability zone. */
    public static final String ZONE = "zone";

    /** The key for a rack, which is a failure domain within a zone. */
    public static final String RACK = "rack";

    /** The key for a bookie's relative share of new fragments, from 0 to {@link #WEIGHT_MAX}. The default is 1. */
    public static final String WEIGHT = "weight";

    /** The highest valid weight. */
    public static final int WEIGHT_MAX = 1000;
    /** The empty set of labels. */
    public static final Labels NONE = new Labels(Collections.emptySortedMap());

    private static final int LABELS_MAX = 16;
    private static final int LENGTH_MAX = 63;

    public Labels {
        byKey = Collections.unmodifiableSortedMap(new TreeMap<>(byKey));
    }

    /**
     * Parses a comma-separated list of at most 16 labels, such as {@code zone=a, rack=r1}. A key consists of lower-case
     * letters, digits and {@code -}. A value consists of letters, digits and {@code - _ . : /}. Each has at most 63
     * characters.
     *
     * @param text the list; a blank string means no labels
     * @return the labels
     * @throws IllegalArgumentException if a label is malformed or repeated, there are too many, or the weight is out of
     *     range
     */
    public static Labels parse(String text) {
        TreeMap<String, String> labels = new TreeMap<>();
        if (text.isBlank()) {
            return NONE;
        }
        for (String item : text.split(",", -1)) {
            int equals = item.indexOf('=');
            String key = (equals < 0 ? item : item.substring(0, equals)).strip();
            String value = equals < 0 ? "" : item.substring(equals + 1).strip();
            require(
                    consistsOf(key, "-") && key.equals(key.toLowerCase(Locale.ROOT)) && !key.isEmpty(),
                    "'%s' is not a valid label: write key=value with a key of lower-case letters, digits and '-', such as zone=a, rack=r1",
                    item.strip());
            require(
                    isValue(value) && (equals < 0 || !value.isEmpty()),
                    "the value of label '%s' must consist of at most 63 letters, digits and - _ . : /",
                    key);
            require(
                    equals >= 0 || !key.equals(ZONE) && !key.equals(RACK) && !key.equals(WEIGHT),
                    "label '%s' needs a value, such as %s=1",
                    key,
                    key);
            require(labels.put(key, value) == null, "label '%s' is given twice", key);
        }
        require(
                labels.size() <= LABELS_MAX,
                "there are %s labels, but at most %s are allowed",
                labels.size(),
                LABELS_MAX);
        Labels parsed = new Labels(labels);
        String weight = parsed.get(WEIGHT);
        require(
                !labels.containsKey(WEIGHT) || parsed.weight(-1) >= 0,
                "weight is '%s' but must be between 0 and %s",
                weight,
                WEIGHT_MAX);
        return parsed;
    }

    /**
     * Returns whether {@code text} is empty or a valid value of a label.
     *
     * @hidden
     */
    @Internal
    public static boolean isValue(String text) {
        return consistsOf(text, "-_.:/");
    }

    /** Parses the labels in a bookie's registration without validating them. Labels without a key are skipped. */
    static Labels published(String text) {
        TreeMap<String, String> labels = new TreeMap<>();
        for (String item : text.split(",", -1)) {
            int equals = item.indexOf('=');
            String key = (equals < 0 ? item : item.substring(0, equals)).strip();
            if (!key.isEmpty()) {
                labels.put(key, equals < 0 ? "" : item.substring(equals + 1).strip());
            }
        }
        return labels.isEmpty() ? NONE : new Labels(labels);
    }

    /**
     * Returns the value of a label.
     *
     * @param key the key of the label
     * @return the value, or the empty string if the label is absent or has no value
     */
    public String get(String key) {
        return byKey.getOrDefault(key, "");
    }

    /**
     * Returns the weight of the bookie.
     *
     * @param otherwise the result if the weight is absent or invalid
     * @return the weight, from 0 to {@link #WEIGHT_MAX}, or {@code otherwise}
     */
    public int weight(int otherwise) {
        String text = get(WEIGHT);
        boolean number = !text.isEmpty() && text.length() <= 4 && text.chars().allMatch(c -> c >= '0' && c <= '9');
        int weight = number ? Integer.parseInt(text) : -1;
        return weight >= 0 && weight <= WEIGHT_MAX ? weight : otherwise;
    }

    /** Returns whether there are no labels. */
    public boolean isEmpty() {
        return byKey.isEmpty();
    }

    /** Returns the labels in the form that {@link #parse} accepts. */
    @Override
    public String toString() {
        return byKey.entrySet().stream()
                .map(label -> label.getValue().isEmpty() ? label.getKey() : label.getKey() + "=" + label.getValue())
                .collect(Collectors.joining(","));
    }

    private static boolean consistsOf(String text, String punctuation) {
        return text.length() <= LENGTH_MAX
                && text.chars()
                        .allMatch(c -> c >= 'a' && c <= 'z'
                                || c >= 'A' && c <= 'Z'
                                || c >= '0' && c <= '9'
                                || punctuation.indexOf(c) >= 0);
    }

    private static void require(boolean condition, String message, Object... arguments) {
        if (!condition) {
            throw new IllegalArgumentException(message.formatted(arguments));
        }
    }
}
