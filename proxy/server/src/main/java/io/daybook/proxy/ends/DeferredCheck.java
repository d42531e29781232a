package io.daybook.proxy.ends;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays the {@link OwnerCheck} of fetches that have nothing to send yet, so that more fetches share one check.
 *
 * <p>Thread safety: thread-safe. The pending result is confined to the loop.
 */
public final class DeferredCheck {
    static final Duration DELAY = Duration.ofMillis(10);
    /** With fewer fetches in progress, checks cost little, and deferring them would only delay deliveries. */
    public static final int FETCHES_MIN = 16;

    private final Supplier<CompletableFuture<Boolean>> check;
    private final Loop loop;
    private final AtomicInteger fetches = new AtomicInteger();
    // The result of the scheduled check, or null if no check is waiting to start.
    private @Nullable Promise<Boolean> pending;
    private Runnable cancelTimer = () -> {};

    DeferredCheck(Supplier<CompletableFuture<Boolean>> check, Loop loop) {
        this.check = check;
        this.loop = loop;
    }

    /** Counts fetches that start or end. */
    public void addFetches(int delta) {
        fetches.addAndGet(delta);
    }

    /** Returns whether to defer a fetch's check: the proxy is busy, and the fetch may wait longer than the delay. */
    public boolean shouldDefer(int bytesMin, Duration waitMax) {
        return fetches.get() >= FETCHES_MIN && bytesMin > 0 && waitMax.compareTo(DELAY) > 0;
    }

    /** Completes with the result of a check that starts after this call, and within {@link #DELAY}. */
    public CompletableFuture<Boolean> next() {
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
    public void expedite() {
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
