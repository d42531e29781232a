package io.daybook.proxy.kafka.fetch;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.common.message.FetchRequestData;
import org.jspecify.annotations.Nullable;

/**
 * Delays the {@link OwnerCheck} of fetches that have nothing to send yet, so that more of them share it.
 *
 * <p>Thread safety: thread-safe. The pending result is confined to the loop.
 */
final class DeferredCheck {
    static final Duration DELAY = Duration.ofMillis(10);
    /** With fewer fetches in progress, checks cost little, and deferring them would only delay deliveries. */
    static final int FETCHES_MIN = 16;

    private final Supplier<CompletableFuture<Boolean>> check;
    private final Loop loop;
    private final AtomicInteger fetches = new AtomicInteger();
    // The result of the next check, until it starts.
    private @Nullable Promise<Boolean> pending;
    private Runnable cancelTimer = () -> {};

    DeferredCheck(Supplier<CompletableFuture<Boolean>> check, Loop loop) {
        this.check = check;
        this.loop = loop;
    }

    /** Counts fetches that start or end. */
    void addFetches(int delta) {
        fetches.addAndGet(delta);
    }

    /** Returns whether the proxy is busy, and the fetch is willing to wait. */
    boolean suits(FetchRequestData fetch) {
        return fetches.get() >= FETCHES_MIN && fetch.minBytes() > 0 && fetch.maxWaitMs() > DELAY.toMillis();
    }

    /** Completes with the result of a check that starts after this call, and within {@link #DELAY}. */
    CompletableFuture<Boolean> next() {
        return Async.on(loop, () -> {
            Promise<Boolean> shared = pending;
            if (shared == null) {
                shared = loop.promise();
                pending = shared;
                cancelTimer = loop.schedule(DELAY.toNanos(), this::start)::cancel;
            }
            return shared;
        });
    }

    /** Starts the pending check now, if there is one. */
    void expedite() {
        loop.execute(this::start);
    }

    private void start() {
        Promise<Boolean> shared = pending;
        pending = null;
        if (shared != null) {
            cancelTimer.run();
            shared.follow(check.get());
        }
    }
}
