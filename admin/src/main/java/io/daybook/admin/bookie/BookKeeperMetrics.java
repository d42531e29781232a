package io.daybook.admin.bookie;

import io.daybook.base.metrics.Distribution;
import io.daybook.base.metrics.LastMinute;
import io.daybook.base.metrics.Metrics;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Exports a bookie's metrics under their BookKeeper names, where BookKeeper has an equivalent metric, so that existing
 * dashboards and alerts work. Durations are in milliseconds, and quantiles cover the last minute. Thread-safe.
 */
final class BookKeeperMetrics {
    private static final double[] QUANTILES = {0.5, 0.75, 0.95, 0.99, 0.999, 0.9999, 1.0};
    private static final String REQUEST = "daybook.request.seconds";

    /**
     * Maps a Daybook metric to a BookKeeper name.
     *
     * @param bookKeeperName the exported name
     * @param type the Prometheus metric type
     * @param daybookName the metric whose series are summed
     * @param tag a tag value that the series must have; empty to include all series
     */
    private record Alias(String bookKeeperName, String type, String daybookName, String tag) {
        static Alias counter(String bookKeeperName, String daybookName) {
            return new Alias(bookKeeperName, "counter", daybookName, "");
        }

        static Alias gauge(String bookKeeperName, String daybookName) {
            return new Alias(bookKeeperName, "gauge", daybookName, "");
        }

        static Alias summary(String bookKeeperName, String daybookName) {
            return new Alias(bookKeeperName, "summary", daybookName, "");
        }

        Alias withTag(String value) {
            return new Alias(bookKeeperName, type, daybookName, value);
        }
    }

    /** Aliases with the same BookKeeper name are summed. */
    private static final List<Alias> ALIASES = List.of(
            Alias.counter("bookie_WRITE_BYTES", "daybook.received.bytes"),
            Alias.counter("bookie_READ_BYTES", "daybook.sent.bytes"),
            Alias.summary("bookkeeper_server_ADD_ENTRY_REQUEST", REQUEST).withTag("add"),
            Alias.summary("bookkeeper_server_ADD_ENTRY_REQUEST", REQUEST).withTag("group-add"),
            Alias.summary("bookkeeper_server_READ_ENTRY_REQUEST", REQUEST).withTag("read"),
            Alias.summary("bookkeeper_server_READ_ENTRY_REQUEST", REQUEST).withTag("batch-read"),
            Alias.summary("bookkeeper_server_READ_ENTRY_REQUEST", REQUEST).withTag("strided-read"),
            Alias.summary("bookkeeper_server_READ_ENTRY_LONG_POLL_REQUEST", REQUEST)
                    .withTag("poll"),
            Alias.summary("bookkeeper_server_READ_LAC_REQUEST", REQUEST).withTag("read-lac"),
            Alias.summary("bookkeeper_server_WRITE_LAC_REQUEST", REQUEST).withTag("write-lac"),
            Alias.summary("bookkeeper_server_FORCE_LEDGER_REQUEST", REQUEST).withTag("force"),
            Alias.summary("bookkeeper_server_GET_BOOKIE_INFO_REQUEST", REQUEST).withTag("bookie-info"),
            Alias.summary("bookkeeper_server_GET_LIST_OF_ENTRIES_OF_LEDGER_REQUEST", REQUEST)
                    .withTag("list-entries"),
            Alias.summary("bookie_journal_JOURNAL_SYNC", "daybook.journal.sync.seconds"),
            Alias.summary("bookie_journal_JOURNAL_FLUSH_LATENCY", "daybook.journal.write.seconds"),
            Alias.counter("bookie_journal_JOURNAL_WRITE_BYTES", "daybook.journal.written.bytes"),
            Alias.gauge("bookie_journal_JOURNAL_MEMORY_USED", "daybook.journal.queue.bytes"),
            Alias.gauge("bookie_write_cache_size", "daybook.cache.write.bytes"),
            Alias.gauge("bookie_write_cache_max_size", "daybook.cache.write.max.bytes"),
            Alias.gauge("bookie_read_cache_size", "daybook.cache.read.bytes"),
            Alias.counter("bookie_write_cache_hits", "daybook.cache.lookups").withTag("write-cache"),
            Alias.counter("bookie_read_cache_hits", "daybook.cache.lookups").withTag("read-cache"),
            Alias.counter("bookie_read_cache_misses", "daybook.cache.lookups").withTag("no"),
            Alias.summary("bookie_flush", "daybook.flush.seconds"),
            Alias.gauge("bookie_ACTIVE_ENTRY_LOG_TOTAL", "daybook.entrylog.files"),
            Alias.gauge("bookie_ACTIVE_ENTRY_LOG_SPACE_BYTES", "daybook.entrylog.bytes"),
            Alias.counter("bookie_MAJOR_COMPACTION_TOTAL", "daybook.gc.seconds"),
            Alias.counter("bookie_RECLAIMED_COMPACTION_SPACE_BYTES", "daybook.compaction.freed.bytes"),
            Alias.counter(
                    "replication_replication_worker_NUM_FULL_OR_PARTIAL_LEDGERS_REPLICATED",
                    "daybook.repair.repaired.ledgers"),
            Alias.counter("replication_replication_worker_NUM_ENTRIES_WRITTEN", "daybook.repair.copied.entries"));

