package io.daybook.stream.writer;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import org.junit.jupiter.api.Test;

class QueueBudgetTest {
    private static final int MIB = 1 << 20;

    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("a").loop("stream");
    private final QueueBudget budget = new QueueBudget(4 * MIB);
    private final RequestQueue full = queue();
    private final RequestQueue other = queue();

    @Test
    void admitsRequestsToNearlyEmptyQueueWhenBudgetIsExhausted() {
        int taken = 0;
        while (full.offer(request(AppendOptions.DEFAULT), false)) {
            taken++;
        }
        assertThat(taken).isBetween(4, 6);
        assertThat(full.writable()).isNotDone();

        assertThat(other.writable()).isCompleted();
        assertThat(other.offer(request(AppendOptions.DEFAULT), false)).isTrue();
        assertThat(other.offer(request(AppendOptions.DEFAULT), false)).isFalse();

        var writable = full.writable();
        world.runUntilIdle();
        for (int i = 0; i < taken; i++) {
            assertThat(writable.isDone()).isEqualTo(i > 1);
            loop.enter(() -> full.release(MIB));
        }
        assertThat(other.offer(request(AppendOptions.DEFAULT), false)).isTrue();
    }

    @Test
    void countsWaitingRequestsTowardsBudget() {
        AppendOptions mayWait = AppendOptions.DEFAULT.withMayWait(true);
        int taken = 0;
        while (full.offer(request(mayWait), false)) {
            taken++;
        }
        assertThat(taken).isBetween(5, 8);
    }

    private RequestQueue queue() {
        return new RequestQueue(loop, 64 * MIB, budget, () -> {});
    }

    private static AppendRequest request(AppendOptions options) {
        return new AppendRequest(LogRecord.of("record"), null, options, MIB);
    }
}
