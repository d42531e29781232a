package io.daybook.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Named.named;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Closing;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.MetaException;
import io.daybook.base.time.Deadline;
import io.daybook.sim.Scenario.Options;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that a bug fails the simulation, however the simulated code hides its exception. */
final class UnexpectedExceptionsTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final NullPointerException BUG = new NullPointerException("planted");

    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("a").loop("main");

    static Stream<Named<Consumer<Loop>>> hidingPlaces() {
        return Stream.of(
                named("a dropped stage", loop -> loop.completed(1).thenApply(value -> raise())),
                named("a later stage", loop -> Async.delay(loop, SECOND).thenRun(UnexpectedExceptionsTest::raise)),
                named("a consumer", loop -> loop.completed(1).thenAccept(value -> raise())),
                named("a handler", loop -> loop.completed(1).handle((value, failure) -> raise())),
                named(
                        "an observer of another failure",
                        loop -> loop.failed(new IOException()).whenComplete((value, failure) -> raise())),
                named(
                        "a recovered plain future",
                        loop -> loop.completed(1)
                                .thenCompose(value -> CompletableFuture.failedFuture(BUG))
                                .recover(Exception.class, failure -> 0)),
                named(
                        "an ignored plain future",
                        loop -> Futures.whenDone(CompletableFuture.failedFuture(BUG), loop, (value, failure) -> {})),
                named("a first step", loop -> loop.promise().begin(UnexpectedExceptionsTest::raise)),
                named(
                        "a close step",
                        loop -> new Closing("a part", List.of(UnexpectedExceptionsTest::raise), loop).close()),
                named("a cause", loop -> loop.failed(new IOException(BUG))),
                named(
                        "a periodic task",
                        loop -> new PeriodicTask(loop, "task", SECOND, UnexpectedExceptionsTest::raise).start(SECOND)),
                named(
                        "a retry",
                        loop -> Retry.until(
                                loop,
                                Deadline.after(loop.clock(), Duration.ofHours(1)),
                                (count, failure) -> SECOND,
                                failure -> true,
                                UnexpectedExceptionsTest::raise)),
                named("an isolated loop", loop -> {
                    IsolatedLoop isolated = new IsolatedLoop(loop);
                    isolated.onFailure(failure -> {});
                    isolated.execute(UnexpectedExceptionsTest::raise);
                }));
    }

    @ParameterizedTest
    @MethodSource("hidingPlaces")
    void aHiddenExceptionFailsTheRun(Consumer<Loop> hide) {
        loop.execute(() -> hide.accept(loop));

        assertThatThrownBy(() -> world.runFor(Duration.ofSeconds(5)))
                .isInstanceOf(SimFailure.class)
                .hasCause(BUG);
    }

    @Test
    void onlyToleratedExceptionsAreAllowedEvenInTheLastStep() {
        world.tolerate(IllegalStateException.class::isInstance);
        loop.enter(() -> loop.failed(new IllegalStateException()));

        assertThatThrownBy(() -> loop.enter(() -> loop.failed(BUG))).hasCause(BUG);
    }

    @Test
    void aCallbackAfterTheLastEventFailsTheScenario() {
        ScenarioResult result = ScenarioResult.of(
                world,
                Options.DEFAULT,
                () -> CompletableFuture.completedFuture(1).whenComplete(world.checked((value, failure) -> raise())));

        assertThat(result.failure()).hasCause(BUG);
    }

    @Test
    void expectedFailuresDoNotFailTheRun() {
        loop.execute(() -> {
            loop.failed(new TimeoutException());
            loop.failed(new CancellationException());
            loop.failed(new UncheckedIOException(new IOException()));
            loop.failed(new MetaException(MetaException.Kind.UNAVAILABLE, "internal error"));
        });

        assertThatCode(world::runUntilIdle).doesNotThrowAnyException();
    }

    private static <T> T raise() {
        throw BUG;
    }
}
