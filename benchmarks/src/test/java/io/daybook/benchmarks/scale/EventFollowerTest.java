package io.daybook.benchmarks.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.benchmarks.load.VerificationException;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class EventFollowerTest {
    private final VerifiedStream stream = new VerifiedStream("a", VerifiedStream.SMALL_RECORD_BYTES);
    private final EventFollower follower = new EventFollower(stream);
    private final LineSplitter response = new LineSplitter(follower::onLine);

    @Test
    void acceptsRecordsInOrderHoweverTheyAreSplit() {
        (":\n\n" + event(0, stream.record(0)) + "event: position\ndata: {}\n\n" + event(1, stream.record(1)))
                .chars()
                .forEach(character -> receive(Character.toString(character)));

        assertThat(follower.dropReason()).isNull();
        assertThatThrownBy(() -> receive(event(1, stream.record(1)))).hasMessageContaining("expected record 2");
    }

    @Test
    void rejectsTheRecordOfAnotherStream() {
        String foreign = new VerifiedStream("b", VerifiedStream.SMALL_RECORD_BYTES).record(0);

        assertThatThrownBy(() -> receive(event(0, foreign)))
                .isInstanceOf(VerificationException.class)
                .hasMessageContaining("record 0 of stream a");
    }

    @Test
    void aFailureEventDropsTheFollower() {
        receive("event: failure\ndata: {\"code\":\"UNAVAILABLE\"}\n\n");

        assertThat(follower.dropReason()).contains("UNAVAILABLE");
        assertThat(follower.catchUp()).isCompletedWithValue(false);
    }

    private static String event(long offset, String text) {
        return "id: %d\ndata: {\"offset\":%d,\"timestamp\":1,\"text\":\"%s\"}\n\n".formatted(offset, offset, text);
    }

    private void receive(String chunk) {
        response.add(Unpooled.wrappedBuffer(chunk.getBytes(StandardCharsets.UTF_8)));
    }
}
