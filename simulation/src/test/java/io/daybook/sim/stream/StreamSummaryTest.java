package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.daybook.namespace.Namespace;
import io.daybook.namespace.summary.CursorLag;
import io.daybook.namespace.summary.CursorLag.State;
import io.daybook.namespace.summary.StreamSummary;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests the summary of a stream that another process is writing. */
final class StreamSummaryTest {
    private static final int RECORD_BYTES = 1_000;

    private final StreamWorld world = new StreamWorld(5);
    private final Namespace producer = world.process("producer");
    private final Namespace observer = world.process("observer");
    private final LogStream written = world.await(producer.create("s", StreamConfig.DEFAULT.withCodec(Codec.NONE)));
    private final StreamWriter writer = world.await(producer.openWriter("s"));
    private final LogStream observed = world.await(observer.open("s"));

    private void append(int records) {
        for (int i = 0; i < records; i++) {
            world.await(writer.append(LogRecord.of(new byte[RECORD_BYTES])));
        }
        world.sim.runFor(Duration.ofSeconds(1));
    }

    private StreamCursor commit(Namespace consumer, String name, long offset) {
        StreamCursor cursor = world.await(consumer.openCursor("s", name, CursorOptions.DEFAULT));
        world.await(cursor.commit(offset));
        return cursor;
    }

    private StreamSummary summary() {
        return world.await(StreamSummary.of(observed, world.sim.node("observer").clock()));
    }

    private OptionalLong oldestUnread() {
        return world.await(
                StreamSummary.oldestUnreadMillis(observed, summary().cursors().get(0)));
    }

    @Test
    void includesTheOpenSegmentWithoutFencingItsWriter() {
        append(10);
        StreamSummary first = summary();
        append(10);
        StreamSummary second = summary();

        assertThat(first.info().tail()).isEqualTo(10);
        assertThat(first.bytes()).isBetween(10L * RECORD_BYTES, 13L * RECORD_BYTES);
        assertThat(second.info().tail()).isEqualTo(20);
        assertThat(second.bytes()).isBetween(20L * RECORD_BYTES, 26L * RECORD_BYTES);
        assertThat(second.info().epoch()).isEqualTo(first.info().epoch());
        assertThat(second.info().segments().get(0).state()).isEqualTo("OPEN");
    }

    @Test
    void distinguishesLiveStoppedAndDeadConsumers() {
        append(10);
        commit(producer, "live", 10);
        world.await(commit(producer, "stopped", 7).release());
        commit(world.process("consumer"), "dead", 2);
        world.sim.node("consumer").crash();
        world.sim.runFor(CursorOptions.DEFAULT.lease().multipliedBy(2));

        StreamSummary summary = summary();

        assertThat(summary.cursors())
                .extracting(CursorLag::name, CursorLag::records, CursorLag::state)
                .containsExactly(
                        tuple("dead", 8L, State.EXPIRED),
                        tuple("live", 0L, State.HELD),
                        tuple("stopped", 3L, State.RELEASED));
        assertThat(summary.lagMax()).isEqualTo(8);
    }

    @Test
    void findsTheOldestUnreadRecordThatStillExists() {
        append(2);
        append(2);
        append(2);
        long third = world.readAll(observer, "s").get(2).timestamp();
        long fifth = world.readAll(observer, "s").get(4).timestamp();
        commit(producer, "c", 2);
        assertThat(oldestUnread()).hasValue(third);

        world.await(written.truncate(StartPosition.offset(4)));
        assertThat(summary().cursors().get(0).truncated()).isEqualTo(2);
        assertThat(oldestUnread()).hasValue(fifth);

        world.await(written.truncate(StartPosition.tail()));
        assertThat(oldestUnread()).isEmpty();
    }

    @Test
    void reportsNoLagForACursorBeyondTheTail() {
        append(1);
        TestCursors.storeBeyondTail(world, producer, 5);

        assertThat(summary().lagMax()).isZero();
        assertThat(oldestUnread()).isEmpty();
    }
}
