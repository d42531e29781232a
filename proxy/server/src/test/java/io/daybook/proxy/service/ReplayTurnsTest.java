package io.daybook.proxy.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReplayTurnsTest {
    private final SimWorld world = new SimWorld(1);
    private final Loop loop = world.node("proxy").loop("main");
    private final ReplayTurns turns = new ReplayTurns(2, loop.clock());
    private final List<CompletableFuture<String>> started = new ArrayList<>();

    /** Returns the operations, which the test can cancel. */
    private List<CompletableFuture<String>> request(int count) {
        List<CompletableFuture<String>> operations = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            CompletableFuture<String> operation = new CompletableFuture<>();
            operations.add(operation);
            CompletableFuture<?> unused =
                    turns.run(this::read, new Cleanup(operation), loop).thenAccept(operation::complete);
        }
        world.runFor(Duration.ofMillis(10));
        return operations;
    }

    private CompletableFuture<String> read() {
        CompletableFuture<String> read = new CompletableFuture<>();
        started.add(read);
        return read;
    }

    @Test
    void startsTheNextReadWhenOneHasEnded() {
        List<CompletableFuture<String>> operations = request(3);
        assertThat(started).hasSize(2);
        assertThat(turns.isContended()).isTrue();

        started.get(0).complete("page");
        world.runFor(Duration.ofMillis(10));

        assertThat(operations.get(0)).isCompletedWithValue("page");
        assertThat(started).hasSize(3);
        assertThat(turns.isContended()).isFalse();
    }

    @Test
    void stalledReadsDoNotHoldUpTheOthers() {
        request(200);

        world.runFor(ReplayTurns.TURN_MAX.plusMillis(20));
        assertThat(started).hasSize(4);

        world.runFor(ReplayTurns.WAIT_MAX.plusSeconds(1));
        assertThat(started).hasSize(200);
    }

    @Test
    void doesNotStartACancelledRead() {
        request(3).get(2).cancel(false);

        world.runFor(Duration.ofSeconds(1));

        assertThat(started).hasSize(2);
    }
}
