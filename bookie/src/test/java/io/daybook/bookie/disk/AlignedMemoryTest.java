package io.daybook.bookie.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class AlignedMemoryTest {
    private static final int HUGE_PAGE = 2 << 20;

    @Test
    void smallBuffersArePageAligned() {
        ByteBuffer memory = AlignedMemory.allocate(5000);

        assertThat(memory.capacity()).isEqualTo(8192);
        assertThat(memory.alignmentOffset(0, 4096)).isZero();
    }

    @Test
    void largeBuffersAreAlignedToHugePages() {
        for (int size : new int[] {512 << 10, HUGE_PAGE, HUGE_PAGE + 1}) {
            ByteBuffer memory = AlignedMemory.allocate(size);

            assertThat(memory.capacity()).isBetween(size, size + 4095);
            assertThat(memory.alignmentOffset(0, HUGE_PAGE)).isZero();
        }
    }

    @Test
    void growsInFewSteps() {
        int capacity = 512 << 10;
        int steps = 0;
        for (int size = 1 << 20; size <= 5 << 20; size += 40 << 10) {
            if (size > capacity) {
                capacity = AlignedMemory.allocateLarger(capacity, size).capacity();
                steps++;
            }
            assertThat(capacity).isGreaterThanOrEqualTo(size);
        }

        assertThat(steps).isEqualTo(4);
    }
}
