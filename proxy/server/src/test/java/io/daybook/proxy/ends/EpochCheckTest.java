package io.daybook.proxy.ends;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.StreamEpochs;
import io.daybook.proxy.ends.EpochCheck.Result;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class EpochCheckTest {
    private static final Duration MISSED = Duration.ofMinutes(1);
    private static final Duration LONGER = Duration.ofMinutes(2);
    private static final StreamEpochs SAME = new StreamEpochs(LONGER, List.of(4L));
    private static final StreamEpochs RESTARTED = new StreamEpochs(Duration.ofSeconds(1), List.of(StreamEpochs.NONE));

    private final SimWorld world = new SimWorld(1);
    private final Loop loop = world.node("proxy").loop("main");

    @Test
    void confirmsAnOwnerOnlyIfNoAckQuorumCouldHideANewOne() {
        assertThat(result(2, SAME, SAME)).isEqualTo(Result.UNCHANGED);
        assertThat(result(3, SAME, SAME, RESTARTED)).isEqualTo(Result.UNCHANGED);
        assertThat(result(2, SAME, RESTARTED)).isEqualTo(Result.INCOMPLETE);
        assertThat(result(3)).isEqualTo(Result.INCOMPLETE);
        assertThat(result(0)).isEqualTo(Result.UNREACHABLE);
        assertThat(result(3, SAME, SAME, new StreamEpochs(Duration.ZERO, List.of(5L))))
                .isEqualTo(Result.SUPERSEDED);
    }

    @Test
    void combinesConcurrentChecksIntoRequestsOfLimitedSize() {
        List<Integer> sizes = new ArrayList<>();
        EpochCheck check = new EpochCheck(
                (streams, missed) -> {
                    sizes.add(streams.size());
                    StreamEpochs report = new StreamEpochs(
                            LONGER, streams.stream().map(id -> id.value() % 7).toList());
                    return CompletableFuture.completedFuture(new StreamEpochs.Survey(1, 1, List.of(report)));
                },
                loop);
        List<CompletableFuture<Result>> results = new ArrayList<>();
        loop.execute(() -> LongStream.rangeClosed(1, 2_500).forEach(id -> results.add(check.check(query(id)))));
        world.runUntilIdle();

        assertThat(sizes).containsExactly(1_000, 1_000, 500);
        for (int id = 1; id <= 2_500; id++) {
            assertThat(results.get(id - 1)).isCompletedWithValue(id % 7 >= 5 ? Result.SUPERSEDED : Result.UNCHANGED);
        }
    }

    @Test
    void repeatsASurveyThatWasDelayed() {
        List<CompletableFuture<StreamEpochs.Survey>> surveys =
                List.of(new CompletableFuture<>(), new CompletableFuture<>());
        Iterator<CompletableFuture<StreamEpochs.Survey>> next = surveys.iterator();
        CompletableFuture<Result> result = new EpochCheck((streams, missed) -> next.next(), loop).check(query(1));
        world.runFor(StreamEpochs.Survey.DELAY_MAX.multipliedBy(2));

        List<StreamEpochs> reports = List.of(SAME, SAME, RESTARTED);
        surveys.get(0).complete(new StreamEpochs.Survey(3, 3, reports));
        surveys.get(1).complete(new StreamEpochs.Survey(3, 3, reports, List.of(MISSED, MISSED), List.of()));

        assertThat(world.await(result)).isEqualTo(Result.INCOMPLETE);
    }

    @Test
    void asksForTheLongestPeriodThatACallerHasMissed() {
        List<Duration> requested = new ArrayList<>();
        EpochCheck check = new EpochCheck(
                (streams, missed) -> {
                    requested.add(missed);
                    return CompletableFuture.completedFuture(new StreamEpochs.Survey(1, 0, List.of()));
                },
                loop);
        List<CompletableFuture<Result>> results = new ArrayList<>();
        loop.execute(() -> LongStream.of(1, 3, 2)
                .forEach(hours -> results.add(check.check(new EpochCheck.Query(
                        new StreamId(1),
                        5,
                        2,
                        loop.clock().nanos() - Duration.ofHours(hours).toNanos())))));
        world.runUntilIdle();

        assertThat(results).allMatch(CompletableFuture::isDone);
        assertThat(requested).map(Duration::toHours).containsExactly(3L);
    }

    @Test
    void aSurveyHasVersionsOnlyIfEveryBookieReportsOne() {
        StreamEpochs one = new StreamEpochs(LONGER, List.of(4L), 1);
        StreamEpochs other = new StreamEpochs(LONGER, List.of(4L), 2);

        assertThat(new StreamEpochs.Survey(2, 2, List.of(other, one)).versions())
                .containsExactly(1L, 2L);
        assertThat(new StreamEpochs.Survey(3, 2, List.of(other, one)).versions())
                .isEmpty();
        assertThat(new StreamEpochs.Survey(2, 2, List.of(SAME, one)).versions()).isEmpty();
    }

    @Test
    void countsAnUnlistedBookieOnlyIfItsRegistrationMayHaveBeenMissed() {
        List<StreamEpochs> reports = List.of(new StreamEpochs(LONGER, List.of(4L), 1));
        StreamEpochs.Survey earlier = new StreamEpochs.Survey(1, 1, reports, List.of(MISSED, LONGER), List.of());

        assertThat(result(earlier)).isEqualTo(Result.UNCHANGED);
        assertThat(result(new StreamEpochs.Survey(1, 1, reports, List.of(MISSED, MISSED), List.of())))
                .isEqualTo(Result.INCOMPLETE);
        assertThat(earlier.versions()).containsExactly(1L);
        assertThat(new StreamEpochs.Survey(1, 1, reports, List.of(Duration.ofSeconds(1)), List.of()).versions())
                .isEmpty();
    }

    /** Checks a stream in epoch 4, with three bookies. */
    private Result result(int responded, StreamEpochs... reports) {
        return result(new StreamEpochs.Survey(3, responded, List.of(reports)));
    }

    private Result result(StreamEpochs.Survey survey) {
        return world.await(
                new EpochCheck((streams, missed) -> CompletableFuture.completedFuture(survey), loop).check(query(1)));
    }

    private EpochCheck.Query query(long stream) {
        return new EpochCheck.Query(new StreamId(stream), 5, 2, loop.clock().nanos() - MISSED.toNanos());
    }
}
