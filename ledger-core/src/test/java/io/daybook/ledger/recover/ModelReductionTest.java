package io.daybook.ledger.recover;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.Replication;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the state-space reductions are sound, by searching small models with and without them and comparing the
 * results.
 */
final class ModelReductionTest {
    private static final Replication ONE = new Replication(1, 1, 1);
    private static final Replication TWO = new Replication(2, 2, 2);
    private static final Replication THREE = new Replication(3, 3, 2);
    private static final long STATES_MAX = 10_000_000;

    private static final Set<ModelReduction> NONE = EnumSet.noneOf(ModelReduction.class);
    private static final Set<ModelReduction> IDLE = EnumSet.of(ModelReduction.SKIP_NO_OPS);
    private static final Set<ModelReduction> ALL = EnumSet.allOf(ModelReduction.class);

    /** One entry, a live writer that may close the ledger, and one recoverer. */
    private static final ModelShape CLOSING = new ModelShape(TWO, 2, 1, false, true, 1, 1, 0, true, 0);

    /** One entry, and a bookie that may fail and be replaced. */
    private static final ModelShape CHANGING = new ModelShape(TWO, 3, 1, false, false, 1, 1, 1, true, 0);

    @Test
    @Tag("extended")
    void reductionsPreserveThePossibleOutcomes() {
        Set<String> outcomes = outcomes(crashedWriter(TWO, 1, 0), NONE);

        assertThat(outcomes).hasSizeGreaterThan(10);
        for (ModelReduction one : ModelReduction.values()) {
            assertThat(outcomes(crashedWriter(TWO, 1, 0), EnumSet.of(one)))
                    .as("without %s", one)
                    .isEqualTo(outcomes);
        }
        assertThat(outcomes(crashedWriter(TWO, 1, 0), ALL)).isEqualTo(outcomes);
        assertThat(outcomes(crashedWriter(ONE, 2, 0), ALL)).isEqualTo(outcomes(crashedWriter(ONE, 2, 0), NONE));
    }

    @Test
    @Tag("soak")
    void reductionsPreserveThePossibleOutcomesOfLargerModels() {
        for (ModelShape shape : List.of(crashedWriter(THREE, 1, 0), crashedWriter(TWO, 1, 1), CLOSING, CHANGING)) {
            assertThat(outcomes(shape, ALL)).as("%s", shape).isEqualTo(outcomes(shape, NONE));
        }
    }

    @Test
    void mergesExactlyThePermutedStates() {
        assertClassesAreRenamings(crashedWriter(TWO, 1, 0));
    }

    @Test
    @Tag("soak")
    void mergesExactlyThePermutedStatesOfLargerModels() {
        assertClassesAreRenamings(crashedWriter(TWO, 2, 0));
        assertClassesAreRenamings(crashedWriter(TWO, 1, 1));
        assertClassesAreRenamings(crashedWriter(THREE, 1, 0));
    }

    @Test
    @Tag("soak")
    void mergesExactlyThePermutedStatesOfThreeBookiesAndTwoRecoverers() {
        assertClassesAreRenamings(crashedWriter(THREE, 2, 0));
    }

    /** Returns a model with one entry in flight from a writer that has crashed. */
    private static ModelShape crashedWriter(Replication replication, int recoverers, int crashes) {
        return new ModelShape(replication, replication.ensemble(), 1, true, false, recoverers, 1, 0, true, crashes);
    }

    private static Set<String> outcomes(ModelShape shape, Set<ModelReduction> reductions) {
        Set<String> outcomes = new TreeSet<>();
        StateSearch search = search(shape, reductions);
        assertThat(search.run(STATES_MAX, world -> outcomes.add(world.outcome())))
                .isNull();
        System.out.printf("%s without %s: %s%n", shape, reductions, search);
        return outcomes;
    }

