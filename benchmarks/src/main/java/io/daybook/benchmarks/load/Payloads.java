package io.daybook.benchmarks.load;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Random;

/**
 * Generates and verifies the contents of benchmark records. A record consists of an 8-byte header, which holds the log
 * number and the sequence number, and a slice of a fixed block of incompressible random bytes. Consecutive records use
 * consecutive slices, so the records of a batch differ from each other.
 *
 * <p>Generating a record costs one copy, and verifying it costs one comparison.
 *
 * <p>Thread safety: thread-safe, but each thread that calls {@link #matches} needs its own {@link #blockView}.
 */
public final class Payloads {
    /** The size of the header, which is also the minimum record size. */
    public static final int HEADER_BYTES = 8;

    // The bits of the header that hold the sequence number: enough for a year at 30,000 records per second. The
    // remaining bits hold the log number.
    private static final int SEQUENCE_BITS = 40;
    // The size of the random block. It is larger than the window in which a compression codec finds repetitions, but
    // small enough to fit in the CPU cache.
    private static final int BLOCK_BYTES = 1 << 20;

    private final int size;
    private final byte[] block;

    /**
     * Creates a generator.
     *
     * @param size the record size, between {@link #HEADER_BYTES} and 4 MiB
     * @param seed the random seed; equal seeds produce equal records
     */
    public Payloads(int size, long seed) {
        if (size < HEADER_BYTES || size > 4 << 20) {
            throw new IllegalArgumentException(
                    "the record size must be between 8 bytes (the record header) and 4 MiB, but is %d".formatted(size));
        }
        this.size = size;
        this.block = new byte[BLOCK_BYTES + size];
        new Random(seed).nextBytes(block);
    }

    /** Returns the size of each record in bytes. */
    public int size() {
        return size;
    }

    /** Returns record {@code sequence} of log {@code number} as a new array. */
    public byte[] array(int number, long sequence) {
        byte[] record = new byte[size];
        ByteBuffer.wrap(record).putLong(header(number, sequence));
        System.arraycopy(block, sliceOffset(number, sequence), record, HEADER_BYTES, size - HEADER_BYTES);
        return record;
    }

    /**
     * Writes record {@code sequence} of log {@code number} into {@code record}. Borrows the buffer, which must have
     * enough capacity.
     */
    public void write(int number, long sequence, ByteBuf record) {
        record.writeLong(header(number, sequence));
        record.writeBytes(block, sliceOffset(number, sequence), size - HEADER_BYTES);
    }

    /** Returns the header of a record. */
    static long header(int number, long sequence) {
        return (long) number << SEQUENCE_BITS | sequence;
    }

    /** Extracts the log number from a header. */
    static long numberOf(long header) {
        return header >>> SEQUENCE_BITS;
    }

    /** Extracts the sequence number from a header. */
    static long sequenceOf(long header) {
        return header & (1L << SEQUENCE_BITS) - 1;
    }

    private int sliceOffset(int number, long sequence) {
        return (int) (sequence * (size - HEADER_BYTES) + number * 7919L & BLOCK_BYTES - 1);
    }

    /** Returns a new view of the random block, for one thread to pass to {@link #matches}. */
    ByteBuffer blockView() {
        return ByteBuffer.wrap(block).asReadOnlyBuffer();
    }

    /**
     * Returns whether the bytes after the header of {@code content} are those of record {@code sequence} of log
     * {@code number}. The position of {@code content} is unchanged on return.
     */
    boolean matches(int number, long sequence, ByteBuffer content, ByteBuffer blockView) {
        if (content.remaining() != size) {
            return false;
        }
        int sliceOffset = sliceOffset(number, sequence);
        int from = content.position();
        blockView.limit(sliceOffset + size - HEADER_BYTES).position(sliceOffset);
        boolean same = content.position(from + HEADER_BYTES).mismatch(blockView) < 0;
        content.position(from);
        return same;
    }
}
