package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CatchUpTurnsTest {
    private final CatchUpTurns turns = new CatchUpTurns(SystemClock.INSTANCE, () -> 16);
    private final List<Integer> granted = new ArrayList<>();
    private final List<CatchUpTurns.Holder> partitions = IntStream.range(0, 19)
            .<CatchUpTurns.Holder>mapToObj(index -> () -> granted.add(index))
            .toList();

    @Test
    void grantsTurnsInTheOrderOfTheRequests() {
        assertThat(partitions.stream().filter(turns::take).toList()).isEqualTo(partitions.subList(0, 16));
        turns.leave(partitions.get(16));
        assertThat(granted).isEmpty();

        turns.leave(partitions.get(0));
        assertThat(turns.take(partitions.get(0))).isFalse();
        turns.leave(partitions.get(1));
        turns.leave(partitions.get(2));
        assertThat(granted).containsExactly(17, 18, 0);
        assertThat(turns.take(partitions.get(17))).isTrue();
        assertThat(turns.hasWaiters()).isFalse();
    }
}
