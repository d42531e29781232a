package io.daybook.stream;

/**
 * The stored state of a cursor.
 *
 * @param name the name of the cursor
 * @param offset the committed offset; all records before it have been processed
 * @param holder identifies the consumer that holds the cursor; the empty string if no consumer does
 * @param kept whether {@link Retention#unread} protects the records that this cursor has not read
 * @param updatedMillis the time of the last write to the cursor, in milliseconds since the epoch
 * @param leaseMillis the holder's lease, which each write renews; 0 if a proxy of an earlier release did not report it
 */
public record CursorInfo(String name, long offset, String holder, boolean kept, long updatedMillis, long leaseMillis) {

    /**
     * Creates the state of a cursor whose lease is not known.
     *
     * @param name the name of the cursor
     * @param offset the committed offset
     * @param holder identifies the consumer that holds the cursor; the empty string if no consumer does
     * @param kept whether {@link Retention#unread} protects the records that this cursor has not read
     * @param updatedMillis the time of the last write to the cursor, in milliseconds since the epoch
     */
    public CursorInfo(String name, long offset, String holder, boolean kept, long updatedMillis) {
        this(name, offset, holder, kept, updatedMillis, 0);
    }
}
