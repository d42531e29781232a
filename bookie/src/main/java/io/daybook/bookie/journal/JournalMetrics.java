package io.daybook.bookie.journal;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.SlowCalls;
import io.daybook.base.metrics.Timer;

/** The metrics of one journal, labelled with its directory. They are updated on the journal loop. */
final class JournalMetrics {
    final Timer write;
    final Timer sync;
    final Counter bytes;
    final Counter records;
    final Gauge bulk;
    final SlowCalls slow;

    JournalMetrics(Metrics metrics, String directory, AppendQueue queue) {
        write = metrics.timer("daybook.journal.write.seconds", "journal", directory);
        sync = metrics.timer("daybook.journal.sync.seconds", "journal", directory);
        bytes = metrics.counter("daybook.journal.written.bytes", "journal", directory);
        records = metrics.counter("daybook.journal.written.records", "journal", directory);
        bulk = metrics.gauge("daybook.journal.bulk", "journal", directory);
        slow = new SlowCalls(
                metrics.gauge("daybook.journal.slow", "journal", directory), "syncs of journal " + directory);
        metrics.gauge("daybook.journal.queue.bytes", queue::bytes, "journal", directory);
        metrics.counter("daybook.journal.refused.appends", queue::rejectedCount, "journal", directory);
    }
}
