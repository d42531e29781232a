package io.daybook.relay;

import io.daybook.base.error.Check;

/**
 * Determines how the relay divides the bytes of one direction into socket writes. The bytes do not change, but the
 * write boundaries need not match the frame boundaries.
 */
public sealed interface Chunking {

    /** Writes frames as they arrive. */
    Chunking NONE = new None();

    /** Writes each byte separately. */
    Chunking BYTES = new Bytes();

    /** Combines all frames that arrive in the same two-millisecond interval into one write. */
    Chunking COALESCED = new Coalesced();

    /**
     * Writes each frame in two parts, half a millisecond apart. The first part has {@code at} bytes, counting the
     * length prefix.
     */
    static Chunking at(int at) {
        return new At(at);
    }

    /** See {@link #NONE}. */
    record None() implements Chunking {}

    /** See {@link #BYTES}. */
    record Bytes() implements Chunking {}

    /** See {@link #COALESCED}. */
    record Coalesced() implements Chunking {}

    /** See {@link #at}. */
    record At(int at) implements Chunking {
        public At {
            Check.argument(at >= 1, "the split position must be at least 1, not %s", at);
        }
    }
}
