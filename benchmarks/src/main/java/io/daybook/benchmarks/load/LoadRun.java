package io.daybook.benchmarks.load;

import io.daybook.base.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The context of a benchmark run: the target, the servers and the plan, with the steps that all workloads share. It
 * tracks every log that it creates, so that all of them can be deleted afterwards. Not thread-safe.
 */
public final class LoadRun {
    private static final int CALL_PARALLELISM = 64;
    private static final int READ_PARALLELISM = 8;
    // Well below the time that the shutdown hook waits for cleanup after Ctrl-C.
    private static final Duration PENDING_CREATE_TIMEOUT = Duration.ofSeconds(10);

    private final LoadTarget target;
    private final Servers servers;
    private final LoadPlan plan;
    private final ProgressMonitor monitor;
    private final Clock clock;
    private final Payloads payloads;
    private final CreatedLogs createdLogs;

    private int nextLogNumber;

    /**
     * @param seed the random seed for the contents of records
     */
    public LoadRun(LoadTarget target, Servers servers, LoadPlan plan, ProgressMonitor monitor, Clock clock, long seed) {
        this.target = target;
        this.createdLogs = new CreatedLogs(target);
        this.servers = servers;
        this.plan = plan;
        this.monitor = monitor;
        this.clock = clock;
        this.payloads = new Payloads(plan.size(), seed);
    }

    LoadTarget target() {
        return target;
    }

    Servers servers() {
        return servers;
    }

    LoadPlan plan() {
        return plan;
    }

    ProgressMonitor monitor() {
        return monitor;
    }

    Clock clock() {
        return clock;
    }

    Payloads payloads() {
        return payloads;
    }

    Usage usage() {
        return Usage.now(servers, clock);
    }

    /** Starts a result row with the figures that describe the benchmark case. */
    Map<String, Object> row(String workload) {
        Map<String, Object> row = new LinkedHashMap<>();
        row.put("peer", "daybook");
        row.put("case", plan.caseName(target.logNoun(), workload));
        row.put("rep", 1);
        row.put("target", target.logNoun());
        row.put("work", workload);
        row.put("size", plan.size());
        row.put("window", plan.window());
        if (plan.paced()) {
            row.put("rate", plan.rate());
        }
        row.put("logs", plan.logs());
        row.put("java", Runtime.version().feature());
        return row;
    }

    /** Completes a result row with the number of acknowledged records and the outcome of the verification. */
    LoadResult result(
            Map<String, Object> row, Map<String, Histogram> curves, List<TrackedLog> logs, Verification verification) {
        return result(
                row, curves, logs.stream().mapToLong(TrackedLog::acknowledged).sum(), verification);
    }

    LoadResult result(
            Map<String, Object> row, Map<String, Histogram> curves, long acknowledged, Verification verification) {
        row.put("acknowledged", acknowledged);
        row.put("verified", verification.verified());
        row.put("problems", verification.problems());
        return new LoadResult(row, curves, verification.verified(), verification.summary());
    }

    /** Creates {@code count} new logs. */
    List<TrackedLog> create(int count) {
        monitor.begin("creating", target.logNoun() + "s", count);
        List<TrackedLog> logs = new ArrayList<>();
        ArrayDeque<CompletableFuture<LoadLog>> inFlight = new ArrayDeque<>();
        int requested = 0;
        while (logs.size() < count) {
            while (requested < count && inFlight.size() < CALL_PARALLELISM) {
                inFlight.add(createdLogs.create());
                requested++;
            }
            LoadLog log = monitor.await(inFlight.remove(), logs::size);
            logs.add(new TrackedLog(log, nextLogNumber++));
        }
        return logs;
    }

    /**
     * Creates {@code count} logs, appends at full speed until {@code bytes} are acknowledged in total, and closes the
     * logs.
     */
    List<TrackedLog> fill(String task, int count, long bytes) {
        List<TrackedLog> logs = create(count);
        LoadPlan fullSpeedPlan = new LoadPlan(
                plan.size(),
                Math.max(count, plan.paced() ? 1000 : plan.window()),
                0,
                count,
                plan.volume(),
                plan.warmup(),
                plan.duration());
        long records = Math.max(1, bytes / plan.size());
        monitor.begin(task, target.recordsNoun(), records);
        try (Appenders appenders = new Appenders(logs, fullSpeedPlan, payloads, clock)) {
            appenders.start();
            while (appenders.acknowledged() < records) {
                monitor.waitFor(
                        clock, ProgressMonitor.TICK_NANOS / 10, appenders.gate().failed(), appenders::acknowledged);
            }
            appenders.finish(monitor);
        }
        close(logs);
        return logs;
    }

