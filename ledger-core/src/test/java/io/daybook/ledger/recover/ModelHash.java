package io.daybook.ledger.recover;

import java.util.Arrays;
import java.util.List;

/**
 * Hashes the state of a {@link ModelWorld}.
 *
 * <p>{@link #ofClass} applies symmetry reduction. It gives the same hash to states that differ only by a permutation of
 * the recoverers, or of the bookies if they are interchangeable ({@link ModelShape#bookiesInterchangeable}). One state can
 * represent such a class, because neither the transitions nor the invariants depend on identities.
 *
 * <p>A state consists of shared data, each recoverer's general data, and per-bookie data: the bookie's entries, the
 * requests in flight to it, and each recoverer's view of its slot. The per-bookie hashes are sorted, which makes the
 * result independent of the order of the bookies. For recoverers, all permutations are hashed and the smallest hash is
 * used. {@code ModelReductionTest} checks the classes against explicitly permuted worlds.
 */
final class ModelHash {
    private final ModelWorld world;
    private final boolean alike;
    // The state machine of each recoverer.
    private final Fingerprint[] machines;
    // Each recoverer's state and pending steps, apart from per-bookie data.
    private final long[] general;
    // Each bookie's state, and the writer's requests to it.
    private final long[] bookieHashes;
    // The requests of each recoverer to each bookie.
    private final long[][] calls;
    private long common;

    private ModelHash(ModelWorld world, boolean alike) {
        this.world = world;
        this.alike = alike;
        int recoverers = world.recoverers().size();
        int bookies = world.bookies().size();
        this.machines = new Fingerprint[recoverers];
        this.general = new long[recoverers];
        this.bookieHashes = new long[bookies];
        this.calls = new long[recoverers][bookies];
    }

    /** Returns a hash that identifies exactly this state. */
    static long ofState(ModelWorld world) {
        ModelHash print = new ModelHash(world, false);
        print.hashParts();
        int[] asNamed = new int[print.machines.length];
        Arrays.setAll(asNamed, i -> i);
        return print.inOrder(asNamed);
    }

    /** Returns a hash that is shared by exactly the states that are permutations of this one. */
    static long ofClass(ModelWorld world) {
        ModelHash print = new ModelHash(world, world.shape().bookiesInterchangeable());
        print.hashParts();
        return permutations(print.machines.length).stream()
                .mapToLong(print::inOrder)
                .min()
                .orElseThrow();
    }

    /**
     * Hashes each recoverer and bookie separately. Requests in flight are hashed as a set, so their order does not
     * matter.
     */
    private void hashParts() {
        Fingerprint shared = new Fingerprint()
                .add(world.record().now())
                .add(world.record().version())
                .add(world.budget().failures)
                .add(world.budget().crashes);
        world.writer().addTo(shared);
        common = shared.value();
        for (int i = 0; i < machines.length; i++) {
            machines[i] = alike ? Fingerprint.ofSlots(bookieHashes.length) : new Fingerprint();
            world.recoverers().get(i).addTo(machines[i]);
            general[i] = machines[i].value();
        }
        for (int i = 0; i < bookieHashes.length; i++) {
            bookieHashes[i] = new Fingerprint().add(world.bookie(i)).value();
        }
        for (ModelStep step : world.record().steps()) {
            if (step.over()) {
                continue;
            }
            int owner = world.recoverers().indexOf(step.owner);
            if (owner < 0) {
                common += step.fingerprint();
            } else {
                general[owner] += step.fingerprint();
            }
        }
        for (ModelCall call : world.calls().inFlight()) {
            if (call.finished()) {
                continue;
            }
            int caller = world.recoverers().indexOf(call.caller);
            int bookie = world.indexOf(call.bookie);
            if (caller < 0) {
                bookieHashes[bookie] += call.fingerprint();
            } else {
                calls[caller][bookie] += call.fingerprint();
            }
        }
    }

    /** Returns the hash of the state with the recoverers in the given order. */
    private long inOrder(int[] order) {
        long[] bookies = bookieHashes.clone();
        for (int i = 0; i < bookies.length; i++) {
            for (int recoverer : order) {
                long known = alike ? machines[recoverer].ofSlot(i) : 0;
                bookies[i] = Fingerprint.mix(Fingerprint.mix(bookies[i], calls[recoverer][i]), known);
            }
        }
        if (alike) {
            Arrays.sort(bookies);
        }
        long value = common;
        for (long bookie : bookies) {
            value = Fingerprint.mix(value, bookie);
        }
        for (int recoverer : order) {
            value = Fingerprint.mix(value, general[recoverer]);
        }
        return value;
    }

    /** Returns all permutations of {@code size} elements. */
    private static List<int[]> permutations(int size) {
        return switch (size) {
            case 1 -> List.of(new int[] {0});
            case 2 -> List.of(new int[] {0, 1}, new int[] {1, 0});
            default -> throw new IllegalArgumentException("%s recoverers".formatted(size));
        };
    }
}
