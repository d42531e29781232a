package io.daybook.cli.bench;

import io.daybook.benchmarks.load.Environment;
import io.daybook.benchmarks.load.HtmlPage;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.benchmarks.load.LoadResult;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ProgramInfo;
import io.daybook.ledger.Replication;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import picocli.CommandLine.ParseResult;

/** Formats the result of a benchmark as a table, a line of JSON or an HTML page. */
final class BenchReport {
    private static final String UNKNOWN = "unknown";

    private final LoadResult result;
    private final Map<String, Object> figures;
    private final String itemName;
    private final String command;
    private final Map<String, String> environment;
    private final Map<String, String> summary = new LinkedHashMap<>();

    BenchReport(
            LoadResult result,
            LoadPlan plan,
            Replication replication,
            BenchCluster cluster,
            String itemName,
            ParseResult arguments) {
        this.result = result;
        this.itemName = itemName;
        this.command = command(arguments.originalArgs(), cluster.isTemporary());
        this.environment = Environment.of(cluster.directory());
        environment.put("cluster", cluster.description());
        environment.putAll(program());
        this.figures = new LinkedHashMap<>(result.figures());
        figures.put("replication", replication.toString());
        figures.put("throwAway", cluster.isTemporary());
        figures.put("command", command);
        figures.put("environment", environment);
        summarise(plan, replication);
    }

    LoadResult result() {
        return result;
    }

    record FigureRow(String figure, String value) {}

    void print(OutputOptions output) {
        if (output.json()) {
            // A map rather than a record, because each workload measures different figures.
            JsonOutput.print(figures);
            return;
        }
        Table<FigureRow> table = new Table<>(FigureRow.class);
        summary.forEach((figure, value) -> table.add(new FigureRow(figure, value)));
        output.print(table);
    }

    HtmlPage html() {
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

    /** Returns the version and the commit of this program, by label. */
    static Map<String, String> program() {
        Map<String, String> facts = new LinkedHashMap<>();
        facts.put("Daybook", version());
        facts.put("source", source());
        return facts;
    }

    private static String version() {
        return Objects.requireNonNullElse(ProgramInfo.version(), "not packaged");
    }

    /** Returns the Git commit of the source tree, if the program runs from one. */
    private static String source() {
        String home = System.getProperty("daybook.home");
        if (home == null) {
            return UNKNOWN;
        }
        try {
            Process git = new ProcessBuilder("git", "-C", home, "describe", "--always", "--dirty")
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            String commit = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            return git.waitFor() == 0 && !commit.isEmpty() ? commit : UNKNOWN;
        } catch (IOException noGit) {
            return UNKNOWN;
        } catch (InterruptedException e) {
            throw new CommandFailure(ExitCode.INTERRUPTED, "interrupted", e);
        }
    }

    /**
     * Returns the command line that repeats this benchmark. For a temporary cluster it includes {@code --local}, so
     * that the repetition does not pick up another cluster.
     */
    private static String command(List<String> arguments, boolean temporary) {
        List<String> all = new ArrayList<>(arguments);
        if (temporary
                && arguments.stream()
                        .noneMatch(argument -> argument.equals("--local") || argument.startsWith("--data"))) {
            all.add("--local");
        }
        return commandLine(all);
    }

    /** Returns the shell command that runs this program with {@code arguments}. */
    static String commandLine(List<String> arguments) {
        return "./daybook " + arguments.stream().map(BenchReport::quoted).collect(Collectors.joining(" "));
    }

    private static String quoted(String argument) {
        return argument.matches("[\\w./:=+,@%-]+") ? argument : "'" + argument.replace("'", "'\\''") + "'";
    }
}
