package io.daybook.ledger.recover;

import io.daybook.ledger.BookieId;
import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One request to a model bookie: its effect on the bookie, and the response to its caller. It may still be executed
 * after the caller has seen it time out.
 */
final class ModelCall {
    private static final String[] ACTS = {"is executed", "is answered", "times out"};
    private static final int EXECUTED = 0;
    private static final int ANSWERED = 1;
    private static final int TIMED_OUT = 2;
    // The outcome if the bookie is down. Other outcomes have larger numbers.
    private static final long DOWN = 1;

    final int number;
    final ModelActor caller;
    final Kind kind;
    final int attempt;
    final long entry;
    final int slot;
    final BookieId bookie;
    private final ModelWorld world;
    private final ModelBookie at;
    // Additional data that distinguishes this request from others.
    private final long detail;
    private final Function<ModelBookie, Reply> execute;
    private final Runnable timedOut;
    // Set once the request has been executed.
    private @Nullable Reply reply;
    private boolean delivered;

    ModelCall(
            ModelWorld world,
            ModelActor caller,
            Kind kind,
            int attempt,
            long entry,
            int slot,
            BookieId bookie,
            long detail,
            Function<ModelBookie, Reply> execute,
            Runnable timedOut) {
        this.world = world;
        this.number = world.calls().nextNumber();
        this.caller = caller;
        this.kind = kind;
        this.attempt = attempt;
        this.entry = entry;
        this.slot = slot;
        this.bookie = bookie;
        this.at = world.bookie(bookie);
        this.detail = detail;
        this.execute = execute;
        this.timedOut = timedOut;
    }

    /** Returns whether this request can no longer affect the model. */
    boolean finished() {
        return callerDone() && (executed() || at.down || hasNoEffect());
    }

    /** Returns whether the caller no longer waits for the response. */
    private boolean callerDone() {
        return delivered || caller.ended() || world.skipsNoOps() && caller.ignoresResponse(this);
    }

    private boolean executed() {
        return reply != null;
    }

    /** Returns whether executing this request, now or later, would change nothing. */
    private boolean hasNoEffect() {
        return switch (kind) {
            case LENGTH -> true;
            case FENCE, READ -> at.fenced;
            case WRITE_BACK -> world.skipsNoOps() && at.entries.containsKey(entry);
            case ADD -> world.skipsNoOps() && at.fenced;
        };
    }

    void offer(ModelEvents events) {
        boolean callerDone = callerDone();
        if (!executed() && first(false)) {
            events.add(ModelEvents.CALL, number, EXECUTED);
        }
        if (executed() && !callerDone && first(true)) {
            events.add(ModelEvents.CALL, number, ANSWERED);
        }
        if (!callerDone
                && world.budget().failures > 0
                && (kind == Kind.ADD || !world.shape().onlyAddsFail())) {
            events.add(ModelEvents.CALL, number, TIMED_OUT);
        }
    }

    void act(int what) {
        switch (what) {
            case EXECUTED -> reply = at.down ? new Reply(DOWN, timedOut) : execute.apply(at);
            case ANSWERED -> deliver(reply);
            default -> {
                world.budget().failures--;
                deliver(timedOut);
            }
        }
    }

    /**
     * Returns whether all earlier requests (or responses) of the same kind on this connection have been delivered. A
     * connection preserves their order.
     */
    private boolean first(boolean replies) {
        for (ModelCall other : world.calls().inFlight()) {
            if (other == this) {
                return true;
            }
            if (other.caller == caller
                    && other.at == at
                    && other.kind == kind
                    && !other.delivered
                    && other.executed() == replies) {
                return false;
            }
        }
        return true;
    }

    private void deliver(@Nullable Runnable how) {
        delivered = true;
        how.run();
    }

    /** Returns a hash that is equal for equal requests, whichever caller and bookie they connect. */
    long fingerprint() {
        return new Fingerprint()
                .add(kind)
                .add(attempt)
                .add(entry)
                .add(detail)
                .add(delivered)
                .add(reply == null ? 0 : reply.meaning())
                .value();
    }

    String delivered(int what) {
        return this + " " + ACTS[what];
    }

    @Override
    public String toString() {
        return "%s: %s %s of e%s, slot %s at %s".formatted(caller, kind, attempt, entry, slot, bookie);
    }

    /** The type of a request. */
    enum Kind {
        ADD,
        FENCE,
        READ,
        LENGTH,
        WRITE_BACK
    }

    /** A response: a number that identifies its content, and the action that delivers it to the caller. */
    record Reply(long meaning, Runnable deliver) implements Runnable {
        static final long OK = 2;
        static final long NOTHING = 3;
        static final long REFUSED = 4;
        // The length is added to this value.
        static final long OK_LENGTH = 2L << 32;

        /** Returns the identifying number of a response that contains {@code copy}. */
        static long of(byte[] copy) {
            return 1L << 32 | Arrays.hashCode(copy) & 0xFFFFFFFFL;
        }

        @Override
        public void run() {
            deliver.run();
        }
    }
}
