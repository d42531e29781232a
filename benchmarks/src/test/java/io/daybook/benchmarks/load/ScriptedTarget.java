package io.daybook.benchmarks.load;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A target whose create requests complete only when the test says so, and which can fail to delete chosen logs. Not
 * thread-safe.
 */
final class ScriptedTarget implements LoadTarget {
    private final List<CompletableFuture<LoadLog>> createRequests = new ArrayList<>();
    private final TreeSet<String> logs = new TreeSet<>();
    private Predicate<String> deletionFails = id -> false;

    /** Selects the logs whose deletion fails. */
    void failDeletionOf(Predicate<String> which) {
        deletionFails = which;
    }

    /** Completes all pending create requests. The logs get the ids 0, 1, and so on. */
    void completePendingCreates() {
        for (int i = 0; i < createRequests.size(); i++) {
            String id = Integer.toString(i);
            if (!createRequests.get(i).isDone()) {
                logs.add(id);
                createRequests.get(i).complete(new NamedLog(id));
            }
        }
    }

    void refuse(int number) {
        createRequests.get(number).completeExceptionally(new IllegalStateException("no bookie for log " + number));
    }

    int createRequests() {
        return createRequests.size();
    }

    /** Returns the ids of the logs that exist. */
    TreeSet<String> logs() {
        return logs;
    }

    @Override
    public String logNoun() {
        return "ledger";
    }

    @Override
    public String recordsNoun() {
        return "entries";
    }

    @Override
    public CompletableFuture<LoadLog> create() {
        CompletableFuture<LoadLog> result = new CompletableFuture<>();
        createRequests.add(result);
        return result;
    }

    @Override
    public CompletableFuture<@Nullable Void> delete(String id) {
        if (deletionFails.test(id)) {
            return CompletableFuture.failedFuture(new IllegalStateException("log " + id + " is stuck"));
        }
        logs.remove(id);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<@Nullable Void> read(String id, int recordBytes, RecordSink sink) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Subscription follow(String id, RecordSink sink) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<@Nullable Void> recover(String id) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}

    /** A log that has an id but supports no operations. */
    private record NamedLog(String id) implements LoadLog {
        @Override
        public Executor callbackExecutor() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void append(Payloads payloads, int number, long sequence, long token, AppendCallback acks) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<@Nullable Void> close() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void abandon() {
            throw new UnsupportedOperationException();
        }
    }
}
