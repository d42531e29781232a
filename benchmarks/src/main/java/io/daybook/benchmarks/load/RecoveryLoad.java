package io.daybook.benchmarks.load;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * A workload that measures recovery. It abandons writers with appends in flight, recovers their logs one at a time, and
 * then verifies the logs. Every acknowledged record must be present. Records that were in flight may be present, but
 * only in order.
 */
public final class RecoveryLoad implements Workload {
    // The number of appends per log that are acknowledged before the writer is abandoned.
    private static final int ACKNOWLEDGED_APPENDS = 20;
    // The number of appends per log that are in flight when the writer is abandoned.
    private static final int IN_FLIGHT_APPENDS = 20;

    @Override
    public LoadResult run(LoadRun run) {
        Map<String, Object> resultRow = run.row("recovery");
        resultRow.remove("window");
        List<TrackedLog> logs = run.create(run.plan().logs());
        run.monitor().begin("writing", run.target().logNoun() + "s", logs.size());
        for (int i = 0; i < logs.size(); i++) {
            int done = i;
            CrashingWriter writer = new CrashingWriter(logs.get(i), run.payloads());
            writer.sendInitialAppends();
            run.monitor().await(writer.initialAppendsDone(), () -> done);
            writer.crash();
        }
        Histogram times = Latencies.histogram();
        run.monitor().begin("taking over", run.target().logNoun() + "s", logs.size());
        Usage before = run.usage();
        for (int i = 0; i < logs.size(); i++) {
            int done = i;
            long startNanos = run.clock().nanos();
            CompletableFuture<Long> recovered = run.target()
                    .recover(logs.get(i).log().id())
                    .thenApply(ignored -> run.clock().nanos());
            times.recordValue(Latencies.clamp(run.monitor().await(recovered, () -> done) - startNanos));
        }
        Usage after = run.usage();
        double seconds = after.secondsSince(before);
        resultRow.put("entries", logs.size());
        resultRow.put("seconds", Figures.round(seconds, 2));
        resultRow.put("recoverSerialPerS", Figures.round(logs.size() / seconds, 1));
        Latencies.put(resultRow, "recover", times);
        after.put(resultRow, before, logs.size());
        Verification verification = run.verify(logs);
        return run.result(resultRow, Map.of("takeover", times), logs, verification);
    }

    /**
     * Writes one log and then abandons it with appends in flight. Acknowledgements arrive on the log's callback
     * executor.
     */
    private static final class CrashingWriter implements LoadLog.AppendCallback {
        private final TrackedLog log;
        private final Payloads payloads;
        private final CompletableFuture<@Nullable Void> initialAppendsDone = new CompletableFuture<>();

        CrashingWriter(TrackedLog log, Payloads payloads) {
            this.log = log;
            this.payloads = payloads;
        }

        void sendInitialAppends() {
            log.log().callbackExecutor().execute(() -> {
                for (int i = 0; i < ACKNOWLEDGED_APPENDS; i++) {
                    log.append(payloads, 0, this);
                }
            });
        }

        /**
         * Sends more appends and immediately abandons the writer. The acknowledged count does not change afterwards.
         */
        void crash() {
            CompletableFuture<@Nullable Void> abandoned = new CompletableFuture<>();
            log.log().callbackExecutor().execute(() -> {
                for (int i = 0; i < IN_FLIGHT_APPENDS; i++) {
                    log.append(payloads, 0, this);
                }
                log.log().abandon();
                abandoned.complete(null);
            });
            ProgressMonitor.NONE.await(abandoned);
        }

        @Override
        public void onComplete(int number, long position, long token, @Nullable Throwable failure) {
            if (failure != null) {
                // Failures are expected once the writer is abandoned. The future is already complete by then, so they
                // are ignored.
                initialAppendsDone.completeExceptionally(failure);
            } else if (!log.acknowledge(position)) {
                initialAppendsDone.completeExceptionally(
                        new VerificationException("%s acknowledged position %d out of order"
                                .formatted(log.log().id(), position)));
            } else if (log.acknowledged() == ACKNOWLEDGED_APPENDS) {
                initialAppendsDone.complete(null);
            }
        }

        CompletableFuture<@Nullable Void> initialAppendsDone() {
            return initialAppendsDone;
        }
    }
}
