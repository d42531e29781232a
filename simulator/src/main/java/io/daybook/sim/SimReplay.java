package io.daybook.sim;

import io.daybook.base.error.Check;
import io.daybook.sim.Scenario.Options;
import io.daybook.sim.SimDecisions.Decision;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Identifies one run by a replay string of the form {@code scenario/seed}.
 *
 * <p>For a run that {@link SimShrinker} has shrunk, a third part lists the fault decisions that still take effect, such
 * as {@code /strike:0,3+frame-delay:1}, or {@code /-} for none. A planted bug is named after the scenario, with an
 * exclamation mark: {@code takeover!FENCE_IN_MEMORY/42/strike:1}.
 *
 * @param kept the only decisions that take effect, or null for all
 */
public record SimReplay(
        String scenario, long seed, @Nullable Set<Decision> kept) {

    /**
     * Runs a replay string, using the scenarios and planted bugs on the class path. This turns a failure into a
     * one-line unit test.
     */
    public static ScenarioResult replay(String text) {
        SimReplay replay = parse(text);
        return replay.run(SimRunner.scenario(replay.scenario()), Options.DEFAULT);
    }

    /** Parses the format that {@link #toString} produces. */
    public static SimReplay parse(String text) {
        String[] parts = text.split("/", -1);
        Check.argument(
                (parts.length == 2 || parts.length == 3) && parts[1].matches("-?[0-9]{1,18}"),
                "\"%s\" is not a replay string; expected a form like takeover/42 or takeover/42/strike:0,3+frame-delay:1",
                text);
        if (parts.length == 2) {
            return new SimReplay(parts[0], Long.parseLong(parts[1]), null);
        }
        Set<Decision> kept = new LinkedHashSet<>();
        if (!parts[2].equals("-")) {
            for (String stream : parts[2].split("\\+", -1)) {
                String[] halves = stream.split(":", -1);
                Check.argument(
                        halves.length == 2 && halves[1].matches("[0-9]{1,9}(,[0-9]{1,9})*"),
                        "\"%s\" in \"%s\" is not a list of decisions; expected a form like strike:0,3",
                        stream,
                        text);
                for (String index : halves[1].split(",")) {
                    kept.add(new Decision(halves[0], Integer.parseInt(index)));
                }
            }
        }
        return new SimReplay(parts[0], Long.parseLong(parts[1]), kept);
    }

    static SimReplay of(String scenario, long seed, Collection<Decision> kept) {
        return new SimReplay(scenario, seed, new LinkedHashSet<>(kept));
    }

    /** Runs this replay in {@code target}, which must be the scenario named by {@link #scenario}. */
    ScenarioResult run(Scenario target, Options options) {
        return target.run(seed, options.withKept(kept));
    }

    @Override
    public String toString() {
        String run = scenario + "/" + seed;
        if (kept == null) {
            return run;
        }
        if (kept.isEmpty()) {
            return run + "/-";
        }
        Map<String, Set<Integer>> streams = new TreeMap<>();
        for (Decision decision : kept) {
            streams.computeIfAbsent(decision.stream(), first -> new TreeSet<>()).add(decision.index());
        }
        StringBuilder text = new StringBuilder(run);
        String separator = "/";
        for (Map.Entry<String, Set<Integer>> stream : streams.entrySet()) {
            text.append(separator).append(stream.getKey()).append(':');
            text.append(stream.getValue().toString().replaceAll("[\\[\\] ]", ""));
            separator = "+";
        }
        return text.toString();
    }
}
