package io.daybook.sim;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A regression test that also proves that it can fail. Its body runs several times: it must pass with the correct
 * implementation, and fail with a variant that reintroduces the bug.
 *
 * @param <R> the type that selects the variant, such as the name of a planted bug or a flag
 */
public final class RegressionCheck<R> {
    private final Consumer<R> body;

    private RegressionCheck(Consumer<R> body) {
        this.body = body;
    }

    /** Creates a check. {@code body} must throw an exception or assertion error when it detects the bug. */
    public static <R> RegressionCheck<R> of(Consumer<R> body) {
        return new RegressionCheck<>(body);
    }

    /** Runs the body with the correct variant, and expects it to pass. */
    public RegressionCheck<R> passesWith(R correctVariant) {
        body.accept(correctVariant);
        return this;
    }

    /**
     * Runs the body with a faulty variant, and expects it to fail.
     *
     * @param bugDescription a description of the bug in the variant
     * @param expectedMessage text that the failure message must contain, to rule out an unrelated failure
     */
    public RegressionCheck<R> failsWith(String bugDescription, R faultyVariant, String expectedMessage) {
        Throwable found = failureOf(faultyVariant);
        if (found == null) {
            throw new AssertionError("the test passes in spite of this bug: " + bugDescription);
        }
        if (!String.valueOf(found.getMessage()).contains(expectedMessage)) {
            throw new AssertionError(
                    "%s: the test should have failed with '%s'".formatted(bugDescription, expectedMessage), found);
        }
        return this;
    }

    /** Runs the body and returns its failure, or null if it passes. */
    private @Nullable Throwable failureOf(R faultyVariant) {
        try {
            body.accept(faultyVariant);
            return null;
        } catch (RuntimeException | AssertionError failure) {
            return failure;
        }
    }
}
