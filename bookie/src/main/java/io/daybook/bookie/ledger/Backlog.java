package io.daybook.bookie.ledger;

import io.daybook.ledger.protocol.Status;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** A bounded queue of requests that wait for their ledger's state to be loaded. */
final class Backlog {
    private static final int REQUESTS_MAX = 10_000;

    private final ArrayDeque<Waiting> requests = new ArrayDeque<>();

    private record Waiting(Runnable go, StatusAnswer refused) {}

    void add(Runnable go, StatusAnswer refused) {
        if (requests.size() >= REQUESTS_MAX) {
            refused.done(Status.BUSY);
        } else {
            requests.add(new Waiting(go, refused));
        }
    }

    boolean isEmpty() {
        return requests.isEmpty();
    }

    /** Runs all requests in order, or rejects them all if {@code refusal} is not null. */
    void end(@Nullable Status refusal) {
        for (Waiting request : requests) {
            if (refusal == null) {
                request.go.run();
            } else {
                request.refused.done(refusal);
            }
        }
    }
}
