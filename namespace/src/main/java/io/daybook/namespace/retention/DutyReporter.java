package io.daybook.namespace.retention;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.metadata.DutyReports;
import io.daybook.stream.metadata.proto.DutyProblem;
import io.daybook.stream.metadata.proto.DutyReport;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the {@link DutyProblems} of a janitor in the metadata store. While some work fails, it also watches the
 * bookies, so that the work is retried when a bookie returns instead of after a backoff. Otherwise it is idle.
 *
 * <p>Thread safety: {@link #start} and {@link #close} may be called from any thread. All state is confined to the loop.
 */
final class DutyReporter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DutyReporter.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final JanitorContext context;
    private final DutyReports reports;
    private final String worker;
    private final Runnable retry;
    private final Loop loop;
    private final PeriodicTask rounds;

    private MetaStore.@Nullable Watch bookieWatch;
    private boolean bookiesChanged;

    // The name of this janitor's node, and its content, which is null while the outcome of a write is unknown.
    private String node = "";
    private @Nullable List<DutyProblem> published = List.of();

    /** @param retry called after the writable bookies have changed, to retry the failed work */
    DutyReporter(JanitorContext context, String worker, Runnable retry) {
        this.context = context;
        this.reports = new DutyReports(context.store(), context.layout(), context.loop());
        this.worker = worker;
        this.retry = retry;
        this.loop = context.loop();
        this.rounds = new PeriodicTask(
                loop, "the report of problems in " + context.layout().root(), INTERVAL, this::runRound);
    }

    void start() {
        rounds.start(INTERVAL);
    }

    private Promise<Void> runRound() {
        // Retry here instead of in the watch callback, so that the ledger client has had time to see the change too.
        if (bookiesChanged) {
            bookiesChanged = false;
            retry.run();
        }
        watchBookies(context.problems().hasFailures());
        return publish(context.problems().report());
    }

    private void watchBookies(boolean wanted) {
        if (wanted && bookieWatch == null && context.store() instanceof SameClusterStore bound) {
            bookieWatch = new BookieRegistry(bound, bound.cluster()).watchWritable(() -> bookiesChanged = true, loop);
        } else if (!wanted && bookieWatch != null) {
            bookieWatch.close();
            bookieWatch = null;
        }
    }

    private Promise<Void> publish(DutyReport report) {
        // The node of an earlier session may still exist for a while, and must not be mistaken for the current one.
        String current = worker + "-" + Long.toHexString(context.store().sessionId());
        if (!current.equals(node) && published != null && published.isEmpty()) {
            node = current;
        }
        DutyReport next = current.equals(node) ? report : DutyReport.getDefaultInstance();
        if (next.getProblemsList().equals(published)) {
            return loop.completed(null);
        }
        published = null;
        return reports.write(node, next).thenRun(() -> published = next.getProblemsList());
    }

    @Override
    public void close() {
        rounds.close();
        rounds.stopped()
                .thenCompose(stopped -> {
                    watchBookies(false);
                    return publish(DutyReport.getDefaultInstance());
                })
                .onComplete(
                        done -> {},
                        failure -> LOG.debug("cannot delete a report; it will expire with its session", failure));
    }
}
