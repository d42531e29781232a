package io.daybook.bookie.storage;

import static io.daybook.bookie.storage.StoreFixture.body;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class PacedFlushTest {
    // With 1 KiB each, these entries fill slightly less than half of the write cache.
    private static final int ENTRIES = 1900;
    private static final Duration STEP = Duration.ofMillis(2);
    private static final Duration SLOW_WRITE = Duration.ofMillis(50);

    private StoreFixture fixture = newFixture();
    private long next;
    private int newsAsked;

    @Test
    void flushesSlowlyFilledCacheInSmallPiecesWithPauses() {
        fillSlowly();
        long begun = fixture.world.now();
        long before = fixture.node.disk().usedBytes();
        long largest = 0;
        while (fixture.released == 0) {
            fixture.world.runFor(STEP);
            long now = fixture.node.disk().usedBytes();
            largest = Math.max(largest, now - before);
            before = now;
        }

        // The last piece also contains the footer.
        assertThat(largest).isLessThan(2 * 64 << 10);
        assertThat(Duration.ofNanos(fixture.world.now() - begun)).isGreaterThan(Duration.ofMillis(400));
    }

    @Test
    void speedsUpWhenNextCacheFillsFaster() {
        fillSlowly();
        long begun = fixture.world.now();
        // Quickly add more than a quarter of the amount that is being flushed.
        put(ENTRIES / 3);

        assertThat(fixture.world.runUntil(() -> fixture.released > 0, Duration.ofSeconds(5)))
                .isTrue();
        assertThat(Duration.ofNanos(fixture.world.now() - begun)).isLessThan(Duration.ofMillis(200));
    }

    @Test
    void stopsPausingBeforeNextCacheIsFull() {
        long withPauses = flushNanosAfterBurst(ENTRIES / 3);

        assertThat(flushNanosAfterBurst(ENTRIES * 2 / 3)).isLessThan(withPauses - SLOW_WRITE.toNanos() / 2);
    }

    /** Returns the virtual time that a running flush still takes on a slow disk after a burst of new entries. */
    private long flushNanosAfterBurst(int entries) {
        fixture = newFixture();
        fillSlowly();
        fixture.node.disk().latency(SLOW_WRITE, Duration.ofMillis(1));
        long begun = fixture.world.now();
        put(entries);
        assertThat(fixture.world.runUntil(() -> fixture.released > 0, Duration.ofSeconds(5)))
                .isTrue();
        return fixture.world.now() - begun;
    }

    @Test
    void cachesThatFillQuicklyAreFlushedWithoutTheDeletionCheck() {
        startWithAHangingDeletionCheck();

        for (int step = 0; step < 100; step++) {
            // Fill half of the cache in 200 ms. No entry may be rejected.
            put(ENTRIES / 20);
            fixture.world.runFor(Duration.ofMillis(10));
        }

        assertThat(newsAsked).isZero();
        assertThat(fixture.released).isPositive();
    }

    @Test
    void cachesThatFillSlowlyWaitBrieflyForTheDeletionCheck() {
        startWithAHangingDeletionCheck();

        while (fixture.released == 0) {
            put(1);
            fixture.world.runFor(STEP);
        }

        assertThat(newsAsked).isOne();
    }

    private static StoreFixture newFixture() {
        return new StoreFixture(new SimWorld(1), StoreFixture.config(DataSize.mebibytes(4), DataSize.gibibytes(1)));
    }

    private void startWithAHangingDeletionCheck() {
        fixture.owners = 1;
        fixture.start().store.beforeFlush(caller -> {
            newsAsked++;
            return caller.promise();
        });
    }

    /** Fills the cache over 19 s, until a flush starts. */
    private void fillSlowly() {
        fixture.owners = 1;
        fixture.start();
        long empty = fixture.node.disk().usedBytes();
        while (fixture.node.disk().usedBytes() == empty) {
            put(1);
            fixture.world.runFor(Duration.ofMillis(10));
        }
    }

    private void put(int entries) {
        for (int i = 0; i < entries; i++) {
            fixture.mustPut(7, next, body(7, next, 1, 1024));
            next++;
        }
    }
}
