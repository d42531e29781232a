package io.daybook.sim;

import io.daybook.base.time.Clock;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;

/**
 * Runs the scenario of each {@link PlantedBug} with consecutive seeds until an invariant is violated, and prints one
 * table row per bug.
 */
final class MutantHunt {
    // At least 80% of the bugs must be found within this number of runs.
    private static final long EARLY_RUNS = 20_000;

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

    /** Runs at most {@code runs} seeds for each bug. Returns false if any bug was not found, or too many were found late. */
    boolean run(long firstSeed, long runs) {
        int found = 0;
        int foundEarly = 0;
        int width = bugs.stream().mapToInt(bug -> bug.description().length()).reduce(58, Math::max);
        String columns = "%-16s %-" + width + "s %12s %-20s ";
        out.printf(columns + "%9s%n", "rule", "planted bug", "found after", "broken", "time");
        out.flush();
        for (PlantedBug bug : bugs) {
            long started = clock.nanos();
            BugSearch search = new BugSearch(bug);
            ScenarioResult finding = search.run(firstSeed, runs, threads);
            boolean caught = finding != null;
            found += caught ? 1 : 0;
            foundEarly += caught && search.runCount() <= EARLY_RUNS ? 1 : 0;
            out.printf(
                    columns + "%7.1f s%n",
                    bug.rules(),
                    bug.description(),
                    caught ? String.format(Locale.ROOT, "%,d", search.runCount()) : "never",
                    finding == null ? "" : finding.invariant(),
                    (clock.nanos() - started) / 1e9);
            String unrelated = search.unrelatedFailure();
            if (unrelated != null) {
                out.println("    " + unrelated);
            }
            out.flush();
        }
        out.printf("found %d of %d within %,d runs, %d within %,d%n", found, bugs.size(), runs, foundEarly, EARLY_RUNS);
        if (found < bugs.size()) {
            out.println("raise --runs; if a bug is still not found, its scenario needs another fault or invariant");
        }
        boolean earlyEnough = 5 * foundEarly >= 4 * bugs.size();
        if (found == bugs.size() && !earlyEnough) {
            out.printf("at least 80%% of the bugs must be found within %,d runs%n", EARLY_RUNS);
        }
        out.flush();
        return found == bugs.size() && earlyEnough;
    }
}
