package io.daybook.proxy.owned;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RateLimitTest {
    // Each request is charged 256 bytes in addition to its content.
    private static final int BYTES = 1_000 - 256;
    private final SimWorld world = new SimWorld(1, SimMode.SLOW_LINKS, SimFaults.none());
    private final Loop loop = world.node("proxy").loop("proxy");
    private final List<Integer> passed = new ArrayList<>();

    private int offer(RateLimit limit, int from, int count) {
        int refused = 0;
        for (int i = from; i < from + count; i++) {
            int number = i;
            refused += limit.admit("key", BYTES, () -> passed.add(number)) ? 0 : 1;
        }
        return refused;
    }

    @Test
    void admitsBurstThenDelaysInOrderThenRejects() {
        // This rate allows ten requests per second.
        TokenBuckets buckets = new TokenBuckets(10_000, loop.clock());
        RateLimit limit = new RateLimit(buckets, loop);
        int[] refused = new int[1];
        loop.execute(() -> refused[0] = offer(limit, 0, 40));
        world.runFor(Duration.ofMillis(1));
        assertThat(passed).hasSize(21);
        assertThat(refused[0]).isEqualTo(9);

        world.runFor(Duration.ofSeconds(2));
        assertThat(passed).hasSize(31).isSorted();

        world.runFor(Duration.ofSeconds(10));
        assertThat(buckets.removeIdle()).isZero();
        loop.execute(() -> refused[0] = offer(limit, 40, 20));
        world.runFor(Duration.ofMillis(1));
        assertThat(passed).hasSize(51);
    }

    @Test
    void chargesWithoutRejectingAndLimitsTheDebt() {
        TokenBuckets buckets = new TokenBuckets(1_000, loop.clock());
        List<Long> pauses = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            pauses.add(Duration.ofNanos(buckets.charge("key", BYTES)).toSeconds());
        }
        assertThat(pauses).startsWith(0L, 0L, 1L, 2L).endsWith(299L, 299L);
    }

    @Test
    void sharesTheRateWithAClientThatOverdrawsIt() {
        // This rate allows ten requests per second, and the paced client sends as much as 1,000 of them at a time.
        TokenBuckets buckets = new TokenBuckets(10_000, loop.clock());
        long pausedUntil = loop.clock().nanos();
        int paced = 0;
        for (int second = 0; second < 1_900; second++) {
            if (loop.clock().nanos() >= pausedUntil) {
                pausedUntil = loop.clock().nanos() + buckets.charge("key", 1_000_000);
                paced++;
            }
            int admitted = 0;
            while (buckets.reserve("key", BYTES) != TokenBuckets.REJECTED) {
                admitted++;
            }
            assertThat(admitted).isBetween(4, second == 0 ? 16 : 6);
            world.runFor(Duration.ofSeconds(1));
        }
        assertThat(paced).isBetween(10, 11);
    }

    @Test
    void refundsARequestInFullWhileTheBucketIsOverdrawn() {
        TokenBuckets buckets = new TokenBuckets(1_000, loop.clock());
        assertThat(buckets.charge("key", 100_000)).isPositive();
        for (int i = 0; i < 10; i++) {
            assertThat(buckets.reserve("key", BYTES)).isZero();
            buckets.refund("key", BYTES);
        }
    }

    @Test
    void admitsEverythingWithoutLimit() {
        RateLimit limit = new RateLimit(new TokenBuckets(0, loop.clock()), loop);
        assertThat(offer(limit, 0, 1_000)).isZero();
        assertThat(passed).hasSize(1_000);
    }
}
