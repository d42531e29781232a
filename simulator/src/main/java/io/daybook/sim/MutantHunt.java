package io.daybook.sim;

import io.daybook.base.time.Clock;
import io.daybook.sim.Scenario.Options;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;

/**
 * Runs the scenario of each {@link PlantedBug} with consecutive seeds until an invariant is violated, and prints one
 * table row per bug.
 */
final class MutantHunt {
    static final long RUNS = 1_000_000;
    // At least 80% of the bugs must be found within this number of runs.
    private static final long EARLY_RUNS = 20_000;
    private static final Options WITHOUT_TRACE = new Options(0, false);

    private final List<PlantedBug> bugs;
    private final int threads;
    private final Clock clock;
    private final PrintWriter out;

    MutantHunt(List<PlantedBug> bugs, int threads, Clock clock, PrintWriter out) {
        this.bugs = bugs;
        this.threads = threads;
        this.clock = clock;
        this.out = out;
    }

    /** Runs at most {@code runs} seeds for each bug. Returns false if too few bugs were found. */
    boolean run(long firstSeed, long runs) {
        int found = 0;
        int foundEarly = 0;
        out.printf("%-16s %-58s %12s %-20s %9s%n", "rule", "planted bug", "found after", "broken", "time");
        out.flush();
        for (PlantedBug bug : bugs) {
            long started = clock.nanos();
            Search search = new Search();
            Scenario scenario = SimRunner.scenario(bug);
            SeedSweep.run(seed -> scenario.run(seed, WITHOUT_TRACE), firstSeed, runs, threads, search::add);
            boolean caught = !search.invariant.isEmpty();
            found += caught ? 1 : 0;
            foundEarly += caught && search.runCount <= EARLY_RUNS ? 1 : 0;
            out.printf(
                    "%-16s %-58s %12s %-20s %7.1f s%n",
                    bug.rules(),
                    bug.description(),
                    caught ? String.format(Locale.ROOT, "%,d", search.runCount) : "never",
                    search.invariant,
                    (clock.nanos() - started) / 1e9);
            out.flush();
        }
        out.printf("found %d of %d within %,d, %d within %,d%n", found, bugs.size(), runs, foundEarly, EARLY_RUNS);
        out.flush();
        return (runs < RUNS || found == bugs.size()) && (runs < EARLY_RUNS || 5 * foundEarly >= 4 * bugs.size());
    }

    /** Counts the runs up to and including the first one that failed. */
    private static final class Search {
        private long runCount;
        private String invariant = "";

        boolean add(ScenarioResult result) {
            runCount++;
            invariant = result.invariant();
            return result.passed();
        }
    }
}