    private static void assertClassesAreRenamings(ModelShape shape) {
        // The hashes of all permutations of the first state of each class.
        Map<Long, Set<Long>> renamings = new HashMap<>();
        List<Renaming> all = renamings(shape);
        StateSearch search = search(shape, IDLE);

        assertThat(search.run(STATES_MAX, world -> {
                    long type = ModelHash.ofClass(world);
                    if (!renamings.containsKey(type)) {
                        Set<Long> renamed = new HashSet<>();
                        for (Renaming renaming : all) {
                            ModelWorld twin = renaming.replay(shape, search.path());
                            assertThat(ModelHash.ofClass(twin)).isEqualTo(type);
                            renamed.add(ModelHash.ofState(twin));
                        }
                        renamings.put(type, renamed);
                    }
                    assertThat(renamings.get(type)).contains(ModelHash.ofState(world));
                }))
                .isNull();

        assertThat(renamings.size()).isLessThan((int) search.states());
    }

    private static List<Renaming> renamings(ModelShape shape) {
        List<Renaming> all = new ArrayList<>();
        for (int[] recoverers : orders(shape.recoverers())) {
            for (int[] bookies : orders(shape.bookies())) {
                all.add(new Renaming(recoverers, bookies));
            }
        }
        return all;
    }

    private static List<int[]> orders(int size) {
        return switch (size) {
            case 1 -> List.of(new int[] {0});
            case 2 -> List.of(new int[] {0, 1}, new int[] {1, 0});
            default ->
                List.of(
                        new int[] {0, 1, 2},
                        new int[] {0, 2, 1},
                        new int[] {1, 0, 2},
                        new int[] {1, 2, 0},
                        new int[] {2, 0, 1},
                        new int[] {2, 1, 0});
        };
    }

    private static StateSearch search(ModelShape shape, Set<ModelReduction> reductions) {
        return new StateSearch(shape, reductions);
    }

    /** A permutation: the new index of each recoverer and each bookie. */
    private record Renaming(int[] recoverers, int[] bookies) {

        /** Replays a path with the permuted recoverers and bookies. */
        ModelWorld replay(ModelShape shape, int[] path) {
            ModelWorld original = new ModelWorld(shape, IDLE);
            ModelWorld twin = new ModelWorld(shape, IDLE);
            for (int event : path) {
                int renamed = renamed(original, twin, event);
                assertThat(original.take(event)).isNull();
                assertThat(twin.take(renamed)).isNull();
            }
            return twin;
        }

        private int renamed(ModelWorld original, ModelWorld twin, int event) {
            int number = ModelEvents.number(event);
            ModelEvents one = new ModelEvents();
            one.add(
                    ModelEvents.kind(event),
                    switch (ModelEvents.kind(event)) {
                        case ModelEvents.RECOVERER -> recoverers[number];
                        case ModelEvents.CRASH -> bookies[number];
                        case ModelEvents.CALL ->
                            twin(original, twin, original.calls().call(number)).number;
                        case ModelEvents.STEP ->
                            twin(original, twin, original.record().step(number)).number;
                        default -> number;
                    },
                    ModelEvents.what(event));
            return one.get(0);
        }

        private ModelCall twin(ModelWorld original, ModelWorld twin, ModelCall call) {
            int caller = named(original, call.caller);
            int bookie = bookies[original.indexOf(call.bookie)];
            return twin.calls().inFlight().stream()
                    .filter(other -> other.kind == call.kind
                            && other.attempt == call.attempt
                            && other.entry == call.entry
                            && twin.recoverers().indexOf(other.caller) == caller
                            && twin.indexOf(other.bookie) == bookie)
                    .findFirst()
                    .orElseThrow();
        }

        private ModelStep twin(ModelWorld original, ModelWorld twin, ModelStep step) {
            int owner = named(original, step.owner);
            return twin.record().steps().stream()
                    .filter(other -> other.fingerprint() == step.fingerprint()
                            && twin.recoverers().indexOf(other.owner) == owner)
                    .findFirst()
                    .orElseThrow();
        }

        private int named(ModelWorld original, ModelActor actor) {
            int number = original.recoverers().indexOf(actor);
            return number < 0 ? number : recoverers[number];
        }
    }
}
