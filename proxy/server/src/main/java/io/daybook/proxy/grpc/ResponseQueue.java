package io.daybook.proxy.grpc;

import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.transport.RequestMemory;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Implements response ordering and flow control for a bidirectional streaming call. Responses are sent in request
 * order. The next request is read only while the requests in flight are below the limits and the client keeps reading
 * responses. While request memory is scarce, only one request is in flight. The first failure ends the call.
 *
 * <p>Thread safety: confined to the event loop of the call. A message that was sent from another thread could be
 * overtaken by one that is sent later on the loop.
 */
final class ResponseQueue<A> {
    /** How many responses may wait for a client that does not read them. */
    private static final int UNREAD_MAX = 10_000;

    private final OpenCall<?, ?> call;
    private final ServerCallStreamObserver<A> client;
    private final int requestsMax;
    private final long bytesMax;
    private final ArrayDeque<InFlight<A>> inFlight = new ArrayDeque<>();
    private final Reservation memory;
    private long inFlightBytes;
    private int unread;
    private boolean requested;
    private @Nullable CompletableFuture<?> finalOutcome;

    private record InFlight<A>(CompletableFuture<A> response, int bytes) {}

    /** Takes over the flow control of {@code client}, and reads the first request. */
    ResponseQueue(OpenCall<?, ?> call, StreamObserver<A> client, int requestsMax, long bytesMax) {
        this.call = call;
        this.client = (ServerCallStreamObserver<A>) client;
        this.requestsMax = requestsMax;
        this.bytesMax = bytesMax;
        this.memory = call.service().memory().requests().newReservation();
        // Admitted messages continue to count against the share of the requests that do not wait.
        memory.tryResizeUnqueued(0, MemoryBudget.Unqueued.FAILS);
        call.onEnd(memory::close);
        this.client.disableAutoRequest();
        this.client.setOnReadyHandler(() -> {
            unread = 0;
            requestNext();
        });
        requestNext();
    }

    /**
     * Queues the response to the request that has just arrived.
     *
     * @param bytes the size of that request
     */
    void add(CompletableFuture<A> response, int bytes) {
        requested = false;
        inFlight.add(new InFlight<>(response, bytes));
        inFlightBytes += bytes;
        memory.resize(RequestMemory.COPIES * inFlightBytes);
        sendWhenDone(response);
        requestNext();
    }

    /**
     * Ends the gRPC call with the result of {@code outcome}, after all queued responses. Later invocations have no
     * effect.
     */
    void endWith(CompletableFuture<?> outcome) {
        if (finalOutcome == null) {
            finalOutcome = outcome;
            sendWhenDone(outcome);
        }
    }

    private void sendWhenDone(CompletableFuture<?> future) {
        future.whenComplete((result, failure) -> call.loop().execute(this::sendCompleted));
    }

    private void sendCompleted() {
        while (!call.hasEnded()
                && !inFlight.isEmpty()
                && inFlight.element().response().isDone()) {
            InFlight<A> done = inFlight.remove();
            inFlightBytes -= done.bytes();
            memory.resize(RequestMemory.COPIES * inFlightBytes);
            done.response().whenComplete(this::send);
        }
        if (!call.hasEnded() && inFlight.isEmpty() && finalOutcome != null && finalOutcome.isDone()) {
            finalOutcome.whenComplete((result, failure) -> {
                if (failure == null) {
                    client.onCompleted();
                } else {
                    call.fail(failure);
                }
            });
        }
        requestNext();
    }

    private void send(A response, @Nullable Throwable failure) {
        if (failure == null) {
            unread++;
            client.onNext(response);
        } else {
            call.fail(failure);
        }
    }

    private void requestNext() {
        boolean full = inFlight.size() >= requestsMax
                || inFlightBytes >= bytesMax
                || unread >= UNREAD_MAX
                || (!inFlight.isEmpty() && memory.budget().isScarce());
        if (!requested && !full && !call.hasEnded()) {
            requested = true;
            client.request(1);
        }
    }
}
