package io.daybook.base.exec;

import java.util.Iterator;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The state of one call of {@link Async#forEachWhile}. Belongs to the loop of its result. */
final class BoundedIteration<T> {
    /** How many steps may start before the iteration yields to the other tasks of the loop. */
    private static final int STEPS_PER_TASK = 1024;

    private final Iterator<? extends T> items;
    private final int parallelism;
    private final BooleanSupplier condition;
    private final Function<? super T, ? extends CompletionStage<?>> step;
    private final Promise<Void> result;

    private int inFlight;
    private boolean exhausted;
    private @Nullable Throwable firstFailure;

    /** True while {@link #startSteps} is running or queued. Steps that complete meanwhile do not call it again. */
    private boolean advancing;

    BoundedIteration(
            Iterator<? extends T> items,
            int parallelism,
            BooleanSupplier condition,
            Function<? super T, ? extends CompletionStage<?>> step,
            Promise<Void> result) {
        this.items = items;
        this.parallelism = parallelism;
        this.condition = condition;
        this.step = step;
        this.result = result;
    }

    /** Starts as many steps as are allowed, and completes the result when none is left. */
    void advance() {
        if (!advancing) {
            advancing = true;
            startSteps();
        }
    }

    private void startSteps() {
        for (int started = 0; mayStartStep(); started++) {
            if (started == STEPS_PER_TASK) {
                Async.postFor(result, this::startSteps);
                return;
            }
            startNextStep();
        }
        advancing = false;
        if (inFlight > 0) {
            return;
        }
        if (firstFailure == null) {
            result.complete(null);
        } else {
            result.completeExceptionally(firstFailure);
        }
    }

    private boolean mayStartStep() {
        return inFlight < parallelism && !exhausted && firstFailure == null && !result.isDone();
    }

    private void startNextStep() {
        T item;
        try {
            if (!condition.getAsBoolean() || !items.hasNext()) {
                exhausted = true;
                return;
            }
            item = items.next();
        } catch (RuntimeException | Error failure) {
            addFailure(failure);
            return;
        }
        inFlight++;
        Async.<Object>startStep(() -> step.apply(item))
                .whenComplete((value, failure) -> Async.runFor(result, () -> onStepCompleted(failure)));
    }

    private void onStepCompleted(@Nullable Throwable failure) {
        inFlight--;
        if (failure != null) {
            addFailure(Futures.cause(failure));
        }
        advance();
    }

    // Steps may fail with the same exception object, which cannot suppress itself.
    @SuppressWarnings("ReferenceEquality")
    private void addFailure(Throwable failure) {
        Bugs.check(result.loop(), failure);
        if (firstFailure == null) {
            firstFailure = failure;
        } else if (failure != firstFailure) {
            firstFailure.addSuppressed(failure);
        }
    }
}
