package io.daybook.sim;

import io.daybook.base.error.BrokenInvariantException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The result of one run.
 *
 * @param traceHash a hash of all events, which is equal for identical runs
 * @param virtualNanos the duration of the run in virtual time
 * @param failure the violation that ended the run, or null if all checks passed
 * @param decisions for a failed run, the fault decisions that took effect, in order
 * @param options for a failed run, its mode, fault rates and plan as text
 * @param lastEvents for a failed run, the last events of each actor, oldest first
 */
public record ScenarioResult(
        long seed,
        long traceHash,
        long events,
        long virtualNanos,
        @Nullable Throwable failure,
        List<SimDecisions.Decision> decisions,
        String options,
        List<String> lastEvents) {

    private static final Pattern INVARIANT = Pattern.compile("\\b([A-Z]{1,2}[0-9]+[a-z]?) is broken");

    public ScenarioResult {
        decisions = List.copyOf(decisions);
        lastEvents = List.copyOf(lastEvents);
    }

    /** Runs {@code body} in {@code world}. An exception or assertion error from the body becomes the run's failure. */
    public static ScenarioResult of(SimWorld world, Scenario.Options options, Runnable body) {
        world.decisions().keepOnly(options.kept());
        if (options.traceLines() > 0) {
            world.enlargeTrace();
        }
        Throwable failure = null;
        try {
            body.run();
            world.throwIfFailed();
        } catch (RuntimeException | AssertionError violation) {
            failure = violation;
        }
        return new ScenarioResult(
                world.seed(),
                world.traceHash(),
                world.events(),
                world.now(),
                failure,
                failure == null ? List.of() : world.decisions().happened(),
                failure == null ? "" : world.options(),
                failure == null ? List.of() : world.lastEvents(options.traceLines()));
    }

    /**
     * Returns the code of the violated invariant, such as {@code I5}, or else the class name of the exception that
     * ended the run. Returns the empty string if the run passed.
     */
    public String invariant() {
        if (failure == null) {
            return "";
        }
        String code = invariantCode();
        if (code != null) {
            return code;
        }
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause.getClass().getSimpleName();
    }

    /** Returns whether the run violated an invariant. Returns false if it passed, or ended with another exception. */
    public boolean violatedInvariant() {
        return invariantCode() != null;
    }

    private @Nullable String invariantCode() {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            Matcher code = INVARIANT.matcher(String.valueOf(cause.getMessage()));
            if (code.find()) {
                return code.group(1);
            }
            if (cause instanceof BrokenInvariantException) {
                // The rule for the checks in the production code.
                return "R96";
            }
        }
        return null;
    }

    /** Returns whether all checks passed. */
    public boolean passed() {
        return failure == null;
    }
}
