package io.daybook.proxy.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.MemoryBudget.Unqueued;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
    private static final Duration LONG = Duration.ofMinutes(5);

    private final SimWorld world = new SimWorld(1);
    private final Loop loop = world.node("proxy").loop("loop");
    private final MemoryBudget budget = new MemoryBudget("responses", 100, loop.clock());

    private Reservation holding(long bytes) {
        Reservation reservation = budget.newReservation();
        assertThat(reservation.tryResize(bytes)).isTrue();
        return reservation;
    }

    @Test
    void servesALightClientFromTheSpareMemory() {
        Reservation full = holding(100);
        CompletableFuture<Boolean> heavy = budget.newReservation().reserve(50, LONG, loop);
        Reservation light = budget.newReservation();
        Reservation next = budget.newReservation();
        light.expedite(true);
        next.expedite(true);

        assertThat(light.tryResize(6)).isTrue();
        assertThat(next.tryResize(1)).as("the spare memory is in use").isFalse();

        full.resize(50);
        assertThat(world.await(heavy))
                .as("the spare memory takes nothing from others")
                .isTrue();
        light.close();
        assertThat(next.tryResize(1)).isTrue();
        next.close();
        assertThat(budget.used()).isEqualTo(100);
    }

    @Test
    void sharesTheCapacityBetweenTheQueueAndRequestsThatDoNotWait() {
        Reservation first = holding(50);
        Reservation second = holding(50);
        CompletableFuture<Boolean> queued = budget.newReservation().reserve(50, LONG, loop);
        Reservation body = budget.newReservation();

        assertThat(body.tryResizeUnqueued(20, Unqueued.FAILS)).isTrue();
        assertThat(budget.newReservation().tryResizeUnqueued(6, Unqueued.FAILS)).isFalse();
        assertThat(body.tryResizeUnqueued(50, Unqueued.FAILS))
                .as("alone, it may exceed the quarter")
                .isTrue();
        assertThat(budget.newReservation().tryResizeUnqueued(1, Unqueued.RETRIES))
                .as("the limit of the excess")
                .isFalse();

        first.close();
        assertThat(budget.waiting())
                .as("the queue pauses until the budget is within its capacity")
                .isOne();
        second.close();
        assertThat(world.await(queued)).isTrue();
        body.close();
        assertThat(budget.used()).isEqualTo(50);
    }

    @Test
    void letsOneOfTwoPartlyReceivedRequestsPassTheQueue() {
        Reservation first = holding(10);
        Reservation second = holding(10);
        holding(70);
        assertThat(second.tryResizeUnqueued(30, Unqueued.RETRIES)).isFalse();
        assertThat(budget.newReservation().reserve(50, LONG, loop)).isNotDone();

        assertThat(first.tryResizeUnqueued(30, Unqueued.RETRIES)).isTrue();
        assertThat(second.tryResizeUnqueued(30, Unqueued.RETRIES)).isFalse();
    }

    @Test
    void letsARequestThatWouldFailPassThoseThatRetry() {
        holding(100);
        Reservation body = budget.newReservation();
        assertThat(body.tryResizeUnqueued(20, Unqueued.FAILS)).isFalse();

        assertThat(budget.newReservation().tryResizeUnqueued(20, Unqueued.RETRIES))
                .isFalse();

        assertThat(body.tryResizeUnqueued(20, Unqueued.FAILS)).isTrue();
    }

    @Test
    void servesALightWaiterWhenSpareMemoryBecomesFree() {
        holding(100);
        CompletableFuture<Boolean> heavy = budget.newReservation().reserve(50, LONG, loop);
        Reservation first = budget.newReservation();
        Reservation second = budget.newReservation();
        first.expedite(true);
        second.expedite(true);
        first.tryResize(6);
        CompletableFuture<Boolean> light = second.reserve(6, LONG, loop);
        assertThat(light).isNotDone();

        first.close();

        assertThat(world.await(light)).isTrue();
        assertThat(heavy).isNotDone();
    }

    @Test
    void keepsAbsorbedMemoryInTheSpareMemory() {
        holding(100);
        Reservation frame = budget.newReservation();
        Reservation missing = budget.newReservation();
        Reservation next = budget.newReservation();
        missing.expedite(true);
        next.expedite(true);
        missing.tryResize(6);

        frame.absorb(missing);

        assertThat(frame.bytes()).isEqualTo(6);
        assertThat(budget.used()).isEqualTo(106);
        assertThat(next.tryResize(1)).isFalse();
        frame.close();
        assertThat(next.tryResize(1)).isTrue();
    }

    @Test
    void tellsLightClientsFromHeavyOnesUntilTheyPause() {
        RecentDemand demand = budget.demand();
        for (int i = 0; i < 128; i++) {
            assertThat(demand.add("greedy-" + i, RecentDemand.LIGHT_BYTES_MAX + 1))
                    .isFalse();
        }
        assertThat(demand.add("quiet", 10_000)).isTrue();

        world.runFor(RecentDemand.WINDOW);
        assertThat(demand.add("greedy-0", 0)).isFalse();
        world.runFor(RecentDemand.WINDOW);
        assertThat(demand.add("greedy-0", 0)).isTrue();
    }

    @Test
    void servesWaitersInArrivalOrder() {
        Reservation first = holding(50);
        holding(40);
        CompletableFuture<Boolean> large = budget.newReservation().reserve(45, LONG, loop);
        CompletableFuture<Boolean> small = budget.newReservation().reserve(5, LONG, loop);
        world.runFor(Duration.ofSeconds(1));
        assertThat(small).isNotDone();

        first.close();

        assertThat(world.await(large)).isTrue();
        assertThat(world.await(small)).isTrue();
        assertThat(budget.used()).isEqualTo(90);
    }

    @Test
    void alternatesBetweenBriefAndOtherWaiters() {
        Reservation full = holding(100);
        Reservation first = budget.newReservation();
        Reservation second = budget.newReservation();
        Reservation firstBrief = budget.newReservation();
        Reservation secondBrief = budget.newReservation();
        first.reserve(10, LONG, loop);
        second.reserve(10, LONG, loop);
        firstBrief.reserveBriefly(10, LONG, loop);
        secondBrief.reserveBriefly(10, LONG, loop);

        for (Reservation next : List.of(firstBrief, first, secondBrief, second)) {
            assertThat(next.bytes()).isZero();
            full.resize(full.bytes() - 10);
            assertThat(next.bytes()).isEqualTo(10);
        }
    }

    @Test
    void keepsThePlaceOfAWaiterThatTriesAgain() {
        Reservation full = holding(100);
        Reservation first = budget.newReservation();
        assertThat(world.await(first.reserve(10, Duration.ofSeconds(1), loop))).isFalse();
        budget.newReservation().reserve(10, LONG, loop);
        first.reserve(10, LONG, loop);

        full.resize(90);

        assertThat(first.bytes()).isEqualTo(10);
    }

    @Test
    void forgetsThePlaceOfAWaiterThatWasServedWithoutWaiting() {
        Reservation full = holding(100);
        Reservation former = budget.newReservation();
        assertThat(world.await(former.reserve(10, Duration.ofSeconds(1), loop))).isFalse();
        full.resize(50);
        assertThat(former.tryResize(10)).isTrue();
        former.resize(0);
        full.resize(100);
        Reservation next = budget.newReservation();
        next.reserve(10, LONG, loop);
        former.reserve(10, LONG, loop);

        full.resize(90);

        assertThat(next.bytes()).isEqualTo(10);
    }

    @Test
    void removesWaiterOnTimeoutOrClose() {
        holding(90);
        Reservation closed = budget.newReservation();
        CompletableFuture<Boolean> abandoned = closed.reserve(40, LONG, loop);
        CompletableFuture<Boolean> late = budget.newReservation().reserve(40, Duration.ofSeconds(3), loop);
        CompletableFuture<Boolean> small = budget.newReservation().reserve(10, LONG, loop);

        closed.close();

        assertThat(world.await(abandoned)).isFalse();
        assertThat(world.await(late)).isFalse();
        assertThat(world.await(small)).isTrue();
        closed.resize(10);
        assertThat(budget.used()).isEqualTo(100);
        assertThat(budget.waiting()).isZero();
    }

    @Test
    void grantsOnlyOneOversizedReservation() {
        holding(30);
        holding(500);

        assertThat(budget.newReservation().tryResize(1)).isFalse();
    }

    @Test
    void limitsOptionalWorkToHalfOfTheBudget() {
        Reservation page = holding(10);

        assertThat(page.tryResizeIfPlentiful(50)).isTrue();
        assertThat(page.tryResizeIfPlentiful(51)).isFalse();
        assertThat(page.bytes()).isEqualTo(50);
    }

    @Test
    void evictsStalledClientOnlyWhenMemoryIsScarce() {
        Reservation stalled = holding(30);
        stalled.awaitClient(stalled::close);
        world.runFor(LONG);
        Reservation slow = holding(20);
        assertThat(stalled.bytes()).isEqualTo(30);

        slow.awaitClient(slow::close);
        world.runFor(Duration.ofSeconds(6));
        slow.awaitClient(slow::close);
        world.runFor(Duration.ofSeconds(6));
        holding(1);

        assertThat(stalled.bytes()).isZero();
        assertThat(slow.bytes()).isEqualTo(20);
    }

    @Test
    void evictsClientThatStallsWhileAnotherIsWaiting() {
        Reservation stalled = holding(100);
        stalled.awaitClient(stalled::close);

        assertThat(world.await(budget.newReservation().reserve(10, LONG, loop))).isTrue();
    }

    @Test
    void capsBudgetsAtJvmLimits() {
        ProxyMemory memory = ProxyMemory.of(DataSize.gibibytes(1024), loop.clock());

        assertThat(memory.responses().capacity()
                        + memory.requests().capacity()
                        + memory.readers().capacity()
                        + memory.sharedTails().bytes())
                .isLessThan(Runtime.getRuntime().maxMemory());
    }
}
