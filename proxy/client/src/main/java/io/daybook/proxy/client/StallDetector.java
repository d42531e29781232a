package io.daybook.proxy.client;

import io.daybook.base.exec.Loop;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Detects a proxy that does not respond to requests although its connection is alive. That happens when the proxy is
 * cut off from ZooKeeper and the bookies, but not from its clients.
 *
 * <p>The timeout doubles with each consecutive stall. If the whole cluster is unavailable, a later attempt thus waits
 * long enough to receive a proxy's own error, which names the cause.
 *
 * <p>Thread safety: confined to its loop.
 */
final class StallDetector {
    // Longer than a ZooKeeper election plus a session timeout, after which another proxy can take the stream over.
    private static final Duration FIRST_TIMEOUT = Duration.ofSeconds(18);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final Loop loop;
    private final Consumer<Duration> onStall;
    private Duration timeout = FIRST_TIMEOUT;
    private boolean waiting;
    private long waitingSinceNanos;
    private Loop.@Nullable Timer check;

    /** @param onStall receives the timeout that has passed without a response */
    StallDetector(Loop loop, Consumer<Duration> onStall) {
        this.loop = loop;
        this.onStall = onStall;
    }

    /** Starts the timeout, unless an earlier request is still waiting for its response. */
    void onRequest() {
        if (!waiting) {
            waiting = true;
            waitingSinceNanos = loop.clock().nanos();
        }
        if (check == null) {
            check = loop.schedule(CHECK_INTERVAL.toNanos(), this::check);
        }
    }

    /** Restarts the timeout if {@code moreInFlight}, and otherwise stops it. */
    void onResponse(boolean moreInFlight) {
        timeout = FIRST_TIMEOUT;
        waiting &= moreInFlight;
        waitingSinceNanos = loop.clock().nanos();
    }

    /** Stops the timeout, because the session has ended. */
    void onSessionEnd() {
        waiting = false;
    }

    private void check() {
        check = null;
        if (!waiting) {
            return;
        }
        Duration current = timeout;
        if (loop.clock().nanos() - waitingSinceNanos < current.toNanos()) {
            check = loop.schedule(CHECK_INTERVAL.toNanos(), this::check);
            return;
        }
        waiting = false;
        timeout = current.multipliedBy(2);
        onStall.accept(current);
    }
}
