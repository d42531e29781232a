package io.daybook.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.benchmarks.load.LoadPlan;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class PeerTest {
    private static final LoadPlan PLAN = new LoadPlan(1000, 10, 0, 1, 1000, Duration.ZERO, Duration.ofSeconds(1));

    @Test
    void prefersTheUsersSettings() {
        assertThat(Peer.BOOKKEEPER_TUNED.serverSettings(Map.of("journalMaxGroupWaitMSec", "9")))
                .containsEntry("journalMaxGroupWaitMSec", "9")
                .containsEntry("journalFlushWhenQueueEmpty", "true");
        assertThat(Peer.KAFKA.clientSettings(PLAN, Map.of("linger.ms", "5")))
                .containsEntry("linger.ms", "5")
                .containsEntry("acks", "all");
    }

    @Test
    void leavesDefaultBookiesUntuned() {
        assertThat(Peer.BOOKKEEPER.serverSettings(Map.of())).isEmpty();
        assertThat(Peer.DISTRIBUTEDLOG.serverSettings(Map.of())).isEmpty();
    }

    @Test
    void syncsKafkaOnlyOnRequest() {
        assertThat(Peer.KAFKA.serverSettings(Map.of())).doesNotContainKey("log.flush.interval.messages");
        assertThat(Peer.KAFKA_FSYNC.serverSettings(Map.of())).containsEntry("log.flush.interval.messages", "1");
    }
}
