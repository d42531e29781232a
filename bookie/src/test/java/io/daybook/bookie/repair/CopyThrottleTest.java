package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CopyThrottleTest {
    private static final int ENTRY_BYTES = 1 << 10;
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("b1").loop("loop-0");
    private long completedCopies;
    private int inFlight;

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
        assertThat(inFlight).isBetween(2, 10);
        assertThat(perSecond()).isGreaterThan(900);
    }

    @Test
    void staysWithinTheConfiguredRate() {
        copyFor(DataSize.mebibytes(1), 1_000, Duration.ofSeconds(5));

        assertThat(perSecond()).isBetween(1_000L, 1_050L);
    }

    /** Simulates copying for {@code time}. Each entry occupies one of the {@code servers} for a millisecond. */
    private void copyFor(DataSize rate, int servers, Duration time) {
        CopyThrottle throttle = new CopyThrottle(rate, loop);
        long[] serverFreeAtNanos = new long[servers];
        loop.execute(() -> copy(throttle, serverFreeAtNanos));
        world.runFor(time);
        completedCopies = 0;
        world.runFor(SECOND);
    }

    private long perSecond() {
        return completedCopies;
    }

    private void copy(CopyThrottle throttle, long[] serverFreeAtNanos) {
        while (throttle.tryAcquire(() -> copy(throttle, serverFreeAtNanos))) {
            inFlight++;
            long startNanos = loop.clock().nanos();
            int server = 0;
            for (int i = 1; i < serverFreeAtNanos.length; i++) {
                server = serverFreeAtNanos[i] < serverFreeAtNanos[server] ? i : server;
            }
            serverFreeAtNanos[server] = Math.max(serverFreeAtNanos[server], startNanos) + 1_000_000;
            loop.schedule(serverFreeAtNanos[server] - startNanos, () -> {
                inFlight--;
                completedCopies++;
                throttle.copied(ENTRY_BYTES, loop.clock().nanos() - startNanos);
            });
        }
    }
}
