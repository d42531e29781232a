package io.daybook.cli.migrate;

import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.output.Progress;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.migrate.copy.LogStatus;
import io.daybook.migrate.copy.Migration;
import io.daybook.migrate.copy.Migration.Phase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** Runs the phases of a migration, shows their progress on standard error, and stops at a signal. Not thread-safe. */
final class MigrationProgress {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration FOLLOW_INTERVAL = Duration.ofSeconds(10);

    private final Migration migration;
    private final AtomicLong records;
    private final ShutdownSignal signal;
    private final Clock clock = SystemClock.INSTANCE;

    /** The migration adds the records that it processes to {@code records}. */
    MigrationProgress(Migration migration, AtomicLong records, ShutdownSignal signal) {
        this.migration = migration;
        this.records = records;
        this.signal = signal;
    }

    void runCountingLogs(String task, Phase phase) {
        try (Progress progress = new Progress(task, "logs", migration.statuses().size(), clock)) {
            await(migration.start(phase), POLL_INTERVAL, () -> progress.reach(migration.finishedLogs()));
        }
    }

    void runCountingRecords(String task, Phase phase) {
        records.set(0);
        long startNanos = clock.nanos();
        try (Progress progress = new Progress(task, "records", migration.estimateRecords(phase), clock)) {
            await(migration.start(phase), POLL_INTERVAL, () -> progress.reach(records.get()));
        }
        System.err.printf("%s: %,d records in %.1f s%n", task, records.get(), (clock.nanos() - startNanos) / 1e9);
    }

    void follow() {
        System.err.println(
                "following the logs; to finish, stop their writers and readers, and run this command with --cutover");
        await(migration.follow(), FOLLOW_INTERVAL, () -> {
            List<LogStatus> statuses = migration.statuses();
            System.err.printf(
                    "follow: %,d records copied, at most %d s behind; %s%n",
                    statuses.stream().mapToLong(LogStatus::copied).sum(),
                    migration.lag().toSeconds(),
                    countStates(statuses));
        });
    }

    /** Returns a text such as "logs: 3 copied, 1 live". */
    static String countStates(List<LogStatus> statuses) {
        Map<String, Long> counts =
                statuses.stream().collect(Collectors.groupingBy(LogStatus::state, TreeMap::new, Collectors.counting()));
        return counts.isEmpty()
                ? "no logs"
                : counts.entrySet().stream()
                        .map(count -> "%,d %s".formatted(count.getValue(), count.getKey()))
                        .collect(Collectors.joining(", ", "logs: ", ""));
    }

    private void await(CompletableFuture<Void> work, Duration interval, Runnable report) {
        do {
            signal.await(work.copy().completeOnTimeout(null, interval.toMillis(), TimeUnit.MILLISECONDS));
            if (signal.received()) {
                // The process exits before a failure could be printed.
                System.err.println("interrupted; run the same command again to continue");
                throw CommandFailure.quiet(ExitCode.INTERRUPTED, "interrupted");
            }
            report.run();
        } while (!work.isDone());
        work.join();
    }
}