    private final LastMinute recent;
    // Guarded by this.
    private List<Family> families = List.of();
    // The number of series from which the families were built. Series are never removed, so an unchanged number means
    // that the families are current. Guarded by this.
    private int seriesCount;

    BookKeeperMetrics(LastMinute recent) {
        this.recent = recent;
    }

    /** One exported metric. For each combination of labels, {@code samples} has the series that are summed. */
    private record Family(String name, String type, String source, Map<String, List<Metrics.Series>> samples) {}

    /** Renders all aliases in the Prometheus text format. */
    String text(boolean writable) {
        StringBuilder text = new StringBuilder();
        header(text, "bookie_SERVER_STATUS", "gauge", "1 if the bookie is writable.");
        line(text, "bookie_SERVER_STATUS", "", writable ? "1" : "0");
        for (Family family : families()) {
            header(text, family.name(), family.type(), "The BookKeeper name of " + family.source() + ".");
            family.samples().forEach((labels, series) -> {
                if (family.type().equals("summary")) {
                    writeSummary(text, family.name(), labels, series);
                } else {
                    writeSum(text, family.name(), labels, series);
                }
            });
        }
        return text.toString();
    }

    private synchronized List<Family> families() {
        List<Metrics.Series> all = recent.metrics().series();
        if (all.size() != seriesCount) {
            seriesCount = all.size();
            families = familiesOf(all);
        }
        return families;
    }

    private static List<Family> familiesOf(List<Metrics.Series> all) {
        Map<String, Family> byName = new LinkedHashMap<>();
        for (Alias alias : ALIASES) {
            List<Metrics.Series> named = all.stream()
                    .filter(series -> series.name().equals(alias.daybookName()))
                    .toList();
            for (Metrics.Series series : named) {
                if (alias.tag().isEmpty() || series.tags().contains(alias.tag())) {
                    byName.computeIfAbsent(
                                    alias.bookKeeperName(),
                                    name -> new Family(name, alias.type(), alias.daybookName(), new LinkedHashMap<>()))
                            .samples()
                            .computeIfAbsent(labels(alias, series, named.indexOf(series)), none -> new ArrayList<>())
                            .add(series);
                }
            }
        }
        return List.copyOf(byName.values());
    }

    /**
     * Returns BookKeeper's labels for a series.
     *
     * @param index the position among the series of the same metric; for a journal metric, this is the journal's index
     */
    private static String labels(Alias alias, Metrics.Series series, int index) {
        String labels = tag(series, "journal").isEmpty() ? "" : "journalIndex=\"%s\"".formatted(index);
        if (!alias.type().equals("summary")) {
            return labels;
        }
        String status = tag(series, "status");
        return "success=\"%s\"%s"
                .formatted(status.isEmpty() || status.equals("ok"), labels.isEmpty() ? "" : "," + labels);
    }

    private static String tag(Metrics.Series series, String name) {
        int position = series.tags().indexOf(name);
        return position < 0 ? "" : series.tags().get(position + 1);
    }

    private static void writeSum(StringBuilder text, String name, String labels, List<Metrics.Series> parts) {
        long sum = 0;
        for (Metrics.Series series : parts) {
            sum += series.value();
        }
        line(text, name, labels, Long.toString(sum));
    }

    private void writeSummary(StringBuilder text, String name, String labels, List<Metrics.Series> parts) {
        Distribution total = Distribution.EMPTY;
        Distribution lastMinute = Distribution.EMPTY;
        for (Metrics.Series series : parts) {
            total = total.plus(series.distribution());
            lastMinute = lastMinute.plus(recent.durations(series));
        }
        for (double quantile : QUANTILES) {
            line(
                    text,
                    name,
                    labels + ",quantile=\"" + quantile + '"',
                    lastMinute.count() == 0 ? "NaN" : millis(lastMinute.quantileNanos(quantile)));
        }
        line(text, name + "_count", labels, Long.toString(total.count()));
        line(text, name + "_sum", labels, millis(total.sumNanos()));
    }

    /** Converts nanoseconds to milliseconds with three decimal places. */
    private static String millis(long nanos) {
        return BigDecimal.valueOf((nanos + 500) / 1_000, 3).toPlainString();
    }

    private static void header(StringBuilder text, String name, String type, String help) {
        text.append("# HELP %1$s %2$s\n# TYPE %1$s %3$s\n".formatted(name, help, type));
    }

    private static void line(StringBuilder text, String name, String labels, String value) {
        text.append(name);
        if (!labels.isEmpty()) {
            text.append('{').append(labels).append('}');
        }
        text.append(' ').append(value).append('\n');
    }
}