    void close(List<TrackedLog> logs) {
        forEach(
                "closing",
                target.logNoun() + "s",
                logs,
                CALL_PARALLELISM,
                log -> log.log().close());
    }

    void delete(List<TrackedLog> logs) {
        forEach(
                "removing",
                target.logNoun() + "s",
                logs,
                CALL_PARALLELISM,
                log -> createdLogs.delete(log.log().id()));
    }

    /** Reads closed logs and verifies their records. */
    Verification verify(List<TrackedLog> logs) {
        return read("verifying", logs);
    }

    /** Verifies the end of each closed log: about {@code bytes} in total, and at least one record per log. */
    Verification verifyLast(List<TrackedLog> logs, long bytes) {
        return read("verifying", logs, Math.max(1, bytes / plan.size() / logs.size()));
    }

    /** Reads and verifies closed logs like {@link #verify}, but reports progress under the name {@code task}. */
    Verification read(String task, List<TrackedLog> logs) {
        return read(task, logs, Long.MAX_VALUE);
    }

    private Verification read(String task, List<TrackedLog> logs, long lastRecords) {
        long total = logs.stream()
                .mapToLong(log -> Math.min(lastRecords, log.acknowledged()))
                .sum();
        monitor.begin(task, target.recordsNoun(), total);
        AtomicLong delivered = new AtomicLong();
        Verification sum = new Verification();
        forEach(logs, READ_PARALLELISM, delivered::get, log -> {
            long first = Math.max(0, log.acknowledged() - lastRecords);
            Verifier verifier = verifier(log, first);
            RecordSink counting = (position, content) -> {
                verifier.record(position, content);
                delivered.incrementAndGet();
            };
            return target.readFrom(log.log().id(), first, plan.size(), counting).thenApply(done -> {
                verifier.end(log.acknowledged(), log.submitted());
                sum.add(verifier);
                return null;
            });
        });
        return sum;
    }

    Verifier verifier(TrackedLog log) {
        return verifier(log, 0);
    }

    private Verifier verifier(TrackedLog log, long first) {
        return new Verifier(target.logNoun() + " " + log.log().id(), log.number(), payloads, first);
    }

    private void forEach(
            String task,
            String unit,
            List<TrackedLog> logs,
            int parallelism,
            Function<TrackedLog, CompletableFuture<@Nullable Void>> call) {
        monitor.begin(task, unit, logs.size());
        AtomicLong done = new AtomicLong();
        forEach(
                logs,
                parallelism,
                done::get,
                log -> call.apply(log).thenApply(ignored -> {
                    done.incrementAndGet();
                    return null;
                }));
    }

    private <T> void forEach(
            List<T> items,
            int parallelism,
            java.util.function.LongSupplier progress,
            Function<T, CompletableFuture<@Nullable Void>> call) {
        ArrayDeque<CompletableFuture<@Nullable Void>> inFlight = new ArrayDeque<>();
        for (T item : items) {
            if (inFlight.size() == parallelism) {
                monitor.await(inFlight.remove(), progress);
            }
            inFlight.add(call.apply(item));
        }
        while (!inFlight.isEmpty()) {
            monitor.await(inFlight.remove(), progress);
        }
    }

    /** Returns the number of logs that have been created and not deleted, including creations still in flight. */
    public int remainingLogs() {
        return createdLogs.count();
    }

    /**
     * Waits up to ten seconds for creations in flight, and then deletes every log that this run created.
     *
     * @throws RemovalException if any log could not be deleted. All logs are attempted first, and
     *     {@link #remainingLogs} still counts the ones that failed.
     */
    public void removeAll(ProgressMonitor cleanupMonitor) {
        createdLogs.remove(cleanupMonitor, PENDING_CREATE_TIMEOUT);
    }
}
