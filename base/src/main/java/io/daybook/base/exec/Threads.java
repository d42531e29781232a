package io.daybook.base.exec;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Creates all of Daybook's threads, with names such as {@code db-journal-0}. They are daemon threads, so that the
 * application decides when the process exits. Thread-safe.
 */
public final class Threads {
    private Threads() {}

    /** Creates a thread without starting it. Its uncaught exception is passed to {@code failures}. */
    public static Thread thread(String name, Runnable work, FailureHandler failures) {
        return configure(new Thread(work, name), failures);
    }

    /** Returns an executor with one daemon thread, for blocking calls that their caller may have to abandon. */
    public static ExecutorService singleThread(String name) {
        return Executors.newSingleThreadExecutor(work -> thread(name, work, FailureHandler.logging()));
    }

    /** Returns a pool with a fixed number of daemon threads, for blocking tasks that may be delayed or repeated. */
    public static ScheduledExecutorService scheduledPool(String prefix, int threads) {
        return Executors.newScheduledThreadPool(threads, blockingFactory(prefix, FailureHandler.logging()));
    }

    /** Returns a pool that has one daemon thread per running task. The caller must limit the number of tasks. */
    public static ExecutorService cachedPool(String prefix, FailureHandler failures) {
        return Executors.newCachedThreadPool(blockingFactory(prefix, failures));
    }

    /**
     * Returns a pool of up to {@code threadsMax} daemon threads, which exit when idle. The caller must limit its queue.
     */
    public static ThreadPoolExecutor elasticPool(String prefix, int threadsMax) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threadsMax,
                threadsMax,
                1,
                TimeUnit.MINUTES,
                new LinkedBlockingQueue<>(),
                blockingFactory(prefix, FailureHandler.logging()));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private static ThreadFactory blockingFactory(String prefix, FailureHandler failures) {
        AtomicInteger next = new AtomicInteger();
        return work -> thread(prefix + "-" + next.getAndIncrement(), work, failures);
    }

    /** Returns an executor that starts a daemon thread for each task, for rare calls that may block for long. */
    public static Executor threadPerTask(String name) {
        return work -> thread(name, work, FailureHandler.logging()).start();
    }

    /**
     * Runs application code that may block. On an {@linkplain #onIoThread I/O thread} it is submitted to a pool that
     * has one daemon thread per running task. On any other thread it runs inside this call.
     */
    public static void runBlocking(Runnable work) {
        if (onIoThread()) {
            CallbackPool.EXECUTOR.execute(work);
        } else {
            work.run();
        }
    }

    private static Thread configure(Thread thread, FailureHandler failures) {
        thread.setDaemon(true);
        thread.setUncaughtExceptionHandler((failed, failure) -> failures.onFailure(failed.getName(), failure));
        return thread;
    }

    /**
     * Returns a factory for I/O threads, which must never block. They are named {@code prefix-0}, {@code prefix-1},
     * etc.
     */
    public static ThreadFactory factory(String prefix, FailureHandler failures) {
        AtomicInteger next = new AtomicInteger();
        return work -> configure(new IoThread(work, prefix + "-" + next.getAndIncrement()), failures);
    }

    /** Returns whether the calling thread is an I/O thread. Blocking it would stall all connections that it serves. */
    public static boolean onIoThread() {
        return Thread.currentThread() instanceof IoThread;
    }

    /** Clears the calling thread's interrupt flag. Loops are not stopped by interrupts. */
    public static void clearInterrupt() {
        Thread.interrupted();
    }

    /** Registers {@code work} as a JVM shutdown hook. */
    public static void onExit(Runnable work) {
        Runtime.getRuntime().addShutdownHook(new Thread(work, "db-exit"));
    }

    private static final class CallbackPool {
        static final ExecutorService EXECUTOR = cachedPool("db-callback", FailureHandler.logging());
    }

    private static final class IoThread extends Thread {
        IoThread(Runnable work, String name) {
            super(work, name);
        }
    }
}
