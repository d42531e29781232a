package io.daybook.bookie.ledger;

import io.daybook.bookie.BookieException;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether a piece of ledger state, such as the key or the fence, is durable in the journal. Requests that depend
 * on the state are not acknowledged before then.
 *
 * <p>Concurrent requests share one journal record (R25). If the journal rejects the record, the next request writes it
 * again.
 */
final class DurableFact {
    private enum State {
        MISSING,
        PENDING,
        DURABLE
    }

    private State state;
    // Non-null only in state PENDING.
    private @Nullable ArrayDeque<Consumer<@Nullable BookieException>> waiting;

    DurableFact(boolean durable) {
        state = durable ? State.DURABLE : State.MISSING;
    }

    boolean durable() {
        return state == State.DURABLE;
    }

    /** Returns true if the record still has to be written. The caller must then write it and call {@link #done}. */
    boolean start() {
        if (state != State.MISSING) {
            return false;
        }
        state = State.PENDING;
        return true;
    }

    /** Calls {@code callback} with null once the record is durable, or with the failure if it could not be written. */
    void await(Consumer<@Nullable BookieException> callback) {
        if (state == State.DURABLE) {
            callback.accept(null);
            return;
        }
        if (state == State.MISSING) {
            callback.accept(
                    new BookieException.Overloaded("the journal had no space for the ledger's record; retry later"));
            return;
        }
        if (waiting == null) {
            waiting = new ArrayDeque<>(2);
        }
        waiting.add(callback);
    }

    void done(@Nullable BookieException failure) {
        state = failure == null ? State.DURABLE : State.MISSING;
        ArrayDeque<Consumer<@Nullable BookieException>> callbacks = waiting;
        waiting = null;
        if (callbacks != null) {
            callbacks.forEach(waiter -> waiter.accept(failure));
        }
    }
}
