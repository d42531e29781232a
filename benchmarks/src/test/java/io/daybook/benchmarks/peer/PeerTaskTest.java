package io.daybook.benchmarks.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.ledger.Replication;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class PeerTaskTest {
    @Test
    void restoresATaskFromItsArguments() {
        LoadPlan plan = new LoadPlan(100, 7, 2.5, 3, Long.MAX_VALUE, Duration.ofMillis(1500), Duration.ofSeconds(2));
        PeerTask task = new PeerTask(
                "a:1,b:2", List.of(4L, 5L), "stream", plan, new Replication(4, 3, 2), 9, Map.of("a", "b=c", "d", ""));

        assertThat(PeerTask.parse(task.arguments())).isEqualTo(task);
    }
}
