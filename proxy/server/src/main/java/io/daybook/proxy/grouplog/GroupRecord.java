package io.daybook.proxy.grouplog;

import org.jspecify.annotations.Nullable;

/**
 * A change of one key of the group state. The arrays are not copied, and must not be modified.
 *
 * @param key the key, as the group coordinator has encoded it
 * @param value the new value, or null to delete the key
 */
@SuppressWarnings("ArrayRecordComponent")
public record GroupRecord(byte[] key, byte @Nullable [] value) {
    // An estimate of the framing of a stored record, so that many small records also count towards the size limits.
    private static final int OVERHEAD_BYTES = 8;

    /** Returns the approximate uncompressed size of this record in a stream. */
    long bytes() {
        return OVERHEAD_BYTES + key.length + (value == null ? 0 : value.length);
    }
}
