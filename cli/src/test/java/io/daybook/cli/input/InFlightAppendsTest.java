package io.daybook.cli.input;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class InFlightAppendsTest {
    @Test
    void waitsWhenTheWindowOfTheWriterIsFull() throws Exception {
        InFlightAppends appends = new InFlightAppends(1_000, 1 << 20);
        CompletableFuture<Void> first = new CompletableFuture<>();
        appends.awaitCapacity(600_000);
        appends.add(600_000, first);
        CompletableFuture<Void> started = new CompletableFuture<>();
        Thread second = new Thread(() -> {
            try {
                appends.awaitCapacity(600_000);
                started.complete(null);
            } catch (InterruptedException unexpected) {
                started.completeExceptionally(unexpected);
            }
        });
        second.start();

        Awaiting.until(
                "the append waits or has started",
                () -> second.getState() == Thread.State.TIMED_WAITING || started.isDone());
        assertThat(started).isNotDone();
        first.complete(null);
        Awaiting.real(started);
    }
}
