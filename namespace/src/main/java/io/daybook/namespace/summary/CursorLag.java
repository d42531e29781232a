package io.daybook.namespace.summary;

import io.daybook.stream.CursorInfo;
import io.daybook.stream.StreamInfo;

/**
 * How far a cursor is behind the tail of its stream.
 *
 * @param name the name of the cursor
 * @param offset the committed offset
 * @param records the number of offsets between the cursor and the tail, including {@code truncated} but not
 *     accepted losses; never negative
 * @param truncated the number of records that were deleted before the cursor reached them
 * @param state whether a consumer holds the cursor
 * @param holder identifies the last consumer that acquired the cursor; empty if the cursor was released
 * @param updatedMillis the time of the last commit or lease renewal, in milliseconds since the epoch
 */
public record CursorLag(
        String name, long offset, long records, long truncated, State state, String holder, long updatedMillis)
        implements ConsumerLag {

    /** Whether a consumer holds a cursor. */
    public enum State {
        /** A consumer holds the cursor and renews its lease. */
        HELD,
        /** The last consumer has released the cursor. */
        RELEASED,
        /**
         * The holder has not renewed its lease, so it has probably died. This compares the clocks of two machines, and
         * is therefore only for display.
         */
        EXPIRED
    }

    static CursorLag of(CursorInfo cursor, StreamInfo stream, long nowMillis) {
        return new CursorLag(
                cursor.name(),
                cursor.offset(),
                stream.recordsBetween(cursor.offset(), stream.tail()),
                stream.recordsBetween(cursor.offset(), stream.head()),
                state(cursor, nowMillis),
                cursor.holder(),
                cursor.updatedMillis());
    }

    private static State state(CursorInfo cursor, long nowMillis) {
        if (cursor.holder().isEmpty()) {
            return State.RELEASED;
        }
        boolean expired = cursor.leaseMillis() > 0 && nowMillis - cursor.updatedMillis() > cursor.leaseMillis();
        return expired ? State.EXPIRED : State.HELD;
    }
}
