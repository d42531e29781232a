package io.daybook.base.exec;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The only maker of threads. Names look like {@code db-journal-0}; all are daemons, so that the one who started the process decides
 * when it ends.
 *
 * <p>Safe from any thread.
 */
public final class Threads {
    private Threads() {}

    /** A thread, not yet started, whose uncaught exception goes to {@code failures}. */
    public static Thread thread(String name, Runnable work, FailureHandler failures) {
        return prepared(new Thread(work, name), failures);
    }

    /** Returns an executor with one daemon thread, for blocking calls that their caller may have to abandon. */
    public static ExecutorService singleThread(String name) {
        return Executors.newSingleThreadExecutor(work -> thread(name, work, FailureHandler.logging()));
    }

    /**
     * Runs application code that may block. On a thread that {@linkplain #serving serves connections} it is handed to a
     * pool that has one daemon thread per running task; on any other thread it runs inside this call.
     */
    public static void runBlocking(Runnable work) {
        if (serving()) {
            CallbackPool.EXECUTOR.execute(work);
        } else {
            work.run();
        }
    }

    private static Thread prepared(Thread thread, FailureHandler failures) {
        thread.setDaemon(true);
        thread.setUncaughtExceptionHandler((failed, failure) -> failures.onFailure(failed.getName(), failure));
        return thread;
    }

    /** Makes {@code prefix-0}, {@code prefix-1}, …: for loops that serve connections, which must never wait. */
    public static ThreadFactory factory(String prefix, FailureHandler failures) {
        AtomicInteger next = new AtomicInteger();
        return work -> prepared(new ServingThread(work, prefix + "-" + next.getAndIncrement()), failures);
    }

    /** Whether the calling thread serves connections: to wait on it would keep all of them waiting. */
    public static boolean serving() {
        return Thread.currentThread() instanceof ServingThread;
    }

    /** Forgets that the calling thread was interrupted: loops are not ended that way. */
    public static void clearInterrupt() {
        Thread.interrupted();
    }

    /** Runs {@code work} on a thread of its own when the process is told to end; the process waits for it. */
    public static void onExit(Runnable work) {
        Runtime.getRuntime().addShutdownHook(new Thread(work, "db-exit"));
    }

    private static final class CallbackPool {
        private static final AtomicInteger NEXT = new AtomicInteger();
        static final ExecutorService EXECUTOR = Executors.newCachedThreadPool(
                work -> thread("db-callback-" + NEXT.getAndIncrement(), work, FailureHandler.logging()));
    }

    private static final class ServingThread extends Thread {
        ServingThread(Runnable work, String name) {
            super(work, name);
        }
    }
}
