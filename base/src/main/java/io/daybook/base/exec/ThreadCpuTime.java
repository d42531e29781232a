package io.daybook.base.exec;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The CPU time that the thread of one loop has used. Reading it costs the loop nothing. Thread-safe. */
public final class ThreadCpuTime {
    private final AtomicLong lastNanos = new AtomicLong();
    private volatile @Nullable Thread thread;

    /** Starts to measure the calling thread. Loops start their threads on first use. */
    public void attach() {
        thread = Thread.currentThread();
    }

    /** Returns the CPU time in milliseconds. It is 0 before {@link #attach}, and if the JVM does not measure it. */
    public long millis() {
        Thread measured = thread;
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        // The JVM reports -1 for a thread that has ended, but a counter must not decrease.
        long nanos = measured != null && threads.isThreadCpuTimeSupported()
                ? threads.getThreadCpuTime(measured.threadId())
                : 0;
        return TimeUnit.NANOSECONDS.toMillis(lastNanos.accumulateAndGet(nanos, Math::max));
    }
}
