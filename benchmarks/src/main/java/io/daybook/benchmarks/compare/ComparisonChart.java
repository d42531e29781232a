package io.daybook.benchmarks.compare;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * Draws comparisons as an SVG bar chart, with a group of bars for each workload and a column for each figure. Every
 * group has its own linear scales, which start at zero.
 *
 * <p>The chart has no background, and its colors are legible on white and on black. It does not follow the system's
 * color scheme, because the page that embeds it may have another one.
 */
public final class ComparisonChart {
    private static final String TEXT_COLOR = "#737c87";
    private static final String DAYBOOK_COLOR = "#2f81f7";
    private static final String PEER_COLOR = "#939ca6";

    private static final int WIDTH = 900;
    private static final int ROW_HEIGHT = 22;
    private static final int BAR_HEIGHT = 14;
    private static final int GROUP_GAP = 14;
    private static final int LABEL_GAP = 6;

    private static final List<Column> COLUMNS = List.of(
            new Column("appends per second (more is better)", 195, 230, Bars::perSecond, "%,.0f"),
            new Column("p99 in ms (less is better)", 505, 120, bars -> bars.p99Micros() / 1000, "%,.1f"),
            new Column("CPU per append in µs (less is better)", 685, 120, Bars::cpuMicros, "%,.1f"));

    private ComparisonChart() {}

    /**
     * The figures of one system.
     *
     * @param cpuMicros the CPU time of servers and client per append, or 0 if it is unknown
     */
    public record Bars(String system, double perSecond, double p99Micros, double cpuMicros) {}

    /** The systems that ran one workload. The first is Daybook. */
    public record Group(String title, List<Bars> systems) {}

    private record Column(String heading, int x, int barWidthMax, ToDoubleFunction<Bars> value, String format) {}

    /** Returns the SVG document for {@code groups}. */
    public static String svg(List<Group> groups) {
        StringBuilder body = new StringBuilder();
        int y = BAR_HEIGHT;
        for (Column column : COLUMNS) {
            text(body, column.x(), y, " font-size=\"12\"", column.heading());
        }
        for (Group group : groups) {
            y += GROUP_GAP + ROW_HEIGHT;
            text(body, 0, y, " font-weight=\"bold\"", group.title());
            for (int row = 0; row < group.systems().size(); row++) {
                y += ROW_HEIGHT;
                row(body, y, group, row);
            }
        }
        return String.format(Locale.ROOT, """
                <svg xmlns="http://www.w3.org/2000/svg" width="%1$d" height="%2$d" viewBox="0 0 %1$d %2$d" role="img"\
                 font-family="Helvetica, Arial, sans-serif" font-size="13" fill="%3$s">
                <title>Throughput, p99 latency and CPU time of Daybook and its peers</title>
                %4$s</svg>
                """, WIDTH, y + GROUP_GAP, TEXT_COLOR, body);
    }

    private static void row(StringBuilder svg, int baseline, Group group, int row) {
        Bars bars = group.systems().get(row);
        text(svg, 0, baseline, "", bars.system());
        for (Column column : COLUMNS) {
            double value = column.value().applyAsDouble(bars);
            if (value <= 0) {
                text(svg, column.x(), baseline, "", "unknown");
                continue;
            }
            double max =
                    group.systems().stream().mapToDouble(column.value()).max().orElseThrow();
            int width = (int) Math.max(1, Math.round(value / max * column.barWidthMax()));
            svg.append(String.format(
                    Locale.ROOT,
                    "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>\n",
                    column.x(),
                    baseline - BAR_HEIGHT + 2,
                    width,
                    BAR_HEIGHT,
                    row == 0 ? DAYBOOK_COLOR : PEER_COLOR));
            text(svg, column.x() + width + LABEL_GAP, baseline, "", String.format(Locale.ROOT, column.format(), value));
        }
    }

    private static void text(StringBuilder svg, int x, int baseline, String attributes, String text) {
        svg.append(String.format(
                Locale.ROOT,
                "<text x=\"%d\" y=\"%d\"%s>%s</text>\n",
                x,
                baseline,
                attributes,
                text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")));
    }
}
