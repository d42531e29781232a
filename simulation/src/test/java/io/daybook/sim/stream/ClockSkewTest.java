package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimNode;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that one wrong clock does not delete records early, expire producers, or distort later timestamps. */
final class ClockSkewTest {
    private static final Duration RETENTION_AGE = Duration.ofMinutes(30);
    private static final Duration LARGE_SKEW = Duration.ofDays(400);

    private final StreamWorld world = new StreamWorld(9);
    private final Metrics bookieMetrics = new Metrics();

    private void stepClock(String machine, Duration by) {
        if (machine.equals("store")) {
            world.sim.metadata().stepClock(by);
        } else {
            world.sim.node(machine).clock().step(by);
        }
    }

    private void startBookie(String name) {
        SimNode node = world.sim.node(name);
        ClusterClock.startVoter(
                node.metaStore(), world.layout().root(), new BookieId(name), node.loop("clock"), bookieMetrics);
        run(Duration.ofSeconds(5));
    }

    private long trueMillis() {
        return world.sim.node("observer").clock().millis();
    }

    private void run(Duration time) {
        world.sim.runFor(time);
    }

    private Namespace createStream(String process) {
        Namespace namespace = world.process(process);
        world.await(namespace.create("s", StreamConfig.DEFAULT.withRetention(Retention.of(RETENTION_AGE))));
        return namespace;
    }

    /** Appends one record as producer 7, using a new writer. */
    private AppendResult produce(Namespace namespace, long sequence) {
        StreamWriter writer = world.await(namespace.openWriter("s"));
        AppendResult result = world.await(writer.append(
                List.of(LogRecord.of("x")), AppendOptions.DEFAULT.withProducer(new ProducerSequence(7, 0, sequence))));
        world.await(writer.close());
        return result;
    }

    private long head(Namespace namespace) {
        return world.await(namespace.describe("s")).head();
    }

