package io.daybook.ledger.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the timeouts of queued requests, and the accounting of the bytes of adds in flight. */
final class AddTimesTest extends PoolFixture {

    @Test
    void startsTimeoutOfQueuedAddWhenSent() {
        pool = pool(PoolConfig.of(WireChoice.V2_FOR_ADDS_AND_READS, DataSize.bytes(100)));
        bookie.script((conn, request) -> conn.loop()
                .schedule(300_000_000, () -> ScriptedBookie.send(conn, Response.withStatus(request, Status.OK))));
        add(3, 0, Duration.ofSeconds(1), 100, 100, 100, 100, 100, 100, 100, 100, 100, 100);

        until(10);

        assertThat(reported.ends).allMatch(end -> end.status() == Status.OK && end.failure() == null);
        assertThat(bookie.connections).hasSize(1);
    }

    @Test
    void failsQueuedAddsWhenConnectionIsUnresponsive() {
        pool = pool(PoolConfig.of(WireChoice.V2_FOR_ADDS_AND_READS, DataSize.bytes(100)));
        bookie.script(null);
        add(3, 0, Duration.ofSeconds(1), 100, 100, 100);

        until(3);

        assertThat(reported.ends).extracting(end -> end.failure().sent()).containsExactly(true, false, false);
        assertThat(onLoopGet(() -> pool.outstandingBytes(BOOKIE))).isZero();
    }

    /** Responds to the adds in order, one every {@code millis} milliseconds. */
    private void answerOneEvery(long millis) {
        long[] free = {0};
        bookie.script((conn, request) -> {
            free[0] = Math.max(free[0], world.now()) + millis * 1_000_000;
            conn.loop()
                    .schedule(
                            free[0] - world.now(),
                            () -> ScriptedBookie.send(conn, Response.withStatus(request, Status.OK)));
        });
    }

    @ParameterizedTest
    @EnumSource(WireChoice.class)
    void extendsTimeoutWhileEarlierAddsGetResponses(WireChoice wire) {
        pool = pool(PoolConfig.of(wire));
        answerOneEvery(300);
        add(3, 0, Duration.ofSeconds(1), 100, 100, 100, 100, 100, 100, 100, 100, 100, 100);

        until(10);

        assertThat(reported.ends).allMatch(end -> end.status() == Status.OK && end.failure() == null);
    }

    @ParameterizedTest
    @CsvSource({"5, true", "10, false"})
    void extendsTimeoutsOfReadsAndBrieflyOfAddsWhileEarlierReadsGetResponses(int count, boolean added) {
        answerOneEvery(300);
        List<Promise<Response.Read>> reads = LongStream.range(0, count)
                .mapToObj(entry -> call(read(entry), Response.Read.class, Duration.ofSeconds(1)))
                .toList();
        add(3, 0, Duration.ofSeconds(1));

        until(1);

        assertThat(reads).allMatch(read -> world.await(read).status() == Status.OK);
        assertThat(reported.ends.get(0).failure() == null).isEqualTo(added);
    }

    @Test
    void timesOutReadAndAddIfOnlyLaterReadsGetResponses() {
        bookie.script((conn, request) -> {
            if (bookie.requests.size() > 2) {
                ScriptedBookie.send(conn, Response.withStatus(request, Status.OK));
            }
        });
        Promise<Response.Read> lost = call(read(0), Response.Read.class, Duration.ofSeconds(1));
        add(3, 0, Duration.ofSeconds(1));

        for (int entry = 1; entry <= 22; entry++) {
            world.await(call(read(entry), Response.Read.class, Duration.ofSeconds(1)));
            world.runFor(Duration.ofMillis(50));
        }

        assertThat(lost).isCompletedExceptionally();
        assertThat(reported.ends).hasSize(1).allMatch(end -> end.failure() != null);
    }

    @Test
    void timesOutAddIfOnlyLaterAddsGetResponses() {
        bookie.script((conn, request) -> {
            if (bookie.requests.size() > 1) {
                ScriptedBookie.send(conn, Response.withStatus(request, Status.OK));
            }
        });
        long start = world.now();
        add(3, 0, Duration.ofSeconds(1));
        for (int entry = 1; reported.ends.stream().noneMatch(end -> end.entryId() == 0); entry++) {
            add(3, entry, Duration.ofSeconds(1));
            world.runFor(Duration.ofMillis(50));
        }

        assertThat(Duration.ofNanos(world.now() - start)).isBetween(Duration.ofSeconds(1), Duration.ofMillis(1100));
    }

    @Test
    void queuedAddsFailOnceTheBookieStopsResponding() {
        answerOneEvery(300);
        add(3, 0, Duration.ofSeconds(1), 100, 100, 100, 100, 100, 100, 100, 100, 100, 100);
        until(5);
        world.network().isolate("b1");
        long silent = world.now();

        until(10);

        assertThat(reported.ends.subList(5, 10)).allMatch(end -> end.failure() != null);
        assertThat(Duration.ofNanos(world.now() - silent)).isBetween(Duration.ofMillis(900), Duration.ofMillis(1300));
    }

    @Test
    void closesSilentConnectionThatHasOnlyTimedOutAdds() {
        bookie.script(null);
        add(3, 0, Duration.ofMillis(100));
        until(1);
        assertThat(onLoopGet(() -> pool.hasTimedOutAdds(BOOKIE))).isTrue();

        world.runFor(Duration.ofSeconds(10));

        assertThat(bookie.closedConnections).isOne();
        assertThat(onLoopGet(() -> pool.hasTimedOutAdds(BOOKIE))).isFalse();
        assertThat(onLoopGet(() -> pool.outstandingBytes(BOOKIE))).isZero();
    }

    @Test
    void countsTimedOutAddAsInFlightUntilLateResponse() {
        bookie.script(null);
        add(3, 0, Duration.ofMillis(100));
        until(1);
        assertThat(reported.ends.get(0).failure().sent()).isTrue();
        assertThat(onLoopGet(() -> pool.outstandingBytes(BOOKIE))).isEqualTo(100);

        bookie.script((conn, request) -> {
            ScriptedBookie.send(conn, Response.withStatus(bookie.requests.get(0), Status.OK));
            ScriptedBookie.send(conn, Response.withStatus(request, Status.OK));
        });
        add(3, 1, TIMEOUT);
        until(2);

        assertThat(reported.ends.get(1).entryId()).isEqualTo(1);
        assertThat(onLoopGet(() -> pool.outstandingBytes(BOOKIE))).isZero();
    }
}
