package io.daybook.ledger.protocol;

/**
 * The header fields that a response echoes from its request, so that the client can match the two.
 *
 * @param version {@link #V3} for a v3 frame; otherwise the version in a v2 frame, which is 0 to 2 unless the frame is
 *     refused
 * @param txnId the transaction id in v3, or 0 in v2
 * @param priority a value above 0 means high priority
 */
public record Tag(int version, long txnId, int priority) {

    /** The internal version number of all v3 frames. It cannot collide with the version byte of a v2 frame. */
    public static final int V3 = 1000;

    /** The tag of a v2 request with normal priority. */
    public static final Tag V2 = new Tag(2, 0, 0);

    /** The tag of a v2 request or response with high priority. */
    public static final Tag V2_HIGH = new Tag(2, 0, 100);

    public boolean v3() {
        return version == V3;
    }

    public boolean highPriority() {
        return priority > 0;
    }
}
