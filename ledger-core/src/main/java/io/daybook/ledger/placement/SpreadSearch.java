package io.daybook.ledger.placement;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Assigns a failure domain to each free slot of an ensemble so that the write sets span as many domains as possible. It
 * maximizes the smallest spread among the write sets that contain a free slot. A write set that cannot reach the target
 * counts as satisfied if it reaches its own maximum.
 *
 * <p>This is a backtracking search that tries the most promising domain first. It is exact within {@link #STEPS_MAX}
 * steps, and may return a worse result beyond that. Domains are numbered from 0.
 */
final class SpreadSearch {
    /** The maximum number of (slot, domain) pairs that one search evaluates, which takes a few milliseconds. */
    static final int STEPS_MAX = 300_000;

    /** The maximum number of domains that a search considers, in addition to those already in use. */
    static final int DOMAINS_MAX = 128;

    private static final int FREE = -1;

    private final int slots;
    // The number of slots in a write set.
    private final int width;
    // The number of distinct write sets: 1 if a write set is the whole ensemble, otherwise one per starting slot.
    private final int sets;
    // The tie-breaking preference of each domain; lower is better.
    private final int[] rank;
    // The number of unused bookies in each domain.
    private final int[] available;
    // The number of slots that the search has assigned to each domain.
    private final int[] used;
    // The domain of each slot, or FREE.
    private final int[] placed;
    // The number of distinct domains in each write set.
    private final int[] distinct;
    // The number of free slots in each write set.
    private final int[] freeSlots;
    // The most domains that each write set could span on its own, or 0 if it has no free slot.
    private final int[] maxSpread;
    // The number of domains that each write set must span in the current attempt.
    private final int[] requiredSpread;
    // The number of slots per write set and domain.
    private final int[][] members;
    // An upper bound on the sum of the spreads of all write sets.
    private final long spreadSumBound;
    private int stepsLeft = STEPS_MAX;
    // The current attempt gives up when stepsLeft falls to this value.
    private int attemptEnd;
    private boolean preferMostAvailable;

    /**
     * Creates a search.
     *
     * @param width the number of slots in a write set, at most {@code fixed.length}
     * @param fixed the domain of each slot, or -1 for a free slot
     * @param available the number of eligible bookies in each domain
     * @param order all domains, in order of preference
     */
    SpreadSearch(int width, int[] fixed, int[] available, int[] order) {
        this.slots = fixed.length;
        this.width = width;
        this.sets = slots == width ? 1 : slots;
        this.available = available.clone();
        this.used = new int[available.length];
        this.placed = fixed.clone();
        this.rank = new int[available.length];
        for (int i = 0; i < order.length; i++) {
            rank[order[i]] = i;
        }
        this.distinct = new int[sets];
        this.freeSlots = new int[sets];
        this.maxSpread = new int[sets];
        this.requiredSpread = new int[sets];
        this.members = new int[sets][available.length];
        for (int set = 0; set < sets; set++) {
            initWriteSet(set);
        }
        this.spreadSumBound = spreadSumBound();
    }

    private void initWriteSet(int set) {
        for (int i = 0; i < width; i++) {
            int domain = placed[(set + i) % slots];
            if (domain == FREE) {
                freeSlots[set]++;
            } else if (members[set][domain]++ == 0) {
                distinct[set]++;
            }
        }
        int unusedDomains = 0;
        for (int domain = 0; domain < available.length; domain++) {
            if (members[set][domain] == 0 && available[domain] > 0) {
                unusedDomains++;
            }
        }
        maxSpread[set] = freeSlots[set] == 0 ? 0 : distinct[set] + Math.min(freeSlots[set], unusedDomains);
    }

    /**
     * Returns the domain of each slot in the best assignment, or null if no assignment meets the minimums.
     *
     * @param floors the minimum spread of each write set that has a free slot, indexed by the write set's first slot
     */
    int @Nullable [] best(int[] floors) {
        for (int set = 0; set < sets; set++) {
            if (freeSlots[set] > 0 && maxSpread[set] < floors[set]) {
                return null;
            }
        }
        for (int goal = Arrays.stream(maxSpread).max().orElse(0); goal >= 0; goal--) {
            // Whether this is the last goal to try. It is if a lower goal would violate the minimums or give the same
            // requirements.
            boolean last = true;
            long sum = 0;
            for (int set = 0; set < sets; set++) {
                int wanted = Math.min(goal, maxSpread[set]);
                requiredSpread[set] = freeSlots[set] == 0 ? 0 : Math.max(floors[set], wanted);
                last &= freeSlots[set] == 0 || wanted <= Math.max(1, floors[set]);
                sum += requiredSpread[set];
            }
            if (sum <= spreadSumBound) {
                // A step budget for one pass over all slots without backtracking. Two such passes are reserved for the
                // lower goals.
                int stepsPerPass = 2 * slots * available.length;
                int reservedSteps = last ? 0 : 2 * stepsPerPass;
                if (attempt(false, Math.max(2_000, stepsPerPass), reservedSteps)
                        || attempt(true, last ? stepsLeft : Math.max(20_000, 4 * stepsPerPass), reservedSteps)) {
                    return placed;
                }
            }
            if (last) {
                return null;
            }
        }
        return null;
    }

    /**
     * Computes an upper bound on the sum of the spreads of all write sets. Each further use of a domain only adds to
     * the write sets that do not contain that domain yet.
     */
    private long spreadSumBound() {
        if (sets == 1) {
            return slots;
        }
        // The number of times that a domain can be used without appearing twice in any write set.
        int usesWithoutRepeat = slots / width;
        long fullUses = 0;
        int domainsWithExtraUse = 0;
        for (int domain = 0; domain < available.length; domain++) {
            int uses = available[domain];
            for (int placedThere : placed) {
                uses += placedThere == domain ? 1 : 0;
            }
            fullUses += Math.min(uses, usesWithoutRepeat);
            domainsWithExtraUse += uses > usesWithoutRepeat ? 1 : 0;
        }
        return fullUses >= slots
                ? (long) slots * width
                : fullUses * width + Math.min(slots - fullUses, domainsWithExtraUse) * (long) (slots % width);
    }

    /** Searches for at most {@code steps} steps, and leaves at least {@code reservedSteps} for later attempts. */
    private boolean attempt(boolean byAvailability, int steps, int reservedSteps) {
        preferMostAvailable = byAvailability;
        attemptEnd = Math.max(reservedSteps, stepsLeft - steps);
        return place(0);
    }

    private boolean place(int from) {
        int slot = from;
        while (slot < slots && placed[slot] != FREE) {
            slot++;
        }
        if (slot == slots) {
            return true;
        }
        // The sort keys, which have the domain number in their low 16 bits.
        long[] sortKeys = new long[available.length];
        int count = 0;
        for (int domain = 0; domain < available.length; domain++) {
            if (available[domain] > 0) {
                if (stepsLeft-- <= attemptEnd) {
                    return false;
                }
                sortKeys[count++] = key(slot, domain);
            }
        }
        Arrays.sort(sortKeys, 0, count);
        for (int i = 0; i < count; i++) {
            int domain = (int) (sortKeys[i] & 0xFFFF);
            put(slot, domain, 1);
            if (possible(slot) && place(slot + 1)) {
                return true;
            }
            put(slot, domain, -1);
            if (stepsLeft <= attemptEnd) {
                return false;
            }
        }
        return false;
    }

    /**
     * Returns the sort key of a domain for a slot. Domains that are new to the most write sets come first, then the
     * least used (or those with the most unused bookies), then the best ranked.
     */
    private long key(int slot, int domain) {
        int repeats = 0;
        for (int i = 0; i < sets(slot); i++) {
            if (members[set(slot, i)][domain] > 0) {
                repeats++;
            }
        }
        long second =
                preferMostAvailable ? 0xFFFF - Math.min(available[domain], 0xFFFF) : Math.min(used[domain], 0xFFFF);
        return (long) repeats << 48 | second << 32 | (long) rank[domain] << 16 | domain;
    }

    /** Assigns {@code slot} to {@code domain} if {@code delta} is 1, or undoes that if it is -1. */
    private void put(int slot, int domain, int delta) {
        for (int i = 0; i < sets(slot); i++) {
            int set = set(slot, i);
            freeSlots[set] -= delta;
            members[set][domain] += delta;
            if (members[set][domain] == (delta > 0 ? 1 : 0)) {
                distinct[set] += delta;
            }
        }
        placed[slot] = delta > 0 ? domain : FREE;
        available[domain] -= delta;
        used[domain] += delta;
    }

    /** Returns whether the write sets that contain {@code slot} can still reach their required spread. */
    private boolean possible(int slot) {
        for (int i = 0; i < sets(slot); i++) {
            int set = set(slot, i);
            if (distinct[set] + freeSlots[set] < requiredSpread[set]) {
                return false;
            }
        }
        return true;
    }

    /** Returns the number of write sets that contain {@code slot}. */
    private int sets(int slot) {
        return sets == 1 ? 1 : width;
    }

    /** Returns the {@code i}-th write set that contains {@code slot}. */
    private int set(int slot, int i) {
        return sets == 1 ? 0 : Math.floorMod(slot - i, slots);
    }
}
