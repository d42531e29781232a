package io.daybook.bookie;

import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;

/** Measures the direct buffers of this JVM that only the garbage collector frees. */
public final class DirectMemory {
    private DirectMemory() {}

    /** Returns the bytes in use, including buffers that are unreachable but not collected yet. */
    public static long used() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
    }
}
