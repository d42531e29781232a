package io.daybook.proxy.ends;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.ReadOperations;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.WriteOperations;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the offset after the last acknowledged record of a stream. The callers that wait for one stream share a query,
 * but a caller never joins a query that has already started, because its result could miss an acknowledged record.
 *
 * <p>Thread safety: thread-safe. The state is guarded by a lock, because the threads of all connections call this class.
 */
final class LatestOffsets {
    // A shared query has no single client. Each caller has checked its client's permissions.
    static final Caller PORT = Caller.unrestricted("kafka-offsets");

    private final ReadOperations reads;
    private final WriteOperations writes;
    // For each stream with a query in flight, the callers that wait for the next query.
    private final Map<StreamId, List<CompletableFuture<End>>> waiting = new HashMap<>();

    LatestOffsets(ReadOperations reads, WriteOperations writes) {
        this.reads = reads;
        this.writes = writes;
    }

    CompletableFuture<End> find(LogStream stream) {
        CompletableFuture<End> result = new CompletableFuture<>();
        synchronized (this) {
            List<CompletableFuture<End>> next = waiting.putIfAbsent(stream.id(), new ArrayList<>());
            if (next != null) {
                next.add(result);
                return result;
            }
        }
        query(stream, List.of(result));
        return result;
    }

    private void query(LogStream stream, List<CompletableFuture<End>> callers) {
        reads.describe(stream).thenCompose(this::confirm).whenComplete((latest, failure) -> {
            for (CompletableFuture<End> caller : callers) {
                if (failure == null) {
                    caller.complete(latest);
                } else {
                    caller.completeExceptionally(Futures.cause(failure));
                }
            }
            List<CompletableFuture<End>> next = takeWaiting(stream.id());
            if (!next.isEmpty()) {
                query(stream, next);
            }
        });
    }

    private synchronized List<CompletableFuture<End>> takeWaiting(StreamId stream) {
        List<CompletableFuture<End>> next = Objects.requireNonNull(waiting.remove(stream));
        if (!next.isEmpty()) {
            waiting.put(stream, new ArrayList<>());
        }
        return next;
    }

    /** Asks the owning proxy, unless the metadata is conclusive. A segment without an owner is recovered first. */
    private CompletableFuture<End> confirm(StreamInfo info) {
        if (hasEnded(info)) {
            return CompletableFuture.completedFuture(new End(info.tail(), true));
        }
        CompletableFuture<End> committed = CompletableFuture.completedFuture(new End(info.tail(), false));
        StreamOwner owner = info.owner();
        if (owner != null && !Redirects.isProxy(owner.address())) {
            return committed;
        }
        return writes.tail(PORT, StreamRef.of(info.name(), info.id()))
                .thenApply(exact -> new End(exact.tail(), true))
                .exceptionallyCompose(
                        failure -> isDirectOwner(failure) ? committed : CompletableFuture.failedFuture(failure));
    }

    /** Returns whether no record can be appended without a change of the stream's metadata. */
    static boolean hasEnded(StreamInfo info) {
        return info.sealed() || info.segments().stream().allMatch(segment -> segment.endOffset() >= 0);
    }

    private static boolean isDirectOwner(Throwable failure) {
        return Futures.cause(failure) instanceof StreamException.Owned
                && Redirects.redirectTarget(failure).isEmpty();
    }
}
