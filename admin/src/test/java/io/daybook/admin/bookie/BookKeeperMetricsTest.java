package io.daybook.admin.bookie;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.metrics.LastMinute;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.SystemClock;
import org.junit.jupiter.api.Test;

final class BookKeeperMetricsTest {
    private final Metrics metrics = new Metrics();
    private final BookKeeperMetrics stock = new BookKeeperMetrics(new LastMinute(metrics, SystemClock.INSTANCE));

    @Test
    void sumsSingleAndGroupAddsInMilliseconds() {
        metrics.timer("daybook.request.seconds", "kind", "add", "status", "ok").record(20_000);
        metrics.timer("daybook.request.seconds", "kind", "group-add", "status", "ok")
                .record(1_234_567);
        metrics.timer("daybook.request.seconds", "kind", "add", "status", "fenced");

        assertThat(stock.text(true).lines())
                .containsOnlyOnce(
                        "# TYPE bookkeeper_server_ADD_ENTRY_REQUEST summary",
                        "bookkeeper_server_ADD_ENTRY_REQUEST{success=\"true\",quantile=\"1.0\"} 1.235",
                        "bookkeeper_server_ADD_ENTRY_REQUEST_count{success=\"true\"} 2",
                        "bookkeeper_server_ADD_ENTRY_REQUEST_sum{success=\"true\"} 1.255",
                        "bookkeeper_server_ADD_ENTRY_REQUEST{success=\"false\",quantile=\"0.5\"} NaN",
                        "bookkeeper_server_ADD_ENTRY_REQUEST_sum{success=\"false\"} 0.000");
    }

    @Test
    void includesMetricsCreatedAfterAScrape() {
        metrics.counter("daybook.journal.written.bytes", "journal", "/a").add(1);
        assertThat(stock.text(true)).doesNotContain("journalIndex=\"1\"");

        metrics.counter("daybook.journal.written.bytes", "journal", "/b").add(2);

        assertThat(stock.text(false).lines())
                .contains(
                        "bookie_SERVER_STATUS 0",
                        "bookie_journal_JOURNAL_WRITE_BYTES{journalIndex=\"0\"} 1",
                        "bookie_journal_JOURNAL_WRITE_BYTES{journalIndex=\"1\"} 2");
    }
}
