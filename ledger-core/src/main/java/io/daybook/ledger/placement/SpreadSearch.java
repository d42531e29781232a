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
    private final int[] room;
    // The number of slots that the search has assigned to each domain.
    private final int[] used;
    // The domain of each slot, or FREE.
    private final int[] placed;
    // The number of distinct domains in each write set.
    private final int[] distinct;
    // The number of free slots in each write set.
    private final int[] open;
    // The most domains that each write set could span on its own, or 0 if it has no free slot.
    private final int[] cap;
    // The number of domains that each write set must span in the current attempt.
    private final int[] need;
    // The number of slots per write set and domain.
    private final int[][] members;
    // An upper bound on the sum of the spreads of all write sets.
    private final long reachable;
    private int stepsLeft = STEPS_MAX;
    // The current attempt gives up when stepsLeft falls to this value.
    private int attemptEnd;
    private boolean roomFirst;

    /**
     * Creates a search.
     *
     * @param width the number of slots in a write set, at most {@code fixed.length}
     * @param fixed the domain of each slot, or -1 for a free slot
     * @param available the number of eligible bookies in each domain
     * @param order all domains, in order of preference
     */
    SpreadSearch(int width, int[] fixed, int[] room, int[] order) {
        this.slots = fixed.length;
        this.width = width;
        this.sets = slots == width ? 1 : slots;
        this.room = room.clone();
        this.used = new int[room.length];
        this.placed = fixed.clone();
        this.rank = new int[room.length];
        for (int i = 0; i < order.length; i++) {
            rank[order[i]] = i;
        }
        this.distinct = new int[sets];
        this.open = new int[sets];
        this.cap = new int[sets];
        this.need = new int[sets];
        this.members = new int[sets][room.length];
        for (int set = 0; set < sets; set++) {
            survey(set);
        }
        this.reachable = reachable();
    }

    private void survey(int set) {
        for (int i = 0; i < width; i++) {
            int domain = placed[(set + i) % slots];
            if (domain == FREE) {
                open[set]++;
            } else if (members[set][domain]++ == 0) {
                distinct[set]++;
            }
        }
        int fresh = 0;
        for (int domain = 0; domain < room.length; domain++) {
            if (members[set][domain] == 0 && room[domain] > 0) {
                fresh++;
            }
        }
        cap[set] = open[set] == 0 ? 0 : distinct[set] + Math.min(open[set], fresh);
    }

    /**
     * Returns the domain of each slot in the best assignment, or null if no assignment meets the minimums.
     *
     * @param floors the minimum spread of each write set that has a free slot, indexed by the write set's first slot
     */
    int @Nullable [] best(int[] floors) {
        for (int set = 0; set < sets; set++) {
            if (open[set] > 0 && cap[set] < floors[set]) {
                return null;
            }
        }
        for (int goal = Arrays.stream(cap).max().orElse(0); goal >= 0; goal--) {
            // Whether this is the last goal to try, because a lower one would be disallowed or make no difference.
            boolean last = true;
            long sum = 0;
            for (int set = 0; set < sets; set++) {
                int wanted = Math.min(goal, cap[set]);
                need[set] = open[set] == 0 ? 0 : Math.max(floors[set], wanted);
                last &= open[set] == 0 || wanted <= Math.max(1, floors[set]);
                sum += need[set];
            }
            if (sum <= reachable) {
                int descent = 2 * slots * room.length;
                int spare = last ? 0 : 2 * descent;
                if (attempt(false, Math.max(2_000, descent), spare)
                        || attempt(true, last ? stepsLeft : Math.max(20_000, 4 * descent), spare)) {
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
    private long reachable() {
        if (sets == 1) {
            return slots;
        }
        // How often a domain can be used without appearing twice in any write set.
        int whole = slots / width;
        long full = 0;
        int part = 0;
        for (int domain = 0; domain < room.length; domain++) {
            int uses = room[domain];
            for (int placedThere : placed) {
                uses += placedThere == domain ? 1 : 0;
            }
            full += Math.min(uses, whole);
            part += uses > whole ? 1 : 0;
        }
        return full >= slots
                ? (long) slots * width
                : full * width + Math.min(slots - full, part) * (long) (slots % width);
    }

    private boolean attempt(boolean byRoom, int steps, int spare) {
        roomFirst = byRoom;
        attemptEnd = Math.max(spare, stepsLeft - steps);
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
        long[] tries = new long[room.length];
        int count = 0;
        for (int domain = 0; domain < room.length; domain++) {
            if (room[domain] > 0) {
                if (stepsLeft-- <= attemptEnd) {
                    return false;
                }
                tries[count++] = key(slot, domain);
            }
        }
        Arrays.sort(tries, 0, count);
        for (int i = 0; i < count; i++) {
            int domain = (int) (tries[i] & 0xFFFF);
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
        int stale = 0;
        for (int i = 0; i < sets(slot); i++) {
            if (members[set(slot, i)][domain] > 0) {
                stale++;
            }
        }
        long second = roomFirst ? 0xFFFF - Math.min(room[domain], 0xFFFF) : Math.min(used[domain], 0xFFFF);
        return (long) stale << 48 | second << 32 | (long) rank[domain] << 16 | domain;
    }

    /** Assigns {@code slot} to {@code domain} if {@code delta} is 1, or undoes that if it is -1. */
    private void put(int slot, int domain, int by) {
        for (int i = 0; i < sets(slot); i++) {
            int set = set(slot, i);
            open[set] -= by;
            members[set][domain] += by;
            if (members[set][domain] == (by > 0 ? 1 : 0)) {
                distinct[set] += by;
            }
        }
        placed[slot] = by > 0 ? domain : FREE;
        room[domain] -= by;
        used[domain] += by;
    }

    /** Returns whether the write sets that contain {@code slot} can still reach their required spread. */
    private boolean possible(int slot) {
        for (int i = 0; i < sets(slot); i++) {
            int set = set(slot, i);
            if (distinct[set] + open[set] < need[set]) {
                return false;
            }
        }
        return true;
    }

    private int sets(int slot) {
        return sets == 1 ? 1 : width;
    }

    private int set(int slot, int i) {
        return sets == 1 ? 0 : Math.floorMod(slot - i, slots);
    }
}
