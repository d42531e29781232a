package io.daybook.namespace.retention;

import io.daybook.base.seam.Entropy;
import io.daybook.stream.record.RecordCursor;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.BitSet;

/**
 * Maps keys to their newest offsets, in one array with linear probing. A slot has 128 bits of the key's SHA-256, and
 * the offset plus 1. A random salt keeps clients from constructing collisions.
 *
 * <p>Hashing takes most of a pass. A bit for each of the first offsets therefore records whether a newer record has
 * been mapped, so that those keys are hashed only once. Not thread-safe.
 */
final class NewestOffsets {

    private static final int SLOT_LONGS = 3;
    private static final int SLOTS_MAX = Integer.MAX_VALUE / Byte.SIZE;
    private static final int SALT_BYTES = 16;
    private static final int DIGEST_BYTES = 32;

    private final MessageDigest sha256;
    private final ByteBuffer digest = ByteBuffer.allocate(DIGEST_BYTES);
    private final long[] slots;
    private final long startOffset;
    private final int trackedOffsets;
    private final BitSet superseded;
    // The salt, followed by the current key.
    private byte[] input = new byte[SALT_BYTES];
    private long free;

    /** Creates a map of at most {@code bytesMax} for up to {@code keysMax} keys, from {@code startOffset} on. */
    NewestOffsets(long startOffset, long keysMax, long bytesMax, Entropy entropy) {
        long affordable = Math.min(SLOTS_MAX, bytesMax / (SLOT_LONGS * Long.BYTES + 1));
        int count = (int) Math.max(2, keysMax < affordable / 2 ? 2 * keysMax : affordable);
        this.slots = new long[count * SLOT_LONGS];
        this.startOffset = startOffset;
        this.trackedOffsets = count * Byte.SIZE;
        this.superseded = new BitSet(trackedOffsets);
        this.free = 3L * count / 4;
        entropy.nextBytes(input);
        try {
            this.sha256 = MessageDigest.getInstance("SHA-256");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the JDK has no SHA-256", e);
        }
    }

    /** Maps the key of the current record to its offset. Returns false if the key is new and the map is full. */
    boolean put(RecordCursor record) {
        int slot = find(record);
        if (slots[slot + 2] == 0) {
            if (free == 0) {
                return false;
            }
            free--;
            slots[slot] = digest.getLong(0);
            slots[slot + 1] = digest.getLong(Long.BYTES);
        } else if (isTracked(slots[slot + 2] - 1)) {
            superseded.set((int) (slots[slot + 2] - 1 - startOffset));
        }
        slots[slot + 2] = record.offset() + 1;
        return true;
    }

    /** Returns whether the map has a higher offset for the key of the current record. */
    boolean isSuperseded(RecordCursor record) {
        long offset = record.offset();
        return isTracked(offset) ? superseded.get((int) (offset - startOffset)) : slots[find(record) + 2] - 1 > offset;
    }

    private boolean isTracked(long offset) {
        return offset >= startOffset && offset - startOffset < trackedOffsets;
    }

    /** Returns the index of the key's slot, or of the empty slot that it would get. */
    private int find(RecordCursor record) {
        int length = SALT_BYTES + record.keyLength();
        if (input.length < length) {
            input = Arrays.copyOf(input, Math.max(length, 2 * input.length));
        }
        record.copy(record.keyIndex(), record.keyLength(), input, SALT_BYTES);
        sha256.update(input, 0, length);
        try {
            sha256.digest(digest.array(), 0, DIGEST_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot compute a SHA-256", e);
        }
        long high = digest.getLong(0);
        long low = digest.getLong(Long.BYTES);
        int slot = Math.floorMod(high, slots.length / SLOT_LONGS) * SLOT_LONGS;
        while (slots[slot + 2] != 0 && (slots[slot] != high || slots[slot + 1] != low)) {
            slot = slot + SLOT_LONGS == slots.length ? 0 : slot + SLOT_LONGS;
        }
        return slot;
    }
}
