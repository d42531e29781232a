package io.daybook.ledger.protocol;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A small cache that reads master keys from frames without allocating an array per frame. A connection typically
 * repeats a few keys. One instance serves one connection.
 */
final class KeyCache {
    static final int KEY_SIZE = 20;

    private final byte[] @Nullable [] slots = new byte[16] @Nullable [];
    private final byte[] scratch = new byte[KEY_SIZE];

    /**
     * Returns the {@code length} bytes at {@code index}. The array is shared and must not be modified. Borrows
     * {@code frame}.
     */
    byte[] read(ByteBuf frame, int index, int length) {
        if (length != KEY_SIZE) {
            byte[] odd = new byte[length];
            frame.getBytes(index, odd);
            return odd;
        }
        frame.getBytes(index, scratch);
        int slot = (scratch[0] ^ scratch[7]) & 15;
        byte[] known = slots[slot];
        if (known == null || !Arrays.equals(known, scratch)) {
            known = scratch.clone();
            slots[slot] = known;
        }
        return known;
    }
}
