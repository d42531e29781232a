package io.daybook.proxy.client;

import io.daybook.base.exec.Loop;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the proxy of one connection hangs or has lost its host, and notifies the calls that wait for it.
 *
 * <p>While a call waits and nothing arrives, the detector takes three steps. Any reply of the proxy starts them again.
 *
 * <ol>
 *   <li>It sends a health check on the connection.
 *   <li>After 1 s it checks all proxies on separate connections, because the first check may be queued behind records.
 *   <li>After 2 s it moves the calls, provided that another proxy is serving. If that proxy was slow too, the cause may
 *       be the network or a pause of all proxies, so the detector waits longer.
 * </ol>
 *
 * <p>If the client has only this address, a new connection stands for another proxy. A saturated connection then looks
 * like a hang, so each move doubles the timeout, until there has been no second step for 10 s.
 *
 * <p>Time is counted in timer ticks, so a pause of the client counts as one tick, whatever its length.
 *
 * <p>Thread safety: confined to its loop.
 *
 * @param <P> the type that identifies another proxy
 */
final class SilenceDetector<P> {
    private static final Duration TICK = Duration.ofMillis(250);
    private static final int CHECK_ALL_TICKS = 4;
    private static final int TIMEOUT_TICKS = 8;
    private static final int TIMEOUT_RESET_TICKS = 40;

    /** A call that can continue at another proxy. */
    interface Call {
        /** Returns whether the call expects a response or a notification. */
        default boolean isWaiting() {
            return true;
        }

        /** Moves the call to another proxy. The call has already been removed from the detector. */
        void onSilence();
    }

    /** The proxy that is monitored. Its replies must be reported to {@link #onReply}. */
    interface Target<P> {
        /** Sends a health check on the connection of the calls. */
        void check();

        /** Checks all proxies on separate connections, and passes each other one that is serving to the consumer. */
        void checkAll(Consumer<P> onServing);

        /** Releases what {@link #checkAll} has opened for this period of silence. */
        void endChecks();

        /** Returns whether the alternatives are new connections to the same address. */
        boolean isOnlyAddress();

        /** Keeps new calls away from the proxy. */
        void leaveFor(P alternative);
    }

    private final Loop loop;
    private final Target<P> target;
    private final Set<Call> calls = new LinkedHashSet<>();
    private boolean ticking;
    private int timeoutTicksMin = TIMEOUT_TICKS;
    private long ticksSinceCheckAll;

    /** The current period without a reply, or null if there was a reply since the last tick. */
    private @Nullable Silence silence;

    SilenceDetector(Loop loop, Target<P> target) {
        this.loop = loop;
        this.target = target;
    }

    void add(Call call) {
        calls.add(call);
        scheduleTick();
    }

    void remove(Call call) {
        calls.remove(call);
    }

    void onReply() {
        endSilence();
    }

    private void endSilence() {
        if (silence != null) {
            silence = null;
            target.endChecks();
        }
    }

    private void scheduleTick() {
        if (!ticking && !calls.isEmpty()) {
            ticking = true;
            loop.schedule(TICK.toNanos(), this::tick);
        }
    }

    private void tick() {
        ticking = false;
        scheduleTick();
        if (++ticksSinceCheckAll >= TIMEOUT_RESET_TICKS || calls.isEmpty()) {
            timeoutTicksMin = TIMEOUT_TICKS;
        }
        if (calls.stream().noneMatch(Call::isWaiting)) {
            endSilence();
        } else if (silence == null) {
            silence = new Silence();
        } else {
            silence.advance();
        }
    }

    private void moveCalls(P alternative) {
        target.leaveFor(alternative);
        endSilence();
        if (target.isOnlyAddress()) {
            timeoutTicksMin *= 2;
        }
        for (Call call : List.copyOf(calls)) {
            if (calls.remove(call)) {
                call.onSilence();
            }
        }
    }

    private final class Silence {
        private int ticks;
        private int timeoutTicks;
        private @Nullable P alternative;

        void advance() {
            ticks++;
            if (alternative != null && ticks >= timeoutTicks) {
                moveCalls(alternative);
            } else if (ticks == 1) {
                target.check();
            } else if (ticks % CHECK_ALL_TICKS == 0) {
                ticksSinceCheckAll = 0;
                target.checkAll(this::onServing);
            }
        }

        private void onServing(P other) {
            if (alternative == null) {
                alternative = other;
                // The silent proxy gets at least twice the time that the other one has needed.
                int needed = ticks + 1 - CHECK_ALL_TICKS;
                timeoutTicks = Math.max(timeoutTicksMin, CHECK_ALL_TICKS + 2 * needed);
            }
        }
    }
}
