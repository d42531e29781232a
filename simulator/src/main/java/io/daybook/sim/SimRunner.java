package io.daybook.sim;

import io.daybook.base.error.Check;
import io.daybook.base.time.Clock;
import io.daybook.sim.Scenario.Options;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.TreeMap;

/** Runs a {@link Scenario} with many seeds and reports those that fail, or replays one seed with detailed output. */
public final class SimRunner {
    // A series stops after this many failures, because more would add no information.
    private static final int FAILURES_MAX = 10;
    private static final long PROGRESS_INTERVAL_NANOS = 10_000_000_000L;

    private final Clock clock;
    private final PrintWriter out;
    private final int threads;

    /**
     * Creates a single-threaded runner that measures its speed with {@code clock} and prints its reports to
     * {@code out}.
     */
    public SimRunner(Clock clock, PrintStream out) {
        this(clock, out, 1);
    }

    /** Creates a runner that uses {@code threads} threads. The results do not depend on the number of threads. */
    public SimRunner(Clock clock, PrintStream out, int threads) {
        this(clock, new PrintWriter(out, true, StandardCharsets.UTF_8), threads);
    }

    SimRunner(Clock clock, PrintWriter out, int threads) {
        Check.argument(threads >= 1, "a series needs 1 thread or more, not %d", threads);
        this.clock = clock;
        this.out = out;
        this.threads = threads;
    }

    /** Returns all scenarios on the class path, sorted by name. */
    public static List<Scenario> scenarios() {
        TreeMap<String, Scenario> byName = new TreeMap<>();
        ServiceLoader.load(Scenario.class).forEach(scenario -> byName.put(scenario.name(), scenario));
        return List.copyOf(byName.values());
    }

    /** Returns the scenario with this name. A name of the form {@code scenario!BUG} selects a planted bug. */
    public static Scenario scenario(String name) {
        for (Scenario scenario : scenarios()) {
            if (scenario.name().equals(name)) {
                return scenario;
            }
        }
        for (PlantedBug bug : PlantedBug.all()) {
            if (bug.toString().equals(name)) {
                return scenario(bug);
            }
        }
        List<String> names = scenarios().stream().map(Scenario::name).toList();
        throw new IllegalArgumentException("there is no scenario %s; use one of %s".formatted(name, names));
    }

    /** Returns the scenario that must find {@code bug}, loaded in a program that contains the bug. */
    static Scenario scenario(PlantedBug bug) {
        Scenario original = scenario(bug.scenario());
        Scenario planted = PlantedProgram.with(bug).create(original.getClass(), Scenario.class);
        return new Scenario() {
            @Override
            public String name() {
                return bug.toString();
            }

            @Override
            public String layer() {
                return planted.layer();
            }

            @Override
            public ScenarioResult run(long seed, Options options) {
                return planted.run(seed, options);
            }
        };
    }

    /**
     * Runs {@code runs} seeds, starting at {@code firstSeed}. Stops early after ten failures, and shrinks the first
     * failure.
     */
    public Summary run(Scenario scenario, long firstSeed, long runs, Options options) {
        Series series = new Series(scenario, firstSeed, runs);
        Options withoutTrace = options.withTraceLines(0);
        SeedSweep.run(seed -> scenario.run(seed, withoutTrace), firstSeed, runs, threads, series::add);
        Summary summary = series.summary();
        if (!summary.failedSeeds().isEmpty()) {
            long seed = summary.failedSeeds().get(0);
            explain(scenario, scenario.run(seed, withoutTrace), options);
        }
        return summary;
    }

    /**
     * Runs one seed and prints the result. A failed run is also shrunk, and its last events are printed. The seed is
     * run twice to verify that the run is deterministic.
     */
    public ScenarioResult replay(Scenario scenario, long seed, Options options) {
        ScenarioResult result = scenario.run(seed, options);
        show(scenario, result);
        long secondHash = scenario.run(seed, options).traceHash();
        if (secondHash != result.traceHash()) {
            throw new SimFailure(
                    seed,
                    "%s is not deterministic: trace hash %016x, then %016x; look for uses of a real clock, a thread or hash order"
                            .formatted(scenario.name(), result.traceHash(), secondHash));
        }
        if (!result.passed() && options.kept() == null) {
            explain(scenario, result, options);
        }
        return result;
    }

