package io.daybook.micrometer;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Provides the description of each metric. The descriptions are the table rows of docs/reference/metrics.md, which the
 * build packages as a resource next to this class.
 */
final class MetricDescriptions {
    private static final String PAGE = "metrics.md";
    private static final Pattern ROW = Pattern.compile("(?m)^\\| (`[^|]*) \\|[^|]*\\| (.*) \\|$");
    private static final Pattern NAME = Pattern.compile("`([^`]+)`");
    private static final Map<String, String> BY_NAME = read();

    private MetricDescriptions() {}

    /** Returns the description of a metric as plain text, or an empty string if the manual does not list the metric. */
    static String of(String metric) {
        return BY_NAME.getOrDefault(metric, "");
    }

    private static Map<String, String> read() {
        Map<String, String> found = new TreeMap<>();
        try (InputStream page = MetricDescriptions.class.getResourceAsStream(PAGE)) {
            if (page == null) {
                // The resource is missing if an application has repackaged this library. The metrics work without
                // descriptions.
                return found;
            }
            Matcher row = ROW.matcher(new String(page.readAllBytes(), StandardCharsets.UTF_8));
            while (row.find()) {
                String text =
                        row.group(2).replaceAll("\\[([^]]*)]\\([^)]*\\)", "$1").replace("`", "");
                NAME.matcher(row.group(1)).results().forEach(name -> found.putIfAbsent(name.group(1), text));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return found;
    }
}
