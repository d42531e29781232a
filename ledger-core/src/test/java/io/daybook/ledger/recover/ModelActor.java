package io.daybook.ledger.recover;

/** A writer or recovery in a {@link ModelWorld}, which sends requests to bookies and waits for metadata writes. */
interface ModelActor {
    boolean ended();

    /** Returns whether the response to {@code call} can no longer affect this actor, judging by its later requests. */
    boolean ignoresResponse(ModelCall call);
}
