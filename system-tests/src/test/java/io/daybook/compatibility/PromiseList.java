package io.daybook.compatibility;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A list of compatibility promises: sorted lines under sorted headings. In a file, a heading starts in the first column
 * and its lines are indented.
 */
final class PromiseList {
    private final Map<String, Set<String>> sections = new TreeMap<>();

    static PromiseList read(String resource) throws IOException {
        try (InputStream in = Objects.requireNonNull(PromiseList.class.getResourceAsStream(resource), resource)) {
            return parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    static PromiseList parse(String text) {
        PromiseList list = new PromiseList();
        Set<String> section = null;
        for (String line : text.lines().filter(each -> !each.isBlank()).toList()) {
            if (line.startsWith(" ")) {
                Objects.requireNonNull(section, "a line precedes the first heading")
                        .add(line.strip());
            } else {
                section = list.section(line);
            }
        }
        return list;
    }

    Set<String> headings() {
        return sections.keySet();
    }

    /** Returns the lines under a heading, or none if the heading is absent. */
    Set<String> lines(String heading) {
        return sections.getOrDefault(heading, Set.of());
    }

    /** Returns the modifiable lines under a heading, which is added if it is absent. */
    Set<String> section(String heading) {
        return sections.computeIfAbsent(heading, absent -> new TreeSet<>());
    }

    int lineCount() {
        return sections.values().stream().mapToInt(Collection::size).sum();
    }

    PromiseList plus(PromiseList other) {
        PromiseList sum = new PromiseList();
        for (PromiseList each : List.of(this, other)) {
            each.sections.forEach((heading, lines) -> sum.section(heading).addAll(lines));
        }
        return sum;
    }

    /**
     * Returns the entries of this list that are not in {@code other}. A line is returned as {@code heading: line}. A
     * heading that has no lines is returned alone.
     */
    List<String> missingFrom(PromiseList other) {
        List<String> missing = new ArrayList<>();
        sections.forEach((heading, lines) -> {
            if (lines.isEmpty() && !other.headings().contains(heading)) {
                missing.add(heading);
            }
            lines.stream()
                    .filter(line -> !other.lines(heading).contains(line))
                    .forEach(line -> missing.add(heading + ": " + line));
        });
        return missing;
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        sections.forEach((heading, lines) -> {
            text.append(heading).append('\n');
            lines.forEach(line -> text.append("  ").append(line).append('\n'));
        });
        return text.toString();
    }
}
