package io.daybook.benchmarks.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.benchmarks.load.CatchUpLoad;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.ledger.Replication;
import java.nio.file.Path;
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

    @Test
    void restoresTheDirectoryOfABacklog() {
        LoadPlan plan = new LoadPlan(100, 7, 0, 1, 1000, Duration.ZERO, Duration.ofSeconds(2));
        PeerTask.Backlog backlog = new PeerTask.Backlog(CatchUpLoad.Cache.COLD, Path.of("a b"));
        PeerTask task =
                new PeerTask("1", List.of(4L), "ledger", plan, Replication.DEFAULT, 9, Map.of("a", "b"), true, backlog);
        TopicTask topics = new TopicTask(3, List.of(TopicPart.REPLAY_COLD), Path.of("c"), task);

        assertThat(TopicTask.parse(topics.arguments())).isEqualTo(topics);
    }
}
