package io.daybook.base.exec;

import io.daybook.base.Internal;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a request for many callers, at most one at a time. A caller never gets the result of a request that started before
 * its call, because that result could miss a change in between. Callers that arrive meanwhile share the next request.
 *
 * <p>Thread safety: confined to the loop.
 *
 * @hidden
 */
@Internal
public final class SharedRequest<T extends @Nullable Object> {
    private final Supplier<Promise<T>> request;
    private final Loop loop;
    private boolean running;
    private @Nullable Promise<T> next;

    /** @param request includes its own retries. If it fails, the callers of the next request fail too, and do not wait for a second timeout. */
    public SharedRequest(Supplier<Promise<T>> request, Loop loop) {
        this.request = request;
        this.loop = loop;
    }

    public boolean isRunning() {
        return running;
    }

    /** Completes with the result of a request that starts during or after this call. */
    public Promise<T> next() {
        Promise<T> shared = next != null ? next : loop.promise();
        if (running) {
            next = shared;
        } else {
            start(shared);
        }
        return loop.adopt(shared);
    }

    private void start(Promise<T> result) {
        running = true;
        Async.on(loop, request)
                .onComplete(
                        value -> {
                            Promise<T> waiting = finish();
                            if (waiting != null) {
                                start(waiting);
                            }
                            result.complete(value);
                        },
                        failure -> {
                            Promise<T> waiting = finish();
                            result.completeExceptionally(failure);
                            if (waiting != null) {
                                waiting.completeExceptionally(failure);
                            }
                        });
    }

    private @Nullable Promise<T> finish() {
        Promise<T> waiting = next;
        next = null;
        running = false;
        return waiting;
    }
}
