package io.daybook.benchmarks.load;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * A workload that appends to some logs while catch-up readers repeatedly read other logs. It reports both write and
 * read figures, and verifies all records.
 */
public final class MixedLoad implements Workload {

    @Override
    public LoadResult run(LoadRun run) {
        LoadPlan plan = run.plan();
        Map<String, Object> row = run.row("mixed");
        List<TrackedLog> backlog = run.fill("preparing", plan.logs(), plan.volume());
        List<TrackedLog> logs = run.create(plan.logs());
        Map<String, Histogram> curves = new LinkedHashMap<>();
        Verification verification;
        try (Appenders appenders = new Appenders(logs, plan, run.payloads(), run.clock())) {
            CatchUpReaders readers = new CatchUpReaders(run, backlog, appenders.gate());
            readers.start();
            double seconds = WriteLoad.measure(run, appenders, row);
            curves.put("append", appenders.latencies());
            run.monitor().begin("reading to the end", run.target().recordsNoun(), -1);
            run.monitor().await(readers.finished(), readers::delivered);
            row.put("volumeMB", Math.round(plan.volume() / 1e6));
            WriteLoad.putThroughput(
                    row, "read", readers.measured(), readers.measured() * (double) plan.size(), seconds);
            verification = readers.verification();
        }
        run.close(logs);
        verification = verification.plus(run.verify(logs));
        return run.result(row, curves, logs, verification);
    }

    /** Runs one reader per log. Each reader reads its whole log repeatedly until the gate is closed. */
    private static final class CatchUpReaders {
        private final LoadRun run;
        private final List<TrackedLog> logs;
        private final LoadGate gate;
        private final AtomicLong delivered = new AtomicLong();
        private final AtomicLong measured = new AtomicLong();
        private final Verification verification = new Verification();
        private CompletableFuture<@Nullable Void> finished = CompletableFuture.completedFuture(null);

        CatchUpReaders(LoadRun run, List<TrackedLog> logs, LoadGate gate) {
            this.run = run;
            this.logs = logs;
            this.gate = gate;
        }

        void start() {
            CompletableFuture<?>[] readers = logs.stream().map(this::read).toArray(CompletableFuture<?>[]::new);
            finished = CompletableFuture.allOf(readers).thenApply(done -> null);
        }

        private CompletableFuture<@Nullable Void> read(TrackedLog log) {
            Verifier verifier = run.verifier(log);
            RecordSink counting = (position, content) -> {
                verifier.record(position, content);
                delivered.incrementAndGet();
                if (gate.measuring()) {
                    measured.incrementAndGet();
                }
            };
            return run.target()
                    .read(log.log().id(), run.plan().size(), counting)
                    .whenComplete((done, failure) -> {
                        if (failure != null) {
                            gate.fail(failure);
                        }
                    })
                    .thenCompose(done -> {
                        verifier.end(log.acknowledged(), log.submitted());
                        verification.add(verifier);
                        return gate.isOpen() ? read(log) : CompletableFuture.<@Nullable Void>completedFuture(null);
                    });
        }

        long delivered() {
            return delivered.get();
        }

        long measured() {
            return measured.get();
        }

        CompletableFuture<@Nullable Void> finished() {
            return finished;
        }

        Verification verification() {
            return verification;
        }
    }
}
