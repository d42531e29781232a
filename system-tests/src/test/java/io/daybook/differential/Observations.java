package io.daybook.differential;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The named values that a client saw in one step on one broker. */
final class Observations {
    private final Map<String, String> values = new TreeMap<>();
    private boolean abandoned;

    /** Excludes the values from the comparison, because a transient error has interrupted the step. */
    void abandon() {
        abandoned = true;
    }

    void put(String name, @Nullable Object value) {
        values.put(name, String.valueOf(value));
    }

    /** Records an error code, and returns whether it means success. */
    boolean status(Object subject, short errorCode) {
        put(subject + " error", Errors.forCode(errorCode));
        return errorCode == 0;
    }

    boolean succeeded(Object subject) {
        return get(subject + " error").equals("NONE");
    }

    String get(String name) {
        return values.getOrDefault(name, "absent");
    }

    /** Compares these observations of Kafka with those of Daybook, and describes each unlisted difference. */
    List<String> unlistedDifferences(Observations daybook) {
        if (abandoned || daybook.abandoned) {
            return List.of();
        }
        Set<String> names = new TreeSet<>(values.keySet());
        names.addAll(daybook.values.keySet());
        return names.stream()
                .filter(name -> !get(name).equals(daybook.get(name)))
                .map(name -> "%s: Kafka %s, Daybook %s".formatted(name, get(name), daybook.get(name)))
                .filter(difference -> !ListedDifference.permits(difference))
                .toList();
    }
}
