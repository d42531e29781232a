package io.daybook.benchmarks.load;

import static io.daybook.benchmarks.load.SlowLog.MILLISECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ClosedLoopTest {
    private final VirtualLoop loop = new VirtualLoop();
    private final LoadGate gate = new LoadGate();
    private final Payloads payloads = new Payloads(64, 1);

    private ClosedLoop closed(int window, LoadLog... logs) {
        List<TrackedLog> appending = new java.util.ArrayList<>();
        for (LoadLog log : logs) {
            appending.add(new TrackedLog(log, appending.size()));
        }
        return new ClosedLoop(loop, appending, window, payloads, loop, gate);
    }

    @Test
    void keepsExactlyTheWindowInFlight() {
        SlowLog log = new SlowLog(loop, MILLISECOND);
        ClosedLoop closed = closed(10, log);
        gate.setMeasuring(true);

        closed.start();
        loop.runUntil(1000 * MILLISECOND);

        assertThat(log.mostOutstanding()).isEqualTo(10);
        assertThat(closed.tracker().acknowledged()).isEqualTo(10_000);
        assertThat(closed.tracker().latencies().getTotalCount()).isEqualTo(10_000);
        assertThat(closed.tracker().latencies().getMaxValue()).isBetween(MILLISECOND, MILLISECOND + MILLISECOND / 500);
    }

    @Test
    void appendsToLogsRoundRobin() {
        SlowLog first = new SlowLog(loop, MILLISECOND);
        SlowLog second = new SlowLog(loop, MILLISECOND);
        SlowLog third = new SlowLog(loop, MILLISECOND);

        closed(6, first, second, third).start();
        loop.runUntil(100 * MILLISECOND + 1);

        for (SlowLog log : List.of(first, second, third)) {
            assertThat(log.mostOutstanding()).isEqualTo(2);
            assertThat(log.appended()).hasSize(202).isSorted().doesNotHaveDuplicates();
        }
    }

    @Test
    void usesFullWindowAfterFirstAppendToEachLog() {
        List<SlowLog> logs =
                Stream.generate(() -> new SlowLog(loop, MILLISECOND)).limit(200).toList();

        closed(1000, logs.toArray(LoadLog[]::new)).start();

        loop.runUntil(2 * MILLISECOND + 1);
        assertThat(logs.stream().mapToLong(SlowLog::outstanding).sum()).isEqualTo(64);
        loop.runUntil(3 * MILLISECOND + 1);
        assertThat(logs.stream().mapToLong(SlowLog::outstanding).sum()).isEqualTo(1000);
    }

    @Test
    void recordsNoLatencyBeforeTheMeasurementStarts() {
        SlowLog log = new SlowLog(loop, MILLISECOND);
        ClosedLoop closed = closed(1, log);

        closed.start();
        loop.runUntil(50 * MILLISECOND);
        gate.setMeasuring(true);
        loop.runUntil(60 * MILLISECOND);

        assertThat(closed.tracker().acknowledged()).isEqualTo(60);
        assertThat(closed.tracker().latencies().getTotalCount()).isEqualTo(10);
    }

    @Test
    void drainsAfterTheGateClosesAndTheLastAppendCompletes() {
        SlowLog log = new SlowLog(loop, 10 * MILLISECOND);
        ClosedLoop closed = closed(4, log);
        closed.start();
        loop.runUntil(15 * MILLISECOND);

        gate.close();
        loop.runUntil(19 * MILLISECOND);
        assertThat(closed.drained()).isNotDone();
        loop.runUntil(20 * MILLISECOND);

        assertThat(closed.drained()).isDone();
        assertThat(log.appended()).hasSize(8);
        assertThat(log.outstanding()).isZero();
    }

    @Test
    void stopsAtTheFirstFailureAndReportsIt() {
        SlowLog log = new SlowLog(loop, MILLISECOND);
        log.failAt(20);
        ClosedLoop closed = closed(4, log);

        closed.start();
        loop.runUntil(1000 * MILLISECOND);

        assertThat(gate.failed().join()).hasMessage("no room");
        assertThat(closed.drained()).isDone();
        assertThat(log.appended()).hasSizeLessThan(30);
    }

    @Test
    void failsRunOnDuplicatePosition() {
        SlowLog log = new SlowLog(loop, MILLISECOND);
        log.acknowledgeTwiceAt(7);

        closed(1, log).start();
        loop.runUntil(1000 * MILLISECOND);

        assertThat(gate.failed().join())
                .isInstanceOf(VerificationException.class)
                .hasMessageContaining("position 7, but 8");
    }

    @Test
    void doesNotRecurseOnSynchronousAcknowledgements() {
        long[] appended = new long[1];
        LoadLog instant = new LoadLog() {
            @Override
            public String id() {
                return "instant";
            }

            @Override
            public Executor callbackExecutor() {
                return loop;
            }

            @Override
            public void append(Payloads from, int number, long sequence, long token, AppendCallback acks) {
                if (++appended[0] == 1_000_000) {
                    gate.close();
                }
                acks.onComplete(number, sequence, token, null);
            }

            @Override
            public CompletableFuture<@Nullable Void> close() {
                return CompletableFuture.completedFuture(null);
            }

            @Override
            public void abandon() {}
        };
        ClosedLoop closed = closed(3, instant);

        closed.start();
        loop.runUntil(0);

        assertThat(closed.drained()).isDone();
        assertThat(closed.tracker().acknowledged()).isEqualTo(1_000_000);
    }
}
