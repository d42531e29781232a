package io.daybook.benchmarks.peer;

import io.daybook.base.exec.Threads;
import io.daybook.benchmarks.load.LoadLog;
import io.daybook.benchmarks.load.LoadTarget;
import io.daybook.benchmarks.load.RecordSink;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the adapters for other systems. They only write and catch up, on a temporary cluster, so they
 * do not tail or recover logs. A subclass has a public constructor that takes the {@link PeerTask}.
 */
public abstract class PeerTarget implements LoadTarget {
    private final String logNoun;

    protected PeerTarget(PeerTask task) {
        this.logNoun = task.logNoun();
    }

    /** Runs {@code call} on a new thread, for the clients that have only a blocking API. */
    protected static <T> CompletableFuture<T> inBackground(Callable<T> call) {
        ExecutorService thread = Threads.singleThread("db-bench-call");
        CompletableFuture<T> result = CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return call.call();
                    } catch (Exception failure) {
                        throw new CompletionException(failure);
                    }
                },
                thread);
        thread.shutdown();
        return result;
    }

    @Override
    public final String logNoun() {
        return logNoun;
    }

    @Override
    public final String recordsNoun() {
        return "records";
    }

    @Override
    public CompletableFuture<@Nullable Void> read(String id, int recordBytes, RecordSink sink) {
        return readFrom(id, 0, recordBytes, sink);
    }

    @Override
    public abstract CompletableFuture<@Nullable Void> readFrom(String id, long first, int recordBytes, RecordSink sink);

    @Override
    public final Subscription follow(String id, RecordSink sink) {
        throw notInWriteWorkload("tail");
    }

    @Override
    public final CompletableFuture<@Nullable Void> recover(String id) {
        throw notInWriteWorkload("recover");
    }

    @Override
    public CompletableFuture<@Nullable Void> delete(String id) {
        throw notInWriteWorkload("delete");
    }

    /** Does nothing, because the client's process exits after the run. */
    @Override
    public void close() {}

    private static UnsupportedOperationException notInWriteWorkload(String operation) {
        return new UnsupportedOperationException(
                "cannot %s a log of a peer: peers only write and catch up".formatted(operation));
    }

    /** A log of a peer. */
    public interface PeerLog extends LoadLog {
        @Override
        default void abandon() {
            throw notInWriteWorkload("abandon");
        }
    }
}
