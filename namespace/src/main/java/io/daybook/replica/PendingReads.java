package io.daybook.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The exact reads of a replica. Each waits for a tail that was requested after its call, and then until the replica has
 * reached that tail. A read is a future whose completion runs the query.
 *
 * <p>Thread safety: confined to the replica's thread.
 */
final class PendingReads {
    private final Supplier<CompletableFuture<Long>> exactTail;
    private final LongSupplier applied;
    private final Executor executor;
    private final TreeMap<Long, List<CompletableFuture<Void>>> byTail = new TreeMap<>();

    /** The reads whose request for the tail is in flight, and those that will share the next request. */
    private List<CompletableFuture<Void>> requested = List.of();

    private List<CompletableFuture<Void>> unrequested = new ArrayList<>();

    PendingReads(Supplier<CompletableFuture<Long>> exactTail, LongSupplier applied, Executor executor) {
        this.exactTail = exactTail;
        this.applied = applied;
        this.executor = executor;
    }

    void add(CompletableFuture<Void> read) {
        unrequested.add(read);
        requestTail();
    }

    private void requestTail() {
        if (!requested.isEmpty() || unrequested.isEmpty()) {
            return;
        }
        requested = unrequested;
        unrequested = new ArrayList<>();
        exactTail
                .get()
                .whenComplete((tail, failure) -> executor.execute(() -> {
                    requested.removeIf(CompletableFuture::isDone);
                    if (failure == null) {
                        byTail.computeIfAbsent(tail, first -> new ArrayList<>()).addAll(requested);
                    } else {
                        fail(requested, Replica.unwrap(failure));
                    }
                    requested = List.of();
                    runReached();
                    requestTail();
                }));
    }

    /** Runs the reads whose tail the replica has reached. */
    void runReached() {
        while (!byTail.isEmpty() && byTail.firstKey() <= applied.getAsLong()) {
            byTail.pollFirstEntry().getValue().forEach(read -> read.complete(null));
        }
    }

    void failAll(Throwable failure) {
        byTail.values().forEach(reads -> fail(reads, failure));
        byTail.clear();
        fail(requested, failure);
        fail(unrequested, failure);
        unrequested.clear();
    }

    private static void fail(List<CompletableFuture<Void>> reads, Throwable failure) {
        reads.forEach(read -> read.completeExceptionally(failure));
    }
}
