package io.daybook.sim;

import io.daybook.base.time.Clock;
import io.daybook.sim.Scenario.Options;
import java.io.PrintWriter;
import java.util.List;

/** Looks for each {@link PlantedBug} with seeds from the first on, until an invariant breaks, and prints a table as it goes. */
final class MutantHunt {
    static final long RUNS = 1_000_000;
    private static final long SOON_RUNS = 20_000; // within which four of five must be found
    private static final Options QUICK = new Options(0, false);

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

    /** Runs at most {@code runs} schedules for each; false if fewer were found than must be. */
    boolean run(long firstSeed, long runs) {
        int found = 0;
        int soon = 0;
        out.printf("%-16s %-58s %12s %-20s %9s%n", "rule", "planted bug", "found after", "broken", "time");
        out.flush();
        for (PlantedBug bug : bugs) {
            long started = clock.nanos();
            Finding finding = new Finding();
            Scenario scenario = SimRunner.scenario(bug);
            SeedSweep.run(seed -> scenario.run(seed, QUICK), firstSeed, runs, threads, finding::add);
            boolean caught = !finding.invariant.isEmpty();
            found += caught ? 1 : 0;
            soon += caught && finding.schedules <= SOON_RUNS ? 1 : 0;
            out.printf(
                    "%-16s %-58s %12s %-20s %7.1f s%n",
                    bug.rules(),
                    bug.sentence(),
                    caught ? "%,d".formatted(finding.schedules) : "never",
                    finding.invariant,
                    (clock.nanos() - started) / 1e9);
            out.flush();
        }
        out.printf("found %d of %d within %,d, %d within %,d%n", found, bugs.size(), runs, soon, SOON_RUNS);
        out.flush();
        return (runs < RUNS || found == bugs.size()) && (runs < SOON_RUNS || 5 * soon >= 4 * bugs.size());
    }

    /** Counts schedules up to the first that failed. */
    private static final class Finding {
        private long schedules;
        private String invariant = "";

        boolean add(ScenarioResult result) {
            schedules++;
            invariant = result.invariant();
            return result.passed();
        }
    }
}