    private void show(Scenario scenario, ScenarioResult result) {
        result.lastEvents().forEach(out::println);
        out.printf(
                "%s: seed %d %s after %,d events and %.3f s of virtual time, trace hash %016x%n",
                scenario.name(),
                result.seed(),
                result.passed() ? "passed" : "FAILED",
                result.events(),
                result.virtualNanos() / 1e9,
                result.traceHash());
        if (result.failure() != null) {
            out.printf("    options: %s%n", result.options());
            out.printf("    decisions: %s%n", SimReplay.of("", 0, result.decisions()));
            result.failure().printStackTrace(out);
        }
    }

    /** Shrinks a failed run, and prints how to replay the shrunk run. */
    private void explain(Scenario scenario, ScenarioResult failed, Options options) {
        SimShrinker.Shrunk shrunk =
                new SimShrinker(scenario, failed.seed(), options.withTraceLines(0), clock).shrink(failed);
        out.printf(
                "%s: seed %d still breaks %s with %d of its %d decisions (%d attempts)%n"
                        + "    replay: ./daybook simulate --replay '%s'%n"
                        + "    as a test: assertThat(SimReplay.replay(\"%s\").failure()).isNull();%n",
                scenario.name(),
                failed.seed(),
                failed.invariant(),
                shrunk.after(),
                shrunk.before(),
                shrunk.attempts(),
                shrunk.replay(),
                shrunk.replay());
    }

    /** Accumulates the results of a series of runs, in seed order. */
    private final class Series {
        private final Scenario scenario;
        private final long firstSeed;
        private final long runs;
        private final long started = clock.nanos();

        private final List<Long> failed = new ArrayList<>();
        private long lastProgressNanos = started;
        private long done;
        private long events;
        private long virtualNanos;
        private long hash;

        Series(Scenario scenario, long firstSeed, long runs) {
            this.scenario = scenario;
            this.firstSeed = firstSeed;
            this.runs = runs;
        }

        /** Adds a result, and returns false if the series should stop. */
        boolean add(ScenarioResult result) {
            done++;
            events += result.events();
            virtualNanos += result.virtualNanos();
            hash = fold(hash, result.traceHash());

            if (!result.passed()) {
                failed.add(result.seed());
                out.printf(
                        "%s: seed %d failed: %s%n    options: %s%n    replay: ./daybook simulate --scenario '%s' --seed %d%n",
                        scenario.name(),
                        result.seed(),
                        String.valueOf(result.failure()),
                        result.options(),
                        scenario.name(),
                        result.seed());
            }
            progress();
            return failed.size() < FAILURES_MAX;
        }

        private void progress() {
            long now = clock.nanos();
            if (now - lastProgressNanos >= PROGRESS_INTERVAL_NANOS) {
                lastProgressNanos = now;
                out.printf(
                        "%s: %,d of %,d runs, %d failed, %.0f runs/s%n",
                        scenario.name(), done, runs, failed.size(), done * 1e9 / (now - started));
                out.flush();
            }
        }

        Summary summary() {
            return new Summary(
                    scenario.name(),
                    firstSeed,
                    done,
                    threads,
                    failed,
                    hash,
                    events,
                    virtualNanos,
                    clock.nanos() - started);
        }
    }

    /** Combines the trace hash of one more run into the hash of a series. */
    static long fold(long hash, long traceHash) {
        return SimRandom.mix(Long.rotateLeft(hash, 29) ^ traceHash);
    }

    /**
     * The statistics of a series of runs.
     *
     * @param threads the number of concurrent runs
     * @param failedSeeds the seeds whose runs failed, at most ten
     * @param hash the combined trace hashes of all runs, in seed order
     * @param elapsedNanos the elapsed real time
     */
    public record Summary(
            String scenario,
            long firstSeed,
            long runs,
            int threads,
            List<Long> failedSeeds,
            long hash,
            long events,
            long virtualNanos,
            long elapsedNanos) {

        public Summary {
            failedSeeds = List.copyOf(failedSeeds);
        }

        /** Returns whether no run failed. */
        public boolean passed() {
            return failedSeeds.isEmpty();
        }

        /** Returns one line with the runs, failures, seeds, speed and hash. */
        @Override
        public String toString() {
            double seconds = Math.max(1, elapsedNanos) / 1e9;
            return "%s: %,d runs, %d failed, seeds %d to %d, %.1f s, %.0f runs/s per core, %,.0f events/s, %,.0f s of virtual time, hash %016x"
                    .formatted(
                            scenario,
                            runs,
                            failedSeeds.size(),
                            firstSeed,
                            firstSeed + runs - 1,
                            seconds,
                            runs / seconds / threads,
                            events / seconds,
                            virtualNanos / 1e9,
                            hash);
        }
    }
}
