package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.base.metrics.Counter;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.stream.StreamException;
import java.util.TreeMap;
import java.util.function.Consumer;

/** How fast each stream may grow, how fast each caller may append, and all of them together. Belongs to the loop. */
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

    /** Does {@code step} now or soon, in the order of a caller's calls for a stream, or has it refused; what is refused counts nowhere. What appends nothing is not held up. */
    void admit(Target target, long bytes, Runnable step, Consumer<StreamException> refuse) {
        if (bytes == 0 || !limits.areSet()) {
            step.run();
            return;
        }
        String name = target.name();
        RateLimit stream = streams.computeIfAbsent(name, none -> new RateLimit(limits.streamRate(), loop));
        RateLimit caller = callers.computeIfAbsent(target.caller(), none -> new RateLimit(limits.callerRate(), loop));
        String excess = "more is appended to stream %s".formatted(name);
        Consumer<StreamException> refuseCaller = refusal -> {
            caller.giveBack(bytes);
            refuse.accept(refusal);
        };
        Consumer<StreamException> refuseStream = refusal -> {
            stream.giveBack(bytes);
            refuseCaller.accept(refusal);
        };
        Runnable all = () -> pass(total, bytes, step, refuseStream, metrics.overTotalRate, excess);
        Runnable more = () -> pass(stream, bytes, all, refuseCaller, metrics.overStreamRate, excess);
        // first, so that whoever appends too much takes nothing from others
        pass(caller, bytes, more, refuse, metrics.overCallerRate, "%s appends more".formatted(target.caller()));
    }

    private static void pass(
            RateLimit pacing,
            long bytes,
            Runnable step,
            Consumer<StreamException> refuse,
            Counter refused,
            String excess) {
        if (!pacing.pass(bytes, step)) {
            refused.increment();
            refuse.accept(new StreamException.Throttled(
                    "%s than this proxy may take; come again in a moment".formatted(excess)));
        }
    }

    /** Forgets who has been quiet. */
    void tidy() {
        streams.values().removeIf(RateLimit::isIdle);
        callers.values().removeIf(RateLimit::isIdle);
    }
}
