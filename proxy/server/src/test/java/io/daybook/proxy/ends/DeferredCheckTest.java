package io.daybook.proxy.ends;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DeferredCheckTest {
    private final SimWorld world = new SimWorld(1);
    private final List<CompletableFuture<Boolean>> started = new ArrayList<>();
    private final DeferredCheck deferred =
            new DeferredCheck(this::startCheck, world.node("proxy").loop("main"));

    private CompletableFuture<Boolean> startCheck() {
        CompletableFuture<Boolean> check = new CompletableFuture<>();
        started.add(check);
        return check;
    }

    @Test
    void sharesOnlyACheckThatHasNotStarted() {
        List<CompletableFuture<Boolean>> early = List.of(deferred.next(), deferred.next());
        world.runFor(Duration.ofMillis(1));
        assertThat(started).isEmpty();
        deferred.expedite();
        world.runFor(Duration.ofMillis(1));
        assertThat(started).hasSize(1);

        CompletableFuture<Boolean> late = deferred.next();
        started.get(0).complete(true);
        world.runFor(DeferredCheck.DELAY.plusMillis(1));
        assertThat(early).allSatisfy(result -> assertThat(result).isCompletedWithValue(true));
        assertThat(started).hasSize(2);
        started.get(1).complete(false);
        assertThat(world.await(late)).isFalse();
    }

    @Test
    void defersOnlyLongPollsAtABusyProxy() {
        Duration poll = Duration.ofMillis(500);
        assertThat(deferred.shouldDefer(1, poll)).isFalse();
        deferred.addFetches(DeferredCheck.FETCHES_MIN);
        assertThat(deferred.shouldDefer(1, poll)).isTrue();
        assertThat(deferred.shouldDefer(0, poll)).isFalse();
        assertThat(deferred.shouldDefer(1, Duration.ofMillis(1))).isFalse();
    }
}
