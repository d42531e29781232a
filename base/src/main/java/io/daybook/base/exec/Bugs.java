package io.daybook.base.exec;

import io.daybook.base.error.BrokenInvariantException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes bugs from expected failures, and passes them to {@link Loop#reportBug}.
 *
 * <p>A future turns any exception into an ordinary failure, which the next stage may retry, log as text or drop. The
 * stages of a {@link Promise} and the asynchronous helpers therefore check each failure here first.
 */
public final class Bugs {
    private static final Logger LOG = LoggerFactory.getLogger(Bugs.class);
    // A chain of causes can be circular.
    private static final int CAUSES_MAX = 32;

    private Bugs() {}

    /**
     * Returns the exception that indicates a bug, among {@code failure} and its causes, or null if there is none.
     *
     * <p>Expected failures are checked exceptions, or have a type that was declared for them. Bugs are errors, broken
     * invariants, uses of released buffers, and the JDK's general unchecked exceptions, such as {@link
     * NullPointerException}.
     */
    public static @Nullable Throwable find(@Nullable Throwable failure) {
        Throwable cause = failure == null ? null : Futures.cause(failure);
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++) {
            // Parsers validate their input with constructors, and translate what those reject.
            boolean rejectedInput = depth > 0 && cause instanceof IllegalArgumentException;
            if (isBug(cause) && !rejectedInput) {
                return cause;
            }
            cause = cause.getCause();
        }
        return null;
    }

    private static boolean isBug(Throwable failure) {
        if (failure instanceof CompletionException
                || failure instanceof CancellationException
                || failure instanceof RejectedExecutionException
                || failure instanceof UncheckedIOException) {
            return false;
        }
        // Netty reports a released buffer with a subclass of IllegalStateException.
        return failure instanceof Error
                || failure instanceof BrokenInvariantException
                || failure instanceof IllegalStateException
                || (failure instanceof RuntimeException
                        && failure.getClass().getModule().equals(Object.class.getModule()));
    }

    /** Reports {@code failure} to {@code loop} if it indicates a bug. */
    static void check(Loop loop, @Nullable Throwable failure) {
        Throwable bug = find(failure);
        if (bug != null) {
            loop.reportBug(bug);
        }
    }

    static void log(Loop loop, Throwable bug) {
        LOG.debug("an unexpected exception was caught: loop={}", loop.name(), bug);
    }

    // ---- callbacks that check what they throw

    static Runnable checkedRunnable(Loop loop, Runnable callback) {
        Objects.requireNonNull(callback, "callback");
        return () -> {
            try {
                callback.run();
            } catch (RuntimeException | Error thrown) {
                check(loop, thrown);
                throw thrown;
            }
        };
    }

    static <T> Consumer<T> checkedConsumer(Loop loop, Consumer<T> callback) {
        Objects.requireNonNull(callback, "callback");
        return value -> {
            try {
                callback.accept(value);
            } catch (RuntimeException | Error thrown) {
                check(loop, thrown);
                throw thrown;
            }
        };
    }

    static <T, U> BiConsumer<T, U> checkedBiConsumer(Loop loop, BiConsumer<T, U> callback) {
        Objects.requireNonNull(callback, "callback");
        return (first, second) -> {
            try {
                callback.accept(first, second);
            } catch (RuntimeException | Error thrown) {
                check(loop, thrown);
                throw thrown;
            }
        };
    }

    static <T, R> Function<T, R> checkedFunction(Loop loop, Function<T, R> callback) {
        Objects.requireNonNull(callback, "callback");
        return value -> {
            try {
                return callback.apply(value);
            } catch (RuntimeException | Error thrown) {
                check(loop, thrown);
                throw thrown;
            }
        };
    }

    static <T, U, R> BiFunction<T, U, R> checkedBiFunction(Loop loop, BiFunction<T, U, R> callback) {
        Objects.requireNonNull(callback, "callback");
        return (first, second) -> {
            try {
                return callback.apply(first, second);
            } catch (RuntimeException | Error thrown) {
                check(loop, thrown);
                throw thrown;
            }
        };
    }

    // ---- callbacks that also check the failure that they receive, which may come from a plain future

    static <T> BiConsumer<T, Throwable> checkedObserver(Loop loop, BiConsumer<T, ? super Throwable> callback) {
        Objects.requireNonNull(callback, "callback");
        return checkedBiConsumer(loop, (value, failure) -> {
            check(loop, failure);
            callback.accept(value, failure);
        });
    }

    static <T, R> BiFunction<T, Throwable, R> checkedHandler(Loop loop, BiFunction<T, Throwable, R> callback) {
        Objects.requireNonNull(callback, "callback");
        return checkedBiFunction(loop, (value, failure) -> {
            check(loop, failure);
            return callback.apply(value, failure);
        });
    }

    static <R> Function<Throwable, R> checkedFallback(Loop loop, Function<Throwable, R> callback) {
        Objects.requireNonNull(callback, "callback");
        return checkedFunction(loop, failure -> {
            check(loop, failure);
            return callback.apply(failure);
        });
    }
}
