package io.daybook.sim;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A randomized test: it sets up a {@link SimWorld}, injects faults, ends the faults and checks the result.
 *
 * <p>Implementations are found by {@code java.util.ServiceLoader}. They must keep no state between runs, and derive
 * every choice from the seed.
 */
public interface Scenario {

    /** Returns the name used on the command line, such as {@code takeover}. */
    String name();

    /** Returns the layer under test: {@code ledger}, {@code stream}, {@code proxy} or {@code cluster}. */
    default String layer() {
        return "ledger";
    }

    /**
     * Returns how many runs this scenario gets when {@code requested} runs of all scenarios are requested. Slow
     * scenarios get fewer.
     */
    default long runs(long requested) {
        return requested;
    }

    /**
     * Executes one run, usually with {@link ScenarioResult#of}. A failed check is returned in the result, not thrown.
     */
    ScenarioResult run(long seed, Options options);

    /**
     * The options of a run.
     *
     * @param traceLines how many events per actor a failed run shows, taken from the last 65,536 events
     * @param diskFaults whether disk operations may fail as well
     * @param kept the fault decisions that may take effect, or null for all. The others are suppressed, to shrink a
     *     failed run.
     */
    record Options(
            int traceLines, boolean diskFaults, @Nullable Set<SimDecisions.Decision> kept) {

        /** Shows the last 200 events, and injects no disk failures. */
        public static final Options DEFAULT = new Options(200, false);

        public Options {
            kept = kept == null ? null : Collections.unmodifiableSet(new LinkedHashSet<>(kept));
        }

        public Options(int traceLines, boolean diskFaults) {
            this(traceLines, diskFaults, null);
        }

        Options withKept(@Nullable Set<SimDecisions.Decision> decisions) {
            return new Options(traceLines, diskFaults, decisions);
        }

        Options withTraceLines(int lines) {
            return new Options(lines, diskFaults, kept);
        }
    }
}
