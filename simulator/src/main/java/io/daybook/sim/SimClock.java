package io.daybook.sim;

import io.daybook.base.error.Check;
import io.daybook.base.time.Clock;
import java.time.Duration;

/** The clock of one node. It follows virtual time, with its own origin, drift and wall clock offset. */
public final class SimClock implements Clock {
    /** The true time at which every simulation starts: 2026-01-01. */
    public static final long EPOCH_MILLIS = 1_767_225_600_000L;

    private final SimNode node;
    private final SimWorld world;
    // This clock's monotonic time at the start of the simulation.
    private final long origin;
    private long wallOffsetMillis;
    // How much faster than virtual time this clock runs, in parts per million.
    private long driftPpm;
    private long driftSince;
    // This clock's monotonic time at the virtual time driftSince.
    private long driftBase;

    SimClock(SimNode node, long origin) {
        this.node = node;
        this.world = node.world();
        this.origin = origin;
        this.driftBase = origin;
    }

    @Override
    public long nanos() {
        long passed = world.now() - driftSince;
        return driftBase + passed + passed / 1_000_000 * driftPpm;
    }

    @Override
    public long millis() {
        return EPOCH_MILLIS + wallOffsetMillis + (nanos() - origin) / 1_000_000;
    }

    /** Moves the wall clock. Monotonic time is not affected. */
    public void step(Duration by) {
        wallOffsetMillis += by.toMillis();
    }

    /**
     * Moves monotonic time and the wall clock forward, as after a suspended machine resumes. The node's timers fire
     * earlier by the same amount.
     */
    public void leap(Duration by) {
        Check.argument(!by.isNegative(), "cannot move monotonic time backwards by %s", by);
        driftBase += by.toNanos();
        node.world().advanceTimers(node, by.toNanos());
    }

    /** Makes this clock run fast by {@code ppm} parts per million, or slow if that is negative. The limit is 10%. */
    public void drift(long ppm) {
        Check.argument(Math.abs(ppm) <= 100_000, "a drift of %d ppm is more than a tenth", ppm);
        driftBase = nanos();
        driftSince = world.now();
        driftPpm = ppm;
    }

    /**
     * Converts a duration on this clock to virtual time. After the returned time, this clock has advanced by at least
     * {@code nanos}.
     */
    long virtual(long nanos) {
        if (driftPpm == 0) {
            return nanos;
        }
        // The constant compensates for the rounding in nanos().
        return (long) Math.ceil(nanos / (1 + driftPpm / 1e6)) + 200_000L;
    }
}
