package io.daybook.relay;

/** The direction in which a frame travels. */
public enum Direction {
    /** Requests. */
    TO_BOOKIE,
    /** Responses. */
    TO_CLIENT
}
