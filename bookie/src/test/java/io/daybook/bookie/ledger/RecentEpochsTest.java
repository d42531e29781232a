package io.daybook.bookie.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.Clock;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.sim.SimWorld;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RecentEpochsTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final SimWorld world = new SimWorld(1);
    private final Clock clock = world.node("bookie").clock();
    private final RecentEpochs recent = new RecentEpochs(clock);

    @Test
    void reportsTheHighestEpochOfEachStream() {
        note(1, 5);
        note(1, 3);
        note(2, 1);
        note(2, 2);
        recent.note(Map.of());
        recent.note(Map.of(StreamEpochs.STREAM_KEY, bytes(3), StreamEpochs.EPOCH_KEY, new byte[1]));

        assertThat(recent.report(List.of(2L, 3L, 1L), StreamEpochs.ALL_JOINS).epochs())
                .containsExactly(2L, StreamEpochs.NONE, 5L);
    }

    @Test
    void shortensItsPeriodWhenItForgetsAStream() {
        note(-1, 1);
        world.runFor(MINUTE);
        note(-2, 1);
        world.runFor(MINUTE);
        note(-1, 2);
        assertThat(recent.report(List.of(), StreamEpochs.ALL_JOINS).period()).isEqualTo(MINUTE.multipliedBy(2));

        for (long stream = 1; stream < RecentEpochs.STREAMS_MAX; stream++) {
            note(stream, 1);
        }
        StreamEpochs report = recent.report(List.of(-1L, -2L), StreamEpochs.ALL_JOINS);
        assertThat(report.period()).isEqualTo(MINUTE);
        assertThat(report.epochs()).containsExactly(2L, StreamEpochs.NONE);
    }

    @Test
    void changesItsVersionWithEverySegmentAndRestart() {
        long initial = version(recent);
        recent.note(Map.of());
        assertThat(version(recent)).isEqualTo(initial);
        note(1, 1);
        long first = version(recent);
        note(1, 1);
        world.runFor(MINUTE);
        RecentEpochs restarted = new RecentEpochs(clock);

        assertThat(List.of(0L, initial, first, version(recent), version(restarted)))
                .doesNotHaveDuplicates();
    }

    @Test
    void remembersTheBookiesThatHaveJoinedAfterTheyLeave() {
        register(1);
        long initial = version(recent);
        register(2);
        world.runFor(MINUTE);
        register(1);

        assertThat(recent.report(List.of(), StreamEpochs.ALL_JOINS).registry())
                .isEqualTo(new StreamEpochs.Registry(true, Map.of("b1", MINUTE)));
        assertThat(version(recent)).isNotEqualTo(initial);
    }

    @Test
    @Tag("extended")
    void shortensItsPeriodWhenItForgetsABookie() {
        register(0);
        world.runFor(MINUTE);
        register(RecentEpochs.BOOKIES_MAX);
        world.runFor(MINUTE);
        assertThat(recent.report(List.of(), StreamEpochs.ALL_JOINS).period()).isEqualTo(MINUTE.multipliedBy(2));

        register(RecentEpochs.BOOKIES_MAX + 1);

        assertThat(recent.report(List.of(), StreamEpochs.ALL_JOINS).period()).isEqualTo(MINUTE);
    }

    @Test
    void reportsNoPeriodFromWhichItOmitsABookie() {
        register(0);
        world.runFor(MINUTE);
        register(100);
        world.runFor(MINUTE);
        register(101);

        StreamEpochs all = recent.report(List.of(), MINUTE);
        assertThat(all.registry().joined()).hasSize(101);
        assertThat(all.period()).isEqualTo(MINUTE.multipliedBy(2));
        StreamEpochs latest = recent.report(List.of(), Duration.ofSeconds(10));
        assertThat(latest.registry().joined()).containsOnlyKeys("b100");
        assertThat(latest.period()).isEqualTo(MINUTE.minus(StreamEpochs.Survey.REGISTRY_LAG));
    }

    @Test
    void takesANewSessionAsAJoin() {
        register(1);
        register(1, 2);

        assertThat(recent.report(List.of(), StreamEpochs.ALL_JOINS).registry().joined())
                .containsOnlyKeys("b0");
    }

    private void register(int count) {
        register(count, 1);
    }

    private void register(int count, long session) {
        TreeMap<BookieId, RegisteredBookie> bookies = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            BookieId id = new BookieId("b" + i);
            bookies.put(id, new RegisteredBookie(id, null, false, new TreeMap<>(), null, session));
        }
        recent.onMembership(new Membership(bookies, new TreeMap<>(), true));
    }

    private static long version(RecentEpochs epochs) {
        return epochs.report(List.of(), StreamEpochs.ALL_JOINS).version();
    }

    private void note(long stream, long epoch) {
        recent.note(Map.of(StreamEpochs.STREAM_KEY, bytes(stream), StreamEpochs.EPOCH_KEY, bytes(epoch)));
    }

    private static byte[] bytes(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }
}
