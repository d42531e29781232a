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
 * Makes answers that take too long for an event loop, one after the other on one thread, which ends when nobody asks. Armeria's pool for such work starts a
 * thread for each task until it has 200, and its queue has no limit.
 *
 * <p>Safe from any thread.
 */
public final class BlockingAnswers {
    static final int WAITING_MAX = 256;
    private static final int IDLE_MINUTES = 2; // longer than from one scrape to the next

    private final String subject;
    private final ThreadPoolExecutor thread;

    /** @param subject one word for what is asked, such as "disks" */
    public BlockingAnswers(String subject) {
        this.subject = subject;
        this.thread = new ThreadPoolExecutor(
                1,
                1,
                IDLE_MINUTES,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(WAITING_MAX),
                ThreadFactories.newThreadFactory("db-" + subject, true));
        thread.allowCoreThreadTimeOut(true);
    }

    /** What {@code answer} makes when it is its turn; 503 if too many wait. */
    public CompletableFuture<HttpResponse> make(Supplier<HttpResponse> answer) {
        try {
            return CompletableFuture.supplyAsync(answer, thread);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.completedFuture(Problem.of(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "%s requests wait for the %s already; ask again later".formatted(WAITING_MAX, subject)));
        }
    }
}
