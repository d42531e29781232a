package io.daybook.admin;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.util.ThreadFactories;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Builds HTTP responses whose computation would block an event loop. They are built one at a time on a dedicated
 * thread, which exits after an idle timeout. Armeria's blocking executor is not used, because it starts a new thread
 * for each task, up to 200 threads, and its queue is unbounded.
 *
 * <p>Thread safety: may be called from any thread.
 */
public final class BlockingResponder {
    static final int QUEUE_SIZE_MAX = 256;
    // Longer than a typical scrape interval, so that the thread is reused.
    private static final int IDLE_TIMEOUT_MINUTES = 2;

    private final String subject;
    private final ThreadPoolExecutor executor;

    /**
     * @param subject one word that names the work in the thread's name and in errors, such as "disks"
     */
    public BlockingResponder(String subject) {
        this.subject = subject;
        this.executor = new ThreadPoolExecutor(
                1,
                1,
                IDLE_TIMEOUT_MINUTES,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(QUEUE_SIZE_MAX),
                ThreadFactories.newThreadFactory("db-" + subject, true));
        executor.allowCoreThreadTimeOut(true);
    }

    /** Queues {@code task} and completes with its response, or with status 503 if the queue is full. */
    public CompletableFuture<HttpResponse> submit(Supplier<HttpResponse> task) {
        try {
            return CompletableFuture.supplyAsync(task, executor);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.completedFuture(Problem.of(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "%s requests for the %s are already queued; retry later".formatted(QUEUE_SIZE_MAX, subject)));
        }
    }
}
