package io.daybook.bookie.disk;

import java.nio.ByteBuffer;

/**
 * Allocates page-aligned direct memory for writes to files that are opened for direct I/O.
 *
 * <p>The kernel passes a buffer to the device in physically contiguous segments, which are 4 KiB each unless the buffer
 * is backed by huge pages. Large buffers are therefore aligned to the huge page size, so that the kernel can use
 * transparent huge pages. The launcher script requests those.
 */
public final class AlignedMemory {
    /** The page size of all supported machines. No device requires a larger alignment. */
    private static final int PAGE_BYTES = 4 << 10;

    private static final int HUGE_PAGE_BYTES = 2 << 20;
    // Smaller buffers would waste most of a huge page.
    private static final int HUGE_PAGE_THRESHOLD_BYTES = HUGE_PAGE_BYTES / 8;

    private AlignedMemory() {}

    /** Allocates {@code size} bytes of zeroed memory, rounded up to whole pages. The garbage collector frees it. */
    public static ByteBuffer allocate(int size) {
        int capacity = roundUp(size, PAGE_BYTES);
        int page = capacity < HUGE_PAGE_THRESHOLD_BYTES ? PAGE_BYTES : HUGE_PAGE_BYTES;
        return ByteBuffer.allocateDirect(Math.addExact(roundUp(capacity, page), page))
                .alignedSlice(page)
                .limit(capacity)
                .slice();
    }

    /**
     * Allocates a replacement of at least {@code size} bytes for a buffer of {@code capacity} bytes. The capacity at
     * least doubles, so that few discarded buffers wait for garbage collection.
     */
    public static ByteBuffer allocateLarger(int capacity, int size) {
        return allocate(Math.max(size, 2 * capacity));
    }

    private static int roundUp(int size, int page) {
        return Math.toIntExact((size + page - 1L) / page * page);
    }
}
