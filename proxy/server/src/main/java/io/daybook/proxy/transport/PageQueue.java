package io.daybook.proxy.transport;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Lets a network thread encode one large page of a follower at a time, and serve its sockets and other tasks in between.
 * Otherwise every step of a small request would wait for one page of each follower that is catching up.
 *
 * <p>A page is queued after it has been read and leaves before it is written, so neither a slow bookie nor a slow client
 * holds up the queue. Each follower has at most one page in it.
 *
 * <p>Thread safety: {@link #admit} may be called from any thread. Each network thread has its own instance.
 */
public final class PageQueue {
    static final long LARGE_PAGE_BYTES = 32 << 10;

    private static final ThreadLocal<PageQueue> QUEUES = ThreadLocal.withInitial(PageQueue::new);

    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private boolean running;

    private PageQueue() {}

    /**
     * Completes with {@code page} when it may be encoded: immediately if it is small, and otherwise on {@code thread}.
     *
     * @param bytes the memory that is reserved for the page
     * @param thread the network thread that will encode the page, without a request context
     */
    public static <T> CompletableFuture<T> admit(T page, long bytes, EventExecutor thread) {
        if (bytes < LARGE_PAGE_BYTES) {
            return CompletableFuture.completedFuture(page);
        }
        CompletableFuture<T> admitted = new CompletableFuture<>();
        thread.execute(() -> QUEUES.get().add(() -> admitted.complete(page), thread));
        return admitted;
    }

    private void add(Runnable admission, EventExecutor thread) {
        waiting.add(admission);
        if (!running) {
            admitNext(thread);
        }
    }

    private void admitNext(EventExecutor thread) {
        Runnable admission = waiting.poll();
        running = admission != null;
        if (admission != null) {
            // Unlike an ordinary task, a scheduled one runs only after the thread has polled its sockets.
            var unused = thread.schedule(() -> admitNext(thread), 0, TimeUnit.NANOSECONDS);
            admission.run();
        }
    }
}
