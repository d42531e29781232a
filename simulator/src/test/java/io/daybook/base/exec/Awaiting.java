package io.daybook.base.exec;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.awaitility.Awaitility;

/** Waits for a future or a condition in tests that use real threads. The timeouts only turn a hang into a failure. */
public final class Awaiting {
    private Awaiting() {}

    /** Returns the value of {@code stage}, or throws its unwrapped failure. Fails after 30 s. */
    public static <T> T real(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().get(30, TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            throw Awaiting.<RuntimeException>asIs(Futures.cause(failed));
        } catch (TimeoutException late) {
            throw new AssertionError("a future did not complete within 30 s", late);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting", interrupted);
        }
    }

    /** Polls {@code condition} on the calling thread until it holds; fails with {@code what} after 60 s. */
    public static void until(String what, Callable<Boolean> condition) {
        value(what, condition, Boolean::booleanValue);
    }

    /** Polls {@code source} as {@link #until} does, and returns the first value that is {@code accepted}. */
    public static <T> T value(String what, Callable<T> source, Predicate<T> accepted) {
        return Awaitility.await(what)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofSeconds(60))
                .until(source, accepted);
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> E asIs(Throwable failure) throws E {
        throw (E) failure;
    }
}
