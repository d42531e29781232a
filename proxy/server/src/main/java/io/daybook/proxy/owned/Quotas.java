package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.base.metrics.Counter;
import io.daybook.base.time.Clock;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Applies the append rate limits to the requests of one loop: per caller, per stream, and for the whole proxy.
 *
 * <p>Thread safety: confined to the loop.
 */
final class Quotas {
    private static final String TOTAL_KEY = "";

    private final boolean limited;
    private final OwnedMetrics metrics;
    private final RateLimit streams;
    private final RateLimit callers;
    private final RateLimit total;

    /** The measured rates of a proxy, which the quotas of all loops share. Thread-safe. */
    record Rates(TokenBuckets streams, TokenBuckets callers, TokenBuckets total) {
        Rates(Limits limits, Clock clock) {
            this(
                    new TokenBuckets(limits.streamRate(), clock),
                    new TokenBuckets(limits.callerRate(), clock),
                    new TokenBuckets(limits.totalRate(), clock));
        }

        /** Charges an append to all limits, and returns the longest pause that any of them requires. */
        Duration charge(String stream, String caller, long bytes) {
            long own = Math.max(streams.charge(stream, bytes), callers.charge(caller, bytes));
            return Duration.ofNanos(Math.max(own, total.charge(TOTAL_KEY, bytes)));
        }

        /** Forgets idle streams and callers. */
        void removeIdle() {
            streams.removeIdle();
            callers.removeIdle();
        }
    }

    Quotas(Rates rates, Loop loop, OwnedMetrics metrics) {
        this.limited = !(rates.streams().isUnlimited()
                && rates.callers().isUnlimited()
                && rates.total().isUnlimited());
        this.metrics = metrics;
        this.streams = new RateLimit(rates.streams(), loop);
        this.callers = new RateLimit(rates.callers(), loop);
        this.total = new RateLimit(rates.total(), loop);
    }

    /**
     * Runs {@code step} now or after a delay, or calls {@code reject} if the delay would be too long. The requests of
     * one caller for one stream keep their order. A rejected request is not charged to any limit, and a request of 0
     * bytes is never delayed.
     */
    void admit(Target target, long bytes, Runnable step, Consumer<StreamException> reject) {
        if (bytes == 0 || !limited) {
            step.run();
            return;
        }
        String name = target.name();
        String caller = target.caller();
        String subject = "the append rate of stream %s".formatted(name);
        Consumer<StreamException> refundCaller = refusal -> {
            callers.refund(caller, bytes);
            reject.accept(refusal);
        };
        Consumer<StreamException> refundStream = refusal -> {
            streams.refund(name, bytes);
            refundCaller.accept(refusal);
        };
        Runnable checkTotal =
                () -> applyLimit(total, TOTAL_KEY, bytes, step, refundStream, metrics.overTotalRate, subject);
        Runnable checkStream =
                () -> applyLimit(streams, name, bytes, checkTotal, refundCaller, metrics.overStreamRate, subject);
        // Check the caller's limit first, so that a caller that exceeds its own limit does not use up the shared
        // limits.
        applyLimit(
                callers,
                caller,
                bytes,
                checkStream,
                reject,
                metrics.overCallerRate,
                "the append rate of %s".formatted(caller));
    }

    private static void applyLimit(
            RateLimit limit,
            String key,
            long bytes,
            Runnable step,
            Consumer<StreamException> reject,
            Counter refused,
            String subject) {
        if (!limit.admit(key, bytes, step)) {
            refused.increment();
            reject.accept(new StreamException.Throttled(
                    "%s exceeds a rate limit of this proxy; retry shortly".formatted(subject)));
        }
    }
}
