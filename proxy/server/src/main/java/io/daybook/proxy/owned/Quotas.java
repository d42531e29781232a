package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.base.metrics.Counter;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.stream.StreamException;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Applies the append rate limits: per caller, per stream, and for the whole proxy.
 *
 * <p>Thread safety: confined to the loop.
 */
final class Quotas {
    private final Limits limits;
    private final Loop loop;
    private final OwnedMetrics metrics;
    private final TreeMap<String, RateLimit> streams = new TreeMap<>();
    private final TreeMap<String, RateLimit> callers = new TreeMap<>();
    private final RateLimit total;

    Quotas(Limits limits, Loop loop, OwnedMetrics metrics) {
        this.limits = limits;
        this.loop = loop;
        this.metrics = metrics;
        this.total = new RateLimit(limits.totalRate(), loop);
    }

    /**
     * Runs {@code step} now or after a delay, or calls {@code reject} if the delay would be too long. The requests of
     * one caller for one stream keep their order. A rejected request is not charged to any limit, and a request of 0
     * bytes is never delayed.
     */
    void admit(Target target, long bytes, Runnable step, Consumer<StreamException> reject) {
        if (bytes == 0 || !limits.hasRateLimit()) {
            step.run();
            return;
        }
        String name = target.name();
        RateLimit stream = streams.computeIfAbsent(name, none -> new RateLimit(limits.streamRate(), loop));
        RateLimit caller = callers.computeIfAbsent(target.caller(), none -> new RateLimit(limits.callerRate(), loop));
        String subject = "the append rate of stream %s".formatted(name);
        Consumer<StreamException> refundCaller = refusal -> {
            caller.refund(bytes);
            reject.accept(refusal);
        };
        Consumer<StreamException> refundStream = refusal -> {
            stream.refund(bytes);
            refundCaller.accept(refusal);
        };
        Runnable checkTotal = () -> applyLimit(total, bytes, step, refundStream, metrics.overTotalRate, subject);
        Runnable checkStream =
                () -> applyLimit(stream, bytes, checkTotal, refundCaller, metrics.overStreamRate, subject);
        // Check the caller's limit first, so that a caller that exceeds its own limit does not use up the shared
        // limits.
        applyLimit(
                caller,
                bytes,
                checkStream,
                reject,
                metrics.overCallerRate,
                "the append rate of %s".formatted(target.caller()));
    }

    private static void applyLimit(
            RateLimit limit,
            long bytes,
            Runnable step,
            Consumer<StreamException> reject,
            Counter refused,
            String subject) {
        if (!limit.admit(bytes, step)) {
            refused.increment();
            reject.accept(new StreamException.Throttled(
                    "%s exceeds a rate limit of this proxy; retry shortly".formatted(subject)));
        }
    }

    /** Removes the limiters of idle streams and callers. */
    void removeIdle() {
        streams.values().removeIf(RateLimit::isIdle);
        callers.values().removeIf(RateLimit::isIdle);
    }
}
