package io.daybook.benchmarks.load;

import io.daybook.ledger.Replication;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Formats the result of a benchmark as a table, a line of JSON or an HTML page. */
public final class BenchReport {
    private static final String UNKNOWN = "unknown";

    private final LoadResult result;
    private final Map<String, Object> figures;
    private final String itemName;
    private final String command;
    private final Map<String, String> environment;
    private final Map<String, String> summary = new LinkedHashMap<>();

    /**
     * Creates a report.
     *
     * @param temporary whether the cluster was started only for this benchmark
     * @param itemName "entries" or "records"
     * @param command the command line that repeats the benchmark
     * @param environment describes the machine, the program and, under the key {@code cluster}, the cluster
     */
    public BenchReport(
            LoadResult result,
            LoadPlan plan,
            Replication replication,
            boolean temporary,
            String itemName,
            String command,
            Map<String, String> environment) {
        this.result = result;
        this.itemName = itemName;
        this.command = command;
        this.environment = environment;
        this.figures = new LinkedHashMap<>(result.figures());
        figures.put("replication", replication.toString());
        figures.put("throwAway", temporary);
        figures.put("command", command);
        figures.put("environment", environment);
        summarise(plan, replication);
    }

    public LoadResult result() {
        return result;
    }

    public record FigureRow(String figure, String value) {}

    /** Returns the JSON result. It is a map rather than a record, because each workload measures different figures. */
    public Map<String, Object> figures() {
        return Collections.unmodifiableMap(figures);
    }

    /** Returns the rows of the text result. */
    public List<FigureRow> rows() {
        return summary.entrySet().stream()
                .map(row -> new FigureRow(row.getKey(), row.getValue()))
                .toList();
    }

    public HtmlPage html() {
        Map<String, Object> plain = new LinkedHashMap<>(figures);
        plain.remove("environment");
        plain.remove("command");
        return new HtmlPage(String.valueOf(figures.get("case")), command, summary, plain, environment, result.curves());
    }

    private void summarise(LoadPlan plan, Replication replication) {
        summary.put(
                "load",
                "%s, replication %s, %s".formatted(figures.get("case"), replication, environment.get("cluster")));
        if (has("entriesPerS")) {
            summary.put(
                    "throughput",
                    "%,d %s/s, %s MB/s over %s s"
                            .formatted(number("entriesPerS").longValue(), itemName, text("MBs"), text("seconds")));
        }
        if (has("readEntriesPerS")) {
            summary.put(
                    "catch-up reads",
                    "%,d %s/s, %s MB/s".formatted(number("readEntriesPerS").longValue(), itemName, text("readMBs")));
        }
        if (has("recoverSerialPerS")) {
            summary.put("takeovers", "%s per second, sequentially".formatted(text("recoverSerialPerS")));
        }
        addLatency(plan.rate() > 0 ? "append, from scheduled time" : "append", "");
        addLatency("delivery, from scheduled time", "e2e");
        addLatency("last append of a burst", "last");
        addLatency("takeover", "recover");
        if (has("cache")) {
            summary.put("servers", text("cache").equals("cold") ? "restarted before reading" : "not restarted");
        }
        summary.put(
                "CPU",
                "servers %s, client %s, total %s, total without JIT %s per entry"
                        .formatted(
                                micros("serverCpuUsPerEntry"),
                                micros("clientCpuUsPerEntry"),
                                micros("cpuUsPerEntry"),
                                micros("cpuNoJitUsPerEntry")));
        summary.put(
                "disk",
                has("diskReadPerByte")
                        ? "%s bytes read per byte delivered".formatted(text("diskReadPerByte"))
                        : has("diskWriteBytesPerEntry")
                                ? "%,d bytes written per entry, %s MB/s"
                                        .formatted(
                                                number("diskWriteBytesPerEntry").longValue(), text("diskWriteMBs"))
                                : UNKNOWN);
        summary.put("memory", "servers %s, client %s".formatted(megabytes("serverRssMB"), megabytes("clientRssMB")));
        summary.put(
                result.problem() == null ? "verified" : "DIFFERENT",
                result.problem() == null
                        ? "%,d %s read back; content and order match the acknowledged appends"
                                .formatted(result.verified(), itemName)
                        : result.problem());
    }

    private void addLatency(String label, String prefix) {
        if (has(prefix + "P50us")) {
            summary.put(
                    label,
                    "p50 %s, p95 %s, p99 %s, p99.9 %s, max %s"
                            .formatted(
                                    time(prefix + "P50us"),
                                    time(prefix + "P95us"),
                                    time(prefix + "P99us"),
                                    time(prefix + "P999us"),
                                    time(prefix + "MaxUs")));
        }
    }

    private boolean has(String name) {
        return figures.containsKey(name);
    }

    private Number number(String name) {
        return (Number) Objects.requireNonNull(figures.get(name));
    }

    private String text(String name) {
        return String.valueOf(figures.get(name));
    }

    private String micros(String name) {
        return has(name) ? text(name) + " µs" : UNKNOWN;
    }

    private String megabytes(String name) {
        return has(name) ? text(name) + " MB" : UNKNOWN;
    }

    private String time(String name) {
        double micros = number(name).doubleValue();
        return micros >= 10_000
                ? String.format(Locale.ROOT, "%.1f ms", micros / 1000)
                : micros >= 1000
                        ? String.format(Locale.ROOT, "%.2f ms", micros / 1000)
                        : String.format(Locale.ROOT, "%.0f µs", micros);
    }
}
