package io.daybook.benchmarks.load;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the logs that a run has created and not yet deleted. A log is recorded as soon as its creation completes, even
 * if the caller has stopped waiting for it.
 *
 * <p>Thread safety: for use by one thread. The target's futures may complete on any thread.
 */
final class CreatedLogs {
    private static final int DELETE_PARALLELISM = 64;

    private final LoadTarget target;
    private final Queue<String> ids = new ConcurrentLinkedQueue<>();
    // May also contain completed futures that have not been pruned yet.
    private final List<CompletableFuture<LoadLog>> pendingCreates = new ArrayList<>();

    CreatedLogs(LoadTarget target) {
        this.target = target;
    }

    /** Creates a new, empty log. The caller must limit the number of concurrent calls. */
    CompletableFuture<LoadLog> create() {
        pendingCreates.removeIf(CompletableFuture::isDone);
        CompletableFuture<LoadLog> tracked = target.create().thenApply(log -> {
            ids.add(log.id());
            return log;
        });
        pendingCreates.add(tracked);
        return tracked;
    }

    /** Deletes one log. If that fails, {@link #remove} tries again. */
    CompletableFuture<@Nullable Void> delete(String id) {
        return target.delete(id).thenRun(() -> ids.remove(id));
    }

    /** Returns the number of logs, including creations still in flight. */
    int count() {
        // Prune before reading ids: a creation adds its id before it completes, so no log is missed.
        pendingCreates.removeIf(CompletableFuture::isDone);
        return pendingCreates.size() + ids.size();
    }

    /**
     * Waits up to {@code timeout} for creations in flight, and then tries to delete all logs. {@link #count} still
     * includes the logs that could not be deleted.
     *
     * @throws RemovalException if any log remains after all have been attempted
     */
    void remove(ProgressMonitor monitor, Duration timeout) {
        int all = count();
        monitor.begin("removing", target.logNoun() + "s", all);
        awaitPendingCreates(monitor, timeout);
        ArrayDeque<Removal> inFlight = new ArrayDeque<>();
        List<String> failed = new ArrayList<>();
        Throwable firstFailure = null;
        long removed = 0;
        try {
            while (true) {
                for (String id; inFlight.size() < DELETE_PARALLELISM && (id = ids.poll()) != null; ) {
                    inFlight.add(Removal.begin(target, id));
                }
                if (inFlight.isEmpty()) {
                    break;
                }
                long before = removed;
                Throwable failure = monitor.await(inFlight.element().outcome(), () -> before)
                        .failure();
                Removal removal = inFlight.remove();
                if (failure == null) {
                    removed++;
                } else {
                    failed.add(removal.id());
                    firstFailure = firstFailure == null ? failure : firstFailure;
                }
            }
        } finally {
            // If the wait was interrupted, the outcome of these deletions is unknown.
            inFlight.forEach(removal -> failed.add(removal.id()));
            ids.addAll(failed);
        }
        int remaining = count();
        if (remaining > 0) {
            throw new RemovalException(remaining, all, target.logNoun(), firstFailure);
        }
    }

    private void awaitPendingCreates(ProgressMonitor monitor, Duration timeout) {
        pendingCreates.removeIf(CompletableFuture::isDone);
        if (!pendingCreates.isEmpty()) {
            CompletableFuture<Boolean> settled = CompletableFuture.allOf(
                            pendingCreates.toArray(new CompletableFuture<?>[0]))
                    .handle((done, failure) -> true)
                    .completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS);
            monitor.await(settled);
        }
    }

    /** A deletion in flight. The future {@code outcome} never completes exceptionally. */
    private record Removal(String id, CompletableFuture<Outcome> outcome) {
        static Removal begin(LoadTarget target, String id) {
            return new Removal(id, target.delete(id).handle((done, failure) -> new Outcome(failure)));
        }
    }

    /** The outcome of a deletion. The failure is null on success. */
    private record Outcome(@Nullable Throwable failure) {}
}
