package io.daybook.sim;

import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.sim.Scenario.Options;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;

/**
 * Exposes the simulator as a {@link ToolProvider}, so that {@code daybook simulate} can find it on the class path
 * without a compile-time dependency.
 *
 * <p>The arguments are {@code layer scenario threads}, followed by one of {@code run runs firstSeed},
 * {@code replay STRING}, {@code seed S} and {@code mutants runs firstSeed}. The layer or scenario {@code all} selects
 * all of them. With {@code mutants}, the scenario can also be {@code scenario!BUG}, which selects one planted bug.
 *
 * <p>The exit status is 0 on success, 2 for an invalid range of seeds or if bugs cannot be planted in this installation, 3 for an unknown name, and 7 if
 * a run failed or a planted bug was not found.
 */
public final class SimTool implements ToolProvider {
    private static final int USAGE = 2;
    private static final int NOT_FOUND = 3;
    private static final int PROBLEMS = 7;

    private final Clock clock = SystemClock.INSTANCE;

    @Override
    public String name() {
        return "daybook-simulate";
    }

    @Override
    public int run(PrintWriter out, PrintWriter err, String... args) {
        String layer = args[0];
        String name = args[1];
        int threads = Integer.parseInt(args[2]);
        String mode = args[3];
        SimRunner runner = new SimRunner(clock, new PrintWriter(out, true), threads);
        if (mode.equals("replay")) {
            return replay(runner, err, args[4]);
        }
        boolean singleSeed = mode.equals("seed");
        long requested = singleSeed ? 1 : Long.parseLong(args[4]);
        long firstSeed = Long.parseLong(args[args.length - 1]);
        if (!singleSeed && !SeedSweep.isValidRange(firstSeed, requested)) {
            err.printf(
                    "cannot run %d seeds from seed %d; use 1 or more runs, and seeds below 2^63 - 1%n",
                    requested, firstSeed);
            return USAGE;
        }
        if (mode.equals("mutants")) {
            return findPlantedBugs(out, err, layer, name, threads, firstSeed, requested);
        }
        List<Scenario> chosen;
        try {
            chosen = chosen(layer, name);
        } catch (IllegalArgumentException unknown) {
            err.println(unknown.getMessage());
            return NOT_FOUND;
        }
        boolean passed = true;
        for (Scenario scenario : chosen) {
            if (singleSeed) {
                passed &= runner.replay(scenario, firstSeed, Options.DEFAULT).passed();
            } else {
                long runs = name.equals("all") ? scenario.runs(requested) : requested;
                SimRunner.Summary summary = runner.run(scenario, firstSeed, runs, Options.DEFAULT);
                out.println(summary);
                out.flush();
                passed &= summary.passed();
            }
        }
        return passed ? 0 : PROBLEMS;
    }

    private static List<Scenario> chosen(String layer, String name) {
        if (!name.equals("all")) {
            Scenario named = SimRunner.scenario(name);
            if (!selects(layer, named.layer())) {
                throw new IllegalArgumentException(
                        "the scenario " + name + " belongs to the layer " + named.layer() + ", not " + layer);
            }
            return List.of(named);
        }
        List<Scenario> chosen = new ArrayList<>();
        for (Scenario scenario : SimRunner.scenarios()) {
            if (selects(layer, scenario.layer())) {
                chosen.add(scenario);
            }
        }
        if (chosen.isEmpty()) {
            throw new IllegalArgumentException("there is no scenario of the layer " + layer);
        }
        return chosen;
    }

    private static boolean selects(String argument, String value) {
        return argument.equals("all") || argument.equals(value);
    }

    private static int replay(SimRunner runner, PrintWriter err, String text) {
        try {
            SimReplay replay = SimReplay.parse(text);
            Options options = Options.DEFAULT.withKept(replay.kept());
            Scenario scenario = SimRunner.scenario(replay.scenario());
            return runner.replay(scenario, replay.seed(), options).passed() ? 0 : PROBLEMS;
        } catch (IllegalArgumentException unknown) {
            err.println(unknown.getMessage());
            return NOT_FOUND;
        }
    }

    private int findPlantedBugs(
            PrintWriter out, PrintWriter err, String layer, String name, int threads, long firstSeed, long runs) {
        if (!PlantedProgram.isSupported()) {
            err.println("bugs are planted in the source: --mutants needs the source tree and a JDK; "
                    + "run './daybook simulate --mutants' there, not the packaged program");
            return USAGE;
        }
        List<String> scenariosOfLayer = SimRunner.scenarios().stream()
                .filter(scenario -> selects(layer, scenario.layer()))
                .map(Scenario::name)
                .toList();
        List<PlantedBug> bugs = PlantedBug.all().stream()
                .filter(bug -> scenariosOfLayer.contains(bug.scenario()))
                .filter(bug -> selects(name, bug.scenario()) || name.equals(bug.toString()))
                .toList();
        if (bugs.isEmpty()) {
            err.println("no planted bug matches --layer " + layer + " and --scenario " + name
                    + "; these scenarios have planted bugs: "
                    + String.join(
                            ", ",
                            PlantedBug.all().stream()
                                    .map(PlantedBug::scenario)
                                    .distinct()
                                    .sorted()
                                    .toList()));
            return NOT_FOUND;
        }
        return new MutantHunt(bugs, threads, clock, out).run(firstSeed, runs) ? 0 : PROBLEMS;
    }
}
