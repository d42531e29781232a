package io.daybook.base.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/** The tests that every {@link Loop} must pass, whether real or simulated. */
public abstract class LoopContract {

    /** Returns the loop under test, which is the same throughout a test. */
    protected abstract Loop loop();

    /** Returns a second loop of the same kind. */
    protected abstract Loop otherLoop();

    /**
     * Waits, or runs the simulation, until {@code stage} completes. Returns its value or throws its unwrapped failure.
     */
    protected abstract <T> T await(CompletionStage<T> stage);

    /** Closes {@link #loop()}. */
    protected abstract void closeLoop();

    private CompletableFuture<Void> onLoop(Runnable task) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop().execute(() -> {
            try {
                task.run();
                done.complete(null);
            } catch (Throwable failure) {
                done.completeExceptionally(failure);
            }
        });
        return done;
    }

    @Test
    void runsTasksOfOneSubmitterInOrder() {
        List<Integer> seen = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            int n = i;
            loop().execute(() -> seen.add(n));
        }

        await(onLoop(() -> {}));

        assertThat(seen).hasSize(1000).isSorted();
    }

    @Test
    void neverRunsATaskInsideExecute() {
        List<String> seen = new ArrayList<>();

        await(onLoop(() -> {
            loop().execute(() -> seen.add("task"));
            seen.add("after execute");
        }));
        await(onLoop(() -> {}));

        assertThat(seen).containsExactly("after execute", "task");
    }

    @Test
    void inLoopIsTrueOnlyInItsOwnTasks() {
        List<Boolean> inside = new ArrayList<>();

        await(onLoop(() -> {
            inside.add(loop().inLoop());
            inside.add(otherLoop().inLoop());
        }));

        assertThat(inside).containsExactly(true, false);
        assertThat(loop().inLoop()).isFalse();
    }

    @Test
    void runExecutesImmediatelyWhenCalledOnLoop() {
        List<String> seen = new ArrayList<>();

        await(onLoop(() -> {
            loop().run(() -> seen.add("run"));
            seen.add("after run");
        }));

        assertThat(seen).containsExactly("run", "after run");
    }

    @Test
    void doesNotRunTimerEarly() {
        long delay = Duration.ofMillis(3).toNanos();
        long before = loop().clock().nanos();
        CompletableFuture<Long> fired = new CompletableFuture<>();

        loop().schedule(delay, () -> fired.complete(loop().clock().nanos()));

        assertThat(await(fired) - before).isGreaterThanOrEqualTo(delay);
    }

    @Test
    void runsTimersInTheOrderOfTheirTimes() {
        // The thread can be preempted between two calls of schedule, so each timer's time is only known as a range.
        Map<Integer, Long> earliestNanos = new TreeMap<>();
        Map<Integer, Long> latestNanos = new TreeMap<>();
        List<Integer> fired = new ArrayList<>();
        CompletableFuture<Void> all = new CompletableFuture<>();

        await(onLoop(() -> {
            for (int millis : List.of(9, 1, 4)) {
                long delayNanos = Duration.ofMillis(millis).toNanos();
                earliestNanos.put(millis, loop().clock().nanos() + delayNanos);
                loop().schedule(delayNanos, () -> {
                    fired.add(millis);
                    if (fired.size() == 3) {
                        all.complete(null);
                    }
                });
                latestNanos.put(millis, loop().clock().nanos() + delayNanos);
            }
        }));
        await(all);

        assertThat(fired).containsExactlyInAnyOrder(1, 4, 9);
        for (int i = 1; i < fired.size(); i++) {
            assertThat(latestNanos.get(fired.get(i)))
                    .as("timers fired in the order %s", fired)
                    .isGreaterThanOrEqualTo(earliestNanos.get(fired.get(i - 1)));
        }
    }

    @Test
    void doesNotRunACancelledTimer() {
        List<String> seen = new ArrayList<>();
        CompletableFuture<Void> last = new CompletableFuture<>();

        await(onLoop(() -> {
            Loop.Timer timer = loop().schedule(Duration.ofMillis(1).toNanos(), () -> seen.add("cancelled"));
            loop().schedule(Duration.ofMillis(3).toNanos(), () -> last.complete(null));
            timer.cancel();
            timer.cancel();
        }));
        await(last);

        assertThat(seen).isEmpty();
    }

    @Test
    void acceptsTimersAndCancellationsFromOtherThreads() {
        List<String> seen = new ArrayList<>();
        CompletableFuture<Void> last = new CompletableFuture<>();

        Loop.Timer timer = loop().schedule(Duration.ofMillis(200).toNanos(), () -> seen.add("cancelled"));
        timer.cancel();
        loop().schedule(Duration.ofMillis(201).toNanos(), () -> last.complete(null));
        await(last);

        assertThat(seen).isEmpty();
    }

    @Test
    void refusesANegativeDelay() {
        assertThatThrownBy(() -> loop().schedule(-1, () -> {})).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void runsAnAfterPassTaskOnceAfterTheTaskThatRegisteredIt() {
        List<String> seen = new ArrayList<>();

        await(onLoop(() -> {
            loop().afterPass(() -> seen.add("flush"));
            seen.add("task");
        }));
        await(onLoop(() -> {}));
        await(onLoop(() -> {}));

        assertThat(seen).containsExactly("task", "flush");
    }

    @Test
    void runsNestedAfterPassTasksInTheSamePass() {
        List<String> seen = new ArrayList<>();

        await(onLoop(() -> loop().afterPass(() -> {
            seen.add("first");
            loop().afterPass(() -> seen.add("second"));
        })));
        await(onLoop(() -> {}));

        assertThat(seen).containsExactly("first", "second");
    }

    @Test
    void rejectsAfterPassFromOtherThreads() {
        assertThatThrownBy(() -> loop().afterPass(() -> {})).isInstanceOf(RuntimeException.class);
    }

    @Test
    void completesAPromiseOnTheLoopFromAnyThread() {
        CompletableFuture<Boolean> inLoop = new CompletableFuture<>();
        Promise<String> promise = loop().promise();
        promise.thenAccept(value -> inLoop.complete(loop().inLoop()));

        otherLoop().execute(() -> promise.complete("value"));

        assertThat(await(inLoop)).isTrue();
        assertThat(await(promise)).isEqualTo("value");
    }

    @Test
    void refusesTasksOnceClosed() {
        await(onLoop(() -> {}));

        closeLoop();

        assertThatThrownBy(() -> loop().execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void hasAName() {
        assertThat(loop().name()).isNotBlank();
    }
}
