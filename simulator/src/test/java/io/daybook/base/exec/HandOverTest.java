package io.daybook.base.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.SystemClock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

final class HandOverTest {

    @Test
    void deliversItemsInOrderWithOneWakeUp() {
        try (ThreadLoop loop = ThreadLoop.start("db-taker", SystemClock.INSTANCE)) {
            HandOver<Integer> handOver = new HandOver<>(loop);

            assertThat(handOver.put(1)).isTrue();
            assertThat(handOver.put(2)).isFalse();
            assertThat(handOver.put(3)).isFalse();

            assertThat(taken(handOver)).containsExactly(1, 2, 3);
            assertThat(handOver.isEmpty()).isTrue();
            assertThat(handOver.put(4)).isTrue();
        }
    }

    @Test
    void closesOnlyWhenEmptyUnlessForced() {
        try (ThreadLoop loop = ThreadLoop.start("db-taker", SystemClock.INSTANCE)) {
            HandOver<Integer> drainedQueue = new HandOver<>(loop);
            drainedQueue.put(1);
            assertThat(drainedQueue.closeIfEmpty()).isFalse();
            assertThat(taken(drainedQueue)).containsExactly(1);
            assertThat(drainedQueue.closeIfEmpty()).isTrue();
            HandOver<Integer> forcedQueue = new HandOver<>(loop);
            forcedQueue.put(1);
            forcedQueue.close();

            for (HandOver<Integer> closed : List.of(drainedQueue, forcedQueue)) {
                assertThatThrownBy(() -> closed.put(2))
                        .isInstanceOf(RejectedExecutionException.class)
                        .hasMessage("db-taker is closed");
            }
        }
    }

    private static List<Integer> taken(HandOver<Integer> handOver) {
        List<Integer> taken = new ArrayList<>();
        for (var link = handOver.takeAll(); link != null; link = link.next()) {
            taken.add(link.item());
        }
        return taken;
    }
}
