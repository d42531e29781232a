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
            byte[] uncached = new byte[length];
            frame.getBytes(index, uncached);
            return uncached;
        }
        frame.getBytes(index, scratch);
        int slot = (scratch[0] ^ scratch[7]) & 15;
        byte[] cached = slots[slot];
        if (cached == null || !Arrays.equals(cached, scratch)) {
            cached = scratch.clone();
            slots[slot] = cached;
        }
        return cached;
    }
}
