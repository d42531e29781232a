package io.daybook.proxy.grpc;

import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.transport.RequestMemory;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The flow control of a session: sends responses in the order of their requests, and reads the next request only while
 * few enough are in flight and the client reads its responses. While memory for requests is scarce, only one is in
 * flight. The first failure ends the call.
 *
 * <p>Thread safety: belongs to the event loop of the call. A message that is sent from that loop would overtake those
 * that other threads have sent.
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
    private @Nullable CompletableFuture<?> last;

    private record InFlight<A>(CompletableFuture<A> response, int bytes) {}

    /** Takes over the flow control of {@code client}, and reads the first request. */
    ResponseQueue(OpenCall<?, ?> call, StreamObserver<A> client, int requestsMax, long bytesMax) {
        this.call = call;
        this.client = (ServerCallStreamObserver<A>) client;
        this.requestsMax = requestsMax;
        this.bytesMax = bytesMax;
        this.memory = call.service().memory().requests().newReservation();
        call.onEnd(memory::close);
        this.client.disableAutoRequest();
        this.client.setOnReadyHandler(() -> {
            unread = 0;
            requestNext();
        });
        requestNext();
    }

    /** Queues the response to the request that has just arrived, and has {@code bytes} bytes. */
    void add(CompletableFuture<A> response, int bytes) {
        requested = false;
        inFlight.add(new InFlight<>(response, bytes));
        inFlightBytes += bytes;
        memory.resize(RequestMemory.COPIES * inFlightBytes);
        sendWhenDone(response);
        requestNext();
    }

    /** Ends the call with the outcome of {@code outcome}, after all queued responses. Only the first call counts. */
    void endWith(CompletableFuture<?> outcome) {
        if (last == null) {
            last = outcome;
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
        if (!call.hasEnded() && inFlight.isEmpty() && last != null && last.isDone()) {
            last.whenComplete((result, failure) -> {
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
