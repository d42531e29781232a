package io.daybook.base.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.sim.SimFailure;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import java.io.EOFException;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PromiseTest {
    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("n1").loop("loop-0");
    private final SimLoop other = world.node("n1").loop("loop-1");

    @Test
    void completesImmediatelyOnItsLoopAndAsynchronouslyFromOtherThreads() {
        Promise<String> here = loop.promise();
        Promise<String> elsewhere = loop.promise();

        loop.enter(() -> {
            here.complete("now");
            assertThat(here.isDone()).isTrue();
        });
        other.enter(() -> {
            elsewhere.complete("later");
            assertThat(elsewhere.isDone()).isFalse();
        });

        assertThat(world.await(elsewhere)).isEqualTo("later");
    }

    @Test
    void deliversFailureFromOtherThreadOnLoop() {
        Promise<String> promise = loop.promise();
        List<Boolean> inLoop = new ArrayList<>();
        Futures.whenDone(promise, loop, (value, failure) -> {
            assertThat(failure).hasMessage("why");
            inLoop.add(loop.inLoop());
        });

        other.enter(() -> promise.completeExceptionally(new IOException("why")));
        world.runUntilIdle();

        assertThat(inLoop).containsExactly(true);
    }

    @Test
    void completesOnlyOnce() {
        Promise<String> promise = loop.promise();

        loop.enter(() -> {
            assertThat(promise.complete("first")).isTrue();
            assertThat(promise.complete("second")).isFalse();
        });

        assertThat(promise.complete("third, from elsewhere")).isFalse();
        assertThat(world.await(promise)).isEqualTo("first");
    }

    @Test
    void runsDependentStagesOnSameLoop() {
        Promise<String> promise = loop.promise();

        assertThat(promise.thenApply(String::length))
                .isInstanceOfSatisfying(
                        Promise.class, stage -> assertThat(stage.loop()).isSameAs(loop));
    }

    @Test
    void rethrowsExceptionFromFinalCallbackOnLoop() {
        Promise<String> promise = loop.promise();
        Futures.whenDone(promise, loop, (value, failure) -> {
            throw new IllegalStateException("a bug");
        });

        promise.complete("value");

        assertThatThrownBy(world::runUntilIdle).isInstanceOf(SimFailure.class).hasRootCauseMessage("a bug");
    }

    @Test
    void returnsPromiseFromEveryNonAsyncStageMethod() throws NoSuchMethodException {
        for (Method stage : CompletionStage.class.getMethods()) {
            if (stage.getReturnType() == CompletionStage.class
                    && !stage.getName().endsWith("Async")) {
                assertThat(Promise.class
                                .getMethod(stage.getName(), stage.getParameterTypes())
                                .getReturnType())
                        .as(stage.getName())
                        .isEqualTo(Promise.class);
            }
        }
    }

    @Test
    void supportsSubclassThatCreatesPlainFutures() {
        Promise<String> promise = new Promise<>(loop) {
            @Override
            public <U> CompletableFuture<U> newIncompleteFuture() {
                return new CompletableFuture<>();
            }
        };
        Promise<Integer> length = promise.thenApply(String::length);

        promise.complete("four");

        assertThat(world.await(length)).isEqualTo(4);
    }

    @Test
    void onCompleteCallsOneCallbackAndUnwrapsTheFailure() {
        IOException failure = new IOException("why");
        List<Object> values = new ArrayList<>();
        List<Throwable> failures = new ArrayList<>();

        loop.enter(() -> {
            loop.completed("value").onComplete(values::add, failures::add);
            loop.failed(failure).thenApply(value -> value).onComplete(values::add, failures::add);
        });

        assertThat(values).containsExactly("value");
        assertThat(failures).containsExactly(failure);
    }

    @Test
    void onCompleteRunsOnTheLoopWhenAnotherThreadCancels() {
        Promise<String> promise = loop.promise();
        List<Boolean> inLoop = new ArrayList<>();
        promise.onComplete(value -> {}, failure -> inLoop.add(loop.inLoop()));

        other.enter(() -> promise.cancel(false));
        world.runUntilIdle();

        assertThat(inLoop).containsExactly(true);
    }

    @Test
    void onCompleteStillRunsAfterTheLoopHasEnded() {
        Promise<String> promise = loop.promise();
        List<Throwable> failures = new ArrayList<>();
        promise.onComplete(value -> {}, failures::add);

        loop.close();
        promise.completeExceptionally(new IOException("why"));

        assertThat(failures).hasSize(1);
    }

    @Test
    void rethrowsSuccessCallbackExceptionOnLoopWithoutCallingFailureCallback() {
        world.tolerate(IllegalStateException.class::isInstance);
        List<Throwable> failures = new ArrayList<>();

        loop.enter(() -> loop.completed("value")
                .onComplete(
                        value -> {
                            throw new IllegalStateException("a bug");
                        },
                        failures::add));

        assertThatThrownBy(world::runUntilIdle).isInstanceOf(SimFailure.class).hasRootCauseMessage("a bug");
        assertThat(failures).isEmpty();
    }

    @Test
    void recoverReplacesOnlyFailuresOfItsType() {
        Promise<String> failed = loop.<String>failed(new EOFException("why")).thenApply(value -> value);
        Promise<String> succeeded = loop.call(() -> loop.completed("value"));

        assertThat(world.await(failed.recover(IOException.class, Throwable::getMessage)))
                .isEqualTo("why");
        assertThat(world.await(succeeded.recover(Exception.class, Throwable::getMessage)))
                .isEqualTo("value");
        assertThatThrownBy(failed.recover(RuntimeException.class, Throwable::getMessage)::join)
                .hasCauseInstanceOf(EOFException.class);
    }

    @Test
    void recoverFailsWithTheExceptionOfItsFallback() {
        world.tolerate(IllegalStateException.class::isInstance);
        Promise<String> recovered =
                loop.call(() -> loop.<String>failed(new IOException("why")).recover(IOException.class, failure -> {
                    throw new IllegalStateException("fallback");
                }));

        assertThatThrownBy(recovered::join).hasRootCauseMessage("fallback");
    }

    @Test
    void recoverWithWaitsForItsFallback() {
        Promise<String> fallback = loop.promise();
        Promise<String> recovered =
                loop.<String>failed(new IOException("why")).recoverWith(IOException.class, failure -> fallback);
        world.runUntilIdle();
        assertThat(recovered.isDone()).isFalse();

        fallback.complete("second");

        assertThat(world.await(recovered)).isEqualTo("second");
    }

    @Test
    void completesAdoptedStageOnLoop() {
        CompletableFuture<String> succeeds = new CompletableFuture<>();
        CompletableFuture<String> timesOut = new CompletableFuture<>();
        Promise<Boolean> afterValue = loop.adopt(succeeds).thenApply(value -> loop.inLoop());
        Promise<Boolean> afterTimeout = loop.adopt(timesOut)
                .thenApply(value -> false)
                .recover(TimeoutException.class, timeout -> loop.inLoop());

        other.enter(() -> {
            succeeds.complete("value");
            timesOut.completeExceptionally(new TimeoutException());
        });

        assertThat(world.await(afterValue)).isTrue();
        assertThat(world.await(afterTimeout)).isTrue();
    }

    @Test
    void noSourceFileCastsToPromise() throws IOException {
        Pattern cast = Pattern.compile("(?<![\\w>])\\(Promise(<[^()]*>)?\\)\\s");
        List<Path> offenders = new ArrayList<>();
        try (DirectoryStream<Path> modules =
                Files.newDirectoryStream(Path.of(".."), module -> Files.isDirectory(module.resolve("src")))) {
            for (Path module : modules) {
                try (Stream<Path> files = Files.walk(module.resolve("src"))) {
                    for (Path file : files.filter(path -> path.toString().endsWith(".java"))
                            .toList()) {
                        if (cast.matcher(Files.readString(file)).find()) {
                            offenders.add(file);
                        }
                    }
                }
            }
        }

        assertThat(offenders)
                .as("stage methods return promises; use Loop.adopt for other futures")
                .isEmpty();
    }

    @Test
    void unwrapsCause() {
        IOException cause = new IOException("why");

        assertThat(Futures.cause(new CompletionException(new ExecutionException(cause))))
                .isSameAs(cause);
        assertThat(Futures.cause(cause)).isSameAs(cause);
        assertThat(Futures.cause(new CompletionException("no cause", null))).hasMessage("no cause");
    }
}
