package io.daybook.benchmarks.micro;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * An executor that runs benchmarks on the same kind of thread as event loops use. Netty has thread-local buffer caches
 * only for such threads, so allocating a buffer on any other thread would cost more than in production. JMH
 * instantiates this class by name.
 */
public final class LoopThreads extends ThreadPoolExecutor {

    /** The JVM options that make JMH use this executor. */
    static final String CUSTOM_EXECUTOR = "-Djmh.executor=CUSTOM";

    static final String EXECUTOR_CLASS = "-Djmh.executor.class=io.daybook.benchmarks.micro.LoopThreads";

    /** The JVM options that the launcher script sets in production. */
    static final String OPEN_NIO = "--add-opens=java.base/java.nio=ALL-UNNAMED";

    static final String NO_LEAK_DETECTION = "-Dio.netty.leakDetection.level=disabled";

    static final String NETTY_REFLECTION = "-Dio.netty.tryReflectionSetAccessible=true";

    public LoopThreads(int threads, String prefix) {
        super(threads, threads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), new DefaultThreadFactory(prefix));
    }
}
