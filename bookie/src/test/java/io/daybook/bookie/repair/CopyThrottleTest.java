package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CopyThrottleTest {
    private static final int ENTRY = 1 << 10;
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("b1").loop("loop-0");
    private long done;
    private int open;

    @Test
    void windowGrowsWhileCopiesDoNotQueue() {
        copyFor(DataSize.gibibytes(1), 1_000, Duration.ofSeconds(5));

        // Copying one entry at a time would reach only 1,000 per second.
        assertThat(perSecond()).isGreaterThan(100_000);
    }

    @Test
    void windowStaysSmallWhenCopiesQueue() {
        copyFor(DataSize.gibibytes(1), 1, Duration.ofSeconds(5));

        // The window stays small, but the single server is never idle.
        assertThat(open).isBetween(2, 10);
        assertThat(perSecond()).isGreaterThan(900);
    }

    @Test
    void staysWithinTheConfiguredRate() {
        copyFor(DataSize.mebibytes(1), 1_000, Duration.ofSeconds(5));

        assertThat(perSecond()).isBetween(1_000L, 1_050L);
    }

    /** Simulates copying for {@code time}. Each entry occupies one of the {@code servers} for a millisecond. */
    private void copyFor(DataSize rate, int servers, Duration time) {
        CopyThrottle pace = new CopyThrottle(rate, loop);
        long[] freeNanos = new long[servers];
        loop.execute(() -> copy(pace, freeNanos));
        world.runFor(time);
        done = 0;
        world.runFor(SECOND);
    }

    private long perSecond() {
        return done;
    }

    private void copy(CopyThrottle pace, long[] freeNanos) {
        while (pace.tryAcquire(() -> copy(pace, freeNanos))) {
            open++;
            long began = loop.clock().nanos();
            int server = 0;
            for (int i = 1; i < freeNanos.length; i++) {
                server = freeNanos[i] < freeNanos[server] ? i : server;
            }
            freeNanos[server] = Math.max(freeNanos[server], began) + 1_000_000;
            loop.schedule(freeNanos[server] - began, () -> {
                open--;
                done++;
                pace.copied(ENTRY, loop.clock().nanos() - began);
            });
        }
    }
}
