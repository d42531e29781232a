package io.daybook.cli.dev;

import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.spi.ToolProvider;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code daybook simulate}: runs the production code under random failures, on simulated clocks, networks and disks.
 */
@Command(
        name = "simulate",
        description =
                "Runs random failure schedules in the deterministic simulator and checks the invariants. The seed of a failing schedule is printed, so that it can be replayed.",
        footer = {
            "",
            "Examples: daybook simulate --runs 20000",
            "          daybook simulate --scenario takeover --seed 42",
            "          daybook simulate --mutants"
        })
public final class SimulateCommand implements Callable<Integer> {
    private static final long DEFAULT_RUNS = 1000;
    private static final long DEFAULT_MUTANT_RUNS = 1_000_000;

    @Option(
            names = "--layer",
            paramLabel = "LAYER",
            defaultValue = "all",
            description = "run the scenarios of one layer: ledger, stream, proxy, cluster or all (default: all)")
    private String layer = "all";

    @Option(
            names = "--scenario",
            paramLabel = "NAME",
            defaultValue = "all",
            description = "run only this scenario, such as takeover or takeover-on-disk")
    private String scenario = "all";

    @Option(
            names = "--seed",
            paramLabel = "S",
            description =
                    "replay the schedule with this seed, and if it fails, print its last events and shrink it; with --runs, the first seed")
    private @Nullable Long seed;

    @Option(
            names = "--replay",
            paramLabel = "SCHEDULE",
            description = "replay a shrunk schedule that a failure printed, such as takeover/42/strike:0,3")
    private @Nullable String replay;

    @Option(
            names = "--runs",
            paramLabel = "N",
            description =
                    "number of schedules per scenario (default: 1000); without --scenario, repair, failover, leaders, groups, compaction and archive run one in 10, takeover-on-disk one in 40 and cluster one in 100; with --mutants, the maximum per bug (default: 1000000)")
    private @Nullable Long runs;

    @Option(
            names = "--mutants",
            description =
                    "plant known bugs one at a time, report how many schedules it takes to find each, and fail if any is not found")
    private boolean mutants;

    @Option(
            names = "--threads",
            paramLabel = "N",
            description =
                    "number of schedules to run in parallel, which does not affect the results (default: one per core)")
    private int threads = Runtime.getRuntime().availableProcessors();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    record Outcome(String layer, String scenario, long seed, long runs, boolean passed) {}

    @Override
    public Integer call() {
        if (runs != null && runs < 1) {
            throw new CommandFailure(ExitCode.USAGE, "--runs is %d; use 1 or more".formatted(runs));
        }
        ToolProvider simulator = ToolProvider.findFirst("daybook-simulate")
                .orElseThrow(() -> new CommandFailure(
                        ExitCode.FAILED,
                        "the simulator is not on the class path; start the program with ./daybook simulate"));
        if (threads < 1) {
            throw new CommandFailure(ExitCode.USAGE, "--threads is %d; use 1 or more".formatted(threads));
        }
        if (replay != null && (mutants || seed != null || runs != null)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--replay already identifies a schedule; omit --seed, --runs and --mutants");
        }
        boolean singleSeed = seed != null && runs == null && !mutants;
        long first = seed == null ? 1 : seed;
        long count =
                replay != null || singleSeed ? 1 : runs != null ? runs : mutants ? DEFAULT_MUTANT_RUNS : DEFAULT_RUNS;
        List<String> arguments = new ArrayList<>(List.of(layer, scenario, Integer.toString(threads)));
        if (replay != null) {
            arguments.addAll(List.of("replay", replay));
        } else if (singleSeed) {
            arguments.addAll(List.of("seed", Long.toString(first)));
        } else {
            arguments.addAll(List.of(mutants ? "mutants" : "run", Long.toString(count), Long.toString(first)));
        }
        PrintStream report = output.json() ? System.err : System.out;
        int code = simulator.run(report, System.err, arguments.toArray(String[]::new));
        output.printIfJson(new Outcome(layer, scenario, first, count, code == ExitCode.OK));
        return code;
    }
}
