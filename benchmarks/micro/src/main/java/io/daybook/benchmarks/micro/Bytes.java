package io.daybook.benchmarks.micro;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.SplittableRandom;

/** Generates incompressible payloads. */
final class Bytes {
    private Bytes() {}

    static byte[] array(int size) {
        byte[] bytes = new byte[size];
        new SplittableRandom(size).nextBytes(bytes);
        return bytes;
    }

    /** Returns a payload in pooled direct memory, like data received from a socket. */
    static ByteBuf direct(int size) {
        return PooledByteBufAllocator.DEFAULT.directBuffer(size).writeBytes(array(size));
    }
}
