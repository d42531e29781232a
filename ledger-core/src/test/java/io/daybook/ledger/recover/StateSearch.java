package io.daybook.ledger.recover;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An explicit-state model checker that visits every reachable state of a {@link ModelWorld}, in every order of events.
 * It searches depth first, visits each state once, and applies the chosen {@link ModelReduction}s.
 *
 * <p>States are identified by a 64-bit hash. Among ten million states, a collision has a probability of three in a
 * million. The state machines cannot be copied, so backtracking replays the path from the start.
 */
final class StateSearch {
    private final ModelShape shape;
    private final Set<ModelReduction> reductions;
    private final LongSet seen = new LongSet();
    private final List<Branch> path = new ArrayList<>();
    private long transitions;
    private long ends;
    private int deepest;

    StateSearch(ModelShape shape, Set<ModelReduction> reductions) {
        this.shape = shape;
        this.reductions = reductions;
    }

    /** Searches all states. Returns the events that led to the first violation, or null if there is none. */
    @Nullable
    String run(long statesMax) {
        return run(statesMax, world -> {});
    }

    /** Searches all states, and passes each new one to {@code visitor}, which must not modify it. */
    @Nullable
    String run(long statesMax, Consumer<ModelWorld> visitor) {
        ModelWorld world = new ModelWorld(shape, reductions);
        seen.add(print(world));
        visitor.accept(world);
        path.add(new Branch(world.enabled()));
        // Whether the world is in the state at the end of the path, so that no replay is needed.
        boolean fresh = true;
        while (!path.isEmpty()) {
            Branch branch = path.getLast();
            if (branch.next == branch.events.length) {
                path.removeLast();
                fresh = false;
                continue;
            }
            if (!fresh) {
                world = again();
            }
            branch.next++;
            String violated = world.take(branch.taken());
            transitions++;
            fresh = false;
            if (violated == null && seen.add(print(world))) {
                if (seen.size() > statesMax) {
                    throw new IllegalStateException("more than %,d states".formatted(statesMax));
                }
                visitor.accept(world);
                ModelEvents enabled = world.enabled();
                if (enabled.size() == 0) {
                    ends++;
                    violated = world.heal();
                } else {
                    path.add(new Branch(enabled));
                    deepest = Math.max(deepest, path.size());
                    fresh = true;
                }
            }
            if (violated != null) {
                return told(violated);
            }
        }
        return null;
    }

    private long print(ModelWorld world) {
        return reductions.contains(ModelReduction.SYMMETRY) ? ModelHash.ofClass(world) : ModelHash.ofState(world);
    }

    /** Returns the events that led to the state that is being visited. */
    int[] path() {
        return path.stream().mapToInt(Branch::taken).toArray();
    }

    long states() {
        return seen.size();
    }

    private ModelWorld again() {
        ModelWorld world = new ModelWorld(shape, reductions);
        for (int i = 0; i < path.size() - 1; i++) {
            world.take(path.get(i).taken());
        }
        return world;
    }

    private String told(String violated) {
        StringBuilder story = new StringBuilder(violated);
        ModelWorld world = new ModelWorld(shape, reductions);
        for (Branch branch : path) {
            world.take(branch.taken());
            story.append("\n    ").append(world.describe(branch.taken()));
        }
        return story.toString();
    }

    @Override
    public String toString() {
        return "%,d states, %,d transitions, %,d ends, at most %d events deep"
                .formatted(states(), transitions, ends, deepest);
    }

    /** A state on the current path, with the position in its list of enabled events. */
    private static final class Branch {
        final int[] events;
        int next;

        Branch(ModelEvents events) {
            this.events = events.toArray();
        }

        int taken() {
            return events[next - 1];
        }
    }

    /** A set of long values. */
    private static final class LongSet {
        private long[] places = new long[1 << 16];
        private int size;

        boolean add(long number) {
            long wanted = number == 0 ? 1 : number;
            if (size * 2 > places.length) {
                long[] old = places;
                places = new long[old.length * 2];
                Arrays.stream(old).filter(n -> n != 0).forEach(this::place);
            }
            boolean added = place(wanted);
            size += added ? 1 : 0;
            return added;
        }

        int size() {
            return size;
        }

        private boolean place(long number) {
            int at = (int) (number ^ number >>> 32) & places.length - 1;
            while (places[at] != 0) {
                if (places[at] == number) {
                    return false;
                }
                at = at + 1 & places.length - 1;
            }
            places[at] = number;
            return true;
        }
    }
}
