package io.daybook.benchmarks.compare;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the rounds of a comparison, in each of which every system runs once. It can repeat a round in which the disk's speed has
 * changed, and can save the rounds so that an interrupted series continues.
 *
 * <p>Thread safety: not thread-safe.
 */
public final class ComparisonSeries {
    /** The name of the system that the others are compared with. */
    public static final String DAYBOOK = "daybook";

    /** The name of Daybook with a proxy between the bookies and the client. */
    public static final String DAYBOOK_PROXY = "daybook-proxy";

    /** The key under which a run says why its figures are unreliable. Such a run is not saved. */
    static final String UNRELIABLE = "unreliable";

    static final int ATTEMPTS_MAX = 3;
    // The probes of an idle virtual disk can differ by more than half. Throttling changes them several times over.
    private static final double DISK_CHANGE_MAX = 2;

    /** One run of one system, which returns its figures by key. */
    public interface SystemRun {
        Map<String, Object> run(int rep) throws IOException;
    }

    /** Measures the disk's bytes per second. */
    public interface DiskProbe {
        double measure() throws IOException;
    }

    private final int reps;
    private final @Nullable DiskProbe probe;
    private final @Nullable SavedRounds saved;

    /**
     * @param probe null to accept every round
     * @param saved null to keep the results only in memory
     */
    public ComparisonSeries(int reps, @Nullable DiskProbe probe, @Nullable SavedRounds saved) {
        this.reps = reps;
        this.probe = probe;
        this.saved = saved;
    }

    /** Runs the systems in the order of the map, and passes each round's figures by system to {@code results}. */
    public void run(Map<String, SystemRun> systems, Consumer<Map<String, Map<String, Object>>> results)
            throws IOException {
        for (int rep = 1; rep <= reps; rep++) {
            Map<String, Map<String, Object>> round = saved == null ? Map.of() : saved.round(rep);
            if (round.keySet().equals(systems.keySet())) {
                System.err.printf("run %d of %d: using the saved results%n", rep, reps);
            } else {
                round = runRound(systems, rep);
                if (saved != null && round.values().stream().noneMatch(figures -> figures.containsKey(UNRELIABLE))) {
                    saved.add(round);
                }
            }
            results.accept(round);
        }
    }

    private Map<String, Map<String, Object>> runRound(Map<String, SystemRun> systems, int rep) throws IOException {
        for (int attempt = 1; ; attempt++) {
            Map<String, Map<String, Object>> round = new LinkedHashMap<>();
            List<Long> speeds = new ArrayList<>();
            probe(speeds);
            for (Map.Entry<String, SystemRun> system : systems.entrySet()) {
                Map<String, Object> figures =
                        new LinkedHashMap<>(system.getValue().run(rep));
                figures.put("rep", rep);
                round.put(system.getKey(), figures);
                probe(speeds);
            }
            if (speeds.isEmpty()) {
                return round;
            }
            round.values().forEach(figures -> figures.put("diskProbesMBs", speeds));
            if (Collections.max(speeds) <= DISK_CHANGE_MAX * Collections.min(speeds)) {
                return round;
            }
            System.err.printf(
                    "  the disk's speed changed during this round: %s MB/s; %s%n",
                    speeds,
                    attempt < ATTEMPTS_MAX
                            ? "repeating it"
                            : "after %d attempts, it counts but is unreliable, and --resume repeats it"
                                    .formatted(attempt));
            if (attempt == ATTEMPTS_MAX) {
                round.values().forEach(figures -> figures.put(UNRELIABLE, "the disk's speed changed"));
                return round;
            }
        }
    }

    private void probe(List<Long> speeds) throws IOException {
        if (probe != null) {
            speeds.add(Math.round(probe.measure() / 1e6));
        }
    }
}
