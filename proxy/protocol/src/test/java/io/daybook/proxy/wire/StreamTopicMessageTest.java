package io.daybook.proxy.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class StreamTopicMessageTest {
    private static void assertRoundTrip(StreamInfo.@Nullable TopicPartition topic) {
        StreamInfo info =
                new StreamInfo("s", new StreamId(7), StreamConfig.DEFAULT, 0, 1, null, false, 0, 0, List.of(), topic);

        assertThat(Messages.info(Messages.of(info))).isEqualTo(info);
    }

    @Test
    void keepsTheTopicOfAStream() {
        assertRoundTrip(null);
        assertRoundTrip(new StreamInfo.TopicPartition("orders", 0, 3));
        assertRoundTrip(new StreamInfo.TopicPartition("orders", 2, 0));
    }
}
