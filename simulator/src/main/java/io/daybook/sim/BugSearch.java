package io.daybook.sim;

import io.daybook.sim.Scenario.Options;
import org.jspecify.annotations.Nullable;

/**
 * Searches for a run that finds one {@link PlantedBug}. Such a run violates an invariant, and passes without the bug.
 * Any other failure says nothing about the scenario's checks.
 */
final class BugSearch {
    private static final Options WITHOUT_TRACE = new Options(0, false);

    private final Scenario original;
    private final Scenario planted;
    private long runCount;
    private @Nullable ScenarioResult finding;
    private @Nullable String unrelatedFailure;

    BugSearch(PlantedBug bug) {
        this(SimRunner.scenario(bug.scenario()), SimRunner.scenario(bug));
    }

    BugSearch(Scenario original, Scenario planted) {
        this.original = original;
        this.planted = planted;
    }

    /**
     * Returns the first of {@code runs} runs that finds the bug. Returns null if there is none, or as soon as a run also
     * fails without the bug.
     */
    @Nullable
    ScenarioResult run(long firstSeed, long runs, int threads) {
        finding = null;
        SeedSweep.run(seed -> planted.run(seed, WITHOUT_TRACE), firstSeed, runs, threads, this::add);
        return finding;
    }

    /** Returns the number of runs so far. */
    long runCount() {
        return runCount;
    }

    /** Describes the last failed run that did not count, or returns null if there was none. */
    @Nullable
    String unrelatedFailure() {
        return unrelatedFailure;
    }

    private boolean add(ScenarioResult result) {
        runCount++;
        if (result.passed()) {
            return true;
        }
        ScenarioResult control = original.run(result.seed(), WITHOUT_TRACE);
        if (!control.passed()) {
            unrelatedFailure =
                    "%s/%d also fails without the bug: %s".formatted(original.name(), result.seed(), control.failure());
            return false;
        }
        if (!result.violatedInvariant()) {
            unrelatedFailure = "%s/%d fails without violating an invariant: %s"
                    .formatted(planted.name(), result.seed(), result.failure());
            return true;
        }
        finding = result;
        return false;
    }
}
