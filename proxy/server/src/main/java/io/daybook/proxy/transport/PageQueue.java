package io.daybook.proxy.transport;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Gives large pages turns to be encoded, in arrival order, except that light clients get every second turn. A network
 * thread serves its sockets before each turn, and only a few threads have a turn at the same time. If all were busy with
 * pages, every step of a small request would wait for a page, and then for the operating system to schedule the next
 * thread.
 *
 * <p>A page is queued after it has been read and leaves before it is written, so neither a slow bookie nor a slow client
 * holds up the queue. Each reader has at most one page in it.
 *
 * <p>Thread safety: thread-safe. It has a lock because the pages belong to different threads.
 */
public final class PageQueue {
    public static final long LARGE_PAGE_BYTES = 128 << 10;

    /** The queue of this process. Reading and writing the pages takes about as many processors as encoding them. */
    public static final PageQueue SHARED =
            new PageQueue(Math.max(1, Runtime.getRuntime().availableProcessors() / 2));

    private record Turn(EventExecutor thread, CompletableFuture<Boolean> begun) {}

    private final ArrayDeque<Turn> waiting = new ArrayDeque<>();
    private final ArrayDeque<Turn> waitingLight = new ArrayDeque<>();
    private boolean servedLight;
    private int free;

    PageQueue(int concurrentTurns) {
        this.free = concurrentTurns;
    }

    /**
     * Completes when a page may be encoded: immediately if it is small, and otherwise on {@code thread}.
     *
     * @param bytes the memory that is reserved for the page
     * @param light whether the client has recently asked for little
     * @param thread the network thread that will encode the page, without a request context
     */
    public CompletableFuture<?> awaitTurn(long bytes, boolean light, EventExecutor thread) {
        if (bytes < LARGE_PAGE_BYTES) {
            return CompletableFuture.completedFuture(true);
        }
        Turn turn = new Turn(thread, new CompletableFuture<>());
        synchronized (this) {
            if (free == 0) {
                (light ? waitingLight : waiting).add(turn);
                return turn.begun();
            }
            free--;
        }
        begin(turn);
        return turn.begun();
    }

    /** Returns the number of pages that wait for a turn. */
    public synchronized int waiting() {
        return waitingLight.size() + waiting.size();
    }

    private void begin(Turn turn) {
        try {
            // Unlike an ordinary task, a scheduled one runs only after the thread has polled its sockets.
            turn.thread().schedule(() -> run(turn), 0, TimeUnit.NANOSECONDS).addListener(task -> {
                if (!task.isSuccess()) {
                    abandon(turn, task.cause());
                }
            });
        } catch (RejectedExecutionException stopped) {
            abandon(turn, stopped);
        }
    }

    /** Passes on the turn of a thread that has stopped. */
    private void abandon(Turn turn, Throwable reason) {
        turn.begun().completeExceptionally(reason);
        end();
    }

    private void run(Turn turn) {
        turn.begun().complete(true);
        // The adapter may have queued a task that encodes the page.
        turn.thread().execute(this::end);
    }

    private void end() {
        Turn next;
        synchronized (this) {
            servedLight = !waitingLight.isEmpty() && (!servedLight || waiting.isEmpty());
            next = (servedLight ? waitingLight : waiting).poll();
            if (next == null) {
                free++;
                return;
            }
        }
        begin(next);
    }
}
