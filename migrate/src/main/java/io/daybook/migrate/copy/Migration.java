package io.daybook.migrate.copy;

import io.daybook.base.exec.Threads;
import io.daybook.base.time.Clock;
import io.daybook.migrate.source.SourceException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Migrates the logs of a DistributedLog namespace. Each phase runs for all logs on a fixed number of threads, and a log
 * that fails is left out of the later phases. Futures complete on those threads.
 *
 * <p>Thread safety: start a phase only after the previous one has completed. {@link #statuses}, {@link #lag} and
 * {@link #close} may be called at any time.
 */
public final class Migration implements AutoCloseable {
    /** The start of a copier's owner address, by which it recognizes the owners that it may fence. */
    public static final String OWNER_NAME = "migration process";

    /** A worker holds several pages and appends, each of which can have a record of 1 MiB. */
    private static final long HEAP_BYTES_PER_WORKER = 15 << 20;

    private static final int WORKERS =
            (int) Math.max(1, Math.min(16, Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_WORKER));
    private static final Duration LIST_INTERVAL = Duration.ofSeconds(10);

    /** A step that is applied to all logs. */
    public enum Phase {
        PLAN(LogCopy::plan, log -> 0),
        DRY_RUN(LogCopy::dryRun, log -> 0),
        COPY(log -> log.copy(false), LogCopy::uncopiedRecords),
        VERIFY_NEW(LogCopy::verifyNew, LogCopy::unverifiedRecords),
        VERIFY_ALL(LogCopy::verifyAll, LogCopy::storedRecords),
        CUT_OVER(LogCopy::cutOver, log -> 0);

        private final Consumer<LogCopy> step;
        private final ToLongFunction<LogCopy> records;

        Phase(Consumer<LogCopy> step, ToLongFunction<LogCopy> records) {
            this.step = step;
            this.records = records;
        }
    }

    private final CopyContext context;
    private final Clock clock;
    private final boolean wholeNamespace;
    private final Map<String, LogTask> tasks = new ConcurrentSkipListMap<>();
    private final ScheduledExecutorService workers = Threads.scheduledPool("db-migrate", WORKERS);
    private final AtomicInteger unfinished = new AtomicInteger();
    private final CompletableFuture<Void> followed = new CompletableFuture<>();

    /**
     * Connects to the source and finds its logs.
     *
     * @param logs the names of the logs, or an empty list for all of them
     * @throws SourceException if the namespace cannot be read
     */
    public Migration(CopyContext context, List<String> logs, Clock clock) {
        this.context = context;
        this.clock = clock;
        this.wholeNamespace = logs.isEmpty();
        context.source().connect();
        (wholeNamespace ? context.source().list() : logs).forEach(this::add);
    }

    private LogTask add(String name) {
        return tasks.computeIfAbsent(
                name, key -> new LogTask(new LogCopy(context, name), workers, context.messages(), clock));
    }

    /** Estimates the number of records that a phase will process, from the results of the earlier phases. */
    public long estimateRecords(Phase phase) {
        return tasks.values().stream()
                .filter(task -> task.status().problem() == null)
                .map(LogTask::log)
                .mapToLong(phase.records)
                .sum();
    }

    /** Starts a phase. The failures of logs are in their {@link #statuses}, and do not fail the future. */
    public CompletableFuture<Void> start(Phase phase) {
        unfinished.set(tasks.size());
        return CompletableFuture.allOf(tasks.values().stream()
                .map(task -> task.run(phase.step).thenRun(unfinished::decrementAndGet))
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Returns the number of logs that have finished the current phase. */
    public int finishedLogs() {
        return tasks.size() - unfinished.get();
    }

    /** Follows the logs, including new ones, until each of them is cut over or has failed permanently. */
    public CompletableFuture<Void> follow() {
        unfinished.set(tasks.size());
        tasks.values().forEach(this::follow);
        if (wholeNamespace) {
            workers.scheduleWithFixedDelay(this::followNewLogs, 0, LIST_INTERVAL.toSeconds(), TimeUnit.SECONDS);
        }
        return followed;
    }

    private void follow(LogTask task) {
        task.follow().whenComplete((done, error) -> {
            if (error != null) {
                followed.completeExceptionally(error);
            } else if (unfinished.decrementAndGet() == 0) {
                followed.complete(null);
            }
        });
    }

    private void followNewLogs() {
        try {
            List<String> added = context.source().list().stream()
                    .filter(name -> !tasks.containsKey(name))
                    .toList();
            unfinished.addAndGet(added.size());
            added.forEach(name -> follow(add(name)));
        } catch (SourceException failure) {
            if (!workers.isShutdown()) {
                context.messages()
                        .accept("warning: cannot list the logs: %s (retrying)".formatted(failure.getMessage()));
            }
        }
    }

    /** Returns the longest time since a followed log was last known to be up to date. */
    public Duration lag() {
        return tasks.values().stream()
                .map(LogTask::lag)
                .max(Duration::compareTo)
                .orElse(Duration.ZERO);
    }

    /** Returns the status of each log, sorted by name. */
    public List<LogStatus> statuses() {
        return tasks.values().stream().map(LogTask::status).toList();
    }

    /** Starts no further steps. Those in progress fail when the caller closes the two namespaces. */
    @Override
    public void close() {
        workers.shutdownNow();
    }
}
