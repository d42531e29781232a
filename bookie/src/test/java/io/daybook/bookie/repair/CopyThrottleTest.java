package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.PriorityQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CopyThrottleTest {
    private static final int ENTRY_BYTES = 1 << 10;
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("b1").loop("loop-0");
    private long completedCopies;
    private int inFlight;
    private int mostInFlight;

    @Test
    @Tag("extended")
    void windowGrowsWhileCopiesDoNotQueue() {
        copyFor(DataSize.gibibytes(1), 1_000, Duration.ofSeconds(5));

        // Copying one entry at a time would reach only 1,000 per second.
        assertThat(perSecond()).isGreaterThan(100_000);
    }

    @Test
    void leavesCapacityToClientsWhenCopiesQueue() {
        copyFor(DataSize.gibibytes(1), 1, Duration.ofSeconds(5));

        // The single server could complete 1,000 copies per second.
        assertThat(perSecond()).isBetween(350L, 600L);
        assertThat(mostInFlight).isBetween(2, 40);
    }

    @Test
    void copyThatTimedOutDoesNotStallOthers() {
        CopyThrottle throttle = new CopyThrottle(DataSize.gibibytes(1), loop);
        loop.execute(() -> {
            for (Duration latency : List.of(Duration.ofMillis(1), Duration.ofSeconds(30))) {
                assertThat(throttle.tryAcquire(() -> {})).isTrue();
                throttle.copied(ENTRY_BYTES, latency.toNanos());
            }
            copy(throttle, idleServers(1));
        });

        world.runFor(Duration.ofMillis(200));

        assertThat(completedCopies).isPositive();
    }

    @Test
    void largeEntryAfterSmallOnesShrinksTheWindowWithoutALongPause() {
        CopyThrottle throttle = new CopyThrottle(DataSize.gibibytes(1), loop);
        loop.execute(() -> {
            for (int i = 0; i < 1_000; i++) {
                assertThat(throttle.tryAcquire(() -> {})).isTrue();
                throttle.copied(ENTRY_BYTES, 1_000_000);
            }
        });

        for (int i = 0; i < 3; i++) {
            loop.execute(() -> {
                assertThat(throttle.tryAcquire(() -> {})).isTrue();
                throttle.copied(4 << 20, 100_000_000);
            });
            world.runFor(Duration.ofMillis(20));
        }

        assertThat(throttle.tryAcquire(() -> {})).isTrue();
        assertThat(throttle.tryAcquire(() -> {})).isFalse();
    }

    @Test
    void staysWithinTheConfiguredRate() {
        copyFor(DataSize.mebibytes(1), 1_000, Duration.ofSeconds(5));

        assertThat(perSecond()).isBetween(1_000L, 1_050L);
    }

    /** Simulates copying for {@code time}. Each entry occupies one of the {@code servers} for a millisecond. */
    private void copyFor(DataSize rate, int servers, Duration time) {
        CopyThrottle throttle = new CopyThrottle(rate, loop);
        PriorityQueue<Long> serverFreeAtNanos = idleServers(servers);
        loop.execute(() -> copy(throttle, serverFreeAtNanos));
        world.runFor(time);
        completedCopies = 0;
        world.runFor(SECOND);
    }

    private static PriorityQueue<Long> idleServers(int count) {
        return new PriorityQueue<>(Collections.nCopies(count, 0L));
    }

    private long perSecond() {
        return completedCopies;
    }

    private void copy(CopyThrottle throttle, PriorityQueue<Long> serverFreeAtNanos) {
        while (throttle.tryAcquire(() -> copy(throttle, serverFreeAtNanos))) {
            mostInFlight = Math.max(mostInFlight, ++inFlight);
            long startNanos = loop.clock().nanos();
            long endNanos = Math.max(serverFreeAtNanos.remove(), startNanos) + 1_000_000;
            serverFreeAtNanos.add(endNanos);
            loop.schedule(endNanos - startNanos, () -> {
                inFlight--;
                completedCopies++;
                throttle.copied(ENTRY_BYTES, loop.clock().nanos() - startNanos);
            });
        }
    }
}
