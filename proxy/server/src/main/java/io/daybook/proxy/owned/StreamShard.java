package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.metadata.StreamDirectory;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.metadata.Leadership;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests for the owned streams of one loop. This is also the loop of their writers and ledgers, so a
 * request does not change threads again before it is sent to the bookies.
 *
 * <p>Writers are cached by stream name, but a request is served only by a writer whose stream id matches the request's.
 *
 * <p>Thread safety: {@link #submit} may be called from any thread. All state is confined to the loop.
 */
final class StreamShard {
    // Maximum number of requests that wait for one stream.
    private static final int WAITING_MAX = 10_000;

    /** For how long after a takeover the responses to a stream's appends may be delayed; see yieldsToBacklog(). */
    private static final long YIELD_PERIOD_NANOS = 15_000_000_000L;

    private static final long HOLD_NANOS = 900_000_000;

    private final OwnershipTable table;
    private final Quotas quotas;
    private final WaitingBudget budget;
    private final StreamRequests requests;
    private final Loop loop;
    // Requests that wait for their stream name to be resolved again, because their stream id differs from the id of the
    // cached writer. The key is built by recheckKey().
    private final TreeMap<String, List<StreamTask<?>>> rechecking = new TreeMap<>();

    StreamShard(OwnershipTable table, Quotas quotas, WaitingBudget budget, StreamRequests requests) {
        this.table = table;
        this.quotas = quotas;
        this.budget = budget;
        this.requests = requests;
        this.loop = table.loop();
    }

    /**
     * Serves a request for a target that has an id. {@link StreamTask} describes the other parameters.
     *
     * @param paced whether the caller applies the rate limits itself
     */
    <T> Promise<T> submit(
            Target target,
            long bytes,
            boolean mayRetry,
            boolean paced,
            Function<StreamWriter, CompletableFuture<T>> operation) {
        Promise<T> result = loop.promise();
        StreamTask<T> request = new StreamTask<>(target, bytes, mayRetry, operation, result);
        loop.run(() -> quotas.admit(target, paced ? 0 : bytes, () -> serve(request), result::completeExceptionally));
        return result;
    }

    /** Fences the stream's writer after the requests in flight, and makes the client the leader. Needs a stream id. */
    Promise<Takeover> takeOver(Target target, WriterClaim claim) {
        Promise<Takeover> result = loop.promise();
        loop.run(() -> takeOver(target, claim, result));
        return result;
    }

    private void takeOver(Target target, WriterClaim claim, Promise<Takeover> result) {
        OwnedStream existing = table.get(target.name());
        if (table.closed) {
            result.completeExceptionally(stopping());
        } else if (existing != null
                && existing.writer != null
                && existing.writer.stream().value() == target.id()
                && existing.writer.epoch() > claim.epoch()) {
            // Reject without releasing the stream, or other clients could raise the epoch again before the retry.
            long epoch = existing.writer.epoch();
            result.completeExceptionally(Leadership.staleTakeover(target.name(), epoch, claim.epoch()));
        } else if (existing == null || existing.writer != null) {
            if (existing != null) {
                table.release(existing);
            }
            result.follow(table.takeOver(target, claim));
        } else if (existing.waiters.size() == WAITING_MAX) {
            result.completeExceptionally(budget.reject(target.name()));
        } else {
            // Retry in a new task of the loop, so that the other waiting requests use the writer before it is fenced.
            existing.waiters.add(() -> loop.execute(() -> takeOver(target, claim, result)));
        }
    }

    private static StreamException stopping() {
        return new StreamException.Closed(Outcome.NOT_APPLIED, "this proxy is stopping; use another proxy");
    }

    private <T> void serve(StreamTask<T> request) {
        if (table.closed) {
            request.response().completeExceptionally(stopping());
            return;
        }
        List<StreamTask<?>> earlier = rechecking.isEmpty() ? null : rechecking.get(recheckKey(request.target()));
        if (earlier != null) {
            awaitRecheck(request, earlier);
            return;
        }
        Target target = request.target();
        OwnedStream existing = table.get(target.name());
        StreamException backoff = existing == null ? table.backoffFailure(target.name(), target.id()) : null;
        if (backoff != null) {
            request.response().completeExceptionally(backoff);
            return;
        }
        OwnedStream owned = existing == null ? table.acquire(target, OwnedStream.State.OFFERING) : existing;
        if (owned.writer != null) {
            serve(request, owned, owned.writer, request.bytes() > 0 && yieldsToBacklog(owned, owned.writer));
        } else if (owned.waiters.size() == WAITING_MAX || !budget.tryReserve(request.bytes())) {
            request.response()
                    .completeExceptionally(budget.reject(request.target().name()));
        } else {
            if (request.bytes() > 0) {
                owned.claim = WriterClaim.SHARED_FOR_APPENDS;
            }
            owned.waiters.add(() -> {
                budget.release(request.bytes());
                StreamWriter writer = owned.writer;
                Throwable refusal = owned.failure;
                if (refusal != null && owned.id == request.target().id() && !wouldHaveWaited(target, owned, refusal)) {
                    request.response().completeExceptionally(refusal);
                } else if (writer != null) {
                    serve(request, owned, writer, false);
                } else {
                    // Start again: either no proxy accepted the hand-over, or the failure concerns another stream with
                    // the same name.
                    serve(request);
                }
            });
        }
    }

    /**
     * Returns whether the refusal only redirects to a proxy that this request presumes dead, because the request joined
     * an acquisition that did not wait for that proxy. The request must then start again.
     */
    private static boolean wouldHaveWaited(Target target, OwnedStream joined, Throwable refusal) {
        String dead = target.deadProxy();
        return !dead.isEmpty() && !dead.equals(joined.deadProxy) && dead.equals(Redirects.redirectTarget(refusal));
    }

    /**
     * Returns whether to delay the response to an append. After a proxy has failed, the clients of the first recovered
     * streams would otherwise use up the CPU while the other streams still wait for their recovery.
     */
    private boolean yieldsToBacklog(OwnedStream owned, StreamWriter writer) {
        // A stream in its first epoch is new, and has not been taken over.
        return table.hasBacklog()
                && writer.epoch() > 1
                && loop.clock().nanos() - owned.acquiredNanos < YIELD_PERIOD_NANOS;
    }

    private void respond(OwnedStream owned, boolean hold, Runnable response) {
        if (hold && owned.heldResponses.isEmpty()) {
            loop.schedule(HOLD_NANOS, owned::sendHeldResponses);
        }
        if (hold || !owned.heldResponses.isEmpty()) {
            owned.heldResponses.add(response);
        } else {
            response.run();
        }
    }

    private <T> void serve(StreamTask<T> request, OwnedStream owned, StreamWriter writer, boolean hold) {
        Target target = request.target();
        if (target.id() != writer.stream().value()) {
            recheck(request, owned);
            return;
        }
        owned.requestsInFlight++;
        table.startedRequests++;
        owned.appendedBytes += request.bytes();
        CompletableFuture<T> done = request.operation()
                .apply(writer)
                .exceptionallyCompose(failure -> Refusals.failAfterOwnershipCheck(writer, Futures.cause(failure)));
        onLoop(done, (result, failure) -> {
            owned.requestsInFlight--;
            table.completedRequests++;
            owned.lastUsedNanos = loop.clock().nanos();
            if (failure == null) {
                respond(
                        owned,
                        hold && owned.writer != null,
                        () -> request.response().complete(result));
                return;
            }
            owned.sendHeldResponses();
            if (request.mayRetry() && Refusals.ownershipEnded(failure)) {
                table.release(owned);
                serve(request.withoutRetry());
            } else {
                if (failure instanceof StreamException.Closed closed
                        && closed.outcome() == Outcome.NOT_APPLIED
                        && writer.closed().isDone()) {
                    table.release(owned);
                }
                request.response().completeExceptionally(failure);
            }
        });
    }

    /**
     * Resolves the name again, to find out whether the stream id of the request or of the cached writer is outdated.
     * Later requests for the same stream wait behind this request, so that they keep their order.
     */
    private void recheck(StreamTask<?> request, OwnedStream cached) {
        Target target = request.target();
        List<StreamTask<?>> queue = rechecking.get(recheckKey(target));
        if (queue != null) {
            awaitRecheck(request, queue);
            return;
        }
        List<StreamTask<?>> waiting = new ArrayList<>(List.of(request));
        budget.reserve(request.bytes());
        rechecking.put(recheckKey(target), waiting);
        onLoop(requests.open(target.name(), target.id()), (found, failure) -> {
            rechecking.remove(recheckKey(target));
            waiting.forEach(each -> budget.release(each.bytes()));
            if (failure == null) {
                table.release(cached);
                waiting.forEach(this::serve);
            } else {
                Throwable refusal =
                        failure instanceof StreamException.NotFound ? StreamDirectory.replaced(target.name()) : failure;
                waiting.forEach(each -> each.response().completeExceptionally(refusal));
            }
        });
    }

    private void awaitRecheck(StreamTask<?> request, List<StreamTask<?>> queue) {
        if (queue.size() == WAITING_MAX || !budget.tryReserve(request.bytes())) {
            request.response()
                    .completeExceptionally(budget.reject(request.target().name()));
        } else {
            queue.add(request);
        }
    }

    private static String recheckKey(Target target) {
        return target.id() + " " + target.name();
    }

    private <T extends @Nullable Object> void onLoop(
            CompletableFuture<T> future, BiConsumer<@Nullable T, @Nullable Throwable> next) {
        Futures.whenDone(future, loop, (value, failure) -> loop.run(() -> next.accept(value, failure)));
    }
}
