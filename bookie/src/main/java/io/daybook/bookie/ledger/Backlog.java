package io.daybook.bookie.ledger;

import io.daybook.ledger.protocol.Status;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** A bounded queue of requests that wait for their ledger's state to be loaded. */
final class Backlog {
    private static final int REQUESTS_MAX = 10_000;

    private final ArrayDeque<QueuedRequest> requests = new ArrayDeque<>();

    private record QueuedRequest(Runnable action, StatusCallback onRefused) {}

    void add(Runnable action, StatusCallback onRefused) {
        if (requests.size() >= REQUESTS_MAX) {
            onRefused.done(Status.BUSY);
        } else {
            requests.add(new QueuedRequest(action, onRefused));
        }
    }

    boolean isEmpty() {
        return requests.isEmpty();
    }

    /** Runs all requests in order, or rejects them all if {@code refusal} is not null. */
    void drain(@Nullable Status refusal) {
        for (QueuedRequest request : requests) {
            if (refusal == null) {
                request.action.run();
            } else {
                request.onRefused.done(refusal);
            }
        }
    }
}
