package io.daybook.fuzz;

import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.daybook.suite.NumberProperty;
import io.daybook.suite.Soak;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Checks that every decoder of a module either accepts an input or throws its documented exception, in bounded memory.
 *
 * <p>{@code -Dfuzz.inputs} and {@code -Dfuzz.seed} set the number of inputs and the seed of the extended suite, and
 * {@code -Dfuzz.seconds} the duration of the coverage-guided run. {@code -Dfuzz.only} selects one target.
 */
public abstract class DecoderContract {
    private static final long SEED = NumberProperty.asSeed("fuzz.seed", 1);
    private static final int INPUTS = NumberProperty.asInt("fuzz.inputs", 5_000);
    private static final String ONLY = System.getProperty("fuzz.only", "");

    private final Targets targets;

    protected DecoderContract(Targets targets) {
        this.targets = targets;
    }

    @TestFactory
    Stream<DynamicTest> acceptsOrRejectsSamplesAndEarlierFindings() {
        return chosen().map(target -> dynamicTest(target.name(), () -> Fuzzer.run(target, SEED, 0)));
    }

    @TestFactory
    @Tag("extended")
    Stream<DynamicTest> acceptsOrRejectsSeededMutations() {
        return chosen().map(target -> dynamicTest(target.name(), () -> Fuzzer.run(target, SEED, INPUTS)));
    }

    /** Runs Jazzer on each target in a separate process, with 64 MiB of heap available to the decoder. */
    @TestFactory
    @Tag("soak")
    Stream<DynamicTest> acceptsOrRejectsCoverageGuidedInputs() throws Exception {
        List<Target> chosen = chosen().toList();
        long share =
                Soak.share(4).toSeconds() * GuidedRuns.PARALLELISM / Math.max(GuidedRuns.PARALLELISM, chosen.size());
        GuidedRuns runs =
                new GuidedRuns(targets, chosen, NumberProperty.asInt("fuzz.seconds", (int) Math.max(1, share)));
        return chosen.stream().map(target -> dynamicTest(target.name(), () -> runs.await(target)));
    }

    private Stream<Target> chosen() {
        List<String> names = targets.all().stream().map(Target::name).toList();
        assumeTrue(ONLY.isEmpty() || names.contains(ONLY), "this module has no decoder " + ONLY + ", only " + names);
        return targets.all().stream()
                .filter(target -> ONLY.isEmpty() || target.name().equals(ONLY));
    }
}
