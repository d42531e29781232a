package io.daybook.admin;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Brings Micrometer's output in line with the Prometheus conventions, as {@code promtool check metrics} verifies them.
 * No series is renamed, because dashboards depend on the names.
 */
final class MetricConventions {
    /** Gauges with a label or suffix that is reserved for summaries. Untyped metrics may have any. */
    private static final Pattern LIKE_A_SUMMARY =
            Pattern.compile("(# TYPE (?:\\w+_recent_seconds|system_cpu_count)) gauge");

    /** A counter whose unit is not seconds, and its replacement. */
    private record LegacyUnit(String name, String replacement, double perSecond, String help) {}

    private static final List<LegacyUnit> LEGACY_UNITS = List.of(
            new LegacyUnit(
                    "daybook_client_loop_cpu_milliseconds_total",
                    "daybook_client_loop_cpu_seconds_total",
                    1e3,
                    "CPU time of each event loop."),
            new LegacyUnit("process_cpu_time_ns_total", "process_cpu_seconds_total", 1e9, "CPU time of the process."));

    private MetricConventions() {}

    /**
     * Corrects the types, and adds a counter in seconds for each one with another unit.
     *
     * @param scrape metrics in the Prometheus text format
     * @param legacy whether the counters with other units are kept
     */
    static String apply(String scrape, boolean legacy) {
        List<String> lines = scrape.lines().toList();
        StringBuilder text = new StringBuilder(scrape.length());
        for (String line : lines) {
            if (legacy || LEGACY_UNITS.stream().noneMatch(unit -> belongsTo(line, unit.name()))) {
                text.append(LIKE_A_SUMMARY.matcher(line).replaceFirst("$1 untyped"))
                        .append('\n');
            }
        }
        LEGACY_UNITS.forEach(unit -> appendInSeconds(lines, unit, text));
        return text.toString();
    }

    private static boolean belongsTo(String line, String name) {
        return line.startsWith(name, line.startsWith("#") ? "# TYPE ".length() : 0);
    }

    private static void appendInSeconds(List<String> lines, LegacyUnit unit, StringBuilder text) {
        List<String> samples =
                lines.stream().filter(line -> line.startsWith(unit.name())).toList();
        if (!samples.isEmpty()) {
            text.append("# HELP %1$s %2$s\n# TYPE %1$s counter\n".formatted(unit.replacement(), unit.help()));
        }
        for (String sample : samples) {
            int valueStart = sample.lastIndexOf(' ') + 1;
            text.append(unit.replacement())
                    .append(sample, unit.name().length(), valueStart)
                    .append(Double.parseDouble(sample.substring(valueStart)) / unit.perSecond())
                    .append('\n');
        }
    }
}
