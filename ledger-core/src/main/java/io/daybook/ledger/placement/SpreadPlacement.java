package io.daybook.ledger.placement;

import io.daybook.base.error.Check;
import io.daybook.base.seam.Entropy;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A rack-aware or zone-aware placement policy. Every write set spans as many failure domains as possible. Among equally
 * good placements it chooses at random, in proportion to the bookies' weights.
 *
 * <p>With {@link Strictness#PREFER}, it finds an ensemble whenever there are enough bookies. With
 * {@link Strictness#REQUIRE}, it refuses a placement in which a write set spans fewer than the minimum number of
 * domains, and gives the reason. A replacement only has to preserve the spread that a write set already had, because
 * refusing it would not improve that spread.
 */
public final class SpreadPlacement implements PlacementPolicy {
    private final FailureDomain kind;
    private final Strictness strictness;
    private final int minimum;
    private final Entropy entropy;

    /**
     * Whether a placement that spans too few failure domains is accepted ({@code PREFER}) or refused ({@code REQUIRE}).
     */
    public enum Strictness {
        PREFER,
        REQUIRE
    }

    /**
     * Creates the policy.
     *
     * @param kind the kind of failure domain
     * @param minimum the number of domains, 1 or more, that each write set must span with {@link Strictness#REQUIRE}; a
     *     smaller write set must have each bookie in a different domain
     */
    public SpreadPlacement(FailureDomain kind, Strictness strictness, int minimum, Entropy entropy) {
        Check.argument(minimum >= 1, "the minimum number of domains is %s but must be at least 1", minimum);
        this.kind = kind;
        this.strictness = strictness;
        this.minimum = minimum;
        this.entropy = entropy;
    }

    @Override
    public Choice newEnsemble(Replication replication, Candidates candidates, Map<BookieId, String> excluded) {
        Screening screened = new Screening(candidates, List.of(), excluded);
        int wanted = replication.ensemble();
        List<BookieId> eligible = screened.eligible();
        if (eligible.size() < wanted) {
            return new Choice(eligible, wanted, screened.reasons());
        }
        @Nullable BookieId[] members = new BookieId[wanted];
        if (!fill(replication, members, List.of(), eligible, candidates.topology())) {
            TreeMap<String, Integer> countByDomain = new TreeMap<>();
            Map<BookieId, String> reasons = screened.reasons();
            for (BookieId bookie : eligible) {
                String domain = candidates.topology().domain(bookie, kind);
                countByDomain.merge(domain, 1, Integer::sum);
                reasons.put(bookie, "is in " + domain);
            }
            return new Choice(List.of(), wanted, reasons, rule(replication, countByDomain.size(), eligible.size()));
        }
        List<BookieId> chosen = new ArrayList<>();
        for (BookieId member : members) {
            chosen.add(Objects.requireNonNull(member, "a slot was left free"));
        }
        return new Choice(chosen, wanted, screened.reasons());
    }

    @Override
    public Choice replacements(
            Replication replication,
            List<BookieId> ensemble,
            List<Integer> slots,
            Candidates candidates,
            Map<BookieId, String> excluded) {
        Screening screened = new Screening(candidates, ensemble, excluded);
        List<BookieId> eligible = screened.eligible();
        Topology topology = candidates.topology();
        @Nullable BookieId[] members = ensemble.toArray(new BookieId[0]);
        List<BookieId> chosen = new ArrayList<>();
        if (eligible.size() >= slots.size() && refill(replication, members, slots, ensemble, eligible, topology)) {
            for (int slot : slots) {
                chosen.add(Objects.requireNonNull(members[slot], "a slot was left free"));
            }
            return new Choice(chosen, slots.size(), screened.reasons());
        }
        // Not all slots can be replaced together. Replace them one by one, and explain what blocks the remaining ones.
        List<Integer> unfilledSlots = new ArrayList<>();
        for (int slot : slots) {
            if (!eligible.isEmpty() && refill(replication, members, List.of(slot), ensemble, eligible, topology)) {
                BookieId found = Objects.requireNonNull(members[slot], "a slot was left free");
                eligible.remove(found);
                chosen.add(found);
            } else {
                unfilledSlots.add(slot);
            }
        }
        Map<BookieId, String> reasons = screened.reasons();
        for (BookieId bookie : eligible) {
            reasons.put(bookie, conflict(replication, members, unfilledSlots, bookie, topology));
        }
        String rule = eligible.isEmpty()
                ? ""
                : "each write set must still span %d %s".formatted(requiredSpread(replication), kind.plural());
        return new Choice(chosen, slots.size(), reasons, rule);
    }

    /**
     * Replaces the bookies in {@code slots} of {@code members}. Returns false, and leaves {@code members} unchanged, if
     * no allowed placement exists.
     */
    private boolean refill(
            Replication replication,
            @Nullable BookieId[] members,
            List<Integer> slots,
            List<BookieId> before,
            List<BookieId> eligible,
            Topology topology) {
        @Nullable BookieId[] original = members.clone();
        for (int slot : slots) {
            members[slot] = null;
        }
        if (fill(replication, members, before, eligible, topology)) {
            return true;
        }
        System.arraycopy(original, 0, members, 0, original.length);
        return false;
    }

    /**
     * Fills the null slots of {@code members} with the widest possible spread. Returns false, without changing
     * anything, if that spread is not sufficient.
     *
     * @param before the ensemble whose spread must be preserved, or an empty list for a new ensemble
     * @param eligible the candidates, at least as many as there are null slots
     */
    private boolean fill(
            Replication replication,
            @Nullable BookieId[] members,
            List<BookieId> before,
            List<BookieId> eligible,
            Topology topology) {
        DomainIndex domains = new DomainIndex(members, topology);
        // The eligible bookies of each domain, in weighted random order.
        Map<String, List<BookieId>> byDomain = new LinkedHashMap<>();
        for (BookieId bookie : new WeightedDraw<BookieId>(eligible, topology::weight, entropy).drawAll()) {
            byDomain.computeIfAbsent(topology.domain(bookie, kind), none -> new ArrayList<>())
                    .add(bookie);
        }
        // Limit the number of domains to search. More domains than this could not improve the spread.
        int limit = Math.max(SpreadSearch.DOMAINS_MAX, 2 * members.length);
        List<Integer> order = new ArrayList<>();
        List<List<BookieId>> bookiesByDomain = new ArrayList<>();
        for (String domain : byDomain.keySet()) {
            if (order.size() < limit || domains.knows(domain)) {
                int number = domains.number(domain);
                order.add(number);
                while (bookiesByDomain.size() <= number) {
                    bookiesByDomain.add(new ArrayList<>());
                }
                bookiesByDomain.set(number, byDomain.getOrDefault(domain, List.of()));
            }
        }
        for (int number = 0; number < domains.size(); number++) {
            // Add the domains that contain current members but no eligible bookie.
            if (number >= bookiesByDomain.size()) {
                bookiesByDomain.add(List.of());
            }
            if (!order.contains(number)) {
                order.add(number);
            }
        }
        int[] available = bookiesByDomain.stream().mapToInt(List::size).toArray();
        SpreadSearch search = new SpreadSearch(
                replication.writeQuorum(),
                domains.ofMembers(),
                available,
                order.stream().mapToInt(Integer::intValue).toArray());
        int[] found = search.best(minimumSpreads(replication, before, topology));
        if (found == null) {
            return false;
        }
        int[] taken = new int[available.length];
        for (int slot = 0; slot < members.length; slot++) {
            if (members[slot] == null) {
                members[slot] = bookiesByDomain.get(found[slot]).get(taken[found[slot]]++);
            }
        }
        return true;
    }

    /** Returns the minimum number of domains for each write set, indexed by the write set's first slot. */
    private int[] minimumSpreads(Replication replication, List<BookieId> before, Topology topology) {
        int[] minimumSpreads = new int[replication.ensemble()];
        for (int start = 0; start < minimumSpreads.length && strictness == Strictness.REQUIRE; start++) {
            minimumSpreads[start] = before.isEmpty()
                    ? requiredSpread(replication)
                    : Math.min(requiredSpread(replication), spans(replication, before, start, topology));
        }
        return minimumSpreads;
    }

    @Override
    public List<BookieId> writeSetAmong(Replication replication, List<BookieId> bookies, Topology topology) {
        Map<String, BookieId> onePerDomain = new LinkedHashMap<>();
        bookies.forEach(bookie -> onePerDomain.putIfAbsent(topology.domain(bookie, kind), bookie));
        return onePerDomain.size() < requiredSpread(replication)
                ? List.of()
                : Stream.concat(onePerDomain.values().stream(), bookies.stream())
                        .distinct()
                        .limit(replication.writeQuorum())
                        .toList();
    }

    @Override
    public int requiredSpread(Replication replication) {
        return strictness == Strictness.REQUIRE ? Math.min(minimum, replication.writeQuorum()) : 1;
    }

    private int spans(Replication replication, List<BookieId> members, int start, Topology topology) {
        TreeSet<String> domains = new TreeSet<>();
        for (int i = 0; i < replication.writeQuorum(); i++) {
            domains.add(topology.domain(members.get((start + i) % members.size()), kind));
        }
        return domains.size();
    }

    private String rule(Replication replication, int domains, int bookies) {
        return "each write set must span %d %s but the %d eligible bookies are in %d"
                .formatted(requiredSpread(replication), kind.plural(), bookies, domains);
    }

    /** Explains why {@code bookie} was not chosen for any of {@code unfilledSlots}. */
    private String conflict(
            Replication replication,
            @Nullable BookieId[] members,
            List<Integer> unfilledSlots,
            BookieId bookie,
            Topology topology) {
        String domain = topology.domain(bookie, kind);
        for (int slot : unfilledSlots) {
            for (int distance = 1; distance < replication.writeQuorum(); distance++) {
                for (int other : new int[] {slot - distance, slot + distance}) {
                    int near = Math.floorMod(other, members.length);
                    BookieId neighbor = members[near];
                    if (neighbor != null
                            && !unfilledSlots.contains(near)
                            && topology.domain(neighbor, kind).equals(domain)) {
                        return "is in %s like slot %d (%s)".formatted(domain, near, neighbor);
                    }
                }
            }
        }
        return "is in " + domain;
    }

    /**
     * Assigns consecutive numbers to the domains of one placement, starting with the domains of the current members.
     */
    private final class DomainIndex {
        private final Map<String, Integer> numbers = new TreeMap<>();
        private final int[] ofMembers;

        DomainIndex(@Nullable BookieId[] members, Topology topology) {
            ofMembers = new int[members.length];
            for (int slot = 0; slot < members.length; slot++) {
                BookieId member = members[slot];
                ofMembers[slot] = member == null ? -1 : number(topology.domain(member, kind));
            }
        }

        int[] ofMembers() {
            return ofMembers;
        }

        boolean knows(String domain) {
            return numbers.containsKey(domain);
        }

        int number(String domain) {
            Integer known = numbers.putIfAbsent(domain, numbers.size());
            return known != null ? known : numbers.size() - 1;
        }

        int size() {
            return numbers.size();
        }
    }
}
