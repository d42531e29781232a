package io.daybook.benchmarks.peer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@link PeerClient}. It is stored as lines of {@code key=value}, because the peers' class paths have no
 * JSON library in common.
 *
 * @param figures the measured values by key: numbers, lists of whole numbers, and strings
 * @param problem a description of the first verification error, or null if there was none
 */
public record PeerResult(
        Map<String, Object> figures, @Nullable String problem) {
    private static final String PROBLEM_KEY = "problem";

    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        figures.forEach((key, value) -> lines.add(key + "=" + value));
        if (problem != null) {
            lines.add(PROBLEM_KEY + "=" + problem);
        }
        return lines;
    }

    /** Parses the lines of a result file. */
    public static PeerResult parse(List<String> lines) {
        Map<String, Object> figures = new LinkedHashMap<>();
        for (String line : lines) {
            int at = line.indexOf('=');
            figures.put(line.substring(0, at), value(line.substring(at + 1)));
        }
        String problem = (String) figures.remove(PROBLEM_KEY);
        return new PeerResult(figures, problem);
    }

    private static Object value(String text) {
        if (text.startsWith("[")) {
            return Arrays.stream(text.split("\\D+", -1))
                    .filter(number -> !number.isEmpty())
                    .map(Long::valueOf)
                    .toList();
        }
        if (text.matches("-?\\d+")) {
            return Long.valueOf(text);
        }
        return text.matches("-?\\d+\\.\\d+(E-?\\d+)?") ? Double.valueOf(text) : text;
    }
}
