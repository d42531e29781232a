package io.daybook.bookie.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.StreamEpochs;
import io.daybook.sim.SimWorld;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RecentEpochsTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final SimWorld world = new SimWorld(1);
    private final RecentEpochs recent = new RecentEpochs(world.node("bookie").clock());

    @Test
    void reportsTheHighestEpochOfEachStream() {
        note(1, 5);
        note(1, 3);
        note(2, 1);
        note(2, 2);
        recent.note(Map.of());
        recent.note(Map.of(StreamEpochs.STREAM_KEY, bytes(3), StreamEpochs.EPOCH_KEY, new byte[1]));

        assertThat(recent.report(List.of(2L, 3L, 1L)).epochs()).containsExactly(2L, StreamEpochs.NONE, 5L);
    }

    @Test
    void shortensItsPeriodWhenItForgetsAStream() {
        note(-1, 1);
        world.runFor(MINUTE);
        note(-2, 1);
        world.runFor(MINUTE);
        note(-1, 2);
        assertThat(recent.report(List.of()).period()).isEqualTo(MINUTE.multipliedBy(2));

        for (long stream = 1; stream < RecentEpochs.STREAMS_MAX; stream++) {
            note(stream, 1);
        }
        assertThat(recent.report(List.of(-1L, -2L)))
                .isEqualTo(new StreamEpochs(MINUTE, List.of(2L, StreamEpochs.NONE)));
    }

    private void note(long stream, long epoch) {
        recent.note(Map.of(StreamEpochs.STREAM_KEY, bytes(stream), StreamEpochs.EPOCH_KEY, bytes(epoch)));
    }

    private static byte[] bytes(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }
}