    @ParameterizedTest
    @CsvSource({
        "writer,1,false", "writer,-1,false", "janitor,1,false", "janitor,-1,false", "store,1,false", "store,-1,false",
        "writer,1,true", "writer,-1,true", "janitor,1,true", "janitor,-1,true", "store,1,true", "store,-1,true"
    })
    void expiresRecordsAndProducersOnTime(String machine, int direction, boolean whileRunning) {
        Duration skew = LARGE_SKEW.multipliedBy(direction);
        stepClock(machine, whileRunning ? Duration.ZERO : skew);
        Namespace writer = createStream("writer");
        world.janitor();
        run(Duration.ofSeconds(5));
        stepClock(machine, whileRunning ? skew : Duration.ZERO);

        assertThat(produce(writer, 0).timestamp()).isLessThan(trueMillis() + 5_000);
        run(Duration.ofMinutes(5));
        produce(writer, 1);
        stepClock(machine, skew.negated());
        run(RETENTION_AGE.minusMinutes(7));

        Namespace other = world.process("other");
        assertThat(head(other)).isZero();
        assertThat(produce(other, 1).duplicate()).isTrue();
        assertThat(produce(other, 2).timestamp()).isCloseTo(trueMillis(), within(5_000L));
        run(RETENTION_AGE.plusMinutes(2));
        assertThat(head(other)).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"writer,1", "writer,-1", "store,1", "store,-1", "b1,1", "b1,-1"})
    void usesBookieClocksToChooseTimestampClock(String machine, int direction) {
        stepClock(machine, LARGE_SKEW.multipliedBy(direction));
        List.of("b1", "b2", "b3").forEach(this::startBookie);

        assertThat(produce(createStream("writer"), 0).timestamp()).isCloseTo(trueMillis(), within(5_000L));
    }

    @Test
    void ignoresVotesFromBeforeASmallJumpOfTheStoresClock() {
        List.of("b1", "b2", "b3").forEach(this::startBookie);
        Namespace writer = createStream("writer");
        produce(writer, 0);
        // The writer checks its clock while the votes are still those from before the jump.
        run(Duration.ofSeconds(30));
        stepClock("store", Duration.ofSeconds(-50));
        stepClock("writer", Duration.ofSeconds(3));
        produce(writer, 1);
        stepClock("writer", Duration.ofSeconds(-3));
        run(Duration.ofSeconds(10));

        assertThat(produce(writer, 2).timestamp()).isCloseTo(trueMillis(), within(5_000L));
    }

    @Test
    void doesNotExpireRecordsEarlyAfterSuspension() {
        Namespace writer = createStream("writer");
        produce(writer, 0);
        // After a machine has been suspended, all wall clocks appear to have jumped ahead together.
        List.of("writer", "store", "janitor", "observer").forEach(machine -> stepClock(machine, LARGE_SKEW));

        produce(writer, 1);
        assertThat(produce(writer, 2).timestamp()).isCloseTo(trueMillis(), within(5_000L));
        world.janitor();
        run(Duration.ofMinutes(5));

        assertThat(head(writer)).isEqualTo(1);
    }

    @Test
    void keepsProducersWhenWriterClockIsAhead() {
        produce(createStream("a"), 0);
        stepClock("writer", LARGE_SKEW);
        Namespace ahead = world.process("writer");
        StreamWriter writer = world.await(ahead.openWriter("s"));
        world.await(writer.append(LogRecord.of("x")));
        world.await(writer.close());

        assertThat(produce(ahead, 0).duplicate()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "operator,-1,false",
        "operator,-1,true",
        "janitor,1,false",
        "janitor,1,true",
        "store,1,true",
        "store,-1,true"
    })
    void doesNotShortenReadGrace(String machine, int direction, boolean delete) {
        Namespace namespace = createStream("a");
        produce(namespace, 0);
        produce(namespace, 1);
        List<Long> written = List.copyOf(world.ledgers.ids());
        stepClock(machine, LARGE_SKEW.multipliedBy(direction));
        Namespace operator = world.process("operator");
        world.janitor();

        world.await(delete ? operator.delete("s") : operator.truncate("s", StartPosition.tail()));

        run(Duration.ofMinutes(4));
        assertThat(world.ledgers.ids()).containsAll(written);
        run(Duration.ofMinutes(4));
        assertThat(world.ledgers.ids()).doesNotContainAnyElementsOf(written);
    }

    @Test
    void rejectsTruncationByTimeIfLocalClockIsAhead() {
        Namespace namespace = createStream("a");
        produce(namespace, 0);
        stepClock("operator", LARGE_SKEW);
        Namespace operator = world.process("operator");
        StartPosition weekAgo = weekBefore(world.sim.node("operator").clock().millis());

        assertThatThrownBy(() -> world.await(operator.truncate("s", weekAgo)))
                .isInstanceOf(StreamException.Invalid.class)
                .hasMessageContaining("ahead");
        assertThat(head(namespace)).isZero();
    }

    @Test
    void keepsNewRecordsWithOldTimestampsWhenTruncatingByTime() {
        stepClock("writer", LARGE_SKEW.negated());
        produce(createStream("writer"), 0);

        assertThat(world.await(world.process("operator").truncate("s", weekBefore(trueMillis())))
                        .head())
                .isZero();
    }

    private static StartPosition weekBefore(long millis) {
        return StartPosition.time(Instant.ofEpochMilli(millis).minus(Duration.ofDays(7)));
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 1})
    void distrustsUncheckedTimesFromEarlierVersion(int direction) {
        Namespace namespace = createStream("a");
        produce(namespace, 0);
        produce(namespace, 1);
        long truncatedLedger =
                world.await(namespace.describe("s")).segments().get(0).ledger();
        StreamId stream =
                world.await(namespace.truncate("s", StartPosition.offset(1))).id();
        long wrong = trueMillis() + direction * LARGE_SKEW.toMillis();
        edit(stream, stored -> {
            stored.getGarbageBuilder(0).clearChecked().setNotBeforeMs(wrong);
            stored.getSegmentsBuilder(0)
                    .clearAppendedByMs()
                    .setCreatedMs(wrong)
                    .setMaxTimestamp(wrong)
                    .setClosedMs(wrong);
        });

        world.janitor();

        run(Duration.ofMinutes(4));
        assertThat(world.ledgers.ids()).contains(truncatedLedger);
        run(RETENTION_AGE.minusMinutes(5));
        assertThat(world.ledgers.ids()).doesNotContain(truncatedLedger);
        assertThat(head(namespace)).isEqualTo(1);
        run(Duration.ofMinutes(3));
        assertThat(head(namespace)).isEqualTo(2);
    }

    private void edit(StreamId stream, Consumer<StreamRecord.Builder> change) {
        String path = world.layout().stream(stream);
        StreamRecord.Builder stored =
                StreamMetadataFormat.parse(world.sim.metadata().node(path).data()).toBuilder();
        change.accept(stored);
        SimNode node = world.sim.node("editor");
        Loop loop = node.loop("tool");
        world.await(node.metaStore().cas(path, stored.build().toByteArray(), MetaStore.ANY_VERSION, loop));
    }

    @Test
    void exportsSkewMetricWhileClockIsWrong() {
        stepClock("b1", Duration.ofSeconds(-90));
        startBookie("b1");
        assertThat(bookieMetrics.series()).singleElement().satisfies(series -> {
            assertThat(series.name()).isEqualTo("daybook.clock.skew.seconds");
            assertThat(series.value()).isBetween(-90L, -89L);
        });

        stepClock("b1", Duration.ofSeconds(90));
        run(Duration.ofMinutes(2));

        assertThat(bookieMetrics.series().get(0).value()).isZero();
    }

    @Test
    void reportsBookieClockAgainInNewSession() {
        startBookie("b1");
        stepClock("writer", LARGE_SKEW.negated());
        world.sim.metadata().expireSession("b1");
        run(Duration.ofSeconds(15));

        assertThat(produce(createStream("writer"), 0).timestamp()).isGreaterThan(trueMillis() - 5_000);
    }

    @Test
    void keepsTimestampsCurrentWhenClockCheckIsSlow() {
        stepClock("writer", LARGE_SKEW);
        SimNode node = world.sim.node("writer");
        Loop loop = node.loop("clock");
        String directory = world.layout().root() + "/clocks";
        world.await(node.metaStore().ensure(directory, loop));
        ClusterClock clock = ClusterClock.create(
                node.metaStore(), world.layout().root(), "writer", node.clock(), loop, new Metrics());

        Promise<Void> ready = Async.on(loop, clock::ready);
        world.sim.runUntil(() -> !world.sim.metadata().children(directory).isEmpty(), Duration.ofSeconds(1));
        node.pause(Duration.ofSeconds(6));
        world.await(ready);

        assertThat(clock.millis()).isGreaterThan(trueMillis() - 2_000);
    }
}
