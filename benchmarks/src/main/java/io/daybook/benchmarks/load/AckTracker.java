package io.daybook.benchmarks.load;

import io.daybook.base.time.Clock;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Processes the acknowledgements that arrive on one callback thread. It counts them, checks their order, and records
 * their latencies in its own histogram, so no lock is needed.
 *
 * <p>Thread safety: any thread may read the counters at any time. The histogram may be read after all appends have
 * completed.
 */
final class AckTracker {
    private final Clock clock;
    private final LoadGate gate;
    // Written only by the callback thread.
    private final Histogram latencies = Latencies.histogram();
    // Written only by the callback thread.
    private final AtomicLong acknowledged = new AtomicLong();
    // Counts both acknowledged and failed appends. Written only by the callback thread.
    private final AtomicLong completed = new AtomicLong();

    AckTracker(Clock clock, LoadGate gate) {
        this.clock = clock;
        this.gate = gate;
    }

    /** Records the completion of one append, and returns the current time in nanoseconds. */
    long onAppendComplete(TrackedLog log, long position, long sinceNanos, @Nullable Throwable failure) {
        long now = clock.nanos();
        if (failure != null) {
            gate.fail(failure);
        } else if (log.acknowledge(position)) {
            acknowledged.lazySet(acknowledged.getPlain() + 1);
            if (gate.measuring()) {
                latencies.recordValue(Latencies.clamp(now - sinceNanos));
            }
        } else {
            gate.fail(new VerificationException("%s acknowledged position %d, but %d was the next in order"
                    .formatted(log.log().id(), position, log.acknowledged() - 1)));
        }
        // This must be a volatile write: a stalled open loop is woken only once, and has to see the new count.
        completed.set(completed.getPlain() + 1);
        return now;
    }

    /** Returns the number of appends acknowledged so far. */
    long acknowledged() {
        return acknowledged.get();
    }

    /** Returns the number of appends that have been acknowledged or have failed so far. */
    long completed() {
        return completed.get();
    }

    Histogram latencies() {
        return latencies;
    }
}
